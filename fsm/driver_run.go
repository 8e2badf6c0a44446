package fsm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// A driver has one run for each worker that it is placed on. This file decides when a run begins
// and when it has ended, so that two runs are never alive at once.

// maxRuns is how many run ids a driver can be found by, besides its own id.
const maxRuns = 100

func (d *Driver) hasRun(id string) bool { return d.ID == id || slices.Contains(d.Runs, id) }

func driverOnKey(d *Driver) []byte { return append(workerExecPrefix(d.WorkerID), seqKey(d.Seq)...) }

// placeDriver starts a driver if it still fits, and reports whether it does (Master.launchDriver).
// The first run has the driver's id. Each later one has an id of its own, like the drivers that
// Spark's Master launches again (Master.relaunchDriver).
func (t *txn) placeDriver(p DriverPlacement, at int64) bool {
	d, ok := t.drivers.Get([]byte(p.DriverID))
	if !ok || !d.Waiting() || d.FenceMS > 0 {
		return false
	}
	w, res, ok := t.findDriverRoom(p.WorkerID, d)
	if !ok {
		return false
	}
	d = copyDriver(d)
	if d.Attempt++; d.Attempt > 1 {
		t.nameRun(d)
		t.forgetServer(d)
	}
	d.Resources, d.Started = res, at
	t.assignDriver(d, w)
	t.useReservation(w.ID, d.ID)
	t.claimAccount(w.ID, d.Owner, d.AppName)
	t.emit(Event{Kind: DriverPlaced, Driver: d})
	return true
}

// nameRun sets the id of a further run in a copy of a driver: the driver's id with the next driver
// number.
func (t *txn) nameRun(d *Driver) {
	d.RunID = t.nextDriverID(d.idParts())
	d.Runs = append(slices.Clone(d.Runs), d.RunID)
	if len(d.Runs) > maxRuns {
		t.driverRuns.Delete([]byte(d.Runs[0]))
		d.Runs = d.Runs[1:]
	}
	t.driverRuns.Insert([]byte(d.RunID), d.ID)
}

// idParts returns the pattern of the driver's id, whose last number is replaced.
func (d *Driver) idParts() IDPattern {
	end := strings.LastIndexAny(d.ID, "0123456789") + 1
	begin := end
	for begin > 0 && d.ID[begin-1] >= '0' && d.ID[begin-1] <= '9' {
		begin--
	}
	if begin == end {
		return IDPattern{Prefix: d.ID + "-"}
	}
	return IDPattern{Prefix: d.ID[:begin], Width: end - begin, Suffix: d.ID[end:]}
}

// assignDriver makes a copy of a waiting driver RUNNING on a worker.
func (t *txn) assignDriver(d *Driver, w *Worker) {
	t.reserve(w, d.Cores, d.MemoryMB, d.Resources)
	t.countDriver(d, 1)
	d.State, d.WorkerID, d.WorkerAddr, d.FenceMS, d.FencedIncarnation, d.EvictRequested = DriverRunning, w.ID,
		string(addressKey(w.Host, w.Port)), 0, "", false
	t.dequeue(d.Seq)
	t.drivers.Insert([]byte(d.ID), d)
	t.driversOn.Insert(driverOnKey(d), d)
}

// unplaceDriver releases the resources of a driver if it is running, and returns a copy of it.
func (t *txn) unplaceDriver(d *Driver, at int64) *Driver {
	if d.State == DriverRunning {
		t.driversOn.Delete(driverOnKey(d))
		t.release(d.WorkerID, Borrower{DriverID: d.ID}, d.CoresHeld(), d.MemoryMB, d.Resources)
		t.countDriver(d, -1)
	}
	d = t.settleDriver(d, at)
	d.LoanMB = 0
	return d
}

// loseDriver ends a run that was lost through no fault of the driver (Master.removeWorker). A
// supervised driver is queued again; any other ends in ERROR, or KILLED if that was requested.
// holdMS is how long the lost run may still be alive. If endsWithHold reports so, the driver stays
// fenced for that time even though it will not run again.
func (t *txn) loseDriver(d *Driver, reason string, holdMS, at int64, retained int) {
	_, known := t.worker(d.WorkerID)
	switch {
	case t.endsWithHold(d) && known && holdMS > 0:
	case d.KillRequested && holdMS > 0 && t.does(holdsUntilStopped): // the reason shows that it may still run
		t.endDriver(d, DriverKilled, reason, at, retained)
		return
	case d.KillRequested:
		t.endDriver(d, DriverKilled, "", at, retained)
		return
	case !d.Supervise:
		t.endDriver(d, DriverError, reason, at, retained)
		return
	}
	d = t.unplaceDriver(d, at)
	d.State, d.Retry = DriverRelaunching, nil
	if w, ok := t.worker(d.WorkerID); ok && holdMS > 0 {
		d.FenceMS, d.FencedIncarnation, d.FencedUntil = holdMS, w.Incarnation, 0
		d.Fences++
		t.notifyOfLongHold(d, reason, at)
	}
	t.queueDriver(d, reason, at)
}

// relaunchDriver queues a copy of a driver again, supervised or not, because a process was not started. ran is set
// if that was a restart in place.
func (t *txn) relaunchDriver(d *Driver, reason string, at int64, ran bool) {
	d = t.unplaceDriver(d, at)
	if !ran && t.does(countsUnstartedRuns) {
		d.Unstarted++
	}
	d.State, d.FenceMS, d.FencedIncarnation = DriverRelaunching, 0, ""
	t.queueDriver(d, reason, at)
}

// queueDriver adds a copy of a driver to the waiting ones. Applications of its last run end once
// that run is known to have ended.
func (t *txn) queueDriver(d *Driver, reason string, at int64) {
	t.note(history.Event{Kind: history.DriverRelaunching, At: at, Driver: d.ID, Worker: d.WorkerID, Reason: reason})
	d.forgetIdleness()
	if d.FenceMS == 0 {
		if !t.noHistory {
			d.endedRun(t.clipReason(reason, maxRunReason), at)
		}
		d.Resources, d.WorkerID, d.WorkerAddr = nil, "", ""
		t.endAppsOf(d, AppFailed, fmt.Sprintf("run %s of its driver has ended: %s", d.RunID, reason), at)
	}
	t.drivers.Insert([]byte(d.ID), d)
	t.enqueue(d)
	t.emit(Event{Kind: DriverChanged, Driver: d})
}

// maxEndedRuns is how many earlier runs of a driver are kept, and maxRunReason the maximum size of the
// reason of each, in bytes.
const (
	maxEndedRuns = 20
	maxRunReason = 300
)

// endedRun adds the present run to the ended ones of a copy of a driver.
func (d *Driver) endedRun(reason string, at int64) {
	d.EndedRuns = append(slices.Clone(d.EndedRuns), DriverRun{ID: d.RunID, WorkerID: d.WorkerID,
		WorkerAddr: d.WorkerAddr, Started: d.Started, Ended: at, Reason: clipTo(reason, maxRunReason)})
	d.EndedRuns = d.EndedRuns[max(0, len(d.EndedRuns)-maxEndedRuns):]
}

// DriverLost ends a run that was lost, or never started, through no fault of the driver: a
// supervised driver is queued again, any other ends in ERROR.
type DriverLost struct {
	ID       string `cbor:"1,keyasint"` // of the run
	WorkerID string `cbor:"2,keyasint,omitempty"`
	Reason   string `cbor:"3,keyasint"`
	At       int64  `cbor:"4,keyasint"`
	Retained int    `cbor:"5,keyasint"`
	// NeverStarted is the worker's word that the run had no process. Any driver is then queued again.
	NeverStarted bool `cbor:"80,keyasint,omitempty"`
}

func (c *DriverLost) apply(t *txn) (any, *Refusal) {
	d, ok := t.run(c.ID, c.WorkerID)
	if !ok || d.State != DriverRunning && d.FenceMS == 0 {
		return nil, refuse(CodeUnknownDriver, "%s is not the present run of a live driver", c.ID)
	}
	if c.NeverStarted && !d.KillRequested {
		t.relaunchDriver(d, c.Reason, c.At, false)
		return nil, nil
	}
	t.endRun(d, c.Reason, c.At, c.Retained)
	return nil, nil
}

// endRun ends the run of a running or fenced driver whose process is known to have ended through no
// fault of the driver.
func (t *txn) endRun(d *Driver, reason string, at int64, retained int) {
	if d.FenceMS > 0 {
		t.endHold(d, reason, at)
	} else {
		t.loseDriver(d, reason, 0, at, retained)
	}
}

// ReleaseDriver ends a fence of a driver: the leader has waited for Driver.FenceMS.
type ReleaseDriver struct {
	ID    string `cbor:"1,keyasint"` // of the run
	At    int64  `cbor:"2,keyasint"`
	Fence int    `cbor:"3,keyasint"` // number of the fence, see Driver.Fences
}

func (c *ReleaseDriver) apply(t *txn) (any, *Refusal) {
	d, ok := t.run(c.ID, "")
	if !ok || d.FenceMS == 0 || d.Fences != c.Fence {
		return nil, refuse(CodeUnknownDriver, "run %s is not held, or hold %d has ended", c.ID, c.Fence)
	}
	t.creditRetryDelay(d, c.At)
	t.endHold(d, "its worker was silent until the lease expired", c.At)
	return nil, nil
}

// endHold lets a fenced driver be placed again: its last run has ended. A driver that was fenced only for
// its lease ends.
func (t *txn) endHold(d *Driver, reason string, at int64) {
	if t.endsWithHold(d) && (d.KillRequested || !d.Supervise) {
		t.loseDriver(d, reason, 0, at, keepAll)
		return
	}
	d = copyDriver(d)
	d.FenceMS, d.FencedIncarnation = 0, ""
	t.queueDriver(d, reason, at)
}

// releaseFromPrevious ends the fences for earlier incarnations of a worker, whose processes have
// ended.
func (t *txn) releaseFromPrevious(w *Worker, at int64) {
	for _, d := range t.heldFor(w.ID) {
		if d.FencedIncarnation != w.Incarnation {
			t.endHold(d, "the process of worker "+w.ID+" that ran it has ended", at)
		}
	}
}

// FencesDrivers reports whether drivers are fenced because an incarnation of the worker may still run
// them.
func (s *State) FencesDrivers(workerID string) bool {
	_, _, held := s.fencedDrivers.sorted().ascending(workerExecPrefix(workerID)).Next()
	return held
}

// reportDrivers takes the runs that a worker lists. A driver that is fenced for this incarnation is
// RUNNING again if the worker still runs it and has room for it, and released if it does not run it.
//
// A worker lists a run until its end is committed, so the launch of an unlisted run never arrived. If its release would
// end the driver, it is RUNNING again too, and the leader repeats the launch.
func (t *txn) reportDrivers(w *Worker, listed []string, at int64) {
	for _, id := range listed {
		if d, ok := t.run(id, w.ID); ok && !d.Ending() && d.Waiting() {
			t.takeBack(d)
		}
	}
	runs := setOf(listed)
	for _, d := range t.heldFor(w.ID) {
		if t.does(holdsUntilStopped) && !runs[d.RunID] && !d.Supervise && !d.Ending() {
			t.takeBack(d)
		}
	}
	for _, d := range t.heldFor(w.ID) {
		if d.FencedIncarnation == w.Incarnation && !runs[d.RunID] {
			t.endHold(d, "worker "+w.ID+" does not run it", at)
		}
	}
}

// takeBack makes a fenced driver RUNNING on its old worker if that has room for it.
func (t *txn) takeBack(d *Driver) {
	w, ok := t.worker(d.WorkerID)
	if !ok || d.FenceMS == 0 || d.FencedIncarnation != w.Incarnation ||
		!w.hasRoom(d.Cores, d.MemoryMB, d.Resources) {
		return
	}
	d = copyDriver(d)
	t.assignDriver(d, w)
	t.emit(Event{Kind: DriverChanged, Driver: d})
}

// hasRoom reports whether a worker has this much free, and all of these resource addresses.
func (w *Worker) hasRoom(cores, memoryMB int, res map[string][]string) bool {
	if w.CoresFree() < cores || w.MemoryFreeMB() < memoryMB {
		return false
	}
	for name, addrs := range res {
		for _, a := range addrs {
			if !slices.Contains(w.Resources[name], a) || slices.Contains(w.ResourcesUsed[name], a) {
				return false
			}
		}
	}
	return true
}

// FindEndedRun returns the run of EndedRuns with this id.
func (d *Driver) FindEndedRun(id string) (DriverRun, bool) {
	for _, run := range d.EndedRuns {
		if run.ID == id {
			return run, true
		}
	}
	return DriverRun{}, false
}
