package httpapi

import (
	"context"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addSecrets() {
	register(a, route{pattern: "GET /v1/secrets", id: "listSecrets", rpc: "Secrets/ListSecrets",
		summary: "List the secrets of the caller and the caller's groups, without their values"}, a.listSecrets)
	register(a, route{pattern: "PUT /v1/secrets/{name}", id: "setSecret", rpc: "Secrets/SetSecret",
		summary: "Add or replace a secret; the body is its exact value"}, a.setSecret)
	register(a, route{pattern: "DELETE /v1/secrets/{name}", id: "removeSecret", rpc: "Secrets/RemoveSecret",
		summary: "Remove a secret"}, a.removeSecret)
}

func (a *api) listSecrets(ctx context.Context, _ *struct{}) (*view.SecretList, error) {
	reply, err := a.Secrets.ListSecrets(ctx, &clusterpb.ListSecretsRequest{})
	return view.SecretListOf(reply), err
}

// BySecret is the parameter of operations on one secret.
type BySecret struct {
	Name  string `path:"name"`
	Group string `query:"group" doc:"The group that owns the secret. By default it is the caller's own."`
}

// secretInput has a raw body, because the errors of a JSON decoder quote their input.
type secretInput struct {
	BySecret
	RawBody []byte `contentType:"application/octet-stream"`
}

func (a *api) setSecret(ctx context.Context, in *secretInput) (view.Result, error) {
	reply, err := replay.Do(ctx, a.Secrets.SetSecret,
		&clusterpb.SetSecretRequest{Name: in.Name, Group: in.Group, Value: in.RawBody})
	return view.SecretSet(in.Group, in.Name, reply), err
}

func (a *api) removeSecret(ctx context.Context, in *BySecret) (view.Result, error) {
	_, err := replay.Do(ctx, a.Secrets.RemoveSecret, &clusterpb.RemoveSecretRequest{Name: in.Name, Group: in.Group})
	return view.SecretRemoved(in.Group, in.Name), err
}
