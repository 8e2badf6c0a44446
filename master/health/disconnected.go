package health

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// A Firesteel worker is disconnected if its agent responds to probes but sends nothing to this leader,
// such as behind a firewall rule. It remains a suspect until a message arrives.

const (
	// suspectDisconnectedAfter and abandonLaunchesAfter are limits of disconnection.observed.
	suspectDisconnectedAfter = 2 * time.Second
	abandonLaunchesAfter     = 7 * time.Second
	// maxResponseGap is the most that one response adds to disconnection.observed.
	maxResponseGap = 1500 * time.Millisecond

	disconnectedReason = "not connected to the leader, although it responds to probes; " +
		"check firewalls between the worker and the masters"
)

// disconnection is the evidence since a worker's last message.
type disconnection struct {
	lastMessage  time.Time // zero if there was none in this term
	lastResponse time.Time
	stalled      time.Duration // Monitor.stalls at lastResponse
	observed     time.Duration // how long the agent has responded promptly while this process was running
}

// SetHandling records whether this leader is handling a worker's message, and so reads no others.
func (m *Monitor) SetHandling(workerID string, handling bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if h, ok := m.workers[workerID]; ok {
		h.handling = handling
	}
}

// Disconnected reports whether a worker has been disconnected or unreachable for so long that its
// unacknowledged launches should be abandoned.
func (m *Monitor) Disconnected(workerID string) bool {
	if !m.Avoided(workerID) {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	h, ok := m.workers[workerID]
	if !ok || h.handling {
		return false
	}
	if h.published.unresponsive && !m.inWideOutage(h) && m.silence(h) >= max(abandonLaunchesAfter, m.replaceAfter) {
		return true
	}
	return h.disconnection.observed >= abandonLaunchesAfter
}

// observeDisconnection records the response to a probe that began at the given time, and reports
// whether the worker is disconnected. The caller holds mu.
func (m *Monitor) observeDisconnection(w *fsm.Worker, h *workerHealth, began time.Time) bool {
	d, now := &h.disconnection, time.Now()
	due := d.lastMessage.Add(probePolicyOf(w.Kind).maxSilence(h.heartbeatInterval, m.timeout))
	if d.lastMessage.IsZero() {
		due = m.termStart.Add(lockoutGrace + m.reconnectPeriod())
	}
	if w.Kind != fsm.WorkerGo || w.Leaving() || h.incarnation != w.Incarnation || !h.restartingSince.IsZero() ||
		h.handling || now.Before(due) {
		*d = disconnection{lastMessage: d.lastMessage}
		return false
	}
	stalled := m.stalls.totalAt(now)
	if !d.lastResponse.IsZero() && stalled == d.stalled && now.Sub(began) <= 2*slowProbe {
		d.observed += min(now.Sub(d.lastResponse), maxResponseGap)
	}
	d.lastResponse, d.stalled = now, stalled
	return d.observed >= suspectDisconnectedAfter
}

// suspectIfDisconnected reports whether a worker that has responded to a probe is disconnected, and
// commits that once. It counts towards neither a quarantine nor a mass failure.
func (m *Monitor) suspectIfDisconnected(ctx context.Context, w *fsm.Worker, h *workerHealth, began time.Time) bool {
	m.mu.Lock()
	if m.ended || !m.observeDisconnection(w, h, began) {
		m.mu.Unlock()
		return false
	}
	m.suspect(w, h, disconnectedReason)
	previous := *h.suspicion
	h.suspicion = &suspicion{since: previous.since, reason: disconnectedReason, saved: closedChan}
	m.publish(h)
	m.checkMostDisconnected()
	m.mu.Unlock()
	if previous.saved != nil {
		<-previous.saved
	}
	if previous.saved == nil || previous.reason != disconnectedReason {
		m.deps.Log.Warn("worker responds to probes but is not connected", "worker", w.ID)
		m.saveSuspect(ctx, &fsm.SuspectWorker{ID: w.ID, Incarnation: w.Incarnation,
			Since: previous.since.UnixMilli(), Reason: disconnectedReason, At: now()})
	}
	return true
}
