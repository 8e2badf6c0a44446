package fsm

import (
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// Only a worker knows whether a process exited before it was signaled. Its report of such an exit therefore
// overrides what the masters have requested or assumed in the meantime, unless a later run has been placed.

// decides reports whether a report overrides a kill, a time limit and the loss of its worker.
func (c *DriverStateChanged) decides() bool {
	return c.Unsignaled && c.WorkerID != "" && (c.State == DriverFinished || c.State == DriverFailed)
}

// exitTime returns when a driver has exited. A time outside its run comes from a wrong clock.
func (c *DriverStateChanged) exitTime(d *Driver) int64 {
	if c.Exited > max(d.Started, 0) {
		return min(c.Exited, c.At)
	}
	return c.At
}

// applyExit applies a report that decides. It returns false if the run has been replaced, or is unknown.
func (c *DriverStateChanged) applyExit(t *txn) bool {
	d, live := t.run(c.ID, "")
	if !live {
		d = t.abandonedDriver(c.ID)
	}
	if d == nil || d.Workload() == WorkloadServer {
		return false
	}
	if d = d.withLastRunOn(c.WorkerID); d == nil {
		return false
	}
	if c.State == DriverFinished {
		d.KillRequested, d.EvictRequested, d.KilledBy = false, false, nil
	}
	switch {
	case !live:
		t.amendDriver(d, c)
	case d.EvictRequested && d.Supervise:
		return false
	default:
		t.forgetTimeLimit(d)
		d.Rejected = c.Rejected
		t.endDriverAsOf(c.exitTime(d), d, c.State, c.Exception, c.At, c.Retained)
	}
	if c.State == DriverFinished {
		t.finishLastApp(d, c.At)
	}
	return true
}

// abandonedDriver returns the completed driver whose last run has this ID, if it may have ended without a
// report of that run; otherwise nil.
func (t *txn) abandonedDriver(runID string) *Driver {
	all := list(&t.completedDrivers, nil)
	slices.Reverse(all) // the newest first, if the ID pattern has produced duplicates
	for _, sc := range list(&t.schedules, nil) {
		all = append(all, sc.Drivers...)
	}
	i := slices.IndexFunc(all, func(d *Driver) bool { return d.RunID == runID })
	if i < 0 || all[i].State != DriverError && all[i].State != DriverKilled {
		return nil
	}
	return all[i]
}

// withLastRunOn returns a copy of a driver that names the worker of its last run again, even if that run was
// given up. It returns nil if the run was not on this worker.
func (d *Driver) withLastRunOn(workerID string) *Driver {
	d = copyDriver(d)
	if last := len(d.EndedRuns) - 1; d.WorkerID == "" && last >= 0 && d.EndedRuns[last].ID == d.RunID {
		d.WorkerID, d.WorkerAddr = d.EndedRuns[last].WorkerID, d.EndedRuns[last].WorkerAddr
		d.EndedRuns = append([]DriverRun(nil), d.EndedRuns[:last]...)
	}
	if d.WorkerID != workerID {
		return nil
	}
	return d
}

// amendDriver replaces the outcome of a completed driver, of which d is a copy.
func (t *txn) amendDriver(d *Driver, c *DriverStateChanged) {
	d.State, d.Exception = c.State, clip(c.Exception)
	if _, retained := t.completedDrivers.Get(seqKey(d.EndSeq)); retained {
		t.completedDrivers.Insert(seqKey(d.EndSeq), d)
	}
	t.note(history.Event{Kind: history.DriverEnded, At: c.At, Driver: d.ID, Worker: d.WorkerID,
		State: d.State.String(), Reason: d.Exception, Corrected: true})
	t.amendAttempt(d, c.At)
}

// forgetTimeLimit withdraws the time limit as the cause of an attempt's end.
func (t *txn) forgetTimeLimit(d *Driver) {
	if sc, run := t.editRunOf(d); run != nil && run.Cause == CauseTimeLimit {
		run.Cause = 0
		t.putSchedule(sc)
	}
}

// amendAttempt records the amended outcome of a driver in its schedule, if it has one.
func (t *txn) amendAttempt(d *Driver, at int64) {
	if d.Scheduled == nil {
		return
	}
	sc, missing := t.editSchedule(d.Scheduled.Key)
	if missing != nil {
		return
	}
	if i := slices.IndexFunc(sc.Drivers, func(other *Driver) bool { return other.Seq == d.Seq }); i >= 0 {
		sc.Drivers = slices.Clone(sc.Drivers)
		sc.Drivers[i] = copyDriver(d)
		sc.Drivers[i].Description = nil
	}
	var retry *Driver
	switch run := sc.Run(d.Scheduled.Run); {
	case run == nil || run.State == RunSucceeded || !slices.Contains(run.Attempts, d.ID):
	case d.State == DriverFinished:
		retry = t.succeedLate(sc, run, d, at)
	case run.DriverID() == d.ID && run.Cause != CauseKilled:
		run.Cause, run.Detail = CauseDriver, clipTo(d.Exception, maxRunDetail)
	}
	t.putSchedule(sc)
	if retry != nil {
		t.endDriver(retry, DriverKilled, "", at, keepAll)
	}
}

// succeedLate completes a run whose attempt d was counted as failed, unless its retry has been placed. It returns
// the driver of a retry that is no longer needed, or nil.
func (t *txn) succeedLate(sc *Schedule, run *ScheduleRun, d *Driver, at int64) (retry *Driver) {
	if run.State == RunActive {
		var live bool
		if retry, live = t.driver(run.DriverID()); !live || retry.Attempt > 0 {
			return nil
		}
		run.Attempts, run.Started = slices.Clip(run.Attempts[:len(run.Attempts)-1]), d.Submitted
	}
	run.Cause, run.Detail = 0, ""
	t.completeRun(sc, run, RunSucceeded, at)
	return retry
}

// finishLastApp makes the last application of a successful run FINISHED, if it was ended only because its driver
// was gone.
func (t *txn) finishLastApp(d *Driver, at int64) {
	done := t.lastAppOf(d)
	if done != nil && done.App.DriverGone && done.App.State != AppFinished {
		t.amendApp(done, AppFinished, "", at)
	}
}
