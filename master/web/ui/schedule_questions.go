package ui

import (
	"net/url"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/rpc/access"
)

// scheduleQuestion returns the question before an action on a schedule, or nil if the user may not take it. verb is
// run, pause or resume.
func (v *view) scheduleQuestion(sc *fsm.Schedule, verb, button string, points ...string) *question {
	if v.server.cfg.Actions.Schedules == nil || v.denied("Schedules/RunSchedule") || v.state.OwnerRemoved(sc) ||
		access.CheckOperateSchedule(v.ctx, sc) != nil {
		return nil
	}
	name, key := sc.Key.String(), "schedule-"+verb
	return &question{Key: key, Title: button + ": " + sc.Key.Name + "?", Button: button + "…", URL: v.ask(key, name),
		Back: v.link("schedule/", "name", name, "").URL, Action: v.Root + "schedule/" + verb + "/",
		Fields: []setting{{"id", name}, {"back", "schedule"}}, Allowed: v.changesWork, Cancel: "Cancel", Do: button,
		Command: "clusterctl schedule " + verb + " " + shell.Quote(name), Points: points}
}

// scheduleQuestions returns the actions on a schedule; nil for each that the user may not take.
func (v *view) scheduleQuestions(sc *fsm.Schedule) []*question {
	run := v.scheduleQuestion(sc, "run", "Run now", "The run is for the current time, and has the owner's rights.")
	if sc.Paused {
		return []*question{run, v.scheduleQuestion(sc, "resume", "Resume", "Due times during the pause do not run.")}
	}
	return []*question{run, v.scheduleQuestion(sc, "pause", "Pause",
		"No run starts at a due time until the schedule is resumed. A run in progress continues.")}
}

// rerun returns the question that repeats a completed run, or nil.
func (v *view) rerun(sc *fsm.Schedule, number uint64) *question {
	run := sc.Run(number)
	if run == nil || !run.State.Ends() || run.Missed > 1 {
		return nil
	}
	due := schedulefile.In(sc.Spec.TimeZone, run.Due).Format(time.RFC3339)
	q := v.scheduleQuestion(sc, "run", "Rerun", "The schedule's current program runs for "+
		views.Schedule{TimeZone: sc.Spec.TimeZone}.Clock(views.Time(run.Due))+", with the owner's rights.")
	if q != nil {
		q.URL += "&" + url.Values{"run": {strconv.FormatUint(number, 10)}}.Encode()
		q.Fields, q.Command = append(q.Fields, setting{"date", due}), q.Command+" --date "+due
	}
	return q
}

// askedOfSchedule returns the question that the parameters of /confirm/ select, or nil.
func (v *view) askedOfSchedule(key, name string) *question {
	sc, ok := v.read.FindSchedule(views.ScheduleKeyOf(name, ""))
	if !ok {
		return nil
	}
	if v.query.Has("run") {
		number, _ := strconv.ParseUint(v.query.Get("run"), 10, 64) // no run has the number 0
		return v.rerun(sc, number)
	}
	for _, q := range v.scheduleQuestions(sc) {
		if q != nil && q.Key == key {
			return q
		}
	}
	return nil
}
