package health

import (
	"context"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"golang.org/x/time/rate"
)

// Deps is what a Monitor needs from the leader. All functions must be set, except that
// nothing is given up before spark.worker.timeout without AskWitness and LoseExecutor.
type Deps struct {
	Log        *slog.Logger
	State      func() *fsm.State
	HasSession func(workerID string) bool // reports whether the worker has a session with this leader

	// Probe asks a worker for an answer on a new connection, Ping on the connection that is open.
	// Probe returns ErrRestarting if the supervisor answers. Ping returns ErrNoPing if the connection
	// cannot carry a ping.
	Probe func(ctx context.Context, w *fsm.Worker) error
	Ping  func(ctx context.Context, w *fsm.Worker) error
	// Inspect checks whether this master still leads, and which masters reach the workers.
	Inspect func(ctx context.Context, workerIDs []string) Inspection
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

	TransferLeadership func(ctx context.Context, master string) error
	Reschedule         func()     // called when a worker can be used again
	GossipScore        func() int // 0 if this master's own gossip is healthy, else higher
}

// New returns the monitor of one term. It starts from what the previous leader had committed.
func New(d Deps, s Settings) *Monitor {
	m := &Monitor{
		deps: d, timeout: s.timeout, replaceAfter: s.replaceAfter, flapping: s.flapping, termStart: time.Now(),
		workers: map[string]*workerHealth{}, probeSlots: make(chan struct{}, maxConcurrentProbes),
		lossSlots:  make(chan struct{}, maxConcurrentLosses),
		probeTurns: rate.NewLimiter(rate.Every(probeInterval), maxConcurrentProbes),
	}
	m.guard = newMassFailureGuard(&m.deps, s.massFailure)
	m.inherit()
	return m
}

// HasSession reports whether a worker has an open session with this leader.
func (m *Monitor) HasSession(workerID string) bool { return m.deps.HasSession(workerID) }

// Timeout returns spark.worker.timeout.
func (m *Monitor) Timeout() time.Duration { return m.timeout }

// now returns the time as the replicated state has it, in milliseconds since the epoch.
func now() int64 { return time.Now().UnixMilli() }
