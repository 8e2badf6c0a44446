package health

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
)

var (
	errRefused = fmt.Errorf("dial: %w", syscall.ECONNREFUSED)
	errTimeout = errors.New("i/o timeout")
)

// goHeartbeat is the heartbeat interval of Firesteel workers in a small cluster.
const goHeartbeat = 500 * time.Millisecond

// checkCycle is more than the time from a timeout to the result of the next probe.
const checkCycle = 2600 * time.Millisecond

// testCluster is a state machine with live workers and a Monitor of them. The test decides how the
// workers answer.
type testCluster struct {
	*fsmtest.Machine
	t       *testing.T
	created time.Time

	// These belong to the current term. Tests may change monitor until they call begin.
	monitor *Monitor
	ctx     context.Context
	begin   func() // runs the monitor
	stop    func() // ends the term and waits for the monitor

	tasks sync.WaitGroup // of the current term

	mu        sync.Mutex
	answer    func() error // result of a probe
	latency   time.Duration
	refusing  bool            // also frozen workers refuse new probes
	frozen    map[string]bool // workers, and addresses of drivers
	cut       map[string]bool // frozen workers that the other workers still reach
	sessions  map[string]bool
	commitErr error // result of MarkLost, if not nil
	losses    []loss
	probes    int
	probing   map[string]int // running probes by worker
	maxProbes int            // most concurrent probes of one worker
}

// loss is a call of Deps.MarkLost.
type loss struct {
	worker, reason string
	after          time.Duration // since the cluster was created
	mayStillRun    bool
}

// newTestCluster returns a cluster of Firesteel workers, all with sessions, and begins a term. The site has asked for
// early replacement; TestDefaultsKeepAllWorkUntilTheTimeout covers one that has not.
func newTestCluster(t *testing.T, workers ...string) *testCluster {
	c := &testCluster{
		t: t, Machine: fsmtest.New(t), created: time.Now(), answer: func() error { return nil },
		frozen: map[string]bool{}, cut: map[string]bool{}, sessions: map[string]bool{}, probing: map[string]int{},
	}
	for _, id := range workers {
		c.Worker(id)
		c.sessions[id] = true
	}
	c.newTerm()
	return c
}

// newTerm replaces the monitor by that of a new leader. The last term must have been stopped.
func (c *testCluster) newTerm() {
	c.monitor = New(Deps{
		Log:   fsmtest.Logger(),
		State: c.State,
		HasSession: func(id string) bool {
			c.mu.Lock()
			defer c.mu.Unlock()
			return c.sessions[id]
		},
		Probe:      c.probe,
		Ping:       func(context.Context, *fsm.Worker) error { return ErrNoPing },
		AskWitness: c.askWitness,
		MarkLost:   c.markLost,
		LoseExecutor: func(_ context.Context, e *fsm.Executor, reason string) error {
			return c.Try(&fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, WorkerID: e.WorkerID, HostLost: true,
				State: fsm.ExecutorLost, Message: reason, At: now(), MaxRetries: -1}, nil)
		},
		SaveSuspect:    func(_ context.Context, cmd *fsm.SuspectWorker) error { return c.Try(cmd, nil) },
		SaveRestarting: func(_ context.Context, cmd *fsm.SetRestarting) error { return c.Try(cmd, nil) },
		SaveRemovalPause: func(_ context.Context, p fsm.RemovalPause) error {
			return c.Try(&fsm.SetRemovalPause{Pause: p}, nil)
		},
		Reschedule:  func() {},
		GossipScore: func() int { return 0 },
	}, NewSettings(config.Master{WorkerTimeout: time.Minute}))
	c.monitor.settings.replaceAfter = 3 * time.Second
	ctx, cancel := context.WithCancel(context.Background())
	ready := make(chan struct{})
	begin := sync.OnceFunc(func() { close(ready) })
	c.ctx, c.begin = ctx, begin
	c.stop = func() {
		begin()
		cancel()
		c.tasks.Wait()
		c.checkAvoided()
	}
	monitor := c.monitor
	c.tasks.Go(func() {
		<-ready
		monitor.Run(ctx)
	})
}

func (c *testCluster) markLost(_ context.Context, w *fsm.Worker, f Failure, penalty *fsm.FlapPenalty) error {
	c.mu.Lock()
	c.losses = append(c.losses, loss{w.ID, f.Reason, time.Since(c.created), f.MayStillRun})
	err := c.commitErr
	c.mu.Unlock()
	if err != nil {
		return err
	}
	return c.Try(&fsm.WorkerLost{
		ID: w.ID, Incarnation: w.Incarnation, Reason: f.Reason, MayStillRun: f.MayStillRun, At: now(),
		FlapPenalty: penalty, Retained: 10,
	}, nil)
}

// probe answers when the worker is not frozen any more, after latency.
func (c *testCluster) probe(ctx context.Context, w *fsm.Worker) error {
	c.mu.Lock()
	c.probes++
	c.probing[w.ID]++
	c.maxProbes = max(c.maxProbes, c.probing[w.ID])
	latency, refusing := c.latency, c.refusing
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.probing[w.ID]--
	}()
	if refusing {
		return syscall.ECONNREFUSED
	}
	for c.isFrozen(w.ID) {
		if !delay.For(ctx, 10*time.Millisecond) {
			return ctx.Err()
		}
	}
	if latency > 0 && !delay.For(ctx, latency) {
		return ctx.Err()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.answer()
}

// askWitness responds after the timeout of the probes, unless the witness is frozen.
func (c *testCluster) askWitness(ctx context.Context, id string, addresses []string, t time.Duration) map[string]bool {
	if c.isFrozen(id) {
		<-ctx.Done()
		return nil
	}
	responds := map[string]bool{}
	for _, address := range addresses {
		host, port, _ := net.SplitHostPort(address)
		number, _ := strconv.Atoi(port)
		name := address
		if w, ok := c.State().WorkerAt(host, number); ok {
			name = w.ID
		}
		c.locked(func() { responds[address] = !c.frozen[name] || c.cut[name] })
	}
	delay.For(ctx, t)
	return responds
}

// freeze stops the heartbeats and answers of workers until unfreeze.
func (c *testCluster) freeze(ids ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		c.frozen[id] = true
	}
}

func (c *testCluster) unfreeze(ids ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		delete(c.frozen, id)
	}
}

func (c *testCluster) isFrozen(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.frozen[id]
}

// heartbeat begins the term, and sends heartbeats of the workers until it ends: not all at once,
// and only while a worker has a session and is not frozen.
func (c *testCluster) heartbeat(ids ...string) {
	c.begin()
	monitor, ctx := c.monitor, c.ctx
	for i, id := range ids {
		c.tasks.Go(func() {
			delay.For(ctx, time.Duration(i)*37*time.Millisecond%goHeartbeat)
			for {
				c.mu.Lock()
				silent := c.frozen[id] || !c.sessions[id]
				c.mu.Unlock()
				if !silent {
					monitor.Heard(id)
				}
				if !delay.For(ctx, goHeartbeat) {
					return
				}
			}
		})
	}
}

// heartbeatEvery begins the term, and sends heartbeats of a worker until stop is called, even if it
// is frozen or has no session.
func (c *testCluster) heartbeatEvery(interval time.Duration, id string) (stop func()) {
	c.begin()
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for delay.For(ctx, interval) {
			c.monitor.Heard(id)
		}
	}()
	return func() { cancel(); <-done }
}

// failAndReturn freezes a worker until it is marked lost, and registers it again.
func (c *testCluster) failAndReturn(id string) {
	c.t.Helper()
	old, _ := c.State().Worker(id)
	c.freeze(id)
	for c.state(id) != fsm.WorkerDead {
		time.Sleep(10 * time.Millisecond)
	}
	c.unfreeze(id)
	next := *old
	next.Registered = now()
	c.Do(&fsm.RegisterWorker{Worker: next}, nil)
	c.monitor.SessionStarted(id, next.Incarnation, goHeartbeat)
}

// locked calls f while it is safe to use the fields below mu.
func (c *testCluster) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *testCluster) allLosses() []loss {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.losses)
}

// onlyLoss returns the loss, and ends the test if there is not exactly one.
func (c *testCluster) onlyLoss() loss {
	c.t.Helper()
	losses := c.allLosses()
	if len(losses) != 1 {
		c.t.Fatalf("losses %v, want one", losses)
	}
	return losses[0]
}

func (c *testCluster) probeCount() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.probes
}

// state returns the state of a worker, 0 if it is not registered.
func (c *testCluster) state(id string) fsm.WorkerState {
	w, ok := c.State().Worker(id)
	if !ok {
		return 0
	}
	return w.State
}

// record returns what is committed about the health of a worker.
func (c *testCluster) record(id string) fsm.WorkerHealth {
	w, ok := c.State().Worker(id)
	if !ok {
		return fsm.WorkerHealth{}
	}
	return w.Health()
}

// inVirtualTime runs a test with the fake clock of package synctest.
func inVirtualTime(t *testing.T, test func(t *testing.T)) {
	t.Parallel()
	synctest.Test(t, test)
}

// checkAvoided fails if what the scheduler sees differs from the states of the workers.
func (c *testCluster) checkAvoided() {
	c.t.Helper()
	m := c.monitor
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, w := range m.workers {
		if want := w.state.silent() || w.quarantined; m.Avoided(id) != want {
			c.t.Errorf("%s: avoided = %t, want %t", id, !want, want)
		}
	}
	for id := range m.avoided.Range {
		if m.workers[id.(string)] == nil {
			c.t.Errorf("%s is forgotten but still avoided", id)
		}
	}
}
