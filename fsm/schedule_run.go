package fsm

import "slices"

// ScheduleRun is the work of a schedule for one due time, or a series of missed due times.
type ScheduleRun struct {
	Number uint64 `cbor:"1,keyasint"` // within its schedule, from 1
	// Due is the time that the run is for, whenever it starts.
	Due   int64    `cbor:"2,keyasint"`
	State RunState `cbor:"3,keyasint"`
	// Requested is when a user asked for it; 0 if it was due.
	Requested int64 `cbor:"4,keyasint,omitempty"`
	// Attempts has the driver ID of each attempt; it is empty for an attempt whose submission was rejected.
	Attempts []string `cbor:"5,keyasint,omitempty"`
	Started  int64    `cbor:"6,keyasint,omitempty"` // of the last attempt
	Ended    int64    `cbor:"7,keyasint,omitempty"` // of the last attempt that has ended
	// Cause and Detail say why it was missed, or why its last attempt has failed.
	Cause  RunCause `cbor:"8,keyasint,omitempty"`
	Detail string   `cbor:"9,keyasint,omitempty"`
	// Missed is the number of missed due times, from Due to LastDue.
	Missed  int   `cbor:"10,keyasint,omitempty"`
	LastDue int64 `cbor:"11,keyasint,omitempty"`
	// DelayPassed is set if the delay of its retry has passed while its last attempt was held.
	DelayPassed bool `cbor:"80,keyasint,omitempty"`
	// Catalog is that of all its attempts. It is nil until its request or its first driver has decided it.
	Catalog *FixedCatalog `cbor:"90,keyasint,omitempty"`
	// Backfill is set if the user has requested it for a specific date, see Schedule.MissingDue.
	Backfill bool `cbor:"570,keyasint,omitempty"`
}

// RunState is the state of a ScheduleRun. The numbers are stored.
type RunState uint8

const (
	// RunWaiting means that it waits for its first attempt, or for a retry.
	RunWaiting RunState = iota + 1
	// RunActive means that the driver of its last attempt is live.
	RunActive
	// RunSucceeded, RunFailed and RunMissed are final.
	RunSucceeded
	RunFailed
	RunMissed
)

// Ends reports whether the state is final.
func (s RunState) Ends() bool { return s >= RunSucceeded }

// RunCause is why an attempt has failed, or a due time was missed. The numbers are stored.
type RunCause uint8

const (
	// CauseDriver means that the driver has failed or was lost; Detail is its reason.
	CauseDriver RunCause = iota + 1
	// CauseRejected means that the submission was rejected; Detail is the error.
	CauseRejected
	// CauseTimeLimit means that the driver was killed at the time limit.
	CauseTimeLimit
	// CauseKilled means that the user in Detail has killed the driver. There is no retry.
	CauseKilled
	// CauseRestored means that it may have run after the backup that the schedule was restored from.
	CauseRestored
	// CauseOverlap means that an earlier run lasted until a later due time.
	CauseOverlap
	// CauseOutage means that no leader saw the due time before a later one.
	CauseOutage
	// CauseOwnerRemoved means that the owner was removed before the run could start.
	CauseOwnerRemoved
	// CauseChanged means that the schedule was paused, or got other times, before the run could start.
	CauseChanged
)

// maxRunDetail is the maximum size of ScheduleRun.Detail in bytes.
const maxRunDetail = 500

// DriverID returns the driver of the last attempt, or "".
func (r *ScheduleRun) DriverID() string {
	if len(r.Attempts) == 0 {
		return ""
	}
	return r.Attempts[len(r.Attempts)-1]
}

// InProgress reports whether the run has had an attempt and has not completed.
func (r *ScheduleRun) InProgress() bool { return len(r.Attempts) > 0 && !r.State.Ends() }

// Blocked reports whether no further run may begin now.
func (sc *Schedule) Blocked() bool {
	inProgress := sc.countRuns((*ScheduleRun).InProgress)
	return inProgress > 0 && !sc.Spec.AllowOverlap || inProgress >= MaxWaitingRuns
}

// Run returns the retained run with a number, or nil.
func (sc *Schedule) Run(number uint64) *ScheduleRun {
	if i := slices.IndexFunc(sc.Runs, func(r ScheduleRun) bool { return r.Number == number }); i >= 0 {
		return &sc.Runs[i]
	}
	return nil
}

func (sc *Schedule) countRuns(match func(*ScheduleRun) bool) (n int) {
	for i := range sc.Runs {
		if match(&sc.Runs[i]) {
			n++
		}
	}
	return n
}

func (sc *Schedule) addRun(r ScheduleRun) *ScheduleRun {
	r.Number = 1
	if n := len(sc.Runs); n > 0 {
		r.Number += sc.Runs[n-1].Number
	}
	sc.Runs = append(sc.Runs, r)
	return &sc.Runs[len(sc.Runs)-1]
}

// trimRuns drops the oldest completed runs that exceed MaxRetainedRuns. It spares what the leader needs after a
// jump of the clock: the last series of missed times, and the runs that were started before their time.
func (sc *Schedule) trimRuns() {
	var lastOutage uint64
	for i := range sc.Runs {
		if sc.Runs[i].Cause == CauseOutage {
			lastOutage = sc.Runs[i].Number
		}
	}
	ordinary := func(r *ScheduleRun) bool {
		early := r.Requested == 0 && r.State != RunMissed && r.Due > sc.Through
		return r.State.Ends() && !early && r.Number != lastOutage
	}
	excess := sc.countRuns(ordinary) - MaxRetainedRuns
	sc.Runs = slices.DeleteFunc(sc.Runs, func(r ScheduleRun) bool {
		if excess <= 0 || !ordinary(&r) {
			return false
		}
		excess--
		return true
	})
}

// ScheduledBy refers from a driver to the run that it is an attempt of. States share it, so it never changes.
type ScheduledBy struct {
	Key ScheduleKey `cbor:"1,keyasint"`
	Run uint64      `cbor:"2,keyasint"`
	// Leased is set if runs must not overlap.
	Leased bool `cbor:"3,keyasint,omitempty"`
	// Extension is nil if a successor could start as soon as the lease has expired.
	Extension *LeaseExtension `cbor:"80,keyasint,omitempty"`
}

// Leased reports whether a driver has the lease of a supervised one, although it need not be supervised. Its
// worker stops it when the lease expires, and it stays live until then if that worker is lost.
func (d *Driver) Leased() bool { return d.Scheduled != nil && d.Scheduled.Leased }

// ScheduleStep is the leader's decision about a schedule. As part of SubmitDriver, it records a due time and
// submits its driver in one command.
type ScheduleStep struct {
	Key     ScheduleKey `cbor:"1,keyasint"`
	Version uint64      `cbor:"2,keyasint"`
	// Through is the new Schedule.Through.
	Through int64 `cbor:"3,keyasint"`
	// Missed is a series of due times to record as missed, with Due, LastDue, Missed and Cause; may be nil.
	Missed *ScheduleRun `cbor:"4,keyasint,omitempty"`
	// Run is the waiting run to attempt, or else Due the due time of a new one. Both are 0 if nothing starts.
	Run uint64 `cbor:"5,keyasint,omitempty"`
	Due int64  `cbor:"6,keyasint,omitempty"`
	// LastDue is the new Schedule.LastDue.
	LastDue *WallTime `cbor:"75,keyasint,omitempty"`
	// NextDue is the first due time after Through, if the step starts an attempt.
	NextDue int64 `cbor:"80,keyasint,omitempty"`
	// Catalog is that of the driver that the step submits; nil without one.
	Catalog *FixedCatalog `cbor:"90,keyasint,omitempty"`
}

// Starts reports whether the step begins an attempt.
func (s *ScheduleStep) Starts() bool { return s.Run != 0 || s.Due != 0 }

// check returns a copy of the step's schedule, unless the step is outdated.
func (s *ScheduleStep) check(t *txn) (*Schedule, *Refusal) {
	sc, refusal := t.editSchedule(s.Key)
	if refusal != nil || sc.Version != s.Version {
		return nil, refuseSchedule(ScheduleChanged)
	}
	run := sc.Run(s.Run)
	if s.Run != 0 && (run == nil || run.State != RunWaiting) ||
		s.Starts() && (run == nil || !run.InProgress()) && sc.Blocked() {
		return nil, refuseSchedule(ScheduleChanged)
	}
	return sc, nil
}

// checkSubmission is check for the step of a SubmitDriver. It returns no schedule if the step is nil.
func (s *ScheduleStep) checkSubmission(t *txn) (*Schedule, *Refusal) {
	if s == nil {
		return nil, nil
	}
	sc, refusal := s.check(t)
	if refusal == nil && t.ownerRemoved(sc) {
		return nil, refuseSchedule(ScheduleChanged)
	}
	return sc, refusal
}

// take changes a copy of a schedule. It returns the run to which it has added an attempt, or nil.
func (s *ScheduleStep) take(t *txn, sc *Schedule, driverID string, at int64) *ScheduleRun {
	sc.Through, sc.LastDue = s.Through, s.LastDue
	if s.Missed != nil {
		t.recordMissed(sc, s.Missed, at)
	}
	if !s.Starts() {
		return nil
	}
	run := sc.Run(s.Run)
	if run == nil {
		run = sc.addRun(ScheduleRun{Due: s.Due})
	}
	run.State, run.Started, run.Cause, run.Detail, run.DelayPassed = RunActive, at, 0, "", false
	run.Attempts = append(slices.Clip(run.Attempts), driverID)
	sc.fixCatalog(run, s.Catalog)
	return run
}

// missedNoticeMS is the least distance between the notices of missed due times while a schedule is failing.
const missedNoticeMS = 3_600_000

// recordMissed adds missed due times to the runs. Consecutive ones with the same cause are one entry.
func (t *txn) recordMissed(sc *Schedule, in *ScheduleRun, at int64) {
	var run *ScheduleRun
	if n := len(sc.Runs); n > 0 && sc.Runs[n-1].State == RunMissed && sc.Runs[n-1].Cause == in.Cause &&
		sc.Runs[n-1].LastDue < in.Due {
		run = &sc.Runs[n-1]
	} else {
		run = sc.addRun(ScheduleRun{State: RunMissed, Due: in.Due, Cause: in.Cause})
	}
	run.LastDue, run.Missed, run.Ended = in.LastDue, run.Missed+in.Missed, at
	unreported := *run
	unreported.Due, unreported.Missed = in.Due, in.Missed
	if earlier := sc.Unreported; earlier != nil {
		unreported.Due, unreported.Missed = earlier.Due, earlier.Missed+in.Missed
	}
	if sc.Unreported = &unreported; !sc.Failing || at < sc.MissedNotice || at-sc.MissedNotice >= missedNoticeMS {
		t.reportMissed(sc, at)
	}
	sc.fail(in.LastDue)
}

// reportMissed notifies of the missed due times that have had no notice.
func (t *txn) reportMissed(sc *Schedule, at int64) {
	if sc.Unreported != nil {
		t.notify(sc, sc.Unreported, at)
		sc.Unreported, sc.MissedNotice = nil, at
	}
}

func (sc *Schedule) fail(due int64) { sc.Failing, sc.FailedDue = true, max(sc.FailedDue, due) }

// skipUntil makes a schedule ignore the due times up to at. outstanding is one that was waiting to start, or 0.
func (t *txn) skipUntil(sc *Schedule, outstanding, at int64) {
	if outstanding > sc.Through && !sc.Paused {
		t.recordMissed(sc, &ScheduleRun{Due: outstanding, LastDue: outstanding, Missed: 1, Cause: CauseChanged}, at)
	}
	t.reportMissed(sc, at)
	sc.Through, sc.Since = max(sc.Through, at), at
}

// attachDriver makes a new driver the next attempt of a step's run. sc is the result of checkSubmission.
func (s *ScheduleStep) attachDriver(t *txn, sc *Schedule, d *Driver) {
	if run := s.take(t, sc, d.ID, d.Submitted); run != nil {
		d.Scheduled = &ScheduledBy{Key: sc.Key, Run: run.Number, Leased: !sc.Spec.AllowOverlap,
			Extension: sc.leaseExtension(run, d, s.NextDue)}
	}
	t.putSchedule(sc)
}

// AdvanceSchedule takes a step without a driver. If the step starts an attempt, that attempt fails at once.
type AdvanceSchedule struct {
	Step ScheduleStep `cbor:"1,keyasint"`
	// Rejection is why the attempt's submission was rejected.
	Rejection string `cbor:"2,keyasint,omitempty"`
	At        int64  `cbor:"3,keyasint"`
}

func (c *AdvanceSchedule) apply(t *txn) (any, *Refusal) {
	sc, refusal := c.Step.check(t)
	if refusal != nil {
		return nil, refusal
	}
	if run := c.Step.take(t, sc, "", c.At); run != nil && t.ownerRemoved(sc) {
		sc.Paused = true // so that this is reported once
		t.failAttempt(sc, run, CauseOwnerRemoved, "", c.At)
	} else if run != nil {
		t.failAttempt(sc, run, CauseRejected, c.Rejection, c.At)
	}
	t.putSchedule(sc)
	return nil, nil
}

// ExpireRun kills the driver of an attempt that has exceeded the time limit.
type ExpireRun struct {
	Kill KillDriver `cbor:"1,keyasint"`
}

func (c *ExpireRun) apply(t *txn) (any, *Refusal) {
	d, live := t.driver(c.Kill.ID)
	if !live {
		return nil, refuseSchedule(ScheduleChanged)
	}
	sc, run := t.editRunOf(d)
	if run == nil {
		return nil, refuseSchedule(ScheduleChanged)
	}
	run.Cause = CauseTimeLimit
	t.putSchedule(sc)
	if d.KillRequested { // keeps who asked for it
		return nil, nil
	}
	return c.Kill.apply(t)
}

// editRunOf returns a copy of a driver's schedule, and the active run in it whose attempt the driver is, or nil.
func (t *txn) editRunOf(d *Driver) (*Schedule, *ScheduleRun) {
	if d.Scheduled == nil {
		return nil, nil
	}
	sc, missing := t.editSchedule(d.Scheduled.Key)
	if missing != nil {
		return nil, nil
	}
	if run := sc.Run(d.Scheduled.Run); run != nil && run.State == RunActive && run.DriverID() == d.ID {
		return sc, run
	}
	return nil, nil
}

// endAttempt records the result of a completed driver in its schedule, if it has one.
func (t *txn) endAttempt(d *Driver) {
	sc, run := t.editRunOf(d)
	switch {
	case run == nil:
		return
	case d.State == DriverFinished && !d.Ending(): // see applyExit: a killed program may exit with 0
		t.completeRun(sc, run, RunSucceeded, d.Ended)
	case d.KilledBy != nil:
		t.failAttempt(sc, run, CauseKilled, d.KilledBy.Who(), d.Ended)
		t.cancelRange(sc, run)
	case run.Cause == CauseTimeLimit:
		t.failAttempt(sc, run, CauseTimeLimit, "", d.Ended)
	default:
		t.failAttempt(sc, run, CauseDriver, d.Exception, d.Ended)
		if d.Rejected && run.State == RunWaiting {
			t.completeRun(sc, run, RunFailed, d.Ended)
		}
	}
	retained := copyDriver(d)
	retained.Description = nil
	sc.Drivers = append(slices.Clone(sc.Drivers[max(0, len(sc.Drivers)+1-MaxRetainedScheduleDrivers):]), retained)
	t.putSchedule(sc)
}

// killEndsRange makes the kill of a run cancel the rest of its RequestRuns.
const killEndsRange behaviour = "a kill cancels a range of runs"

// cancelRange fails the runs that were requested together with a killed one and have not started, without notices.
func (t *txn) cancelRange(sc *Schedule, killed *ScheduleRun) {
	for i := range sc.Runs {
		run := &sc.Runs[i]
		if t.does(killEndsRange) && run.Requested == killed.Requested && run.Due > killed.Due &&
			run.State == RunWaiting && !run.InProgress() {
			run.State, run.Cause, run.Detail, run.Ended = RunFailed, killed.Cause, killed.Detail, killed.Ended
			if run.Backfill {
				sc.failRun(run)
			}
		}
	}
}

// failAttempt lets a run wait for a retry, or fails it.
func (t *txn) failAttempt(sc *Schedule, run *ScheduleRun, cause RunCause, detail string, at int64) {
	run.State, run.Cause, run.Detail, run.Ended = RunWaiting, cause, clipTo(detail, maxRunDetail), at
	if cause == CauseDriver && run.Started <= sc.Restored && sc.Restored > 0 { // it may have succeeded since
		run.Cause, run.Detail = CauseRestored, ""
	}
	final := run.Cause == CauseKilled || run.Cause == CauseOwnerRemoved || run.Cause == CauseRestored
	if final || len(run.Attempts) > sc.Spec.Retries {
		t.completeRun(sc, run, RunFailed, at)
	}
}

// completeRun gives a run its result, and notifies of a failure or of a recovery. The success of a run for an
// earlier time than the failure is no recovery, nor is any success while a time of a backfill is missing.
func (t *txn) completeRun(sc *Schedule, run *ScheduleRun, result RunState, at int64) {
	run.State, run.Ended = result, at
	recovered := result == RunSucceeded && sc.Failing && sc.makeUpFor(run.Due)
	if result == RunFailed || recovered {
		t.reportMissed(sc, at)
		t.notify(sc, run, at)
	}
	if result == RunFailed {
		sc.failRun(run)
		return
	}
	sc.LastSuccess = at
	if recovered {
		sc.Failing = false
	}
}
