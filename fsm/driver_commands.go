package fsm

import (
	"cmp"
	"fmt"

	"github.com/firesteel/firesteel/fsm/history"
)

// SubmitDriver queues a driver (Master.receiveAndReply, RequestSubmitDriver).
type SubmitDriver struct {
	Driver Driver    `cbor:"1,keyasint"`
	ID     IDPattern `cbor:"2,keyasint"`
	// Key is the submission's idempotency key; empty if it has none. For KeepMS milliseconds after
	// the first submission with a key, further ones add no driver and return the id of the first.
	Key    string `cbor:"3,keyasint,omitempty"`
	KeepMS int64  `cbor:"4,keyasint,omitempty"`
	Limits Limits `cbor:"130,keyasint,omitempty"`
	// Step is set if a schedule submits the driver.
	Step *ScheduleStep `cbor:"230,keyasint,omitempty"`
}

// DriverSubmittedResult is the result of SubmitDriver.
type DriverSubmittedResult struct {
	DriverID  string `cbor:"1,keyasint"`
	Duplicate bool   `cbor:"2,keyasint,omitempty"` // an earlier driver has the same key or ServerKey
}

func (c *SubmitDriver) apply(t *txn) (any, *Refusal) {
	in := c.Driver
	t.forgetKeys(in.Submitted)
	if id, ok := t.submittedAs(c.Key); ok {
		return DriverSubmittedResult{DriverID: id, Duplicate: true}, nil
	}
	if len(c.Key) > MaxDriverKey {
		return nil, refuse(CodeInvalid, "an idempotency key of %d bytes, of which at most %d are taken", len(c.Key),
			MaxDriverKey)
	}
	if in.Cores < 0 || in.Cores == 0 && in.Job == nil && in.Client == nil || in.MemoryMB <= 0 {
		return nil, refuse(CodeInvalid, "a driver with %d cores and %d MiB: both must be positive", in.Cores,
			in.MemoryMB)
	}
	if err := checkAmounts(in.Needs); err != nil {
		return nil, refuse(CodeInvalid, "a driver %v", err)
	}
	if err := cmp.Or(checkText("a driver", in.MainClass, in.Release, in.Owner),
		checkProfiles([]Profile{{Resources: in.Needs}}), c.ID.check()); err != nil {
		return nil, refuse(CodeInvalid, "%v", err)
	}
	if in.Client != nil && !in.Client.ServerKey().valid() {
		return nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	}
	generation, revoked := t.secretOfDriver(in.Owner)
	if revoked != nil {
		return nil, revoked
	}
	if refusal := in.Admission.check(); refusal != nil {
		return nil, refusal
	}
	service, live, refusal := t.newServer(&in)
	if refusal != nil {
		return nil, refusal
	}
	if live != nil {
		return DriverSubmittedResult{DriverID: live.ID, Duplicate: true}, nil
	}
	if refusal := t.checkLimits(c.Limits, c.demand(t)); refusal != nil {
		return nil, refusal
	}
	schedule, refusal := c.Step.checkSubmission(t)
	if refusal != nil {
		return nil, refusal
	}
	t.nameOrigin(in.User)
	t.counters.DriverSeq++
	d := &Driver{
		Seq: t.counters.DriverSeq, Cores: in.Cores, MemoryMB: in.MemoryMB, Supervise: in.Supervise, Needs: in.Needs,
		MainClass:   in.MainClass,
		Description: in.Description, Release: intern(in.Release), Submitted: in.Submitted, State: DriverSubmitted,
		Program: clip(in.Program), AppName: clip(in.AppName), User: clip(in.User), SubmittedBy: t.origin,
		Owner: in.Owner, SecretGeneration: generation, Job: in.Job, Admission: in.Admission, Server: service,
		Uploads: in.Uploads, Client: in.Client, Requires: in.Requires,
	}
	d.NonHeap, d.MemoryMB = in.NonHeap.admitted(in.MemoryMB)
	d.Admission = t.queued(d.QueueUser(), d.Admission)
	d.ID = t.nextDriverID(c.ID)
	d.RunID = d.ID
	if schedule != nil {
		c.Step.attachDriver(t, schedule, d)
	}
	t.keepKey(c.Key, d.ID, in.Submitted+c.KeepMS)
	t.drivers.Insert([]byte(d.ID), d)
	t.indexServer(d)
	t.enqueue(d)
	t.emit(Event{Kind: DriverChanged, Driver: d})
	return DriverSubmittedResult{DriverID: d.ID}, nil
}

func (t *txn) nextDriverID(p IDPattern) string {
	for {
		id := p.with(t.counters.DriverNum)
		t.counters.DriverNum++
		_, taken := t.drivers.Get([]byte(id))
		_, run := t.driverRuns.Get([]byte(id))
		if !taken && !run {
			return id
		}
	}
}

// driver returns the live driver with an id, or with a run of that id.
func (t *txn) driver(id string) (*Driver, bool) {
	if d, ok := t.drivers.Get([]byte(id)); ok {
		return d, true
	}
	id, ok := t.driverRuns.Get([]byte(id))
	if !ok {
		return nil, false
	}
	return t.drivers.Get([]byte(id))
}

// run returns the live driver whose present or last run has this id. The run must be on the given
// worker, unless workerID is empty.
func (t *txn) run(runID, workerID string) (*Driver, bool) {
	d, ok := t.driver(runID)
	if !ok || d.RunID != runID || workerID != "" && d.WorkerID != workerID {
		return nil, false
	}
	return d, true
}

// KillDriver ends a driver: a waiting one at once, a running one when its worker reports the end.
type KillDriver struct {
	ID       string `cbor:"1,keyasint"`
	At       int64  `cbor:"2,keyasint"`
	Retained int    `cbor:"3,keyasint"`
}

// DriverKillResult is the result of KillDriver.
type DriverKillResult struct {
	WasWaiting bool `cbor:"1,keyasint,omitempty"`
}

// apply follows Master.receiveAndReply(RequestKillDriver). A driver that is fenced (Driver.FenceMS)
// ends with its fence.
func (c *KillDriver) apply(t *txn) (any, *Refusal) {
	d, ok := t.driver(c.ID)
	if !ok {
		return nil, refuse(CodeUnknownDriver, "driver %s has already finished or does not exist", c.ID)
	}
	if t.endsWithHold(d) && d.FenceMS > 0 {
		d = copyDriver(d)
		d.KillRequested, d.KilledBy = true, cmp.Or(d.KilledBy, t.origin)
		t.drivers.Insert([]byte(d.ID), d)
		t.enqueue(d)
		return DriverKillResult{}, nil
	}
	if d.Waiting() {
		d = copyDriver(d)
		d.KilledBy = t.origin
		t.endDriver(d, DriverKilled, "", c.At, c.Retained)
		return DriverKillResult{WasWaiting: true}, nil
	}
	if !d.KillRequested {
		d = copyDriver(d)
		d.KillRequested, d.KilledBy = true, t.origin
		t.note(history.Event{Kind: history.DriverKillRequested, At: c.At, Driver: d.ID, Worker: d.WorkerID,
			Withdrawn: t.withdrawalOf(d)})
		t.drivers.Insert([]byte(d.ID), d)
		t.driversOn.Insert(driverOnKey(d), d)
	}
	t.emit(Event{Kind: DriverKillRequested, Driver: d})
	return DriverKillResult{}, nil
}

// DriverStateChanged is a worker's report that a run of a driver has ended.
type DriverStateChanged struct {
	ID        string      `cbor:"1,keyasint"` // of the run
	State     DriverState `cbor:"2,keyasint"`
	Exception string      `cbor:"3,keyasint,omitempty"`
	At        int64       `cbor:"4,keyasint"`
	Retained  int         `cbor:"5,keyasint"`
	WorkerID  string      `cbor:"6,keyasint,omitempty"` // the reporting worker; empty if unknown
	// WorkerFault is set with ERROR if the run could not start for lack of something on its
	// machine, such as disk space. The driver is then placed again, up to MaxRetries times; a
	// negative number means no limit.
	WorkerFault bool `cbor:"7,keyasint,omitempty"`
	MaxRetries  int  `cbor:"8,keyasint,omitempty"` // spark.deploy.maxExecutorRetries
	// FlapPenalty: see ExecutorStateChanged.
	FlapPenalty *FlapPenalty `cbor:"9,keyasint,omitempty"`
	// UserFault: see ExecutorStateChanged. The driver is placed again, until it fails on a worker for
	// the second time.
	UserFault bool `cbor:"80,keyasint,omitempty"`
	// Unsignaled is set if the worker knows that the process exited before it was asked to.
	Unsignaled bool `cbor:"65,keyasint,omitempty"`
	// Exited is when that happened by the worker's clock, if the report may be late; otherwise 0.
	Exited int64 `cbor:"85,keyasint,omitempty"`
	// RetryAt is set with ERROR if the driver is to be placed again from that time on, whatever MaxRetries is.
	RetryAt int64 `cbor:"400,keyasint,omitempty"`
	// Ran is set with ERROR if the run had a process, and its restart has failed.
	Ran bool `cbor:"401,keyasint,omitempty"`
	// Rejected is set if a check has ended the run, and would end every other run too.
	Rejected bool `cbor:"610,keyasint,omitempty"`
}

func (c *DriverStateChanged) apply(t *txn) (any, *Refusal) {
	if !c.State.Ends() {
		return nil, refuse(CodeInvalid, "received unexpected state update for driver %s: %s", c.ID, c.State)
	}
	if c.decides() && c.applyExit(t) {
		return nil, nil
	}
	d, ok := t.run(c.ID, c.WorkerID)
	if !ok || d.State != DriverRunning && d.FenceMS == 0 {
		return nil, refuse(CodeUnknownDriver, "driver %s is not live, or this is not its present run", c.ID)
	}
	if d.EvictRequested && d.Supervise && c.State != DriverFinished {
		t.endRun(d, "evicted from its worker", c.At, c.Retained)
		return nil, nil
	}
	if c.RetryAt != 0 && c.State == DriverError && !d.KillRequested {
		t.retryStart(d, c)
		return nil, nil
	}
	w, known := t.worker(d.WorkerID)
	again := c.WorkerFault || c.UserFault && known && !d.FailedToStartOn(w)
	if again && c.State == DriverError && !d.KillRequested {
		if d = t.recordFailedDriverStart(d, c); c.MaxRetries < 0 || len(d.FailedOn) < min(c.MaxRetries, maxFailedOn) {
			t.relaunchDriver(d, c.Exception, c.At, c.Ran)
			return nil, nil
		}
	}
	d = copyDriver(d)
	d.Rejected = c.Rejected
	t.endDriver(d, c.State, c.Exception, c.At, c.Retained)
	return nil, nil
}

// endDriver moves a driver to the completed ones and ends its applications (Master.removeDriver).
func (t *txn) endDriver(d *Driver, s DriverState, exception string, at int64, retained int) {
	t.endDriverAsOf(at, d, s, exception, at, retained)
}

// endDriverAsOf is endDriver for a driver whose process ended at an earlier time. Events and usage keep the time at.
func (t *txn) endDriverAsOf(ended int64, d *Driver, s DriverState, exception string, at int64, retained int) {
	if s == DriverKilled && d.completesWithRun() {
		s, exception = DriverFinished, ""
	}
	if t.origin == nil { // who asked for the end of the driver has asked for that of its applications
		t.origin = d.KilledBy
		defer func() { t.origin = nil }()
	}
	d = t.unplaceDriver(d, at)
	t.dequeue(d.Seq)
	t.drivers.Delete([]byte(d.ID))
	t.unindexServer(d)
	for _, run := range d.Runs {
		t.driverRuns.Delete([]byte(run))
	}
	t.endAppsOf(d, appStateOf[s], fmt.Sprintf("its driver %s ended: %s", d.RunID, s), at)
	exception = t.wording(exception)
	d.State, d.Exception, d.Ended, d.Resources, d.FenceMS, d.FencedIncarnation = s, clip(exception), ended, nil, 0, ""
	d.FailedOn, d.Retry = nil, nil
	t.keepDriver(d, retained)
	t.endAttempt(d)
	d = copyDriver(d)
	d.Ended = at
	t.emit(Event{Kind: DriverChanged, Driver: d})
}

// appStateOf maps the final state of a driver to that of the applications it leaves behind.
var appStateOf = map[DriverState]AppState{DriverFinished: AppFinished, DriverKilled: AppKilled, DriverFailed: AppFailed,
	DriverError: AppFailed}

func (t *txn) endAppsOf(d *Driver, s AppState, message string, at int64) {
	live := list(&t.driverApps, driverAppPrefix(d.ID))
	if len(live) == 0 {
		t.amendLastApp(d, s, message, at)
	}
	for _, seq := range live {
		if a, ok := t.apps.Get(seqKey(seq)); ok {
			t.endApp(driverGone(a), s, message, at, keepAll)
		}
	}
}

// startingDriver returns the id of the driver whose run started an application; empty if the run
// belongs to no driver of this cluster. If the run has ended, it returns a refusal: only the
// present run of a driver may register applications.
func (t *txn) startingDriver(runID string) (driverID string, refusal *Refusal) {
	if runID == "" {
		return "", nil
	}
	d, ok := t.driver(runID)
	if ok && d.RunID == runID && (d.State == DriverRunning || d.FenceMS > 0) {
		return d.ID, nil
	}
	if !ok && !t.isCompletedRun(runID) {
		return "", nil // no driver of this cluster
	}
	return "", refuse(CodeInvalid, "run %s of its driver has ended", runID)
}

func (t *txn) indexAppOfDriver(a *App) {
	if a.DriverID != "" {
		t.driverApps.Insert(driverAppKey(a), a.Seq)
	}
}

func (t *txn) isCompletedRun(runID string) bool {
	for _, d := range list(&t.completedDrivers, nil) {
		if d.hasRun(runID) {
			return true
		}
	}
	return false
}
