package fsm

import "strings"

// Reason codes, which are the messages of refusals about schedules and webhooks.
const (
	ScheduleNotFound     = "schedule-not-found"
	ScheduleExists       = "schedule-exists"
	ScheduleInvalid      = "schedule-invalid"
	ScheduleLimit        = "schedule-limit"
	ScheduleOwnerRemoved = "schedule-owner-removed"
	// ScheduleChanged refuses a command that was planned for another version of the schedule.
	ScheduleChanged  = "schedule-changed"
	ScheduleRunLimit = "schedule-run-limit"
	// ScheduleStillRunning refuses the name of a removed schedule whose driver its runs could overlap.
	ScheduleStillRunning = "schedule-still-running"

	WebhookNotFound = "webhook-not-found"
	WebhookInUse    = "webhook-in-use"
	WebhookLimit    = "webhook-limit"
)

func refuseSchedule(reason string) *Refusal { return &Refusal{Code: CodeInvalid, Message: reason} }

// PutSchedules creates or replaces schedules of one owner: all of them, or none.
type PutSchedules struct {
	Owner     string        `cbor:"1,keyasint,omitempty"`
	Schedules []NewSchedule `cbor:"2,keyasint"`
	Replace   bool          `cbor:"3,keyasint,omitempty"` // otherwise a name with another definition is refused
	At        int64         `cbor:"4,keyasint"`
}

// NewSchedule has the fields of a Schedule that its owner decides.
type NewSchedule struct {
	Name      string        `cbor:"1,keyasint"`
	Spec      *ScheduleSpec `cbor:"2,keyasint"`
	Admission Admission     `cbor:"3,keyasint,omitempty"`
	Uploads   *Uploads      `cbor:"4,keyasint,omitempty"`
	// Outstanding is as in PauseSchedule, for the definition that is replaced.
	Outstanding int64 `cbor:"5,keyasint,omitempty"`
	// Replaces is the definition that the schedule must have; nil for any, or none.
	Replaces *ScheduleSpec `cbor:"6,keyasint,omitempty"`
	Catalog  *FixedCatalog `cbor:"90,keyasint,omitempty"`
}

// datesScheduleUpdates maintains Schedule.Updated.
const datesScheduleUpdates behaviour = "updates of schedules are dated"

func (c *PutSchedules) apply(t *txn) (any, *Refusal) {
	if refusal := c.check(t); refusal != nil {
		return nil, refusal
	}
	generation, _ := t.secretOfDriver(c.Owner)
	for _, in := range c.Schedules {
		key := ScheduleKey{c.Owner, in.Name}
		sc, missing := t.editSchedule(key)
		if missing != nil {
			sc = &Schedule{Key: key, Created: c.At, Generation: generation, Through: c.At, Since: c.At}
		} else if sc.Spec.Cron != in.Spec.Cron || sc.Spec.TimeZone != in.Spec.TimeZone {
			t.skipUntil(sc, in.Outstanding, c.At) // the new expression has no past
		}
		if missing == nil && t.does(datesScheduleUpdates) && !sc.Spec.Equal(in.Spec) {
			sc.Updated = c.At
		}
		sc.Spec, sc.Admission, sc.Uploads, sc.Catalog = in.Spec, in.Admission, in.Uploads, in.Catalog
		t.putSchedule(sc)
	}
	return nil, nil
}

// CheckSchedules returns the *Refusal that a command would get, or nil.
func (s *State) CheckSchedules(c *PutSchedules) error {
	if refusal := c.check(s.begin()); refusal != nil {
		return refusal
	}
	return nil
}

func (c *PutSchedules) check(t *txn) *Refusal {
	if _, removed := t.secretOfDriver(c.Owner); removed != nil {
		return refuseSchedule(ScheduleOwnerRemoved)
	}
	added, running := 0, map[ScheduleKey]bool{}
	for _, d := range list(&t.drivers, nil) {
		if d.Leased() {
			running[d.Scheduled.Key] = true
		}
	}
	for _, in := range c.Schedules {
		if in.Name == "" || len(in.Name) > maxID || !in.Spec.valid() || !in.Admission.bounded() {
			return refuseSchedule(ScheduleInvalid)
		}
		for _, name := range in.Spec.Notify {
			if _, known := t.webhooks.Get([]byte(name)); !known {
				return refuseSchedule(WebhookNotFound)
			}
		}
		switch old, exists := t.schedules.Get(ScheduleKey{c.Owner, in.Name}.bytes()); {
		case in.Replaces != nil && !exists, in.Replaces != nil && !old.Spec.Equal(in.Replaces):
			return refuseSchedule(ScheduleChanged)
		case !exists && running[ScheduleKey{c.Owner, in.Name}] && !in.Spec.AllowOverlap:
			return refuseSchedule(ScheduleStillRunning)
		case !exists:
			added++
		case t.ownerRemoved(old):
			return refuseSchedule(ScheduleOwnerRemoved)
		case !c.Replace && !old.Spec.Equal(in.Spec):
			return refuseSchedule(ScheduleExists)
		}
	}
	if added > 0 && (len(list(&t.schedules, nil))+added > MaxSchedules ||
		c.Owner != "" && len(list(&t.schedules, namePrefix(c.Owner)))+added > MaxSchedulesPerUser) {
		return refuseSchedule(ScheduleLimit)
	}
	return nil
}

// PauseSchedule pauses or resumes a schedule. Due times during a pause are neither started nor missed. Resuming a
// schedule that is not paused dismisses its MissingDue.
type PauseSchedule struct {
	Key    ScheduleKey `cbor:"1,keyasint"`
	Paused bool        `cbor:"2,keyasint,omitempty"`
	At     int64       `cbor:"3,keyasint"`
	// Outstanding is a due time that has passed and is waiting to start, or 0. It is recorded as missed.
	Outstanding int64 `cbor:"4,keyasint,omitempty"`
}

func (c *PauseSchedule) apply(t *txn) (any, *Refusal) {
	sc, refusal := t.editSchedule(c.Key)
	if refusal != nil {
		return nil, refusal
	}
	if sc.Paused == c.Paused {
		if !c.Paused {
			t.dismissMissing(sc)
		}
		return nil, nil
	}
	t.skipUntil(sc, c.Outstanding, c.At)
	if sc.Paused = c.Paused; !c.Paused {
		sc.Through = c.At // also if a wrong clock has left it in the future
	}
	t.putSchedule(sc)
	return nil, nil
}

// RemoveSchedule removes a schedule and its runs. A driver that it has submitted keeps running.
type RemoveSchedule struct {
	Key ScheduleKey `cbor:"1,keyasint"`
}

func (c *RemoveSchedule) apply(t *txn) (any, *Refusal) {
	if _, ok := t.schedules.Delete(c.Key.bytes()); !ok {
		return nil, refuseSchedule(ScheduleNotFound)
	}
	t.emit(Event{Kind: SchedulesChanged})
	return nil, nil
}

// RequestRun adds a run that a user has asked for. The leader starts it like any other.
type RequestRun struct {
	Key ScheduleKey `cbor:"1,keyasint"`
	Due int64       `cbor:"2,keyasint"` // see ScheduleRun
	At  int64       `cbor:"3,keyasint"`
	// Catalog is nil if the first attempt is to decide it.
	Catalog  *FixedCatalog `cbor:"90,keyasint,omitempty"`
	Backfill bool          `cbor:"570,keyasint,omitempty"` // see ScheduleRun
}

// RunRequested is the result of RequestRun.
type RunRequested struct {
	Number uint64 `cbor:"1,keyasint"`
	Due    int64  `cbor:"70,keyasint,omitempty"` // for a retry, which would compute a later time
}

func (c *RequestRun) apply(t *txn) (any, *Refusal) {
	return (&RequestRuns{Key: c.Key, Due: []int64{c.Due}, At: c.At, Catalog: c.Catalog, Backfill: c.Backfill}).apply(t)
}

// RequestRuns is RequestRun for several due times: all of them, or none. The result is that of the first.
type RequestRuns struct {
	Key ScheduleKey `cbor:"1,keyasint"`
	Due []int64     `cbor:"2,keyasint"`
	At  int64       `cbor:"3,keyasint"`
	// Catalog is nil if the first attempt is to decide it.
	Catalog  *FixedCatalog `cbor:"90,keyasint,omitempty"`
	Backfill bool          `cbor:"570,keyasint,omitempty"` // see ScheduleRun
}

func (c *RequestRuns) apply(t *txn) (any, *Refusal) {
	sc, refusal := t.editSchedule(c.Key)
	switch {
	case refusal != nil:
		return nil, refusal
	case t.ownerRemoved(sc):
		return nil, refuseSchedule(ScheduleOwnerRemoved)
	case sc.countRuns(func(r *ScheduleRun) bool { return !r.State.Ends() })+len(c.Due) > MaxWaitingRuns:
		return nil, refuseSchedule(ScheduleRunLimit)
	}
	var done RunRequested
	for i, due := range c.Due {
		run := sc.addRun(ScheduleRun{Due: due, Requested: c.At, State: RunWaiting, Catalog: c.Catalog,
			Backfill: c.Backfill})
		if i == 0 {
			done = RunRequested{Number: run.Number, Due: due}
		}
	}
	t.putSchedule(sc)
	return done, nil
}

func (c *PutSchedules) action(any) (action, subject string) {
	var names []string
	for _, in := range c.Schedules {
		names = append(names, in.Name)
	}
	if c.Replace {
		return auditAction("schedule", "apply"), strings.Join(names, " ")
	}
	return auditAction("schedule", "create"), strings.Join(names, " ")
}

func (c *PauseSchedule) action(any) (action, subject string) {
	if c.Paused {
		return auditAction("schedule", "pause"), c.Key.String()
	}
	return auditAction("schedule", "resume"), c.Key.String()
}

func (c *RemoveSchedule) action(any) (action, subject string) {
	return auditAction("schedule", "remove"), c.Key.String()
}

func (c *RequestRun) action(any) (action, subject string) {
	return auditAction("schedule", "run"), c.Key.String()
}

func (c *RequestRuns) action(any) (action, subject string) {
	return (&RequestRun{Key: c.Key}).action(nil)
}
