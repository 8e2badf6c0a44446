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
	return ok && t.does(appsEndOnce) && d.Workload() != WorkloadJob &&
		(d.KillRequested || d.EvictRequested && !d.Supervise)
}

// amendLastApp changes the state of the last application of a driver's present run from FINISHED to s.
// Spark's shutdown hook unregisters the application however the driver exits, so FINISHED is all that
// the masters knew when it ended. Earlier applications of the run keep their state.
func (t *txn) amendLastApp(d *Driver, s AppState, message string, at int64) {
	if !t.does(appsFollowDriver) || s == AppFinished || d.Workload() == WorkloadJob || d.Started == 0 {
		return
	}
	it := t.completedApps.sorted().descending()
	for _, done, ok := it.Next(); ok; _, done, ok = it.Next() {
		if done.App.DriverID != d.ID {
			continue
		}
		if done.App.State != AppFinished || done.App.Ended < d.Started {
			return
		}
		amended := *done
		amended.App = driverGone(done.App)
		amended.App.State, amended.App.Message = s, clip(message)
		t.completedApps.Insert(seqKey(done.EndSeq), &amended)
		t.note(history.Event{Kind: history.AppEnded, At: at, App: done.App.ID, Driver: d.ID, State: s.String(),
			Reason: amended.App.Message, Corrected: t.does(appsEndOnce)})
		return
	}
}
