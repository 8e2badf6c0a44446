package fsm

import "iter"

// A driver is fenced while its last run may be alive on a DEAD worker. A fence ends when the leader has waited for the
// lease, or earlier on word from the host, its provider or an operator.

// holdsUntilStopped makes the state follow the processes of a lost worker: a killed supervised driver is fenced too,
// a run that never started is launched again, and a worker is listed for as long as drivers are fenced for it.
const holdsUntilStopped behaviour = "drivers are held until they have stopped"

// endsWithHold reports whether a driver stays live during a fence, even if it will not run again.
func (t *txn) endsWithHold(d *Driver) bool {
	if d.Supervise && t.does(holdsUntilStopped) {
		return true
	}
	return d.Leased()
}

// DriversFencedFor returns the drivers that an incarnation of a worker may still run, although it was lost.
func (s *State) DriversFencedFor(workerID string) iter.Seq[*Driver] {
	return prefixed(s.fencedDrivers, workerExecPrefix(workerID))
}

func (t *txn) heldFor(workerID string) []*Driver {
	return list(&t.fencedDrivers, workerExecPrefix(workerID))
}

// NoteFenceEnd records Driver.FencedUntil. Each leader waits for the whole fence again, so only it knows the time.
type NoteFenceEnd struct {
	Run   string `cbor:"1,keyasint"`
	Fence int    `cbor:"2,keyasint"` // see Driver.Fences
	Until int64  `cbor:"3,keyasint"`
}

func (c *NoteFenceEnd) apply(t *txn) (any, *Refusal) {
	if d, ok := t.run(c.Run, ""); ok && d.FenceMS > 0 && d.Fences == c.Fence {
		d = copyDriver(d)
		d.FencedUntil = c.Until
		t.drivers.Insert([]byte(d.ID), d)
		t.enqueue(d)
	}
	return nil, nil
}

// maxLeaseExtensionMS bounds how long a lost host blocks a schedule that is rarely due.
const maxLeaseExtensionMS = 24 * 3_600_000

// LeaseExtension lets a scheduled run outlast the lease while no successor could start; see lease.Extension.
type LeaseExtension struct {
	Until int64 `cbor:"1,keyasint"` // ms since the epoch
	MaxMS int64 `cbor:"2,keyasint"`
}

// LeaseExtension returns the extension of a driver's lease; the zero value if it has none.
func (d *Driver) LeaseExtension() LeaseExtension {
	if d.Scheduled == nil || d.Scheduled.Extension == nil {
		return LeaseExtension{}
	}
	return *d.Scheduled.Extension
}

// leaseExtension returns the extension for the driver of an attempt that has just begun, or nil. A successor is the
// next run, a retry, or the relaunch of a supervised driver.
func (sc *Schedule) leaseExtension(run *ScheduleRun, d *Driver, nextDue int64) *LeaseExtension {
	waiting := sc.countRuns(func(r *ScheduleRun) bool { return r.State == RunWaiting })
	if sc.Spec.AllowOverlap || d.Supervise || waiting > 0 || nextDue <= max(run.Started, 0) {
		return nil
	}
	e := &LeaseExtension{Until: min(nextDue, run.Started+MaxScheduleDurationMS), MaxMS: maxLeaseExtensionMS}
	if sc.Spec.TimeLimitMS > 0 {
		e.Until = min(e.Until, run.Started+sc.Spec.TimeLimitMS)
	}
	if attempts := len(run.Attempts); attempts <= sc.Spec.Retries {
		e.MaxMS = min(e.MaxMS, sc.Spec.RetryDelayAfter(attempts))
	}
	return e
}

// notifyOfLongHold tells the webhooks of a schedule if a run is fenced for more than twice the lease. Its failure may
// not be known before the next due time.
func (t *txn) notifyOfLongHold(d *Driver, reason string, at int64) {
	e := d.LeaseExtension()
	if sc, run := t.editRunOf(d); run != nil && min(e.Until-at, e.MaxMS) > d.FenceMS {
		run.Cause, run.Detail = CauseDriver, clipTo(reason, maxRunDetail) // only in the notice
		t.notify(sc, run, at)
	}
}

// creditRetryDelay records that the fence of a driver, which is expiring, has included the delay of its retry.
func (t *txn) creditRetryDelay(d *Driver, at int64) {
	e := d.LeaseExtension()
	if sc, run := t.editRunOf(d); run != nil && at < e.Until && e.MaxMS >= sc.Spec.RetryDelayAfter(len(run.Attempts)) {
		run.DelayPassed = true
		t.putSchedule(sc)
	}
}

// ConfirmDown is an operator's word that nothing runs on a silent worker, or on a lost incarnation of a worker that
// is connected. The drivers there are not fenced.
type ConfirmDown struct {
	ID       string `cbor:"1,keyasint"`
	Reason   string `cbor:"2,keyasint"`
	At       int64  `cbor:"3,keyasint"`
	Retained int    `cbor:"4,keyasint"` // completed drivers kept
}

// refusalWorkerConnected is the reason code of a ConfirmDown that the worker's heartbeats contradict.
const refusalWorkerConnected = "worker-connected"

func (c *ConfirmDown) apply(t *txn) (any, *Refusal) {
	w, connected := t.connectedWorker(c.ID)
	switch {
	case !connected:
		t.confirmDown(c.ID, c.Reason, c.At, c.Retained)
	case len(t.heldFor(c.ID)) > 0:
		t.releaseFromPrevious(w, c.At)
	default:
		return nil, &Refusal{CodeInvalid, refusalWorkerConnected}
	}
	return nil, nil
}

// connectedWorker returns a worker that is neither DEAD nor suspected.
func (t *txn) connectedWorker(id string) (*Worker, bool) {
	w, live := t.liveWorker(id, "")
	return w, live && w.Health().SuspectedSince == 0
}

// confirmDown ends everything on a worker whose processes are known to have ended.
func (t *txn) confirmDown(workerID, reason string, at int64, retained int) {
	for _, d := range t.heldFor(workerID) {
		t.endHold(d, reason, at)
	}
	if w, live := t.liveWorker(workerID, ""); live {
		t.loseWorker(w, at, reason, 0, retained)
	}
}
