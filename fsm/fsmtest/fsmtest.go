// Package fsmtest lets tests of a leader's parts write to a state machine directly, as the log
// would.
package fsmtest

import (
	"fmt"
	"log/slog"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// Release is the label of the release that Worker runs and App needs.
const Release = "spark-test"

// Machine is a state machine with one subscriber: Events.
type Machine struct {
	*fsm.Machine
	t *testing.T

	mu    sync.Mutex
	index uint64
	sub   *fsm.Subscription
}

// New returns an empty Machine in the newest format. A command that would stop the masters fails the test.
func New(t *testing.T) *Machine { return NewInFormat(t, fsm.NewestFormat()) }

// NewInFormat is New for a test of an upgrade.
func NewInFormat(t *testing.T, format int) *Machine {
	m := &Machine{t: t, Machine: fsm.New(fsm.Config{Fatal: func(err error) { t.Errorf("fatal: %v", err) }})}
	m.Do(&fsm.RaiseFormat{To: format}, nil)
	_, m.sub = m.Subscribe()
	t.Cleanup(m.sub.Close)
	return m
}

// Try applies a command and fills result, which may be nil.
func (m *Machine) Try(c fsm.Command, result any) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.index++
	return fsm.DecodeResult(m.Apply(m.index, 1, [][]byte{fsm.Encode(c, "")})[0], result)
}

// Do is Try for a command that must not be refused.
func (m *Machine) Do(c fsm.Command, result any) {
	m.t.Helper()
	if err := m.Try(c, result); err != nil {
		m.t.Fatalf("%T: %v", c, err)
	}
}

// Events returns what has happened since the last call. It waits if that is nothing.
func (m *Machine) Events() []fsm.Event {
	m.t.Helper()
	_, events, err := m.sub.Next(m.t.Context())
	if err != nil {
		m.t.Fatal(err)
	}
	return events
}

// Worker registers a Firesteel worker with 8 cores and 8 GiB.
func (m *Machine) Worker(id string) *fsm.Worker {
	m.t.Helper()
	m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{
		ID: id, Host: "host-" + id, Port: 7000, Cores: 8, MemoryMB: 8192, Kind: fsm.WorkerFiresteel,
		Releases:    []string{Release},
		Incarnation: "1", Registered: now(),
	}}, nil)
	w, _ := m.State().Worker(id)
	return w
}

// AppRequest returns the registration of an application whose driver is at this port.
func (m *Machine) AppRequest(port int) *fsm.RegisterApplication {
	return &fsm.RegisterApplication{ID: fsm.IDPattern{Prefix: "app-"}, App: fsm.App{
		Name: "test", Submitted: now(), MaxCores: fsm.Unlimited, Release: Release, DriverHost: "driver",
		DriverPort:  port,
		DriverRef:   []byte("ref"),
		Description: fmt.Appendf(nil, "description %d", port), Profiles: []fsm.Profile{{Cores: 1, MemoryMB: 128,
			Target: fsm.Unlimited}},
	}}
}

// App registers an application whose driver is at this port.
func (m *Machine) App(port int) *fsm.App {
	m.t.Helper()
	var done fsm.AppRegistered
	m.Do(m.AppRequest(port), &done)
	a, ok := m.State().App(done.AppID)
	if !ok {
		m.t.Fatalf("no application %s", done.AppID)
	}
	return a
}

// Place starts an executor on each of the workers.
func (m *Machine) Place(a *fsm.App, workers ...string) {
	m.t.Helper()
	p := &fsm.ApplyPlan{At: now()}
	for _, w := range workers {
		p.Executors = append(p.Executors, fsm.ExecutorPlacement{AppSeq: a.Seq, WorkerID: w, Cores: 1})
	}
	var done fsm.PlanApplied
	m.Do(p, &done)
	if done.Started != len(workers) {
		m.t.Fatalf("started %d of %d", done.Started, len(workers))
	}
}

// Report is a worker's report about an executor, with its exit status if it has one.
func (m *Machine) Report(a *fsm.App, id int, s fsm.ExecutorState, exit ...int) {
	m.t.Helper()
	c := &fsm.ExecutorStateChanged{AppID: a.ID, ID: id, State: s, At: now(), MaxRetries: 10, Retained: 10}
	if len(exit) > 0 {
		c.ExitStatus = &exit[0]
	}
	m.Do(c, nil)
}

// Finish ends an application.
func (m *Machine) Finish(a *fsm.App, s fsm.AppState) {
	m.t.Helper()
	m.Do(&fsm.FinishApplication{AppID: a.ID, State: s, At: now(), Retained: 10}, nil)
}

// CheckCommand fails the test if a command that was made of a request from outside would be refused
// by the other masters, stop them, or break the state's invariants when it comes repeatedly.
func CheckCommand(t *testing.T, c fsm.Command) {
	t.Helper()
	machine := fsm.New(fsm.Config{Fatal: func(err error) { t.Errorf("%T stops the masters: %v", c, err) }})
	b := fsm.Encode(c, "r")
	if err := machine.State().Check(b); err != nil {
		t.Errorf("%T is refused by the other masters: %v", c, err)
	}
	machine.Apply(1, 1, [][]byte{b, b, fsm.Encode(c, "s")})
	if err := machine.State().Invariants(); err != nil {
		t.Errorf("%T: %v", c, err)
	}
}

// Logger returns a logger that drops everything, unless FIRESTEEL_TEST_LOG is set: then it writes
// to stderr.
func Logger() *slog.Logger {
	if os.Getenv("FIRESTEEL_TEST_LOG") != "" {
		return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
	}
	return slog.New(slog.DiscardHandler)
}

func now() int64 { return time.Now().UnixMilli() }
