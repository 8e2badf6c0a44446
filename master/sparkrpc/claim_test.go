package sparkrpc

import (
	"context"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// runDriver starts a driver of an owner on worker w1, and returns its id.
func runDriver(m *fsmtest.Machine, owner string) string {
	var done fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: fsmtest.Release, Owner: owner},
		ID: fsm.IDPattern{Prefix: "driver-"}}, &done)
	m.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: done.DriverID, WorkerID: "w1"}}}, nil)
	return done.DriverID
}

func TestOnlyItsOwnerClaimsADriver(t *testing.T) {
	t.Parallel()
	const linked, ignored, refused = "linked", "ignored", "refused"
	for _, c := range []struct{ owner, secret, want string }{
		{"alice", alices, linked}, {"alice", bobs, refused}, {"alice", clusters, ignored},
		{"", clusters, linked}, {"", bobs, refused},
	} {
		m := fsmtest.New(t)
		m.Worker("w1")
		id := runDriver(m, c.owner)
		address := wire.Address{Host: "driver", Port: 4000}
		p := with(t, address, c.secret)[0]
		err := newEndpoint(t, m, true).registerApplication(p, registrationOn(t, p, address, id))
		got := ignored
		switch a, ok := m.State().AppOfDriver(address.Host, address.Port); {
		case !ok && err != nil && strings.Contains(err.Error(), "permission denied"):
			got = refused
		case !ok:
			t.Fatal(err)
		case a.DriverID == id:
			got = linked
		}
		if got != c.want {
			t.Errorf("driver of %q, application of %q: %s, want %s", c.owner, p.User(), got, c.want)
		}
	}
}

// registrationOn returns a registration that claims a run, as it is decoded from a connection.
func registrationOn(t *testing.T, p *rpcenv.Peer, driver wire.Address, runID string) *messages.RegisterApplication {
	t.Helper()
	tree, err := messages.Tree(&messages.RegisterApplication{
		Driver: messages.Ref{Name: peers.Driver, Host: driver.Host, Port: driver.Port},
		App: &messages.ApplicationDescription{Name: "job",
			Command: messages.Command{Environment: map[string]string{releases.DriverRun: runID}}},
	}, messages.Env{Classes: p.Dialect().Table})
	if err != nil {
		t.Fatal(err)
	}
	msg, err := messages.Parse(tree)
	if err != nil {
		t.Fatal(err)
	}
	return msg.(*messages.RegisterApplication)
}

// Driver ids are predictable, and a follower may not know a driver yet.
func TestClaimOfAnUnknownDriver(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w1")
	behind := m.State()
	id := runDriver(m, "alice")
	claim := func(owner, runID string) (string, error) {
		e, state := newEndpoint(t, m, true), behind
		fsmtest.Override(&e.deps.Replica).OnState = func() *fsm.State { return state }
		e.deps.Ready = func(context.Context) error { state = m.State(); return nil }
		a := &fsm.App{Owner: owner, DriverID: runID}
		err := e.admitDriverClaim(t.Context(), a)
		return a.DriverID, err
	}
	if got, err := claim("alice", id); got != id || err != nil {
		t.Errorf("the owner: %q, %v", got, err)
	}
	if _, err := claim("bob", id); fsm.RefusalCode(err) != fsm.CodeInvalid {
		t.Errorf("another user: %v", err)
	}
	if got, err := claim("bob", "driver-1"); got != "" || err != nil {
		t.Errorf("the next driver's id: %q, %v", got, err)
	}
	a := &fsm.App{DriverID: "driver-1"} // Deps of earlier releases have no Ready
	if err := newEndpoint(t, m, true).admitDriverClaim(t.Context(), a); a.DriverID != "" || err != nil {
		t.Errorf("without a Ready: %q, %v", a.DriverID, err)
	}
}
