package fsm

import (
	"fmt"
	"slices"
	"strings"
)

// RegisterWorker adds a worker, or confirms that it is registered (Master.receive, RegisterWorker).
type RegisterWorker struct {
	Worker Worker `cbor:"1,keyasint"` // identity, capacity and Registered; everything else is ignored
	// ReplaceAddress removes another worker that is registered at the same host and port. The
	// leader has checked that it is not there. Its process may still run elsewhere, so its
	// supervised drivers are held for Worker.DriverLeaseMS.
	ReplaceAddress bool `cbor:"2,keyasint,omitempty"`
	// FlapPenalty is counted if this is a new incarnation of a worker whose previous one did not
	// shut down in order.
	FlapPenalty *FlapPenalty `cbor:"3,keyasint,omitempty"`
	Drain       Drain        `cbor:"4,keyasint,omitempty"`
	// PreviousMayRun is set if the process of an earlier incarnation may still run, and with it
	// what it has started.
	PreviousMayRun bool `cbor:"5,keyasint,omitempty"`
}

// WorkerRegistered is the result of RegisterWorker.
type WorkerRegistered struct {
	Duplicate bool `cbor:"1,keyasint,omitempty"` // this incarnation was registered already
}

// apply follows Master.receive(RegisterWorker): a known incarnation is a duplicate, a taken address
// is refused, and dead workers at the address are removed from the list.
//
// Beyond Spark's rules, a known id with a new incarnation means that the old process has ended with
// everything it ran, unless PreviousMayRun is set.
func (c *RegisterWorker) apply(t *txn) (any, *Refusal) {
	in := c.Worker
	if in.ID == "" || strings.ContainsRune(in.ID, 0) || in.Host == "" || in.Port <= 0 || in.Cores <= 0 ||
		in.MemoryMB <= 0 {
		return nil,
			refuse(CodeInvalid,
				"worker %q at %s:%d with %d cores and %d MiB: id, host, port, cores and memory must be given", in.ID,
				in.Host, in.Port, in.Cores, in.MemoryMB)
	}
	if err := in.checkSize(); err != nil {
		return nil, refuse(CodeInvalid, "%v", err)
	}
	old, known := t.worker(in.ID)
	known = known && old.State != WorkerDead
	if known && old.Incarnation == in.Incarnation {
		if c.requestsDrain(old) {
			t.drain(old, in.Registered)
			old, _ = t.worker(in.ID)
		}
		if old.ShuffleService != in.ShuffleService { // it first registered in an earlier format
			old = copyWorker(old)
			old.ShuffleService = in.ShuffleService
			t.putWorker(old)
		}
		t.updateAgent(old, &in)
		return WorkerRegistered{Duplicate: true}, nil
	}
	key := addressKey(in.Host, in.Port)
	holderID, taken := t.liveAddresses.Get(key)
	taken = taken && holderID != in.ID
	if taken && !c.ReplaceAddress {
		return nil, refuse(CodeAddressTaken,
			"Attempted to re-register worker at same address: %s:%d is held by worker %s", in.Host, in.Port, holderID)
	}
	if known {
		hold := int64(0)
		if c.PreviousMayRun {
			hold = old.DriverLeaseMS
		}
		t.loseWorker(old, in.Registered, "replaced by a new incarnation of the same worker", hold, keepAll)
		t.countFlap(old.ID, in.Registered, c.FlapPenalty)
	}
	if holder, ok := t.worker(holderID); taken && ok {
		// An address may go to another machine while the process that had it lives on.
		hold := holder.DriverLeaseMS
		if t.legacy {
			hold = 0
		}
		t.loseWorker(holder, in.Registered, "replaced by a new worker at the same address", hold, keepAll)
		t.countFlap(holder.ID, in.Registered, c.FlapPenalty)
	}
	// Spark's own workers have a new id after each restart, so the health record is taken over by
	// address, too.
	var past WorkerHealth
	if old, ok := t.worker(in.ID); ok {
		past = old.Health()
	}
	if id, ok := t.deadAddresses.Get(key); ok {
		if w, ok := t.worker(id); ok {
			past = past.worse(w.Health())
		}
		t.deleteWorker(id)
	}
	w := &Worker{
		ID: in.ID, Host: in.Host, Port: in.Port, Cores: in.Cores, MemoryMB: in.MemoryMB, WebUIURL: in.WebUIURL,
		Kind:     in.Kind,
		Releases: sortedReleases(in.Releases), Resources: withoutDuplicates(in.Resources), Incarnation: in.Incarnation,
		Ref:        in.Ref,
		Registered: in.Registered, State: WorkerAlive, Since: in.Registered, HealthRecord: past.endSuspicion(),
		DriverLeaseMS: max(in.DriverLeaseMS, 0), Version: in.Version, Hostname: in.Hostname,
		Labels: sortedSet(in.Labels), IsolatesUsers: in.IsolatesUsers, IsolationProblem: in.IsolationProblem,
		OnePython: in.OnePython, SettingsDigest: clip(in.SettingsDigest),
		Agent: registeredAgent(&in), ShuffleService: in.ShuffleService,
	}
	if c.startsDrained(old) {
		w.State = WorkerDecommissioned
	} else if old != nil && old.Incarnation == in.Incarnation {
		w.Recommissioned = old.Recommissioned
	}
	t.setAccount(w, in.SharedAccount)
	t.joinPool(w)
	t.putWorker(w)
	if old != nil {
		t.resolveUnknownAccount(old, w)
	}
	if !c.PreviousMayRun {
		t.releaseFromPrevious(w, in.Registered)
	}
	t.liveAddresses.Insert(key, w.ID)
	t.emit(Event{Kind: WorkerChanged, Worker: w, Registered: true})
	return WorkerRegistered{}, nil
}

func sortedReleases(builds []string) []string {
	out := make([]string, len(builds))
	for i, b := range builds {
		out[i] = intern(b)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// WorkerLost declares a worker DEAD: its executors are LOST, its drivers are relaunched or end in
// ERROR (Master.removeWorker).
type WorkerLost struct {
	ID          string `cbor:"1,keyasint"`
	Incarnation string `cbor:"2,keyasint,omitempty"` // empty for any
	At          int64  `cbor:"3,keyasint"`
	Reason      string `cbor:"4,keyasint"`
	Retained    int    `cbor:"5,keyasint"` // completed drivers kept
	// FlapPenalty is counted against the worker; nil if the loss does not count, for example after
	// an orderly shutdown.
	FlapPenalty *FlapPenalty `cbor:"6,keyasint,omitempty"`
	// MayStillRun is set if the worker's process is not known to have ended. Its supervised drivers
	// are then held for Worker.DriverLeaseMS.
	MayStillRun bool `cbor:"7,keyasint,omitempty"`
}

func (c *WorkerLost) apply(t *txn) (any, *Refusal) {
	w, ok := t.liveWorker(c.ID, c.Incarnation)
	if !ok {
		return nil, refuse(CodeUnknownWorker, "worker %s is not registered with this incarnation", c.ID)
	}
	hold := int64(0)
	if c.MayStillRun {
		hold = w.DriverLeaseMS
	}
	t.loseWorker(w, c.At, c.Reason, hold, c.Retained)
	t.countFlap(c.ID, c.At, c.FlapPenalty)
	return nil, nil
}

// loseWorker declares a worker DEAD (Master.removeWorker). Its supervised drivers are held for
// holdMS milliseconds, since they may still run.
func (t *txn) loseWorker(w *Worker, at int64, reason string, holdMS int64, retainedDrivers int) {
	reason = t.wording(reason)
	for _, e := range list(&t.executorsOn, workerExecPrefix(w.ID)) {
		e = copyExecutor(e)
		e.MayStillRun = holdMS > 0 && t.does(holdsUntilStopped)
		t.endExecutor(e, ExecutorLost, "worker lost: "+reason, nil, at, true)
	}
	for _, d := range list(&t.driversOn, workerExecPrefix(w.ID)) {
		t.loseDriver(d, "worker lost: "+reason, holdMS, at, retainedDrivers)
	}
	w, _ = t.worker(w.ID)
	w = copyWorker(w)
	w.DiedDrained = w.State == WorkerDecommissioned
	w.Agent.RestartingSince = 0
	w.State, w.Since, w.Reason, w.HealthRecord = WorkerDead, at, clip(reason), w.Health().endSuspicion()
	t.putWorker(w)
	t.liveAddresses.Delete(addressKey(w.Host, w.Port))
	t.emit(Event{Kind: WorkerRemoved, Worker: w, Message: reason})
	t.forgetStopped(w)
}

// WorkerReport compares what a worker runs with what it should run. Workers send their list in
// WorkerLatestState and WorkerSchedulerStateResponse, or when a session is opened.
//
// Executors that are RUNNING in the state and missing from the list are LOST. Listed ones that are
// LAUNCHING in the state become RUNNING. What runs and should not is ended by the leader
// (master/workers/dispatch), which has the same list.
type WorkerReport struct {
	ID          string             `cbor:"1,keyasint"`
	Incarnation string             `cbor:"2,keyasint,omitempty"`
	Executors   []ReportedExecutor `cbor:"3,keyasint,omitempty"`
	Drivers     []string           `cbor:"4,keyasint,omitempty"` // ids of live runs
	At          int64              `cbor:"5,keyasint"`
}

// ReportedExecutor is one executor in a worker's list.
type ReportedExecutor struct {
	AppID string        `cbor:"1,keyasint"`
	ID    int           `cbor:"2,keyasint"`
	State ExecutorState `cbor:"3,keyasint"`
}

func (c *WorkerReport) apply(t *txn) (any, *Refusal) {
	w, ok := t.liveWorker(c.ID, c.Incarnation)
	if !ok {
		return nil, refuse(CodeUnknownWorker, "worker %s is not registered with this incarnation", c.ID)
	}
	listed := make(map[ExecutorKey]bool, len(c.Executors))
	for _, r := range c.Executors {
		listed[ExecutorKey{r.AppID, r.ID}] = true
		e, ok := t.executorOn(w.ID, r.AppID, r.ID)
		if ok && e.State == ExecutorLaunching && r.State == ExecutorRunning {
			t.runExecutor(e, c.At)
		}
	}
	for _, e := range list(&t.executorsOn, workerExecPrefix(w.ID)) {
		// A LAUNCHING one that is not listed has not been sent to the worker yet.
		if e.State != ExecutorLaunching && !listed[e.Key()] {
			t.endExecutor(e, ExecutorLost, fmt.Sprintf("worker %s does not run it", w.ID), nil, c.At, false)
		}
	}
	t.reportDrivers(w, c.Drivers, c.At)
	return nil, nil
}

// executorOn returns a live executor of an application if it is on the given worker.
func (t *txn) executorOn(workerID, appID string, id int) (*Executor, bool) {
	a, ok := t.app(appID)
	if !ok {
		return nil, false
	}
	e, ok := t.executors.Get(execKey(a.Seq, id))
	if !ok || e.State.Finished() || e.WorkerID != workerID {
		return nil, false
	}
	return e, true
}

// PruneWorkers removes workers that have been DEAD since before a time (Master.timeOutDeadWorkers).
type PruneWorkers struct {
	Before int64 `cbor:"1,keyasint"`
}

func (c *PruneWorkers) apply(t *txn) (any, *Refusal) {
	for _, w := range list(&t.workers, nil) {
		awaited := t.does(holdsUntilStopped) && len(t.heldFor(w.ID)) > 0
		if w.State == WorkerDead && w.Since < c.Before && !awaited {
			t.deleteWorker(w.ID)
		}
	}
	return nil, nil
}
