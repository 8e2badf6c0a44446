package view

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Secret describes a secret in JSON, without its value.
type Secret struct {
	Reference string `json:"reference"` // as submissions refer to it: NAME or GROUP/NAME
	Name      string `json:"name"`
	Group     string `json:"group"` // empty for the caller's own
	Updated   Time   `json:"updated"`
	UpdatedBy string `json:"updatedBy"`
	// KeyMissing is set if the masters cannot decrypt it, so that it must be set again.
	KeyMissing bool `json:"keyMissing"`
}

// SecretList is a list of secrets in JSON.
type SecretList struct {
	Secrets []Secret `json:"secrets"`
}

func secretReference(group, name string) string {
	return fsm.SecretID{Group: group, Name: name}.Reference()
}

// SecretListOf returns the JSON of a list of secrets.
func SecretListOf(reply *clusterpb.ListSecretsReply) *SecretList {
	list := &SecretList{Secrets: []Secret{}}
	for _, s := range reply.GetSecrets() {
		list.Secrets = append(list.Secrets, Secret{Reference: secretReference(s.GetGroup(), s.GetName()),
			Name: s.GetName(), Group: s.GetGroup(), Updated: Time(s.GetUpdatedMs()), UpdatedBy: s.GetUpdatedBy(),
			KeyMissing: s.GetKeyMissing()})
	}
	return list
}

// SecretSet returns the result of setting a secret.
func SecretSet(group, name string, reply *clusterpb.SetSecretReply) Result {
	if reply.GetReplaced() {
		return Result{ID: secretReference(group, name), Done: "replaced", Note: runningKeepSecret}
	}
	return Result{ID: secretReference(group, name), Done: "created"}
}

// SecretRemoved returns the result of removing a secret.
func SecretRemoved(group, name string) Result {
	return Result{ID: secretReference(group, name), Done: "removed", Note: runningKeepSecret}
}

const runningKeepSecret = "Running processes keep the previous value."
