package view

import (
	"iter"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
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
		events[i].Reason = r.eventReason(&events[i])
	}
	return events
}

// NewestEvents is like Events, but yields the newest first and ignores the limit of the filter, so that a
// caller pays only for the events that it reads.
func (r *Reader) NewestEvents(f history.EventFilter) iter.Seq[history.Event] {
	readsAll, mayView := access.ReadsAll(r.ctx), access.MayView(r.ctx)
	return func(yield func(history.Event) bool) {
		for stored := range r.state.History().NewestFirst(f) {
			e := *stored
			if !readsAll {
				if !mayView && !r.mayReadEvent(stored) {
					continue
				}
				e.Reason = r.eventReason(stored)
			}
			if !yield(e) {
				return
			}
		}
	}
}

// LastEvents returns the last entries of Events without its limit, and how many precede them. A limit of 0
// is none.
func (r *Reader) LastEvents(f history.EventFilter, limit int) (last []history.Event, earlier int) {
	for e := range r.NewestEvents(f) {
		if limit > 0 && len(last) == limit {
			earlier++
		} else {
			last = append(last, e)
		}
	}
	slices.Reverse(last)
	return last, earlier
}

// eventReason returns the reason of an event as a caller who may not read everything sees it.
func (r *Reader) eventReason(e *history.Event) string {
	state := e.State
	if e.Kind == history.DriverRelaunching {
		state = fsm.DriverRelaunching.String()
	}
	if public := withhold(state, e.Reason); public != e.Reason && !r.mayReadEvent(e) {
		return public
	}
	return e.Reason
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
