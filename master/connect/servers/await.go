package servers

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	// placementGrace is how long a server, or its first executor, may find no capacity. It covers a failover
	// and the time in which the leader notices that a spare must yield.
	placementGrace = 4 * time.Second
	// historyGrace is how long a server waits for a History Server to become idle and release its core. That takes
	// 10 s after the last request, and a few more for its worker's report.
	historyGrace = 20 * time.Second
	// recheck is the interval at which a starting server's placement is checked.
	recheck = 250 * time.Millisecond
)

// Await waits until a server is ready. If the server or its first executor cannot be placed, it withdraws
// the server and returns an *UnplacedError. If the server ends, it returns an *EndedError.
func (m *Manager) Await(ctx context.Context, server Server) (Server, error) {
	s, changes := m.deps.Subscribe()
	defer changes.Close()
	var checked time.Time
	var b blockage
	for {
		d, live := s.Driver(server.ID)
		if !live || d.Ending() {
			if err := m.endedError(ctx, s, server); !b.blocked || err.Withdrawn != fsm.WithdrawnUnplaced {
				return server, err
			}
			return server, &UnplacedError{Kind: server.Key.Kind, Reason: b.reason()}
		}
		if ready(d) || time.Since(checked) >= recheck {
			checked, b = time.Now(), m.check(s, d, b)
			if !b.blocked && ready(d) {
				out := m.serverOf(s, d)
				out.New = server.New
				return out, nil
			}
			if b.expired(s, d, 0) {
				m.withdrawUnplaced(ctx, d, b.reason())
				return server, &UnplacedError{Kind: server.Key.Kind, Reason: b.reason()}
			}
		}
		wait, cancel := context.WithTimeout(ctx, recheck)
		_, _, _ = changes.Next(wait) // a change, or time to check again
		cancel()
		if ctx.Err() != nil {
			return server, ctx.Err()
		}
		s = m.deps.State()
	}
}

// grace returns how long a server may be blocked. It includes the time after which preemption begins.
func grace(s *fsm.State) time.Duration {
	if c := s.QueueConfig(); c != nil && c.Preemption.Mode == fsm.PreemptionEnforce {
		return placementGrace + min(time.Duration(c.Preemption.AfterMS)*time.Millisecond, time.Minute)
	}
	return placementGrace
}

// blockage is the result of a series of checks of one server.
type blockage struct {
	blocked bool           // it has no worker, or no executor although it wants one
	wait    scheduler.Wait // why
	since   time.Time      // the last check at which it was not blocked or capacity was being freed, else the first
	began   time.Time      // the last check at which it was not blocked, else the first
}

// check returns the blockage that follows last.
func (m *Manager) check(s *fsm.State, d *fsm.Driver, last blockage) blockage {
	b := last
	b.wait, b.blocked = m.waitOf(s, d)
	if !b.blocked || b.began.IsZero() {
		b.began, b.since = time.Now(), time.Now()
	} else if relieved(s, b.wait) || unreachable(s, d) || b.awaitsHistoryServer(s, d) || b.awaitsOtherWork(s, d) {
		b.since = time.Now()
	}
	return b
}

// awaitsHistoryServer reports whether another server that a page view has woken may soon release its core.
func (b blockage) awaitsHistoryServer(s *fsm.State, d *fsm.Driver) bool {
	if time.Since(b.began) >= historyGrace || b.wait.Cause.NeedsOtherWorkers() {
		return false
	}
	for other := range s.Servers() {
		if other.Server.Key.Kind == fsm.HistoryServer && other.ID != d.ID && !other.Waiting() && !other.Idle() {
			return true
		}
	}
	return false
}

// unreachable reports whether a server's worker is suspect. Failure detection decides about such a server.
func unreachable(s *fsm.State, d *fsm.Driver) bool {
	w, ok := s.Worker(d.WorkerID)
	return ok && w.Health().SuspectedSince != 0
}

// relieved reports whether capacity is being freed or started for a request.
func relieved(s *fsm.State, wait scheduler.Wait) bool {
	for other := range s.Servers() {
		if other.Ending() && !wait.Cause.NeedsOtherWorkers() {
			return true
		}
	}
	return wait.Cause == scheduler.Reserved || wait.Cause == scheduler.WaitsForPool
}

func (b blockage) lasted(d time.Duration) bool { return b.blocked && time.Since(b.since) >= d }

// reason returns why a server cannot start.
func (b blockage) reason() string {
	if b.wait.AppID != "" {
		return "its first executor cannot be placed: " + b.wait.Reason
	}
	return "its driver cannot be placed: " + b.wait.Reason
}

func (m *Manager) waitOf(s *fsm.State, d *fsm.Driver) (wait scheduler.Wait, ok bool) {
	at := now()
	explainer := scheduler.Explainer{State: s, Settings: m.deps.Scheduling, At: at,
		Exclude: scheduler.Obstructed(s, at)}
	if d.Waiting() {
		wait = explainer.Driver(d)
		wait.Reason = view.Lookup(s).WithStartError(d, wait.Reason)
		return wait, true
	}
	for a := range s.AppsOfDriver(d) {
		if a.Cores > 0 {
			continue
		}
		for _, wait := range explainer.WaitingKinds() {
			if wait.AppID == a.ID {
				return wait, true
			}
		}
	}
	return wait, false
}

// Pending returns why a server has no worker yet; "" if it has one or has ended.
func (m *Manager) Pending(server Server) string {
	s := m.deps.State()
	if d, ok := s.Driver(server.ID); ok && d.Waiting() {
		return view.NewReader(s, m.deps.Scheduling, time.Now()).DriverReason(d)
	}
	return ""
}

func (m *Manager) withdrawUnplaced(ctx context.Context, d *fsm.Driver, reason string) {
	m.deps.Log.Info("server not placed, withdrawing it", "driver", d.ID, "reason", reason)
	ctx, cancel := m.deps.Submission.Bound(history.WithOrigin(context.WithoutCancel(ctx), nil))
	defer cancel()
	if err := m.withdraw(ctx, d, fsm.WithdrawnUnplaced); err != nil {
		m.deps.Log.Warn("server not withdrawn", "driver", d.ID, "error", err)
	}
}

// withdraw stops a server. One that has ended, or a spare that was assigned meanwhile, is no error.
func (m *Manager) withdraw(ctx context.Context, d *fsm.Driver, reason fsm.Withdrawal) error {
	err := m.deps.Propose(ctx, &fsm.WithdrawServer{ID: d.ID, Reason: reason, At: now(),
		Retained: m.deps.Settings.RetainedDrivers}, nil)
	if fsm.IsRefusal(err) {
		return nil
	}
	return err
}

// Ended waits until a server has ended or is being stopped. It returns an *EndedError, or the error of ctx.
func (m *Manager) Ended(ctx context.Context, server Server) error {
	s, changes := m.deps.Subscribe()
	defer changes.Close()
	for {
		if d, live := s.Driver(server.ID); !live || d.Ending() {
			return m.endedError(ctx, s, server)
		}
		var err error
		if s, _, err = changes.Next(ctx); err != nil {
			return err
		}
	}
}

// LastEnd returns how the last server with a key, or a variant of it, ended, without its log; nil if none is retained.
func (m *Manager) LastEnd(key fsm.ServerKey) *EndedError {
	var last *fsm.Driver
	s := m.deps.State()
	consider := func(d *fsm.Driver) {
		if d.Workload() == fsm.WorkloadServer && d.Server.RequestedKey() == key &&
			d.Server.Withdrawn != fsm.WithdrawnRunEnded &&
			(d.Ending() || d.State.Ends()) && (last == nil || d.Seq > last.Seq) {
			last = d
		}
	}
	for d := range s.CompletedDrivers() {
		consider(d)
	}
	for d := range s.Servers() {
		consider(d)
	}
	if last == nil {
		return nil
	}
	return endOf(last)
}

// logTimeout bounds the request for the log of a failed server.
const logTimeout = 2 * time.Second

func (m *Manager) endedError(ctx context.Context, s *fsm.State, server Server) *EndedError {
	d, ok := s.Driver(server.ID)
	if !ok {
		d, ok = s.CompletedDriver(server.ID)
	}
	if !ok || d.Workload() != fsm.WorkloadServer {
		return &EndedError{Kind: server.Key.Kind, ID: server.ID, State: fsm.DriverError,
			Reason: "its record is no longer retained"}
	}
	end := endOf(d)
	if d.State == fsm.DriverFailed && !killedBySignal(d.Exception) {
		ctx, cancel := context.WithTimeout(ctx, logTimeout)
		defer cancel()
		if text, err := m.deps.Stderr(ctx, d.ID); err == nil {
			end.LogTail = logTail(text)
		}
	}
	return end
}
