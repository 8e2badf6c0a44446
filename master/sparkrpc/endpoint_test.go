package sparkrpc

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/submission/ids"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// serve starts a process of Spark's RPC with one endpoint.
func serve(t *testing.T, name string, e rpcenv.Endpoint, probe int64) (*rpcenv.Env, wire.Address) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := wire.Address{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}
	env := rpcenv.New(rpcenv.Config{Address: addr, Endpoints: map[string]rpcenv.Endpoint{name: e}, ProbeSUID: probe,
		Logger: fsmtest.Logger()})
	env.Serve(ln)
	t.Cleanup(func() {
		if err := env.Close(); err != nil {
			t.Error(err)
		}
	})
	return env, addr
}

// newEndpoint returns the endpoint of a master that leads, or of one that has another leader.
func newEndpoint(t *testing.T, m *fsmtest.Machine, leads bool) *Endpoint {
	t.Helper()
	settings, err := config.LoadMaster(config.MasterFlags{}, config.Env{})
	if err != nil {
		t.Fatal(err)
	}
	appIDs, err := ids.Parse(settings.AppIDPattern)
	if err != nil {
		t.Fatal(err)
	}
	return New(t.Context(), Deps{
		Log: fsmtest.Logger(), Settings: settings, Replica: &fsmtest.Replica{OnState: m.State,
			OnPropose: func(_ context.Context, c fsm.Command, result any) error { return m.Try(c, result) }},
		AppIDs: appIDs, ForwardDelay: time.Hour,
		OtherLeader: func() (bool, <-chan struct{}) { return !leads, nil },
		Received:    func(string, error) {},
		Peers:       peers.NewRegistry(), Identifier: peers.NewIdentifier(fsmtest.Logger(), m.State),
	})
}

// silent is the endpoint of a driver that is there and says nothing.
type silent struct{}

func (silent) Receive(*rpcenv.Peer, messages.Message) {}
func (silent) ReceiveAndReply(*rpcenv.Peer, messages.Message) (messages.Message, error) {
	return nil, errors.New("masters ask nothing of it")
}

// A master that is behind takes a driver's registration for a delayed one of the driver's last run.
// The driver is there and waits, so it gets an application.
func TestDriverRestartsWhileAFollowerIsBehind(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	tables := releases.Tables()
	table := tables[len(tables)-1]
	driver, driverAddr := serve(t, peers.Driver, silent{}, table.Newest().ProbeSUID)
	register := func(e *Endpoint) {
		_, addr := serve(t, "Master", e, 0)
		p, err := driver.Dial(t.Context(), addr, rpcenv.Dialect{Table: table})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(p.Close)
		if err := p.Send("Master", &messages.RegisterApplication{
			Driver: messages.Ref{Name: peers.Driver, Host: driverAddr.Host, Port: driverAddr.Port},
			App:    &messages.ApplicationDescription{Name: "job", User: "tester"},
		}); err != nil {
			t.Fatal(err)
		}
	}
	registered := func() *fsm.App {
		for {
			for _, ev := range m.Events() {
				if ev.Kind == fsm.AppChanged {
					return ev.App
				}
			}
		}
	}
	register(newEndpoint(t, m, true))
	old := registered()

	follower := newEndpoint(t, m, false) // it has just started, and knows nothing of the first registration
	register(follower)
	waits := func() bool {
		follower.waiters.mu.Lock()
		defer follower.waiters.mu.Unlock()
		return len(follower.waiters.byDriver[driverAddr]) == 1
	}
	for late := time.Now().Add(20 * time.Second); !waits(); time.Sleep(time.Millisecond) { // there is no event of it
		if time.Now().After(late) {
			t.Fatal("the follower does not wait for the leader to have the application")
		}
	}
	m.Finish(old, fsm.AppFinished)
	// another one: it need not wait longer
	follower.waiters.notify(&fsm.App{DriverHost: driverAddr.Host, DriverPort: driverAddr.Port})
	if a := registered(); a.ID == old.ID || a.Seq == old.Seq {
		t.Errorf("the second run got the application that has ended, %s", a.ID)
	}
}

// The label of an application depends on the workers' releases, which a master that has just started does not know.
func TestRestartedMasterRegistersAnApplicationAfterItHasCaughtUp(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	e := newEndpoint(t, m, true)
	steps := make(chan string, 10)
	e.deps.Identifier.AwaitCaughtUp = func(context.Context) error { steps <- "catch up"; return nil }
	fsmtest.Override(&e.deps.Replica).OnPropose = func(context.Context, fsm.Command,
		any) error {
		steps <- "register"
		return nil
	}
	tables := releases.Tables()
	table := tables[len(tables)-1]
	driver, driverAddr := serve(t, peers.Driver, silent{}, table.Newest().ProbeSUID)
	_, master := serve(t, "Master", e, 0)
	p, err := driver.Dial(t.Context(), master, rpcenv.Dialect{Table: table})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if err := p.Send("Master", &messages.RegisterApplication{
		Driver: messages.Ref{Name: peers.Driver, Host: driverAddr.Host, Port: driverAddr.Port},
		App:    &messages.ApplicationDescription{Name: "job", User: "tester"},
	}); err != nil {
		t.Fatal(err)
	}
	select {
	case first := <-steps:
		if first != "catch up" {
			t.Errorf("the first step is to %s", first)
		}
	case <-time.After(time.Minute):
		t.Fatal("the registration is not handled")
	}
}

// Spark's shutdown hook unregisters the application of a driver that is killed.
func TestApplicationOfAKilledDriverIsKilled(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w1")
	var submitted fsm.DriverSubmittedResult
	m.Do(&fsm.SubmitDriver{Driver: fsm.Driver{Cores: 1, MemoryMB: 128, Release: fsmtest.Release},
		ID: fsm.IDPattern{Prefix: "driver-"}}, &submitted)
	m.Do(&fsm.ApplyPlan{Drivers: []fsm.DriverPlacement{{DriverID: submitted.DriverID, WorkerID: "w1"}}}, nil)
	tables := releases.Tables()
	table := tables[len(tables)-1]
	driver, driverAddr := serve(t, peers.Driver, silent{}, table.Newest().ProbeSUID)
	_, master := serve(t, "Master", newEndpoint(t, m, true), 0)
	for _, want := range []fsm.AppState{fsm.AppFinished, fsm.AppKilled} {
		if want == fsm.AppKilled {
			m.Do(&fsm.KillDriver{ID: submitted.DriverID, Retained: 10}, nil)
		}
		c := m.AppRequest(driverAddr.Port)
		c.App.DriverHost, c.App.DriverID = driverAddr.Host, submitted.DriverID
		var registered fsm.AppRegistered
		m.Do(c, &registered)
		p, err := driver.Dial(t.Context(), master, rpcenv.Dialect{Table: table})
		if err != nil {
			t.Fatal(err)
		}
		s, changes := m.Subscribe()
		if err := p.Send("Master", &messages.UnregisterApplication{AppID: registered.AppID}); err != nil {
			t.Fatal(err)
		}
		for s.AppCount() > 0 {
			if s, _, err = changes.Next(t.Context()); err != nil {
				t.Fatalf("the application goes on: %v", err)
			}
		}
		changes.Close()
		p.Close()
		for a := range s.CompletedApps() {
			if a.App.ID == registered.AppID && a.App.State != want {
				t.Errorf("it ended %s, not %s", a.App.State, want)
			}
		}
	}
}
