package fsm

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// maxFinishedExecutors is how many finished executors of a live application are kept. The web pages
// show them, and a new leader tells the driver about ends that the previous leader may not have
// reported.
const maxFinishedExecutors = 100

// ExecutorStateChanged is a worker's report about an executor (Master.receiveAndReply,
// ExecutorStateChanged).
type ExecutorStateChanged struct {
	AppID      string        `cbor:"1,keyasint"`
	ID         int           `cbor:"2,keyasint"`
	State      ExecutorState `cbor:"3,keyasint"`
	Message    string        `cbor:"4,keyasint,omitempty"`
	ExitStatus *int          `cbor:"5,keyasint,omitempty"`
	At         int64         `cbor:"6,keyasint"`
	MaxRetries int           `cbor:"7,keyasint"` // spark.deploy.maxExecutorRetries; negative = no limit
	Retained   int           `cbor:"8,keyasint"` // spark.deploy.retainedApplications
	WorkerID   string        `cbor:"9,keyasint,omitempty"`
	// WorkerFault is set if the executor could not start and the worker blames itself, for example
	// a full disk.
	WorkerFault bool `cbor:"10,keyasint,omitempty"`
	// FlapPenalty is how long a worker is quarantined on which no executor starts; nil for not at
	// all.
	FlapPenalty *FlapPenalty `cbor:"11,keyasint,omitempty"`
	// DriverUnreachable is set if the worker cannot connect to the application's driver; Message
	// has the reason.
	DriverUnreachable bool `cbor:"12,keyasint,omitempty"`
	// UserFault is set if the executor could not start because the worker lacks something for its
	// owner only, such as a secret. It never counts against the worker.
	UserFault bool `cbor:"80,keyasint,omitempty"`
	// HostLost is set if the leader gives the executor up because its worker is unreachable.
	HostLost bool `cbor:"60,keyasint,omitempty"`
	// MayStillRun: see Executor.
	MayStillRun bool `cbor:"85,keyasint,omitempty"`
}

// apply is Master.receiveAndReply(ExecutorStateChanged).
func (c *ExecutorStateChanged) apply(t *txn) (any, *Refusal) {
	a, ok := t.app(c.AppID)
	if !ok {
		return nil, refuse(CodeUnknownApp, "a report for executor %s/%d: no such live application", c.AppID, c.ID)
	}
	e, ok := t.executors.Get(execKey(a.Seq, c.ID))
	if !ok || e.State.Finished() || c.WorkerID != "" && c.WorkerID != e.WorkerID {
		return nil, refuse(CodeUnknownExecutor, "a report for executor %s/%d: no such live executor", c.AppID, c.ID)
	}
	if c.State != ExecutorRunning && !c.State.Finished() {
		return nil, refuse(CodeInvalid, "a report for executor %s/%d: %s is not a state that a worker reports", c.AppID,
			c.ID, c.State)
	}
	if c.DriverUnreachable {
		e = t.recordDriverUnreachable(a, e, c)
	}
	if c.State == ExecutorRunning {
		t.runExecutor(e, c.At)
		t.settleFailedLaunches(e, c)
	} else {
		t.finishExecutor(e, c)
	}
	return nil, nil
}

// recordDriverUnreachable notes that an executor's worker cannot connect to the driver, and returns
// the executor's new record. The history has it once for each executor: workers repeat reports.
func (t *txn) recordDriverUnreachable(a *App, e *Executor, c *ExecutorStateChanged) *Executor {
	first := e.Message == "" // else it was reported before, or its worker is drained
	e = copyExecutor(e)
	e.Message = clip(c.Message)
	if first {
		t.history.AddExecutor(history.Event{Kind: history.DriverUnreachable, At: c.At, App: e.AppID, Executor: e.ID,
			Worker: e.WorkerID, Reason: e.Message}, t.notedBefore)
	}
	t.putExecutor(e)
	a = copyApp(a)
	a.DriverUnreachableFrom = e.ID + 1
	t.putApp(a)
	t.emit(Event{Kind: AppChanged, App: a})
	return e
}

// runExecutor marks an executor as RUNNING, which resets the application's failure count
// (ApplicationInfo.resetRetryCount).
func (t *txn) runExecutor(e *Executor, at int64) {
	if e.State != ExecutorLaunching {
		return
	}
	e = copyExecutor(e)
	e.State, e.Changed = ExecutorRunning, at
	t.putExecutor(e)
	a, _ := t.app(e.AppID)
	a = copyApp(a)
	a.Failures = 0
	a.Running++
	if a.Started == 0 && !t.noHistory {
		a.Started = at
	}
	t.putApp(a)
	t.emit(Event{Kind: ExecutorChanged, App: a, Executor: e})
}

func (t *txn) finishExecutor(e *Executor, c *ExecutorStateChanged) {
	before := e.State
	e = copyExecutor(e)
	e.WorkerFault, e.MayStillRun = c.WorkerFault && t.does(workerFaults), c.MayStillRun
	t.endExecutor(e, c.State, c.Message, c.ExitStatus, c.At, c.HostLost && c.State == ExecutorLost)
	failed := c.countsAsFailure()
	if t.legacy { // KILLED and LOST counted too
		failed = c.ExitStatus == nil || *c.ExitStatus != 0
	} else {
		t.recordStart(e, c)
	}
	if !failed || before == ExecutorDecommissioned {
		return
	}
	a, _ := t.app(e.AppID)
	a = copyApp(a)
	a.Failures++
	t.putApp(a)
	if c.MaxRetries >= 0 && a.Failures >= c.MaxRetries && a.Running == 0 {
		t.endApp(a, AppFailed, fmt.Sprintf("%d executors in a row ended without one that ran; the last: %s", a.Failures,
			c.Message), c.At, c.Retained)
	}
}

// countsAsFailure reports whether the application itself may have caused the end. It has not if the
// worker ended the executor (KILLED), or if the outcome is unknown or the launch was refused
// (LOST).
func (c *ExecutorStateChanged) countsAsFailure() bool {
	normal := c.ExitStatus != nil && *c.ExitStatus == 0
	return !normal && (c.State == ExecutorFailed || c.State == ExecutorExited)
}

// endExecutor removes a live executor from its worker and keeps it among the application's finished
// ones.
func (t *txn) endExecutor(e *Executor, s ExecutorState, message string, exit *int, at int64, hostLost bool) {
	before := e.State
	e = copyExecutor(e)
	e.State, e.Message, e.ExitStatus, e.Changed, e.HostLost = s, clip(message), exit, at, hostLost
	t.executorsOn.Delete(workerExecKey(e))
	t.release(e.WorkerID, e.Borrower(), e.Cores, e.MemoryMB, e.Resources)
	a, ok := t.app(e.AppID)
	if !ok {
		return
	}
	t.chargeExecutor(a, e, at)
	a = copyApp(a)
	a.uncount(e, before)
	t.keepFinished(a, e)
	t.putApp(a)
	t.emit(Event{Kind: ExecutorChanged, App: a, Executor: e})
}

// maxMessage is the maximum size in bytes of a text from a worker or driver that is kept.
const maxMessage = 1 << 14

func clip(s string) string { return clipTo(s, maxMessage) }

// uncount removes an executor from the application's counts. A decommissioned one was removed from
// them when it was decommissioned, except from Correction.
func (a *App) uncount(e *Executor, before ExecutorState) {
	a.Correction.add(-1, e.correction(before))
	if before == ExecutorDecommissioned {
		return
	}
	a.Cores -= e.Cores
	a.Yielded = false // a preemption sets it afterwards
	if before == ExecutorRunning {
		a.Running--
	}
	if p, ok := a.Profile(e.Profile); ok {
		p.Live--
	}
}

func (t *txn) keepFinished(a *App, e *Executor) {
	t.executors.Insert(execKey(e.AppSeq, e.ID), e)
	a.FinishedExecutors = append(slices.Clone(a.FinishedExecutors), e.ID)
	for len(a.FinishedExecutors) > maxFinishedExecutors {
		t.executors.Delete(execKey(a.Seq, a.FinishedExecutors[0]))
		a.FinishedExecutors = a.FinishedExecutors[1:]
	}
}

// decommissionExecutor returns the executor's new record.
func (t *txn) decommissionExecutor(e *Executor, at int64) *Executor {
	if e.State == ExecutorDecommissioned {
		return e
	}
	before := e.State
	e = copyExecutor(e)
	e.State, e.Changed, e.Message = ExecutorDecommissioned, at, "worker decommissioned"
	t.putExecutor(e)
	a, _ := t.app(e.AppID)
	a = copyApp(a)
	a.uncount(e, before)
	t.putApp(a)
	t.emit(Event{Kind: ExecutorChanged, App: a, Executor: e})
	return e
}
