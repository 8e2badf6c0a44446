package schedules

import (
	"math"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/crontime"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
)

// never is the time of the next decision about a schedule that waits for a change.
const never = math.MaxInt64

// decision is what to do about a schedule. Times are in milliseconds since the epoch.
type decision struct {
	expired string            // the ID of a driver that has exceeded the time limit
	step    *fsm.ScheduleStep // nil if there is none to take
	due     int64             // of the run that the step starts
	since   int64             // when the action became due
	next    int64             // when to decide again if there is nothing to do
}

// planner decides about one schedule at one time.
type planner struct {
	*fsm.Schedule
	times *crontime.Times // nil if no due time is to start
	now   int64
}

func (p planner) decide() decision {
	d := decision{next: never}
	step := &fsm.ScheduleStep{Key: p.Key, Version: p.Version, Through: p.Through, LastDue: p.LastDue}
	var waiting *fsm.ScheduleRun // the first that can be attempted
	for i := range p.Runs {
		switch run, at := &p.Runs[i], p.deadline(&p.Runs[i]); {
		case at > p.now:
			d.next = min(d.next, at)
		case run.State == fsm.RunActive:
			return decision{expired: run.DriverID(), since: at, next: never}
		case waiting == nil:
			waiting = run
		}
	}
	if p.times != nil && p.clockReturned() {
		step.Through = p.now
		return decision{step: step, next: never}
	}
	latest := p.takeDueTimes(step, &d)
	d.since = latest
	switch {
	case waiting != nil && (latest == 0 || waiting.InProgress() || waiting.Requested <= latest):
		step.Run, d.due, d.since = waiting.Number, waiting.Due, max(waiting.Requested, p.deadline(waiting))
	case latest != 0 && !p.Blocked():
		step.Due, step.Through, d.due = latest, latest, latest
	case step.Missed == nil:
		return d
	}
	if step.Missed != nil {
		d.since = min(d.since, step.Missed.Due)
	}
	if step.Due != 0 || step.Missed != nil {
		_, offset := p.times.Local(time.UnixMilli(step.Through)).Zone()
		step.LastDue = &fsm.WallTime{At: step.Through, TimeZone: p.Spec.TimeZone, Offset: offset}
	}
	if step.Starts() {
		step.NextDue = p.nextDue(step.Through)
	}
	d.step = step
	return d
}

// nextDue returns the first due time after t, or never if the schedule is paused.
func (p planner) nextDue(t int64) int64 {
	if p.times == nil {
		return never
	}
	return p.after(t)
}

// deadline returns when an active run reaches the time limit, or when a waiting one can be attempted.
func (p planner) deadline(run *fsm.ScheduleRun) int64 {
	switch {
	case run.State == fsm.RunActive && p.Spec.TimeLimitMS > 0 && run.Cause != fsm.CauseTimeLimit:
		return run.Started + p.Spec.TimeLimitMS
	case run.State != fsm.RunWaiting:
		return never
	case run.InProgress() && !run.DelayPassed && run.Ended <= p.now+clockTolerance.Milliseconds():
		return run.Ended + p.Spec.RetryDelayAfter(len(run.Attempts))
	case run.InProgress() || !p.Blocked() && !p.awaitsEarlierDate(run):
		return 0
	}
	return never
}

// awaitsEarlierDate reports whether a run is part of a range whose earlier runs have not completed. They stay in
// order even if the schedule allows overlap.
func (p planner) awaitsEarlierDate(run *fsm.ScheduleRun) bool {
	return slices.ContainsFunc(p.Runs, func(r fsm.ScheduleRun) bool {
		return r.Requested == run.Requested && r.Number < run.Number && r.Due < run.Due && !r.State.Ends()
	})
}

// clockTolerance is how far a recorded time may be in the future before the clock counts as set back.
const clockTolerance = time.Minute

// clockReturned reports whether the clock is back among due times that were recorded as missed when it jumped
// forward. Those have not run, so the schedule can continue with them. Any other jump back repeats nothing.
func (p planner) clockReturned() bool {
	if p.Through <= p.now+clockTolerance.Milliseconds() {
		return false
	}
	next := p.after(p.now)
	return slices.ContainsFunc(p.Runs, func(r fsm.ScheduleRun) bool {
		return r.State == fsm.RunMissed && r.Cause != fsm.CauseRestored && r.Due <= next && next <= r.LastDue
	})
}

// after returns the first due time after t that has not been started.
func (p planner) after(t int64) int64 {
	for {
		due := p.times.Next(time.UnixMilli(t))
		if due.IsZero() {
			return never
		}
		t = due.UnixMilli()
		if !slices.ContainsFunc(p.Runs, func(r fsm.ScheduleRun) bool {
			return r.Due == t && p.startedEarly(&r)
		}) {
			return t
		}
	}
}

// startedEarly reports whether a run was started for a time to which the schedule has since returned.
func (p planner) startedEarly(r *fsm.ScheduleRun) bool {
	return r.Requested == 0 && r.State != fsm.RunMissed && r.Due > p.Through
}

// takeDueTimes returns the latest due time that can start, or 0. It adds all earlier ones to the step as missed.
func (p planner) takeDueTimes(step *fsm.ScheduleStep, d *decision) (latest int64) {
	if p.times == nil {
		return 0
	}
	miss := func(first, last int64, count int) {
		if step.Missed == nil {
			step.Missed = &fsm.ScheduleRun{Due: first, Cause: p.missedCause(first)}
		}
		step.Missed.LastDue, step.Through = last, last
		step.Missed.Missed += count
	}
	due := p.after(schedulefile.Through(p.Schedule, p.times))
	for due <= p.now {
		if latest != 0 {
			miss(latest, latest, 1)
		}
		latest = p.endOfSeries(due)
		if n, last := p.times.Count(time.UnixMilli(due-1), time.UnixMilli(latest-1)); n > 0 {
			miss(due, last.UnixMilli(), n)
		}
		due = p.after(latest)
	}
	d.next = min(d.next, due)
	if latest != 0 && latest <= p.Restored {
		miss(latest, latest, 1)
		return 0
	}
	return latest
}

// endOfSeries returns the last of the due times from first on that have passed, up to one that was started.
func (p planner) endOfSeries(first int64) int64 {
	until := p.now
	for i := range p.Runs {
		if r := &p.Runs[i]; r.Due > first && p.startedEarly(r) {
			until = min(until, r.Due-1)
		}
	}
	if n, last := p.times.Count(time.UnixMilli(first), time.UnixMilli(until)); n > 0 {
		return last.UnixMilli()
	}
	return first
}

func (p planner) missedCause(due int64) fsm.RunCause {
	overlaps := func(r fsm.ScheduleRun) bool {
		return r.InProgress() || len(r.Attempts) > 0 && r.Ended > due
	}
	switch {
	case due <= p.Restored:
		return fsm.CauseRestored
	case p.Blocked() || !p.Spec.AllowOverlap && slices.ContainsFunc(p.Runs, overlaps):
		return fsm.CauseOverlap
	}
	return fsm.CauseOutage
}
