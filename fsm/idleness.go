package fsm

import "github.com/firesteel/firesteel/fsm/history"

// Activity says whether an application has work. Spark does not report that: an application without
// dynamic allocation requests executors for as long as it lives. The leader finds it out and commits
// it, so that placement stays a function of the state. The numbers are stored.
type Activity uint8

const (
	// AppActive means that the application has work, or is not known to have none.
	AppActive Activity = iota
	// AppIdle means that it has run no task for a while, and its driver reports no job. It gets no
	// new executors, and any claimant may preempt those that it has.
	AppIdle
	// AppIdleUnobserved means that it has run no task for a while, and its driver cannot be asked
	// for jobs. It is entitled to one executor, on which new work becomes visible.
	AppIdleUnobserved
)

// Resting reports whether an application is too idle to get another executor.
func (a *App) Resting() bool {
	return a.Activity == AppIdle || a.Activity == AppIdleUnobserved && a.Cores > 0
}

// SetActivity records whether an application is idle. An idle application has no running stage, so
// earlier rounds of preemption no longer count against it.
type SetActivity struct {
	AppID    string   `cbor:"1,keyasint"`
	AppSeq   uint64   `cbor:"2,keyasint,omitempty"` // must match unless it is 0
	Activity Activity `cbor:"3,keyasint,omitempty"`
	At       int64    `cbor:"4,keyasint"`
}

func (c *SetActivity) apply(t *txn) (any, *Refusal) {
	a, ok := t.appWithDriver(c.AppID, c.AppSeq, "", 0)
	if !ok || c.Activity > AppIdleUnobserved || c.Activity == a.Activity {
		return nil, nil
	}
	switch {
	case c.Activity == AppActive:
		t.note(history.Event{Kind: history.AppResumed, At: c.At, App: a.ID})
	case a.Activity == AppActive:
		t.note(history.Event{Kind: history.AppIdle, At: c.At, App: a.ID})
	}
	t.putActivity(a, c.Activity, c.At)
	return nil, nil
}

const timesActivity behaviour = "records when applications become idle or active"

func (t *txn) putActivity(a *App, activity Activity, at int64) {
	a = copyApp(a)
	if (a.Activity == AppActive) != (activity == AppActive) && t.does(timesActivity) {
		a.ActivitySince = at
	}
	a.Yielded = false
	if a.Activity = activity; a.Activity != AppActive {
		a.Preempted = nil
	}
	t.putApp(a)
	t.emit(Event{Kind: AppChanged, App: a})
	t.updateCoreLoans(a, at)
}
