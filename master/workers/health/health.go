package health

import (
	"context"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"golang.org/x/time/rate"
)

// Deps is what a Monitor needs from the leader. Plan is optional. So are AskWitness and
// LoseExecutor, without which nothing is replaced early.
type Deps struct {
	Log        *slog.Logger
	State      func() *fsm.State
	HasSession func(workerID string) bool // reports whether the worker has a session with this leader

	// Probe asks a worker for an answer on a new connection, Ping on the connection that is open.
	// Probe returns ErrRestarting if the supervisor answers, and ErrExited if the reaper does. Ping returns
	// ErrNoPing if the connection cannot carry a ping.
	Probe func(ctx context.Context, w *fsm.Worker) error
	Ping  func(ctx context.Context, w *fsm.Worker) error
	// AskWitness has a worker probe addresses, each for at most timeout, and returns whether a process
	// responds there. An address is missing if that is unknown.
	AskWitness func(ctx context.Context, workerID string, addresses []string, timeout time.Duration) map[string]bool

	// AfterOutage is set if the term follows a time without a leader that was longer than a failover.
	AfterOutage bool

	// These commit a command. MarkLost gets a nil penalty if the loss is not a failure.
	MarkLost         func(ctx context.Context, w *fsm.Worker, f Failure, penalty *fsm.FlapPenalty) error
	LoseExecutor     func(ctx context.Context, e *fsm.Executor, reason string) error
	SaveSuspect      func(ctx context.Context, c *fsm.SuspectWorker) error
	SaveRestarting   func(ctx context.Context, c *fsm.SetRestarting) error
	SaveRemovalPause func(ctx context.Context, p fsm.RemovalPause) error

	// Plan returns what the scheduler would place in a state. The default uses the default settings.
	Plan func(*fsm.State) fsm.ApplyPlan

	Reschedule  func()     // called when a worker can be used again; must not block
	GossipScore func() int // 0 if this master's own gossip is healthy, else higher
}

// New returns the monitor of one term. It starts from what the previous leader had committed.
func New(d Deps, s Settings) *Monitor {
	m := &Monitor{
		deps: d, settings: s, clock: termClock{start: time.Now()},
		workers: map[string]*tracked{}, probeSlots: make(chan struct{}, maxConcurrentProbes),
		lossSlots:  make(chan struct{}, maxConcurrentLosses),
		probeTurns: rate.NewLimiter(rate.Every(probeInterval), maxConcurrentProbes),
	}
	if d.Plan == nil {
		m.deps.Plan = m.defaultPlan
	}
	m.inherit()
	return m
}

// HasSession reports whether a worker has an open session with this leader.
func (m *Monitor) HasSession(workerID string) bool { return m.deps.HasSession(workerID) }

// Timeout returns spark.worker.timeout.
func (m *Monitor) Timeout() time.Duration { return m.settings.timeout }

// now returns the time as the replicated state has it, in milliseconds since the epoch.
func now() int64 { return time.Now().UnixMilli() }

// Responds reports whether a worker is suspected although the leader has found its agent running.
func Responds(w *fsm.Worker) bool { return w.Health().SuspectReason == disconnectedReason }
