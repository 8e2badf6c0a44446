package health

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

const (
	// SilentAfter is how long a Firesteel worker's session may be silent before another process may take
	// over the worker's address.
	SilentAfter = 10 * time.Second
	// heartbeatMargin is how late a heartbeat may be.
	heartbeatMargin = 650 * time.Millisecond
	// maxHeartbeatInterval keeps the age of a utilization sample, which a heartbeat carries, below the 10 s
	// for which preemption uses it.
	maxHeartbeatInterval = 8 * time.Second
)

// HeartbeatInterval returns how often Firesteel workers send heartbeats: every 500 ms, and less often
// in clusters of more than 500 workers, so that up to 8,000 workers send 1,000 a second.
func HeartbeatInterval(workers int) time.Duration {
	return min(max(time.Duration(workers)*time.Millisecond, 500*time.Millisecond), maxHeartbeatInterval)
}

// quietLimit returns how long a worker may send nothing. A stock Spark Worker is pinged instead.
func quietLimit(kind fsm.WorkerKind, heartbeatInterval, workerTimeout time.Duration) time.Duration {
	if kind == fsm.WorkerJVM {
		return workerTimeout
	}
	return max(minSilence, heartbeatInterval+heartbeatMargin)
}

// signals are what has arrived from a worker. They are the source of its observation.
type signals struct {
	lastHeard         time.Time     // zero if it has sent nothing in this term
	waitingSince      time.Duration // for its next message, on the term's clock
	heartbeatInterval time.Duration // 0 if it is unknown
	handling          bool          // see Monitor.SetHandling
	spoke             bool
	probe             probeResult
}

// Heard records that a worker has sent something.
func (m *Monitor) Heard(workerID string) {
	m.withWorker(workerID, func(_ *fsm.State, t *tracked) { m.hear(t) })
}

// hear is Heard for a caller that holds mu.
func (m *Monitor) hear(t *tracked) {
	m.endSilence()
	t.lastHeard, t.waitingSince, t.spoke, t.probe = time.Now(), m.clock.now(), true, probeResult{}
}

func (m *Monitor) endSilence() { m.heardAny.Store(int64(time.Since(m.clock.start))) }

// Silence returns how long no worker has been heard from in this term. It takes no lock.
func (m *Monitor) Silence() time.Duration {
	return time.Since(m.clock.start) - time.Duration(m.heardAny.Load())
}

// LastHeard returns when a worker was last heard from, or else the start of the term.
func (m *Monitor) LastHeard(workerID string) time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if t, ok := m.workers[workerID]; ok && !t.lastHeard.IsZero() {
		return t.lastHeard
	}
	return m.clock.start
}

// SessionStarted records that an incarnation of a worker has opened a session, in which it sends
// heartbeats at the given interval.
func (m *Monitor) SessionStarted(workerID, incarnation string, heartbeatInterval time.Duration) {
	m.withWorker(workerID, func(s *fsm.State, t *tracked) {
		if t.record.Incarnation == incarnation {
			t.heartbeatInterval = heartbeatInterval
			m.hear(t)
			m.advance(s, t, true) // the next pass acts on it
		}
	})
}

// SetHeartbeatInterval records that a worker's session may send heartbeats at a longer interval.
func (m *Monitor) SetHeartbeatInterval(workerID string, interval time.Duration) {
	m.withWorker(workerID, func(_ *fsm.State, t *tracked) { t.heartbeatInterval = interval })
}

// SetHandling records whether this leader is handling a worker's message, and so reads no others.
func (m *Monitor) SetHandling(workerID string, handling bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if t, ok := m.workers[workerID]; ok && t.handling != handling {
		t.handling, t.waitingSince = handling, m.clock.now()
	}
}

// AddBusySessions changes the number of sessions that this leader is not reading, because it is
// handling a message. Their silence is no lockout, however long a commit takes.
func (m *Monitor) AddBusySessions(delta int) { m.busySessions.Add(int64(delta)) }

// MarkRestarting records that the agent of a worker has announced a planned restart.
func (m *Monitor) MarkRestarting(ctx context.Context, workerID, incarnation string, generation uint32) {
	var w *fsm.Worker
	m.withWorker(workerID, func(s *fsm.State, t *tracked) {
		if t.record.Incarnation == incarnation && t.record.Agent.Generation <= generation {
			w, t.probe = t.record, probeResult{outcome: betweenAgents, began: m.clock.now()}
			m.advance(s, t, false)
		}
	})
	if w != nil {
		m.saveRestarting(ctx, w, true)
	}
}
