// Package secrets stores the secrets of users and groups, and resolves the references of submissions
// to them. Only Value decrypts for a caller, and only for the launch of a process.
//
// A submission stores only references. For each launch, the leader checks the owner's rights again
// and decrypts the values. The worker adds them when it starts the process, so no stored command
// contains them.
package secrets

import (
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/rpc/authority"
)

// errNoUser is returned for a caller without a user record. Only a managed user has a Unix account
// and a Spark secret that keep other users away from a process's environment.
var errNoUser = errors.New("secrets require a managed user on a secured cluster: log in as a user that was added " +
	"with clusterctl users add, or through SSO")

// Admit returns the bindings of a submission as fsm.Admission stores them, or why the user cannot
// use them. user is the authenticated submitter, or "".
func Admit(s *fsm.State, user string, requested []string) (admitted []string, err error) {
	bindings, err := secretref.ParseAll(requested)
	if err != nil {
		return nil, err
	}
	for _, b := range bindings {
		if _, err := find(s, user, b); err != nil {
			return nil, err
		}
		admitted = append(admitted, b.String())
	}
	return admitted, nil
}

// Values returns the current values of the secrets of an application or a driver, by variable. The
// owner must still have the right to each of them. keys is nil on a cluster without authentication.
func Values(s *fsm.State, keys *authority.Credentials, owner string, a fsm.Admission) (map[string][]byte, error) {
	bindings, err := secretref.ParseAll(a.Secrets)
	if err != nil || len(bindings) == 0 {
		return nil, err
	}
	if keys == nil || owner != a.Principal {
		return nil, errNoUser
	}
	values := map[string][]byte{}
	for _, b := range bindings {
		if values[b.Variable], err = Value(s, keys, owner, b); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// Value returns the current value of one secret that a managed user has the right to.
func Value(s *fsm.State, keys *authority.Credentials, user string, b secretref.Binding) ([]byte, error) {
	if keys == nil {
		return nil, errNoUser
	}
	secret, err := find(s, user, b)
	if err != nil {
		return nil, err
	}
	value, err := open(keys, secret)
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt secret %s: %w; set it again with clusterctl secrets set",
			b.Reference(), err)
	}
	return value, nil
}

// Updated returns when the secret of a binding was last set, if the user can use it.
func Updated(s *fsm.State, user string, b secretref.Binding) (at int64, usable bool) {
	secret, err := find(s, user, b)
	if err != nil {
		return 0, false
	}
	return secret.Updated, true
}

// find returns the secret that a binding means for a user. The error does not reveal whether another
// group has such a secret.
func find(s *fsm.State, user string, b secretref.Binding) (*fsm.Secret, error) {
	u, known := s.UserRecord(user)
	switch {
	case !known:
		return nil, errNoUser
	case u.Removed > 0:
		return nil, fmt.Errorf("permission denied for secret %.200q: user %s was removed", b.Reference(), user)
	case b.Group != "" && !slices.Contains(u.Groups(), b.Group):
		return nil, fmt.Errorf("permission denied for secret %.200q: user %s is not a member of its group",
			b.Reference(), user)
	}
	if secret, ok := s.Secret(idOf(user, b.Group, b.Name)); ok {
		return secret, nil
	}
	advice := "set it with clusterctl secrets set"
	for _, group := range u.Groups() {
		if other, ok := s.Secret(idOf(user, group, b.Name)); ok {
			advice = fmt.Sprintf("for the secret of group %s, use %s", group, other.ID.Reference())
			break
		}
	}
	return nil, fmt.Errorf("secret not found: %s, for the variable %s; %s", b.Reference(), b.Variable, advice)
}

func idOf(user, group, name string) fsm.SecretID {
	if group != "" {
		return fsm.SecretID{Group: group, Name: name}
	}
	return fsm.SecretID{User: user, Name: name}
}

// label ties a ciphertext to its secret, so that a copy under another owner or name is unreadable.
// It is part of the stored format.
func label(id fsm.SecretID) []byte { return []byte(id.User + "\x00" + id.Group + "\x00" + id.Name) }

func open(keys *authority.Credentials, secret *fsm.Secret) ([]byte, error) {
	return keys.Bundle().Open(secret.KeyID, secret.Ciphertext, label(secret.ID))
}
