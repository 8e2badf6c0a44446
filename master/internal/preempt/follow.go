package preempt

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

const (
	// takeoverGrace is how much of the grace period remains at least after a failover: the previous
	// leader may have failed before it told the driver. The whole period does not begin again, or
	// frequent failovers would postpone the kill for ever.
	takeoverGrace = 3 * time.Second
	// killTimeout is how long a worker has to confirm a kill. It sends SIGKILL 10 s after SIGTERM.
	killTimeout = 30 * time.Second
	// reservationTimeout is how long capacity stays reserved that is free and is not used.
	reservationTimeout = 10 * time.Second
)

// watched is a worker with preempted executors or reservations.
type watched struct {
	// active is when it last had a preempted executor or a new reservation.
	active time.Time
}

// adopt continues the preemptions of earlier leaders.
func (c *Controller) adopt(s *fsm.State) {
	c.began = time.Now()
	for w := range s.Workers() {
		busy := len(w.Reservations) > 0
		for e := range s.ExecutorsOn(w.ID) {
			busy = busy || e.Preempting()
		}
		if busy {
			c.watch(w.ID)
		}
	}
}

func (c *Controller) watch(workerID string) { c.workers[workerID] = &watched{active: time.Now()} }

// follow takes the next steps of the preemptions in progress.
func (c *Controller) follow(ctx context.Context) {
	s, now := c.deps.State(), time.Now()
	set := settingsOf(s)
	kill := &fsm.StopPreempted{At: now.UnixMilli()}
	abandon := &fsm.StopPreempted{At: now.UnixMilli(), Abandon: true}
	release := &fsm.ReleaseReservations{}
	var reasons []fsm.PreemptReason // of kill.Executors
	for id, seen := range c.workers {
		for e := range s.ExecutorsOn(id) {
			if !e.Preempting() {
				continue
			}
			seen.active = now
			switch {
			case e.Stopping() && c.due(e.Changed, killTimeout, now):
				abandon.Executors = append(abandon.Executors, e.Key())
			case !e.Stopping() && c.due(e.Preemption.At, set.grace, now):
				kill.Executors, reasons = append(kill.Executors, e.Key()), append(reasons, e.Preemption.Reason)
			}
		}
		expired := now.Sub(seen.active) >= reservationTimeout
		w, ok := s.Worker(id)
		if !ok || expired && len(w.Reservations) == 0 {
			delete(c.workers, id)
			continue
		}
		for _, r := range w.Reservations {
			if expired || !set.enabled || set.observe || w.State != fsm.WorkerAlive || !r.For.Waits(s.App, s.Driver) {
				release.Reservations = append(release.Reservations,
					fsm.ReservationKey{WorkerID: id, ClaimantID: r.For.ID()})
			}
		}
	}
	if len(kill.Executors) > 0 && c.commit(ctx, kill) {
		for i, key := range kill.Executors {
			c.deps.Count(Killed, reasons[i])
			c.deps.Log.Info("killing preempted executor after the grace period", "app", key.AppID, "executor", key.ID)
		}
	}
	if len(abandon.Executors) > 0 && c.commit(ctx, abandon) {
		c.deps.Log.Warn("kill of preempted executors not confirmed", "executors", abandon.Executors)
	}
	if len(release.Reservations) > 0 && c.commit(ctx, release) {
		c.deps.Reschedule()
	}
}

// due reports whether a period has passed that began at a time in the state. That time may come from
// the clock of an earlier leader, which may have been ahead.
func (c *Controller) due(beginMS int64, period time.Duration, now time.Time) bool {
	begin := time.UnixMilli(beginMS)
	if begin.After(now) {
		begin = c.began
	}
	return now.Sub(begin) >= period && now.Sub(c.began) >= min(period, takeoverGrace)
}
