package virtual

import (
	"context"
	"log/slog"
	"sync/atomic"
	"syscall"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	sparkconfig "github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/master/workers"
	"github.com/firesteel/firesteel/master/workers/dispatch"
	"github.com/firesteel/firesteel/master/workers/health"
)

// leaderTerm is what a leader does for workers and drivers in its term, with the parts of package
// master: sessions, acknowledgements and holds (master/workers), the dispatcher and the failure
// detector. They reach the quorum and the workers through the simulated process and network.
type leaderTerm struct {
	f    *fleet
	p    *process
	ctx  context.Context
	term uint64

	tasks    *goroutines.Group
	dispatch *dispatch.Dispatcher
	health   *health.Monitor
	workers  *workers.Manager
	wake     atomic.Pointer[context.CancelFunc] // starts the next pass of the scheduler
}

var discard = slog.New(slog.DiscardHandler)

func (f *fleet) startTerm(ctx context.Context, p *process, term uint64, s *fsm.State) *leaderTerm {
	t := &leaderTerm{f: f, p: p, ctx: ctx, term: term, tasks: goroutines.NewGroup(discard)}
	t.dispatch = dispatch.New(discard, p.state.State) // it reads the state under a mutex
	spark := sparkconfig.Master{
		WorkerTimeout: f.settings.workerTimeout, RetainedDrivers: keepAll, RetainedApplications: keepAll,
		MaxExecutorRetries: 10,
	}
	settings := health.NewSettings(spark)
	if f.impatient.Load() {
		settings = health.NewSettings(sparkconfig.Master{WorkerTimeout: time.Second})
	}
	t.health = t.newHealth(settings)
	t.workers = workers.New(ctx, workers.Deps{
		Log: discard, Term: term, Settings: spark, Health: settings,
		Replica:     &fsmtest.Replica{OnState: t.state, OnPropose: t.propose},
		ConfirmLead: t.confirmLead, RaiseTerm: func(context.Context, uint64) error { return nil },
		Tasks: t.tasks, Dispatcher: t.dispatch, Monitor: t.health, Reschedule: t.reschedule, Prober: &workers.Prober{
			Ask: func(_ context.Context, w *fsm.Worker, _ string) (bool, error) { return t.ask(w) == answers, nil },
		},
		Master: workers.Master{ID: p.addr, ConnectPort: 15002},
	})
	for d := range s.FencedDrivers() {
		t.releaseEarly(d)
	}
	if s.Format() < fsm.NewestFormat() { // if this fails, the next leader does it
		t.tasks.Go(func() { _ = t.propose(ctx, &fsm.RaiseFormat{To: fsm.NewestFormat()}, nil) })
	}
	t.workers.Adopt(s)
	t.tasks.Go(func() { t.health.Run(ctx) })
	t.tasks.Go(t.workers.Run)
	p.leaderTerm.Store(t)
	return t
}

func (t *leaderTerm) reschedule() {
	if wake := t.wake.Load(); wake != nil {
		(*wake)()
	}
}

// excluded reports whether a worker gets no new work.
func (t *leaderTerm) excluded(id string) bool {
	return t.health.Avoided(id) || !t.health.HasSession(id)
}

func (t *leaderTerm) end() {
	t.p.leaderTerm.CompareAndSwap(t, nil)
	t.tasks.Wait()
	t.dispatch.CloseAll()
}

// state waits while the process is frozen. The caller must not hold a mutex: virtual time stands
// still while another goroutine waits for one, so the process would never thaw.
func (t *leaderTerm) state() *fsm.State { t.p.awake(); return t.p.state.State() }

// propose commits a command, after changing it if a rule is broken.
func (t *leaderTerm) propose(ctx context.Context, c fsm.Command, out any) error {
	t.p.awake()
	switch c := c.(type) {
	case *fsm.RegisterWorker:
		if t.f.broken == newIncarnationFrees {
			c.PreviousMayRun = false
		}
	case *fsm.ReleaseDriver:
		if d, ok := t.p.state.State().Driver(c.ID); ok && t.f.broken == holdsMixed {
			c.Fence = d.Fences
		}
	}
	result, _, err := t.p.node.ApplyLocal(ctx, fsm.Encode(c, ""))
	t.p.awake()
	if err != nil {
		return err
	}
	return fsm.DecodeResult(result, out)
}

func (t *leaderTerm) confirmLead(ctx context.Context) error {
	t.p.awake()
	if t.f.broken == acksUnconfirmed {
		return nil
	}
	err := t.p.node.VerifyLeader(ctx, t.term)
	t.p.awake()
	return err
}

// handle handles events in their order.
func (t *leaderTerm) handle(events []fsm.Event) {
	for _, ev := range events {
		t.p.awake()
		t.dispatch.Handle(ev)
		t.workers.Handle(ev)
		if ev.Kind == fsm.DriverChanged {
			t.releaseEarly(ev.Driver)
		}
	}
}

// releaseEarly breaks the rule that a leader waits for the lease.
func (t *leaderTerm) releaseEarly(d *fsm.Driver) {
	if d.FenceMS != 0 && t.f.broken == noHold {
		t.tasks.Go(func() { _ = t.propose(t.ctx, &fsm.ReleaseDriver{ID: d.RunID, Fence: d.Fences, At: now()}, nil) })
	}
}

// serve serves the session of a worker, as a master's gRPC server does.
func (t *leaderTerm) serve(w *wire, s *serverStream) {
	server := workers.Server{
		Leader:    func() *workers.Manager { return t.workers },
		NotLeader: func() error { return status.Error(codes.Unavailable, "not the leader") },
	}
	err := server.Session(s)
	s.end()
	t.p.awake()
	w.toWorker.send(sessionEnd{err})
}

// The outcomes of a probe.
type reply int

const (
	answers reply = iota
	gone          // connection refused
	silent
	greets // the supervisor has no agent
	reaped // the reaper has killed everything
)

// ask probes the address of an incarnation of a worker.
func (t *leaderTerm) ask(w *fsm.Worker) reply {
	if rest(t.ctx, t.f.c.random.upTo(normalLatency)) != nil {
		return answers // unknown: the term has ended
	}
	t.p.awake()
	switch k := t.f.find(w.ID, w.Incarnation); {
	case t.f.links.rejects(w.Host):
		return gone
	case !t.f.links.passes(t.p.addr, w.Host):
		return silent
	case k != nil && k.reaper.farewell.Load():
		return reaped
	case k == nil || k.ended():
		return gone
	case t.f.links.isFrozen(w.Host):
		return silent
	case k.latestAgent().life.Err() == nil:
		return answers
	case t.f.broken == earlyFarewell:
		return reaped
	case t.f.broken == noGreeting:
		return silent
	}
	return greets
}

// askWitness reports every address as silent, as if a worker that is cut off from the leader were cut off from
// all hosts. That is the worst case for fencing.
func (t *leaderTerm) askWitness(_ context.Context, _ string, addresses []string, _ time.Duration) map[string]bool {
	responds := map[string]bool{}
	for _, address := range addresses {
		responds[address] = false
	}
	return responds
}

func (t *leaderTerm) newHealth(settings health.Settings) *health.Monitor {
	return health.New(health.Deps{
		Log:        discard,
		State:      t.state,
		HasSession: func(id string) bool { _, ok := t.dispatch.Conn(id); return ok },
		Probe: func(ctx context.Context, w *fsm.Worker) error {
			switch t.ask(w) {
			case gone:
				return syscall.ECONNREFUSED
			case greets:
				return health.ErrRestarting
			case reaped:
				return health.ErrExited
			case silent:
				<-ctx.Done()
				return ctx.Err()
			}
			return nil
		},
		Ping:       func(context.Context, *fsm.Worker) error { return health.ErrNoPing },
		AskWitness: t.askWitness,
		LoseExecutor: func(ctx context.Context, e *fsm.Executor, reason string) error {
			return t.propose(ctx, &fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, WorkerID: e.WorkerID,
				State: fsm.ExecutorLost, HostLost: true, Message: reason, At: now(), MaxRetries: -1}, nil)
		},
		MarkLost: func(ctx context.Context, w *fsm.Worker, f health.Failure, flap *fsm.FlapPenalty) error {
			return t.propose(ctx, &fsm.WorkerLost{ID: w.ID, Incarnation: w.Incarnation, Reason: f.Reason,
				MayStillRun: f.MayStillRun, At: now(), Retained: keepAll, FlapPenalty: flap}, nil)
		},
		SaveSuspect:    func(ctx context.Context, c *fsm.SuspectWorker) error { return t.propose(ctx, c, nil) },
		SaveRestarting: func(ctx context.Context, c *fsm.SetRestarting) error { return t.propose(ctx, c, nil) },
		SaveRemovalPause: func(ctx context.Context, p fsm.RemovalPause) error {
			return t.propose(ctx, &fsm.SetRemovalPause{Pause: p}, nil)
		},
		Reschedule:  t.reschedule,
		GossipScore: func() int { return 0 },
	}, settings)
}
