package users

import (
	"sync"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/security/access"
	"github.com/firesteel/firesteel/spark/auth"
)

// Keyring has the Spark secrets of all managed users. It derives them again when a user or the cluster's
// keys have changed.
type Keyring struct {
	State   func() *fsm.State
	Secrets access.Secrets

	mu       sync.Mutex
	state    *fsm.State
	revision int64 // of the cluster's keys
	derived  []auth.Secret
}

// All implements auth.Settings.Managed. The result must not be changed.
func (k *Keyring) All() []auth.Secret {
	k.mu.Lock()
	defer k.mu.Unlock()
	s, revision := k.State(), k.Secrets.Credentials.Bundle().Revision
	if k.state == nil || !s.SameUsers(k.state) || revision != k.revision {
		k.derived = nil
		for u := range s.Users() {
			for _, input := range u.Secrets {
				if value := k.Secrets.OfUser(s, u.Name, input.Generation); value != "" {
					k.derived = append(k.derived, auth.Secret{User: u.Name, Value: value, Generation: input.Generation})
				}
			}
		}
	}
	k.state, k.revision = s, revision
	return k.derived
}
