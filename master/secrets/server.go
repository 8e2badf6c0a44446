package secrets

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server implements clusterpb.SecretsServer.
type Server struct {
	fsm.Replica
	clusterpb.UnimplementedSecretsServer

	Keys *authority.Credentials // nil on a cluster without authentication
	// Status returns the gRPC status of an error of ReadBarrier or Propose.
	Status func(error) error
}

// caller is who makes a request, in the newest state.
type caller struct {
	state         *fsm.State
	name          string
	user          *fsm.User // nil unless the caller is a managed user
	administrator bool
}

func (s *Server) caller(ctx context.Context) (caller, error) {
	by := access.CallerOf(ctx)
	if s.Keys == nil || by == nil || !by.Authenticated() {
		return caller{}, status.Error(codes.FailedPrecondition, errNoUser.Error())
	}
	if err := s.ReadBarrier(ctx); err != nil {
		return caller{}, s.Status(err)
	}
	c := caller{state: s.State(), name: by.User, administrator: by.Role == fsm.RoleAdministrator}
	c.user, _ = c.state.User(by.User)
	return c, nil
}

// manages reports whether the caller may list, replace and remove a secret.
func (c caller) manages(id fsm.SecretID) bool {
	if id.Group == "" {
		return id.User == c.name
	}
	return c.administrator || c.user != nil && slices.Contains(c.user.Groups(), id.Group)
}

// target returns the caller of a change and the secret that it applies to, or a gRPC status.
func (s *Server) target(ctx context.Context, group, name string) (c caller, id fsm.SecretID, err error) {
	if err := secretref.CheckName(name); err != nil {
		return c, id, status.Error(codes.InvalidArgument, err.Error())
	}
	if c, err = s.caller(ctx); err != nil {
		return c, id, err
	}
	switch id = idOf(c.name, group, name); {
	case c.manages(id):
		return c, id, nil
	case c.user == nil:
		return c, id, status.Error(codes.FailedPrecondition, errNoUser.Error())
	}
	return c, id, status.Errorf(codes.PermissionDenied, "permission denied: user %s is not a member of group %.200q",
		c.name, group)
}

// ListSecrets implements clusterpb.SecretsServer.
func (s *Server) ListSecrets(ctx context.Context, _ *clusterpb.ListSecretsRequest) (
	*clusterpb.ListSecretsReply, error) {
	c, err := s.caller(ctx)
	if err != nil {
		return nil, err
	}
	reply := &clusterpb.ListSecretsReply{}
	for secret := range c.state.Secrets() {
		if c.manages(secret.ID) {
			_, err := open(s.Keys, secret)
			reply.Secrets = append(reply.Secrets, &clusterpb.SecretView{Name: secret.ID.Name, Group: secret.ID.Group,
				UpdatedMs: secret.Updated, UpdatedBy: secret.UpdatedBy, KeyMissing: err != nil})
		}
	}
	return reply, nil
}

// SetSecret implements clusterpb.SecretsServer. The value is encrypted before it leaves this master.
func (s *Server) SetSecret(ctx context.Context, r *clusterpb.SetSecretRequest) (*clusterpb.SetSecretReply, error) {
	c, id, err := s.target(ctx, r.GetGroup(), r.GetName())
	if err != nil {
		return nil, err
	}
	secret, err := Seal(c.state, s.Keys, id, r.GetValue(), c.name)
	if err != nil {
		return nil, err
	}
	_, replaced := c.state.Secret(id)
	reply := &clusterpb.SetSecretReply{Replaced: replaced}
	replay.Expect(ctx, reply)
	if err := s.Propose(ctx, &fsm.SetSecret{Secret: secret}, nil); err != nil {
		return nil, s.status(err, id)
	}
	return reply, nil
}

// Seal returns the record of a secret that a user sets, or a gRPC status.
func Seal(s *fsm.State, keys *authority.Credentials, id fsm.SecretID, value []byte, user string) (fsm.Secret, error) {
	now := time.Now()
	secret := fsm.Secret{ID: id, Updated: now.UnixMilli(), UpdatedBy: user}
	if keys == nil {
		return secret, status.Error(codes.FailedPrecondition, errNoUser.Error())
	}
	err := cmp.Or(secretref.CheckName(id.Name), checkValue(value), checkGroup(s, id.Group))
	if err != nil {
		return secret, status.Error(codes.InvalidArgument, err.Error())
	}
	secret.KeyID, secret.Ciphertext, err = keys.Bundle().Seal(value, label(id), now)
	if err != nil {
		return secret, status.Errorf(codes.Internal, "encrypt the secret: %v", err)
	}
	return secret, nil
}

// ErrLimit is the status of the refusal fsm.SecretLimit.
var ErrLimit = status.Errorf(codes.FailedPrecondition, "too many secrets: the limits are %d for each user or group, "+
	"and %d for the cluster", fsm.MaxSecretsPerOwner, fsm.MaxSecrets)

// RemoveSecret implements clusterpb.SecretsServer.
func (s *Server) RemoveSecret(ctx context.Context, r *clusterpb.RemoveSecretRequest) (
	*clusterpb.RemoveSecretReply, error) {
	c, id, err := s.target(ctx, r.GetGroup(), r.GetName())
	if err != nil {
		return nil, err
	}
	if _, found := c.state.Secret(id); !found {
		return nil, s.status(&fsm.Refusal{Message: fsm.SecretNotFound}, id)
	}
	for catalog := range c.state.Catalogs() {
		if catalog.Group == id.Group && slices.Contains(slices.Collect(maps.Values(catalog.Secrets)), id.Name) {
			return nil, status.Errorf(codes.FailedPrecondition, "secret in use: team catalog %s refers to %s; update "+
				"or remove the catalog first", catalog.Name, id.Reference())
		}
	}
	replay.Expect(ctx, &clusterpb.RemoveSecretReply{})
	if err := s.Propose(ctx, &fsm.RemoveSecret{ID: id}, nil); err != nil {
		return nil, s.status(err, id)
	}
	return &clusterpb.RemoveSecretReply{}, nil
}

// checkValue returns an error for a value that an environment variable cannot or should not hold.
func checkValue(value []byte) error {
	switch {
	case len(value) == 0:
		return errors.New("invalid secret value: it is empty")
	case len(value) > fsm.MaxSecretValue:
		return fmt.Errorf("secret value too large: the limit is %d KiB", fsm.MaxSecretValue>>10)
	case bytes.IndexByte(value, 0) >= 0:
		return errors.New("invalid secret value: it contains a null byte; encode binary data, such as with base64")
	}
	return nil
}

// checkGroup returns an error for a group without members, which is usually misspelled.
func checkGroup(s *fsm.State, group string) error {
	if group == "" {
		return nil
	}
	for u := range s.Users() {
		if u.Removed == 0 && slices.Contains(u.Groups(), group) {
			return nil
		}
	}
	return fmt.Errorf("group not found: no user is a member of %.200q", group)
}

// status returns the gRPC status of an error of Propose.
func (s *Server) status(err error, id fsm.SecretID) error {
	if refusal, ok := errors.AsType[*fsm.Refusal](err); ok {
		switch refusal.Message {
		case fsm.SecretNotFound:
			return status.Errorf(codes.NotFound, "secret not found: %.200s (see clusterctl secrets list)",
				id.Reference())
		case fsm.SecretLimit:
			return ErrLimit
		case fsm.SecretInvalid:
			return status.Error(codes.InvalidArgument, "invalid secret: the name of its group is too long")
		case fsm.UserNotFound:
			return status.Error(codes.FailedPrecondition, errNoUser.Error())
		}
	}
	return s.Status(err)
}
