package health

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// isolation is the verdict on whether the fault may be the leader's rather than the workers'. With any verdict but
// connected, the progress check looks for a master that does better, and silence quarantines no worker.
type isolation uint8

const (
	connected isolation = iota
	doubtful            // many workers fail their probes, or none sends anything
	cutOff              // most workers fail their probes
	lockedOut           // most of the responding workers cannot connect, as behind an inbound firewall rule
)

const (
	// totalSilence is how long all workers may be silent. However large the cluster is, some heartbeat is due
	// every 500 ms.
	totalSilence = 1400 * time.Millisecond
	// toleratedFailures is the number of failed workers that is never a mass failure.
	toleratedFailures = 3
)

// census describes the live workers, apart from those that a pool is stopping.
type census struct {
	workers      int
	silent       int // in any state but healthy
	failed       int // silent, and the last probe has failed
	disconnected int
	wasConnected bool          // a disconnected worker has had a session in this term
	busy         bool          // the leader is handling a message, so a session is not being read
	silence      time.Duration // since any worker has sent something, or responded
}

func (c census) massFailure(s Settings) bool {
	return c.failed > max(toleratedFailures, int(s.massShare*float64(c.workers)))
}

// assess returns the verdict on the leader. It is a pure function.
func assess(c census, s Settings) isolation {
	switch {
	case c.workers == 0:
		return connected
	case 2*c.failed > c.workers:
		return cutOff
	case 2*c.disconnected > c.workers-c.failed && !c.busy:
		return lockedOut
	case c.massFailure(s), c.silence >= totalSilence:
		return doubtful
	}
	return connected
}

// nextPause returns the removal pause at a time. A mass failure begins one, which gives the progress check time to
// replace the leader. It is replicated, so that the next leader does not begin it again. informed reports whether
// this leader has had the time to probe the workers.
func nextPause(p fsm.RemovalPause, c census, s Settings, at time.Time, informed bool) fsm.RemovalPause {
	until := at.Add(s.massPause).UnixMilli()
	switch mass := c.massFailure(s); {
	case mass && p.Since == 0:
		return fsm.RemovalPause{Since: at.UnixMilli(), Until: until, Suspects: c.failed, Workers: c.workers}
	case !mass && informed:
		return fsm.RemovalPause{}
	}
	p.Until = min(p.Until, until) // the previous leader's clock may have been wrong
	return p
}

// assessLeader updates the verdict and the removal pause.
func (m *Monitor) assessLeader(ctx context.Context, s *fsm.State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.census = m.count()
	m.isolation = assess(m.census, m.settings)
	informed := m.clock.now() >= reconnectPeriod(s)+silenceGrace
	pause := nextPause(m.pause, m.census, m.settings, time.Now(), informed)
	switch {
	case pause.Since != 0 && m.pause.Since == 0:
		m.deps.Log.Error("mass worker failure suspected, removals paused", "suspects", pause.Suspects,
			"workers", pause.Workers, "until", time.UnixMilli(pause.Until))
	case pause.Since == 0 && m.pause.Since != 0:
		m.deps.Log.Warn("mass worker failure ended, removals resumed", "suspects", m.census.failed)
	}
	m.pause = pause
	if pause == s.RemovalPause() {
		return
	}
	m.start(ctx, &m.savingPause, func() {
		if err := m.deps.SaveRemovalPause(ctx, pause); worthRetrying(ctx, err) {
			m.deps.Log.Warn("removal pause not committed, retrying", "error", err)
		}
	})
}

// count takes the census. The caller holds mu.
func (m *Monitor) count() census {
	c := census{busy: m.busySessions.Load() > 0, silence: m.Silence()}
	for _, t := range m.workers {
		if t.record.Leaving() {
			continue
		}
		c.workers++
		if t.state == healthy {
			continue
		}
		c.silent++
		if t.probe.failed() {
			c.failed++
		} else if t.state == disconnected {
			c.disconnected++
			c.wasConnected = c.wasConnected || !t.lastHeard.IsZero()
		}
	}
	return c
}

// Isolated reports whether this leader may be partitioned from the workers.
func (m *Monitor) Isolated() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.isolation == doubtful || m.isolation == cutOff
}

// LockedOut reports whether workers respond to probes but most cannot connect to this leader, and whether
// any of those has connected in this term.
func (m *Monitor) LockedOut() (isLockedOut, everConnected bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.isolation == lockedOut, m.census.wasConnected
}
