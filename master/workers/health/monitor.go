package health

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"golang.org/x/time/rate"
)

const (
	// checkInterval is how often all workers are checked, up to workersPerInterval of them. A larger
	// cluster is checked less often, so that the cost stays the same.
	checkInterval      = 200 * time.Millisecond
	workersPerInterval = 1000
	// reconnectTime is how long each worker of a large cluster may take to reconnect. In total, that must exceed
	// the delay of workers (reconnectWindow in worker/uplink/session).
	reconnectTime = 4 * time.Millisecond
)

// Monitor detects the failed workers of one term. It collects observations for decide, and carries out the
// decisions.
type Monitor struct {
	deps         Deps
	settings     Settings
	heardAny     atomic.Int64 // when any worker was last heard, in nanoseconds since the term began
	busySessions atomic.Int64
	avoided      sync.Map // by worker ID; changed under mu, read without it
	probeSlots   chan struct{}
	probeTurns   *rate.Limiter
	lossSlots    chan struct{}
	tasks        sync.WaitGroup

	mu          sync.Mutex
	clock       termClock
	newest      *fsm.State          // that any decision has used
	workers     map[string]*tracked // by ID
	census      census
	isolation   isolation
	pause       fsm.RemovalPause
	savingPause lane
	ended       bool // the term has ended, so nothing is started any more
}

// tracked is one incarnation of a live worker.
type tracked struct {
	status
	signals
	record      *fsm.Worker // the newest that was read
	quarantined bool
	checking    lane
	acting      lane
}

// lane runs one function at a time in the background.
type lane struct {
	busy  bool
	ended time.Time // when the last one returned
}

func (l *lane) idleFor(d time.Duration) bool { return !l.busy && time.Since(l.ended) >= d }

// start runs f in a lane, unless that is busy or the term has ended. The caller holds mu.
func (m *Monitor) start(ctx context.Context, l *lane, f func()) {
	if l.busy || m.ended || ctx.Err() != nil {
		return
	}
	l.busy = true
	m.tasks.Go(func() {
		f()
		m.mu.Lock()
		defer m.mu.Unlock()
		*l = lane{ended: time.Now()}
	})
}

// Run checks all workers until ctx, which is that of the term, ends. It returns when nothing that
// the monitor has started is running any more.
func (m *Monitor) Run(ctx context.Context) {
	defer m.end()
	tick := time.NewTicker(checkInterval)
	defer tick.Stop()
	for skip := 0; ; skip-- {
		m.mu.Lock()
		m.clock.tick()
		m.mu.Unlock()
		if skip <= 0 {
			skip = m.checkAll(ctx) / workersPerInterval
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

func (m *Monitor) end() {
	m.mu.Lock()
	m.ended = true
	m.mu.Unlock()
	m.tasks.Wait()
}

// inherit continues from the suspicions, the restarts and the removal pause of the previous leader.
func (m *Monitor) inherit() {
	s := m.deps.State()
	m.newest, m.pause = s, s.RemovalPause()
	for w := range s.Workers() {
		if w.State == fsm.WorkerDead {
			continue
		}
		t := &tracked{record: w, status: status{blameless: true, mayHoldExits: m.deps.AfterOutage}}
		if health := w.Health(); health.SuspectedSince != 0 {
			t.state, t.reason, t.mayHoldExits = unreachable, health.SuspectReason, true
			m.deps.Log.Warn("worker suspected by the previous leader", "worker", w.ID,
				"since", time.UnixMilli(health.SuspectedSince), "reason", t.reason)
		} else if w.Restarting() {
			t.state, t.contact = restarting, -max(0, time.Since(time.UnixMilli(w.Agent.RestartingSince)))
		}
		t.quarantined = m.settings.flapping.quarantined(w.Health(), time.Now())
		m.workers[w.ID] = t
		m.publish(w.ID, t)
	}
}

// checkAll decides about the leader and each worker. It returns the number of live workers.
func (m *Monitor) checkAll(ctx context.Context) int {
	s := m.deps.State()
	m.assessLeader(ctx, s)
	alive := 0
	for w := range s.Workers() {
		if w.State != fsm.WorkerDead {
			alive++
			m.step(ctx, w.ID)
		}
	}
	m.forgetDead(s)
	m.updateQuarantines(s, alive)
	return alive
}

func (m *Monitor) forgetDead(s *fsm.State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	s = m.atLeast(s)
	for id := range m.workers {
		if w, ok := s.Worker(id); !ok || w.State == fsm.WorkerDead {
			delete(m.workers, id)
			m.avoided.Delete(id)
		}
	}
}

// atLeast returns s, or a newer state that another goroutine has used since s was read. The caller holds mu.
func (m *Monitor) atLeast(s *fsm.State) *fsm.State {
	if s.Index() >= m.newest.Index() {
		m.newest = s
	}
	return m.newest
}

// step decides about a worker, and starts what is due.
func (m *Monitor) step(ctx context.Context, workerID string) {
	session := m.deps.HasSession(workerID)
	m.withWorker(workerID, func(s *fsm.State, t *tracked) {
		d := m.advance(s, t, session)
		if d.check != noCheck && t.checking.idleFor(m.checkPause(d.check)) {
			m.startCheck(ctx, t, d.check)
		}
		if d.action != noAction {
			m.startAction(ctx, t, d)
		}
	})
}

// withWorker calls f with mu held, if a worker is live. Everything that is known of an earlier registration is
// dropped.
func (m *Monitor) withWorker(workerID string, f func(*fsm.State, *tracked)) {
	s := m.deps.State()
	m.mu.Lock()
	defer m.mu.Unlock()
	s = m.atLeast(s)
	w, ok := s.Worker(workerID)
	if !ok || w.State == fsm.WorkerDead {
		return
	}
	t := m.workers[workerID]
	if t == nil || t.record.Incarnation != w.Incarnation || t.record.Registered != w.Registered {
		now := m.clock.now()
		t = &tracked{status: status{contact: now, blameless: true}, signals: signals{waitingSince: now},
			quarantined: m.settings.flapping.quarantined(w.Health(), time.Now())}
		m.workers[workerID] = t
		m.publish(workerID, t)
	}
	t.record = w
	f(s, t)
}

// advance calls decide, and stores the worker's next status. The caller holds mu.
func (m *Monitor) advance(s *fsm.State, t *tracked, session bool) decision {
	before := t.status
	var d decision
	t.status, d = decide(before, m.observe(s, t, session))
	if t.state != before.state {
		t.spoke = false
		m.publish(t.record.ID, t)
		m.logTransition(t, before)
	}
	if before.state.silent() && t.state == healthy {
		m.deps.Reschedule()
	}
	return d
}

// observe returns the input of decide. The caller holds mu.
func (m *Monitor) observe(s *fsm.State, t *tracked, session bool) observation {
	w := t.record
	o := observation{
		now: m.clock.now(), session: session, heard: !t.lastHeard.IsZero(), spoke: t.spoke, probe: t.probe,
		quietLimit: quietLimit(w.Kind, t.heartbeatInterval, m.settings.timeout),
		stock:      w.Kind == fsm.WorkerJVM, leaving: w.Leaving(),
		recordedSuspicion: w.Health().SuspectReason, recordedRestart: w.Restarting(),
		isolation: m.isolation, stalled: m.clock.wasLate, removalsPaused: now() < m.pause.Until,
		timeout: m.settings.timeout, reconnectPeriod: reconnectPeriod(s),
	}
	if !t.handling {
		o.quiet = o.now - t.waitingSince
	}
	if t.probe.failed() || t.probe.outcome == reaped || t.state == exited {
		o.work = m.workOn(s, w)
	}
	return o
}

func (m *Monitor) workOn(s *fsm.State, w *fsm.Worker) work {
	found := work{shuffleFiles: len(s.ShuffleUsers(w)) > 0, replaceAfter: m.settings.replacementLimit(0)}
	for d := range s.DriversOn(w.ID) {
		found.drivers = true
		found.jobs = found.jobs || d.Workload() != fsm.WorkloadServer
	}
	for e := range s.ExecutorsOn(w.ID) {
		found.executors = true
		a, live := s.AppWithSeq(e.AppSeq)
		if !live {
			continue
		}
		if limit := m.settings.replacementLimit(a.Admission.ReplaceAfterMS); limit > 0 {
			found.replaceAfter = min(limit, cmp.Or(found.replaceAfter, limit))
		}
	}
	return found
}

func (m *Monitor) logTransition(t *tracked, before status) {
	log, id := m.deps.Log, t.record.ID
	switch {
	case t.state == suspect:
		log.Info("worker suspected", "worker", id, "reason", t.reason)
	case t.state == unreachable:
		log.Warn("suspected worker does not answer", "worker", id, "reason", t.reason, "error", t.probe.err)
	case t.state == disconnected:
		log.Warn("worker responds to probes but is not connected", "worker", id)
	case t.state == restarting:
		log.Info("worker restarting, its executors and drivers keep running", "worker", id)
	case t.state == healthy && before.reason != "":
		log.Info("suspected worker answers again", "worker", id, "reason", before.reason,
			"after", (m.clock.now() - before.contact).Round(time.Millisecond))
	}
}

// publish must follow each change of a worker's state or quarantine. The caller holds mu.
func (m *Monitor) publish(workerID string, t *tracked) {
	if t.state.silent() || t.quarantined {
		m.avoided.Store(workerID, nil)
	} else {
		m.avoided.Delete(workerID)
	}
}

// Avoided reports whether nothing new should be placed on a worker, because it is suspected,
// quarantined or restarting. It takes no lock: the scheduler calls it for every worker.
func (m *Monitor) Avoided(workerID string) bool {
	_, avoided := m.avoided.Load(workerID)
	return avoided
}

// reconnectPeriod returns how long Firesteel workers may take to open their next sessions. It is 0 in a
// cluster so small that they do not wait.
func reconnectPeriod(s *fsm.State) time.Duration {
	if n := s.WorkerCount(); HeartbeatInterval(n) > HeartbeatInterval(0) {
		return time.Duration(n) * reconnectTime
	}
	return 0
}

// Reconnecting reports whether healthy workers may still be waiting for their turn to connect to this
// leader, so that the cluster seems fuller than it is.
func (m *Monitor) Reconnecting() bool {
	return time.Since(m.clock.start) < reconnectPeriod(m.deps.State())
}
