package access

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Secrets derives secrets that all masters agree on, from the ticket key of the state and a key that
// is in no snapshot. All are nil until the state has its key.
type Secrets struct {
	Credentials *authority.Credentials // of this master; nil on a cluster without authentication
	Leading     func() bool            // reports whether this master leads; required by DriverOfRun
}

// OfExecutors returns the secret of a task application, which its executors show to its driver.
func (k Secrets) OfExecutors(s *fsm.State, a *fsm.App) []byte {
	return k.derive(s.TicketKey(), a.Submitted, fmt.Sprintf("executor %d %s", a.Seq, a.ID))
}

// OfDriver returns the secret of the present run of a task driver, which it shows to the masters.
func (k Secrets) OfDriver(s *fsm.State, d *fsm.Driver) []byte {
	return k.derive(s.TicketKey(), d.Submitted, fmt.Sprintf("driver %d %s", d.Seq, d.RunID))
}

// OfDriverUI returns the secret that the web UI of the present run of a Spark driver requires, see package
// uifilter. It is nil on a cluster without authentication.
func (k Secrets) OfDriverUI(s *fsm.State, d *fsm.Driver) []byte {
	if k.Credentials == nil {
		return nil
	}
	return k.derive(s.TicketKey(), d.Submitted, fmt.Sprintf("driver ui %d %s", d.Seq, d.RunID))
}

// OfUser returns one generation of the Spark secret of a managed user. It returns "" if the state or this
// master's keys do not have it.
func (k Secrets) OfUser(s *fsm.State, name string, generation int) string {
	u, ok := s.UserRecord(name)
	if !ok || k.Credentials == nil {
		return ""
	}
	input, ok := u.Secret(generation)
	if !ok {
		return ""
	}
	return k.Credentials.Bundle().UserSecret(input.KeyID, name, input.Salt)
}

// ForTickets returns the key that signs the tickets of the proxy at a time.
func (k Secrets) ForTickets(ticketKey []byte, now time.Time) []byte {
	return k.derive(ticketKey, now.UnixMilli(), "tickets")
}

func (k Secrets) derive(key []byte, atMS int64, purpose string) []byte {
	if key == nil {
		return nil
	}
	if k.Credentials != nil {
		key = slices.Concat(key, k.Credentials.Bundle().DerivationKeyAt(atMS))
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(purpose))
	return mac.Sum(nil)
}

// DriverOfRun returns the task driver whose present run has a secret, or the status with which the
// caller is refused. After Unauthenticated a driver tries other masters, since this state may be behind.
// After PermissionDenied it ends: a restored state has other secrets.
func (k Secrets) DriverOfRun(s *fsm.State, runID string, secret []byte) (*fsm.Driver, error) {
	code := codes.Unauthenticated
	if d, ok := s.Driver(runID); ok && d.Workload() == fsm.WorkloadDetachedJob && len(secret) > 0 {
		if hmac.Equal(secret, k.OfDriver(s, d)) {
			return d, nil
		}
		if d.RunID == runID && k.Leading() { // a follower may lack a new key
			code = codes.PermissionDenied
		}
	}
	return nil, status.Error(code, "the secret does not belong to a running driver")
}
