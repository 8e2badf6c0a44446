package health

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
)

var (
	// ErrNoPing is returned by Deps.Ping if the open connection of a worker cannot carry a ping.
	ErrNoPing = errors.New("the worker's connection cannot carry a ping")
	// ErrRestarting is returned by Deps.Probe if the worker's supervisor answered, because it is between
	// two agents.
	ErrRestarting = errors.New("the worker's agent is restarting")
	// ErrExited is returned by Deps.Probe if the worker's reaper answered, which has killed everything that
	// this incarnation ran.
	ErrExited = errors.New("the worker has exited")
)

// Answered reports whether the result of a probe shows that the worker is there.
func Answered(err error) bool { return err == nil || errors.Is(err, ErrRestarting) }

const (
	// firstProbeTimeout limits the first probe of a silence, so that users see a suspect within 2 s, and
	// probeTimeout the others. A stock Spark Worker has stockTimeout, since a garbage collection may stop it.
	firstProbeTimeout = 500 * time.Millisecond
	probeTimeout      = time.Second
	stockTimeout      = 1500 * time.Millisecond
	// promptResponse is the time within which an agent responds unless it is paused or overloaded.
	promptResponse = 400 * time.Millisecond
	// recheckDelay is the least pause between two probes of a worker.
	recheckDelay = 300 * time.Millisecond
	// maxConcurrentProbes limits the probes of all workers together.
	maxConcurrentProbes = 128
	// After a burst of that many probes, one starts every probeInterval. Refused probes never wait for the
	// network, and thousands of them would keep users' requests from the processors.
	probeInterval = 500 * time.Microsecond
)

// checkPause returns the pause between two checks of a worker. There are at most 1,000 repeated probes a second, and
// 100 pings, but each stock Spark Worker gets one in 15 s. The caller holds mu.
func (m *Monitor) checkPause(c check) time.Duration {
	if c == sendPing {
		return min(max(time.Duration(len(m.workers))*10*time.Millisecond, time.Second), 15*time.Second)
	}
	return max(recheckDelay, time.Duration(m.census.silent)*time.Millisecond)
}

// CheckID checks a worker now, because its session has ended or gossip reports it as failed.
func (m *Monitor) CheckID(ctx context.Context, workerID string) {
	m.withWorker(workerID, func(_ *fsm.State, t *tracked) { m.startCheck(ctx, t, sendProbe) })
}

// Hint is CheckID for weak evidence that may come often, such as one lost packet. A worker that has
// just been checked is not checked again.
func (m *Monitor) Hint(ctx context.Context, workerID string) {
	m.withWorker(workerID, func(_ *fsm.State, t *tracked) {
		if t.checking.idleFor(recheckDelay) {
			m.startCheck(ctx, t, sendProbe)
		}
	})
}

// startCheck probes or pings a worker in the background, and then decides again. The caller holds mu.
func (m *Monitor) startCheck(ctx context.Context, t *tracked, c check) {
	w, timeout := t.record, probeTimeout
	if w.Kind == fsm.WorkerJVM {
		timeout = stockTimeout
	} else if t.probe.outcome == notProbed {
		timeout = firstProbeTimeout
	}
	m.start(ctx, &t.checking, func() {
		if c == sendPing {
			m.examine(ctx, t, timeout, func(ctx context.Context) error { return m.ping(ctx, w) })
		} else if delay.For(ctx, m.probeTurns.Reserve().Delay()) { // Wait would fail before a deadline of ctx
			inSlot(ctx, m.probeSlots, func() {
				m.examine(ctx, t, timeout, func(ctx context.Context) error { return m.deps.Probe(ctx, w) })
			})
		}
		m.step(ctx, w.ID)
	})
}

// ping counts a response on the worker's own connection as a message.
func (m *Monitor) ping(ctx context.Context, w *fsm.Worker) error {
	err := m.deps.Ping(ctx, w)
	if err == nil {
		m.Heard(w.ID)
	}
	return err
}

// inSlot calls f when one of the slots is free, unless ctx ends first.
func inSlot(ctx context.Context, slots chan struct{}, f func()) {
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
		f()
	case <-ctx.Done():
	}
}

// examine sends a probe or a ping and records its result, unless that proves nothing.
func (m *Monitor) examine(ctx context.Context, t *tracked, timeout time.Duration, send func(context.Context) error) {
	m.mu.Lock()
	began, stalls, lastHeard := m.clock.now(), m.clock.stalled(), t.lastHeard
	m.mu.Unlock()
	err := Within(ctx, timeout, send)
	if Answered(err) {
		m.endSilence()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	ended := m.clock.now()
	result := probeResult{outcome: outcomeOf(err, ended-began), err: err, began: began, ended: ended}
	outdated := ctx.Err() != nil || !t.lastHeard.Equal(lastHeard)
	starved := result.outcome == timedOut && m.clock.stalled() != stalls
	if outdated || starved {
		return
	}
	if result.outcome == t.probe.outcome {
		result.streak = t.probe.streak + ended - t.probe.ended
	} else if resolve.NotAttempted(err) {
		m.deps.Log.Warn("this master cannot send probes to a worker", "worker", t.record.ID, "error", err)
	}
	t.probe = result
}

func outcomeOf(err error, took time.Duration) outcome {
	switch {
	case err == nil && took <= promptResponse:
		return responded
	case err == nil:
		return respondedLate
	case errors.Is(err, ErrNoPing):
		return notProbed
	case errors.Is(err, ErrRestarting):
		return betweenAgents
	case errors.Is(err, ErrExited):
		return reaped
	case errors.Is(err, syscall.ECONNREFUSED):
		return refused
	case resolve.OutOfResources(err):
		return outOfResources
	case resolve.NotAttempted(err):
		return notSent
	}
	return timedOut
}

// Within calls f with a context that ends after limit. If f fails because of that, the error says
// so.
func Within(ctx context.Context, limit time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no response within %s", limit))
	defer cancel()
	err := f(ctx)
	if errors.Is(err, context.DeadlineExceeded) && !resolve.NotAttempted(err) {
		err = context.Cause(ctx)
	}
	return err
}

// ProbeOnce probes a worker once and returns nil if it answers within a second. It does not change
// what is known of the worker.
func (m *Monitor) ProbeOnce(ctx context.Context, w *fsm.Worker) error {
	return Within(ctx, probeTimeout, func(ctx context.Context) error { return m.deps.Probe(ctx, w) })
}
