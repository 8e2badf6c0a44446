package access

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/security/authority"
)

// A snapshot is not enough to compute secrets, nor are the keys of a worker or of a former master.
func TestSecretsNeedThePresentKeysOfMasters(t *testing.T) {
	t.Parallel()
	c := newCluster(t, ACLs{})
	c.apply(t, &fsm.SetTicketKey{Key: bytes.Repeat([]byte{7}, 32)})
	issuer, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	former, err1 := issuer.Bundle()
	present, err2 := former.ReplaceAuthority(now, time.Minute)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	secrets := func(b authority.Bundle, at time.Time) [][]byte {
		credentials, err := issuer.CredentialsWith(b, authority.Master, "m1")
		if err != nil {
			t.Fatal(err)
		}
		k, s := Secrets{Credentials: credentials}, c.State()
		return [][]byte{k.ForTickets(s.TicketKey(), at), k.OfDriver(s, &fsm.Driver{Submitted: at.UnixMilli()}),
			k.OfExecutors(s, &fsm.App{Submitted: at.UnixMilli()})}
	}
	later := now.Add(time.Minute)
	for i, kind := range []string{"tickets", "a driver", "executors"} {
		if !bytes.Equal(secrets(former, now)[i], secrets(present, now)[i]) {
			t.Errorf("%s: a new authority changes a secret in use", kind)
		}
		if bytes.Equal(secrets(former, later)[i], secrets(present, later)[i]) {
			t.Errorf("%s: a former master computes a new secret", kind)
		}
		if bytes.Equal(secrets(present.ForWorker(), now)[i], secrets(present, now)[i]) {
			t.Errorf("%s: a worker with a snapshot computes a secret", kind)
		}
	}
}
