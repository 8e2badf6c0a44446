package fsm

import "github.com/firesteel/firesteel/fsm/history"

// appsFollowDriver gives the last application of a driver's run the outcome of that run, even if the
// application has already unregistered.
const appsFollowDriver behaviour = "applications follow their driver"

// appsEndOnce gives an application one end in the history. If its outcome is known only later, the
// second event is marked as a correction.
const appsEndOnce behaviour = "applications end once"

// driverIsBeingKilled reports whether an application unregisters because its driver is being killed.
func (t *txn) driverIsBeingKilled(a *App) bool {
	d, ok := t.driver(a.DriverID)
	return ok && t.does(appsEndOnce) && d.Workload() != WorkloadDetachedJob && !d.completesWithRun() &&
		(d.KillRequested || d.EvictRequested && !d.Supervise)
}

// amendLastApp changes the state of the last application of a driver's present run from FINISHED to s.
// Spark's shutdown hook unregisters the application however the driver exits, so FINISHED is all that
// the masters knew when it ended. Earlier applications of the run keep their state.
func (t *txn) amendLastApp(d *Driver, s AppState, message string, at int64) {
	if !t.does(appsFollowDriver) || s == AppFinished || d.Workload() == WorkloadDetachedJob || d.Started == 0 {
		return
	}
	if done := t.lastAppOf(d); done != nil && done.App.State == AppFinished {
		t.amendApp(done, s, message, at)
	}
}

// lastAppOf returns the application of a driver's present run that has completed last, or nil.
func (t *txn) lastAppOf(d *Driver) *CompletedApp {
	it := t.completedApps.sorted().descending()
	for _, done, ok := it.Next(); ok; _, done, ok = it.Next() {
		if done.App.DriverID != d.ID {
			continue
		}
		if done.App.Ended < d.Started {
			return nil
		}
		return done
	}
	return nil
}

// amendApp replaces the outcome of a completed application.
func (t *txn) amendApp(done *CompletedApp, s AppState, message string, at int64) {
	amended := *done
	amended.App = driverGone(done.App)
	amended.App.State, amended.App.Message = s, clip(message)
	t.completedApps.Insert(seqKey(done.EndSeq), &amended)
	t.note(history.Event{Kind: history.AppEnded, At: at, App: done.App.ID, Driver: done.App.DriverID,
		State: s.String(), Reason: amended.App.Message, Corrected: t.does(appsEndOnce)})
}
