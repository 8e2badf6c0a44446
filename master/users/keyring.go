package users

import (
	"sync"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/spark/auth"
)

// Keyring has the Spark secrets of all managed users. It derives those of a user again when the user or the
// cluster's keys have changed.
type Keyring struct {
	State   func() *fsm.State
	Secrets access.Secrets

	mu       sync.Mutex
	state    *fsm.State
	revision int64 // of the cluster's keys
	derived  []auth.Secret
	byUser   map[*fsm.User][]auth.Secret // a changed user has a new record
}

// All implements auth.Settings.Managed. The result must not be changed.
func (k *Keyring) All() []auth.Secret {
	k.mu.Lock()
	defer k.mu.Unlock()
	s, revision := k.State(), k.Secrets.Credentials.Bundle().Revision
	if revision != k.revision {
		k.state, k.byUser = nil, nil
	}
	if k.state == nil || !s.SameUsers(k.state) {
		known := k.byUser
		k.derived, k.byUser = nil, make(map[*fsm.User][]auth.Secret, len(known))
		for u := range s.Users() {
			secrets, ok := known[u]
			if !ok {
				secrets = k.derive(s, u)
			}
			k.derived, k.byUser[u] = append(k.derived, secrets...), secrets
		}
	}
	k.state, k.revision = s, revision
	return k.derived
}

func (k *Keyring) derive(s *fsm.State, u *fsm.User) (secrets []auth.Secret) {
	for _, input := range u.Secrets {
		if value := k.Secrets.OfUser(s, u.Name, input.Generation); value != "" {
			secrets = append(secrets, auth.Secret{User: u.Name, Value: value, Generation: input.Generation})
		}
	}
	return secrets
}
