package preempt

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	// takeoverGrace is how much of the grace period remains at least after a failover: the previous
	// leader may have failed before it told the driver. The whole period does not begin again, or
	// frequent failovers would postpone the kill for ever.
	takeoverGrace = 3 * time.Second
	// killTimeout is how long a worker has to confirm a kill. It sends SIGKILL 10 s after SIGTERM.
	killTimeout = 30 * time.Second
	// maxSparing limits how long a spared Spark executor may seem busy. It gets no tasks and need not exit by itself,
	// and native threads can look like tasks, so its application could otherwise wait for its capacity for ever.
	maxSparing = time.Hour
	// reservationTimeout is how long capacity stays reserved that is free and is not used.
	reservationTimeout = 10 * time.Second
)

// watched is a worker with preempted executors or reservations.
type watched struct {
	// active is when it last had a new reservation, or an executor whose exit a reservation could expect.
	active time.Time
	// silent is when it was last seen not to respond.
	silent time.Time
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

func (c *Controller) watch(workerID string) {
	if c.workers[workerID] == nil {
		c.workers[workerID] = &watched{silent: c.began}
	}
	c.workers[workerID].active = time.Now()
}

// steps are the next steps of the preemptions in progress.
type steps struct {
	kill, giveUp []*fsm.Executor
	postpone     []*fsm.Executor // that are due to be killed, but protected
	release      []fsm.ReservationKey
}

// follow takes the next steps.
func (c *Controller) follow(ctx context.Context) {
	s, now := c.deps.State(), time.Now()
	next := steps{release: scheduler.LapsedReservations(s)}
	spared := scheduler.Spared(s)
	for id := range c.workers {
		if w, ok := s.Worker(id); !ok || !c.followWorker(s, w, spared, &next) {
			delete(c.workers, id)
		}
	}
	if len(next.release) > 0 && c.commit(ctx, &fsm.ReleaseReservations{Reservations: next.release}) {
		c.deps.Reschedule()
	}
	kill := &fsm.StopPreempted{At: now.UnixMilli()}
	for _, e := range slices.Concat(next.kill, next.postpone) {
		kill.Executors = append(kill.Executors, e.Key())
	}
	if len(kill.Executors) > 0 && c.commit(ctx, kill) {
		for _, e := range next.postpone {
			c.deps.Log.Info("preempted executor is protected, and keeps running", "app", e.AppID, "executor", e.ID,
				"protected_work", e.Loss.String())
		}
		for _, e := range next.kill {
			c.deps.Count(Killed, e.Preemption.Reason)
			c.deps.Log.Info("killing preempted executor after the grace period", "app", e.AppID, "executor", e.ID)
		}
	}
	for _, e := range next.giveUp {
		if c.commit(ctx, &fsm.ExecutorStateChanged{AppID: e.AppID, ID: e.ID, WorkerID: e.WorkerID,
			State: fsm.ExecutorLost, At: now.UnixMilli(), MaxRetries: -1, MayStillRun: true}) {
			c.deps.Log.Warn("kill of preempted executors not confirmed", "executors", e.Key())
		}
	}
}

// followWorker adds the steps on one worker, and reports whether there can be more.
//
// Only package health decides that the executors of a silent worker are lost. Their claimants look elsewhere. A worker
// that responds, and yet does not confirm a kill, has usually never received the launch.
func (c *Controller) followWorker(s *fsm.State, w *fsm.Worker, spared func(*fsm.Executor) bool, next *steps) bool {
	set, seen, now := settingsOf(s), c.workers[w.ID], time.Now()
	responds := c.deps.Responds(w)
	if !responds {
		seen.silent = now
	}
	inProgress := len(w.Reservations) > 0
	for e := range s.ExecutorsOn(w.ID) {
		if !e.Preempting() {
			continue
		}
		inProgress = true
		if e.Deferred() {
			continue
		}
		graceIsOver := c.due(e.Preemption.At, set.grace, now)
		if e.Protected() && (graceIsOver || e.Loss == fsm.LossStrandedBlocks) {
			next.postpone = append(next.postpone, e)
		}
		mayFinish := spared(e) && c.mayHaveTasks(s, w, e)
		if !responds || mayFinish {
			continue
		}
		seen.active = now
		switch {
		case e.Stopping() && c.due(e.Changed, killTimeout, now) && now.Sub(seen.silent) >= killTimeout:
			next.giveUp = append(next.giveUp, e)
		case !e.Stopping() && !e.Protected() && graceIsOver && c.knowsLoss(s, e, e.Preemption.At):
			next.kill = append(next.kill, e)
		}
	}
	if responds && len(scheduler.StalledReservations(s, w)) > 0 {
		seen.active = now
	}
	expired := now.Sub(seen.active) >= reservationTimeout
	for _, r := range w.Reservations {
		isUsable := set.enabled && !set.observe && w.State == fsm.WorkerAlive && r.For.Waits(s.App, s.Driver)
		if expired || !isUsable {
			next.release = append(next.release, fsm.ReservationKey{WorkerID: w.ID, ClaimantID: r.For.ID()})
		}
	}
	return inProgress || !expired
}

// mayHaveTasks reports whether it is worth waiting for a spared executor. A task array releases it after its tasks.
// A stock Spark Worker does not report tasks.
func (c *Controller) mayHaveTasks(s *fsm.State, w *fsm.Worker, e *fsm.Executor) bool {
	if a, _ := s.App(e.AppID); !a.Workload().RunsSpark() {
		return true
	}
	if w.Kind == fsm.WorkerJVM || c.due(e.Preemption.At, maxSparing, time.Now()) {
		return false
	}
	report, known := c.deps.Activity.Executor(e)
	return !known || report.Busy
}

// due reports whether a period has passed that began at a time in the state.
func (c *Controller) due(beginMS int64, period time.Duration, now time.Time) bool {
	return now.Sub(c.timeOf(beginMS)) >= period && now.Sub(c.began) >= min(period, takeoverGrace)
}

// timeOf converts a time in the state. It may come from the clock of an earlier leader, which may have been ahead.
func (c *Controller) timeOf(ms int64) time.Time {
	if at := time.UnixMilli(ms); !at.After(time.Now()) {
		return at
	}
	return c.began
}
