package fsm

import "slices"

// An executor may fail to start because of its application, which shows on every worker, or because
// of its worker: a full disk, a broken Java. In both cases the application's next executor is
// placed on another worker (App.FailedOn).
//
// A worker is quarantined for all applications once it is known to be the cause: it says so itself,
// or applications that failed there started well elsewhere, three times without a good start in
// between. The failures of one authenticated user never suffice, and what the worker lacks for one
// user only, such as a secret or an account, is not counted.

// usersShareBlame: failed starts quarantine a worker only if they are not all of one user.
const usersShareBlame behaviour = "failed starts of one user do not quarantine"

// quarantinesOnce: launches that fail together, as when a mount returns an error, are one incident.
const quarantinesOnce behaviour = "failed starts do not extend a quarantine"

const (
	// startupMS is how long an executor must run to count as started, unless it exits normally
	// before. By then it has registered with its driver.
	startupMS = 10_000
	// shutdownMS is how long before the end of its application an executor may fail without being
	// counted: it fails because of the shutdown.
	shutdownMS = 3_000
	// maxFailedOn limits App.FailedOn.
	maxFailedOn = 32
	// startsToQuarantine is how many failed starts in a row quarantine a worker that does not blame
	// itself.
	startsToQuarantine = 3
	// maxFailedStartReason is the maximum size of WorkerHealth.FailedStartReason in bytes.
	maxFailedStartReason = 200
)

// FailedStart is a worker on which the last executor of an application, or a run of a driver,
// failed to start.
type FailedStart struct {
	WorkerID    string `cbor:"1,keyasint"`
	Incarnation string `cbor:"2,keyasint,omitempty"`
	Reason      string `cbor:"3,keyasint,omitempty"`
	Ran         bool   `cbor:"4,keyasint,omitempty"` // its process started, and ended at once
	Settled     bool   `cbor:"5,keyasint,omitempty"` // it was counted against the worker, or must not be
	At          int64  `cbor:"6,keyasint,omitempty"` // ms since the epoch
}

// IsOn reports whether the start failed on this incarnation of a worker.
func (f FailedStart) IsOn(w *Worker) bool {
	return f.WorkerID == w.ID && f.Incarnation == w.Incarnation
}

// FailedToStartOn reports whether the application's last executor on this incarnation of a worker
// failed to start.
func (a *App) FailedToStartOn(w *Worker) bool { return failedOn(a.FailedOn, w) }

func failedOn(failed []FailedStart, w *Worker) bool {
	return slices.ContainsFunc(failed, func(f FailedStart) bool { return f.IsOn(w) })
}

// driverRetriesMS is how long a failed start of a driver counts towards its maximum number of
// retries.
const driverRetriesMS = 24 * 60 * 60 * 1000

// FailedToStartOn reports whether a run of the driver failed to start on this incarnation of a
// worker.
func (d *Driver) FailedToStartOn(w *Worker) bool { return failedOn(d.FailedOn, w) }

// recordFailedDriverStart records where a run of a driver failed to start, and returns a copy of
// the driver.
//
// It counts as one failed start of the worker, while an executor's report quarantines the worker at
// once: the driver's jar may be larger than the free space of a disk on which everything else
// starts well.
func (t *txn) recordFailedDriverStart(d *Driver, c *DriverStateChanged) *Driver {
	failed := FailedStart{WorkerID: d.WorkerID, Reason: t.clipReason(c.Exception, maxFailedStartReason), At: c.At}
	if w, ok := t.worker(d.WorkerID); ok {
		failed.Incarnation = w.Incarnation
		if !c.UserFault {
			t.countFailedStart(failed, d.Owner, 1, c.At, c.FlapPenalty)
		}
	}
	d = copyDriver(d)
	d.FailedOn = append(slices.DeleteFunc(slices.Clone(d.FailedOn), func(f FailedStart) bool {
		return c.At-f.At > driverRetriesMS
	}), failed)
	if over := len(d.FailedOn) - maxFailedOn; over > 0 {
		d.FailedOn = d.FailedOn[over:]
	}
	return d
}

// startFailed reports whether an executor ended before it was useful. e is its record before this
// report.
func (c *ExecutorStateChanged) startFailed(e *Executor) bool {
	switch {
	case e.State == ExecutorDecommissioned || c.ExitStatus != nil && *c.ExitStatus == 0:
		return false
	case e.State == ExecutorLaunching:
		return c.State != ExecutorKilled
	}
	return c.countsAsFailure() && c.At-e.Launched < startupMS
}

// recordStart records whether an executor that has ended had started well. e is its record before
// the report.
func (t *txn) recordStart(e *Executor, c *ExecutorStateChanged) {
	if !c.startFailed(e) {
		if c.At-e.Launched >= startupMS || c.ExitStatus != nil && *c.ExitStatus == 0 {
			t.clearFailedStarts(e.WorkerID)
		}
		return
	}
	w, ok := t.worker(e.WorkerID)
	a, live := t.app(e.AppID)
	if !ok || !live {
		return
	}
	failed := FailedStart{
		WorkerID: w.ID, Incarnation: w.Incarnation, Reason: t.clipReason(c.Message, maxFailedStartReason),
		Ran:     e.State != ExecutorLaunching,
		Settled: c.WorkerFault || c.UserFault || c.State == ExecutorLost, // a refused launch is not counted
		At:      c.At,
	}
	a = copyApp(a)
	a.FailedOn = append(withoutWorker(a.FailedOn, w.ID), failed)
	if over := len(a.FailedOn) - maxFailedOn; over > 0 {
		a.FailedOn = a.FailedOn[over:]
	}
	t.putApp(a)
	if c.WorkerFault {
		t.countFailedStart(failed, "", startsToQuarantine, c.At, c.FlapPenalty)
	}
}

func withoutWorker(failed []FailedStart, workerID string) []FailedStart {
	return slices.DeleteFunc(slices.Clone(failed), func(f FailedStart) bool { return f.WorkerID == workerID })
}

// settleFailedLaunches is called when an executor's process has started. Workers on which the
// application's executors could not even be launched are then at fault.
func (t *txn) settleFailedLaunches(e *Executor, c *ExecutorStateChanged) {
	a, _ := t.app(e.AppID)
	if len(a.FailedOn) == 0 {
		return
	}
	a = copyApp(a)
	a.FailedOn = slices.DeleteFunc(slices.Clone(a.FailedOn), func(f FailedStart) bool {
		return f.WorkerID == e.WorkerID && !f.Ran
	})
	for i, f := range a.FailedOn {
		if !f.Settled && !f.Ran {
			a.FailedOn[i].Settled = true
			t.countFailedStart(f, a.Owner, 1, c.At, c.FlapPenalty)
		}
	}
	t.putApp(a)
}

// settleFailedStarts is called when an application succeeds. Workers on which its executors ended
// at once are then at fault.
func (t *txn) settleFailedStarts(a *App, c *FinishApplication) {
	for _, f := range a.FailedOn {
		if !f.Settled && c.At-f.At >= shutdownMS {
			t.countFailedStart(f, a.Owner, 1, c.At, c.FlapPenalty)
		}
	}
	for _, e := range list(&t.executors, seqKey(a.Seq)) {
		if e.State == ExecutorRunning {
			t.clearFailedStarts(e.WorkerID)
		}
	}
}

// countFailedStart counts a failed start against a worker and quarantines it after enough of them
// in a row. user is who may have caused it instead; "" if that is nobody, or is not known.
func (t *txn) countFailedStart(f FailedStart, user string, weight int, at int64, d *FlapPenalty) {
	w, ok := t.worker(f.WorkerID)
	if !ok || w.State == WorkerDead || w.Incarnation != f.Incarnation {
		return
	}
	health := w.Health()
	most := maxFlaps
	if user != "" && t.does(usersShareBlame) && (health.FailedStarts == 0 || health.FailedStartsOf == user) {
		most = startsToQuarantine - 1
	} else {
		user = ""
	}
	health.FailedStarts = min(health.FailedStarts+weight, most)
	health.FailedStartReason, health.FailedStartsOf = f.Reason, user
	sameIncident := t.does(quarantinesOnce) && at < health.QuarantinedUntil
	if health.FailedStarts >= startsToQuarantine && d != nil && !sameIncident {
		health = health.flap(at, *d)
	}
	t.setFlapped(w, health, at)
}

// clearFailedStarts resets the number of failed starts in a row.
func (t *txn) clearFailedStarts(workerID string) {
	w, ok := t.worker(workerID)
	if !ok || w.Health().FailedStarts == 0 {
		return
	}
	health := w.Health()
	health.FailedStarts, health.FailedStartReason, health.FailedStartsOf = 0, "", ""
	t.setHealth(w, health)
}
