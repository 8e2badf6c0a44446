package health

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// flapping says how workers that fail repeatedly are quarantined. From the third failure within
// minutes on nothing new is placed on the worker for 15 s, then 30 s, up to 5 min. A suspicion that
// passed counts as half a failure. One failure is forgotten every 5 min.
//
// If that affects more than half of the workers, the cause is elsewhere and none is quarantined.
type flapping struct {
	disabled                     bool
	minQuarantine, maxQuarantine time.Duration
	decay                        time.Duration // time after which half a failure is forgotten
}

var defaultFlapping = flapping{
	minQuarantine: 15 * time.Second, maxQuarantine: config.DefaultFailures.MaxQuarantine, decay: 150 * time.Second,
}

// Weights of fsm.FlapPenalty.
const (
	failureWeight   = 2
	suspicionWeight = 1
	toleratedWeight = 2 * failureWeight
)

// penalty returns nil if flapping is not tracked; so do all methods that use it.
func (f flapping) penalty(weight int) *fsm.FlapPenalty {
	if f.disabled {
		return nil
	}
	return &fsm.FlapPenalty{
		Weight: weight, Threshold: toleratedWeight, DoubleEvery: failureWeight,
		MinQuarantineMs: f.minQuarantine.Milliseconds(), MaxQuarantineMs: f.maxQuarantine.Milliseconds(),
		DecayMs: f.decay.Milliseconds(),
	}
}

func (f flapping) failure() *fsm.FlapPenalty   { return f.penalty(failureWeight) }
func (f flapping) suspicion() *fsm.FlapPenalty { return f.penalty(suspicionWeight) }

// failedStart returns a penalty that quarantines the worker at once, for twice as long each time.
func (f flapping) failedStart() *fsm.FlapPenalty {
	p := f.penalty(failureWeight)
	if p != nil {
		p.Threshold = 0
	}
	return p
}

// longest returns a penalty that quarantines the worker at once, for maxQuarantine.
func (f flapping) longest() *fsm.FlapPenalty {
	p := f.penalty(suspicionWeight)
	if p != nil {
		p.Threshold, p.DoubleEvery, p.MinQuarantineMs = 0, 1, p.MaxQuarantineMs
	}
	return p
}

// quarantined reports whether a worker is quarantined at a time. A quarantine that would last
// longer than maxQuarantine was set by a leader whose clock is far off, and is ignored.
func (f flapping) quarantined(w fsm.WorkerHealth, at time.Time) bool {
	left := w.QuarantinedUntil - at.UnixMilli()
	return !f.disabled && left > 0 && left <= f.maxQuarantine.Milliseconds()
}

// UpdateQuarantines applies the quarantines in the state now, and not only at the next check.
func (m *Monitor) UpdateQuarantines() {
	s, alive := m.deps.State(), 0
	for w := range s.Workers() {
		if w.State != fsm.WorkerDead {
			alive++
		}
	}
	m.updateQuarantines(s, alive)
}

// updateQuarantines applies the quarantines in the state; alive is its number of live workers.
func (m *Monitor) updateQuarantines(s *fsm.State, alive int) {
	now := time.Now()
	quarantined := map[string]fsm.WorkerHealth{}
	for w := range s.Workers() {
		if record := w.Health(); w.State != fsm.WorkerDead && m.settings.flapping.quarantined(record, now) {
			quarantined[w.ID] = record
		}
	}
	if 2*len(quarantined) > alive {
		clear(quarantined)
	}
	released := false
	m.mu.Lock()
	for id, h := range m.workers {
		record, quarantine := quarantined[id]
		if quarantine == h.quarantined {
			continue
		}
		h.quarantined = quarantine
		m.publish(id, h)
		switch until := time.UnixMilli(record.QuarantinedUntil); {
		case quarantine && record.FailedStarts > 0:
			m.deps.Log.Warn("worker quarantined, executors or drivers fail to start", "worker", id, "until", until,
				"reason", record.FailedStartReason)
		case quarantine:
			m.deps.Log.Warn("worker quarantined, it fails repeatedly", "worker", id, "until", until,
				"flaps", record.Flaps)
		default:
			released = true
			m.deps.Log.Info("worker quarantine ended", "worker", id)
		}
	}
	m.mu.Unlock()
	if released {
		m.deps.Reschedule()
	}
}
