package view

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/security/access"
)

// Withheld replaces the reason of a failure for a caller who may not read the application or driver.
// Such a reason can quote the command line, for example the URL of a jar that could not be fetched.
const Withheld = "the reason is visible only to the owner, users it is shared with and operators"

// MayReadApp reports whether the caller may read an application's logs, settings and Spark UI.
func (r *Reader) MayReadApp(a *fsm.App) bool {
	return access.ReadsAll(r.ctx) || access.IsReader(r.ctx, access.ReadersOfApp(r.state, a))
}

// MayReadDriver reports whether the caller may read a driver's logs, command line and settings.
func (r *Reader) MayReadDriver(d *fsm.Driver) bool {
	return access.ReadsAll(r.ctx) || access.IsReader(r.ctx, access.ReadersOfDriver(d))
}

// withhold returns the reason for a state as a caller who may not read the object sees it.
func withhold(state, reason string) string {
	if reason != "" && slices.Contains([]string{"FAILED", "ERROR", "RELAUNCHING"}, state) {
		return Withheld
	}
	return reason
}

// Events returns the retained events that a filter selects, oldest first, without the work that the
// caller may not see and the failure reasons that the caller may not read. An application or a driver
// that is no longer retained has no known readers.
func (r *Reader) Events(f history.EventFilter) []history.Event {
	events := r.state.History().Events(f)
	if access.ReadsAll(r.ctx) {
		return events
	}
	events = slices.DeleteFunc(slices.Clone(events), func(e history.Event) bool {
		return !access.MayView(r.ctx) && !r.mayReadEvent(&e)
	})
	for i := range events {
		e := &events[i]
		state := e.State
		if e.Kind == history.DriverRelaunching {
			state = fsm.DriverRelaunching.String()
		}
		if public := withhold(state, e.Reason); public != e.Reason && !r.mayReadEvent(e) {
			e.Reason = public
		}
	}
	return events
}

func (r *Reader) mayReadEvent(e *history.Event) bool {
	switch {
	case e.App != "":
		// If users choose the IDs, an older event may be about another user's earlier application.
		a, ok := r.FindApp(e.App)
		return ok && e.At >= a.Submitted && r.MayReadApp(a)
	case e.Driver != "":
		d, ok := r.FindDriver(e.Driver)
		return ok && r.MayReadDriver(d)
	}
	return true
}
