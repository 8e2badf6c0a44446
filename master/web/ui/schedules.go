package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/units"
)

// maxScheduleRows is the number of schedules on their page.
const maxScheduleRows = 500

// schedules is the page of all schedules: the caller's own first, then the failing ones.
func schedules(v *view) page {
	all := views.ScheduleListOf(v.read.ListSchedules()).Schedules
	rank := func(s *views.Schedule) (n int) {
		if v.caller != nil && s.Owner != v.caller.User {
			n += 2
		}
		if s.State != views.ScheduleFailing && s.State != views.ScheduleBlocked {
			n++
		}
		return n
	}
	rows := pointers(all)
	slices.SortStableFunc(rows, func(a, b *views.Schedule) int { return rank(a) - rank(b) })
	rows = rows[:min(len(rows), maxScheduleRows)]
	return page{Title: "Schedules of " + v.server.name(), Nav: "schedules/", Parts: []part{{"schedules", "schedules",
		struct {
			Count, Omitted int
			Table          table
		}{len(all), len(all) - len(rows), tableOf(rows, v.scheduleColumns(), nil)}}}}
}

func (v *view) scheduleColumns() []column[views.Schedule] {
	return []column[views.Schedule]{
		{Title: "Schedule", Cell: func(s *views.Schedule) cell {
			return linkCell(v.link("schedule/", "name", s.FullName(), s.Name), "cut")
		}},
		userColumn(v, "p2", func(s *views.Schedule) string { return s.Owner }),
		stateColumn(func(s *views.Schedule) string { return s.State }),
		{Title: "Recent runs", Class: "w", Cell: v.runStrip},
		textColumn("", "Cron", "p2 w id", func(s *views.Schedule) string { return s.Cron }),
		textColumn("", "Next", "w", func(s *views.Schedule) string {
			if len(s.Next) == 0 {
				return ""
			}
			return s.Clock(s.Next[0])
		}),
		textColumn("", "Last success", "p2", func(s *views.Schedule) string { return s.Clock(s.LastSuccess) }),
	}
}

// stripRuns is the number of runs in a list's strip.
const stripRuns = 10

// runStrip has a mark for each recent run, oldest first.
func (v *view) runStrip(s *views.Schedule) cell {
	sc, _ := v.state.Schedule(fsm.ScheduleKey{Owner: s.Owner, Name: s.Name})
	var marks []runBar
	for _, run := range slices.Backward(v.read.RecentRuns(sc, stripRuns)) {
		marks = append(marks, runBar{Class: cmp.Or(runColors[run.State], "k-u"),
			Title: s.DueText(run) + ": " + run.State})
	}
	return cell{Special: &specialCell{Marks: marks}}
}

// failingSchedules is the section with which the overview and a user's work begin.
func (v *view) failingSchedules(match func(*fsm.Schedule) bool) part {
	all := v.read.FailingSchedules(match)
	rows := pointers(all[:min(len(all), newest)])
	columns := append(v.scheduleColumns()[:4], textColumn("", "Reason", "t", func(s *views.Schedule) string {
		if s.Blocked != "" {
			return s.StateText() + ": " + s.Blocked
		}
		sc, _ := v.state.Schedule(fsm.ScheduleKey{Owner: s.Owner, Name: s.Name})
		for _, run := range v.read.RecentRuns(sc, stripRuns) {
			if run.State == views.RunFailed || run.State == views.RunMissed {
				return s.DueText(run) + ": " + firstSentence(run.Reason)
			}
		}
		return ""
	}))
	return workSection("failing-schedules", "Failing schedules", len(all), rows, columns)
}

// schedule is the page of one schedule.
func schedule(v *view) page {
	name, user := v.query.Get("name"), ""
	if v.caller != nil {
		user = v.caller.User
	}
	sc, ok := v.read.FindSchedule(views.ScheduleKeyOf(name, user))
	if !ok {
		p := v.notFound("Schedule "+name+" not found", "", "It may have been removed.",
			Link{v.Root + "schedules/", "All schedules"})
		p.Nav = "schedules/"
		return p
	}
	s := views.ScheduleOf(v.read.Schedule(sc))
	facts := []fact{{Name: "State", State: s.State}}
	if s.Owner != "" {
		facts = append(facts, fact{Name: "Owner", Links: []Link{v.userLink(s.Owner)}})
	}
	runs := v.scheduleRuns(sc, s)
	header, doubts := objectHeader{List: "Schedules", ListURL: v.Root + "schedules/", Name: s.Name}, note{ID: "failure"}
	header.Asks, header.Why = v.asks(v.scheduleQuestions(sc)...)
	if s.Blocked != "" {
		doubts.add(s.StateText()+".", sentence(s.Blocked))
	}
	if failure := s.Failure(); failure != "" {
		doubts.add("Failing.", failure)
	}
	for _, warning := range s.Warnings {
		doubts.add("Warning:", warning)
	}
	return page{Title: s.Name + ": schedule of " + v.server.name(), Nav: "schedules/", Parts: append([]part{
		{"thing", "thing", header},
		{"facts", "facts", append(facts, attributeFacts(s.Attributes())...)},
		{"failure", "note", doubts},
		{"schedule-runs", "schedule-runs", struct {
			Chart runChart
			Table table
		}{chartOfRuns(runs), tableOf(runs, scheduleRunColumns(), func(r *scheduleRun) string {
			return "r-" + strconv.FormatUint(r.Number, 10)
		})}},
	}, dialogs(header.Asks)...)}
}

// scheduleRun is a run of a schedule as its page shows it.
type scheduleRun struct {
	views.ScheduleRun
	due      string
	duration int64 // in milliseconds
	driver   Link  // without a URL if the driver is no longer retained
	logs     []Link
	asks     []*question
}

// scheduleRuns returns the runs of a schedule, newest first.
func (v *view) scheduleRuns(sc *fsm.Schedule, s views.Schedule) (runs []*scheduleRun) {
	for _, run := range s.Runs {
		r := &scheduleRun{ScheduleRun: run, due: s.DueText(run), duration: run.Duration(v.Now),
			driver: Link{Text: run.Driver()}}
		if d, retained := v.read.FindDriver(run.Driver()); run.Driver() != "" && retained {
			r.driver.URL, r.logs = v.driverLink(d).URL, v.driverLogs(d, views.RunID(d), d.WorkerID)
		}
		r.asks, _ = v.asks(v.rerun(sc, run.Number))
		runs = append(runs, r)
	}
	return runs
}

func (r *scheduleRun) lasted() string {
	if r.Attempts == 0 {
		return ""
	}
	return layout.Lasted(r.duration)
}

func scheduleRunColumns() []column[scheduleRun] {
	return []column[scheduleRun]{
		textColumn("", "Run", "p2", func(r *scheduleRun) string { return strconv.FormatUint(r.Number, 10) }),
		textColumn("", "For", "w", func(r *scheduleRun) string { return r.due }),
		stateColumn(func(r *scheduleRun) string { return r.State }),
		textColumn("", "Attempts", "n p2", func(r *scheduleRun) string { return units.Count(r.Attempts) }),
		textColumn("", "Duration", "n p2", (*scheduleRun).lasted),
		{Title: "Driver", Class: "id w p2", Cell: func(r *scheduleRun) cell { return linkCell(r.driver, "") }},
		textColumn("", "Reason", "t", func(r *scheduleRun) string {
			if r.driver.URL == "" { // no other page has the whole reason
				return r.Reason
			}
			return firstSentence(r.Reason)
		}),
		{Title: "Logs", Cell: func(r *scheduleRun) cell { return cell{Special: &specialCell{Logs: r.logs}} }},
		{Title: "Actions", Class: "acts", Cell: func(r *scheduleRun) cell {
			return cell{Special: &specialCell{Asks: r.asks}}
		}},
	}
}

// runChart has one bar for each run, oldest first. Its height is the duration, and its color the result.
type runChart struct {
	Bars    []runBar
	Longest string
}

// runBar has its position and size in percent of the chart.
type runBar struct {
	X, Y, Width, Height string
	Class, Title, URL   string
}

const (
	// minChartSlots keeps the bars of a few runs narrow.
	minChartSlots = 30
	// minBarHeight keeps short and missed runs visible, in percent.
	minBarHeight = 3.0
)

var runColors = map[string]string{views.RunSucceeded: "k-a", views.RunFailed: "k-x", views.RunMissed: "k-m"}

func chartOfRuns(newestFirst []*scheduleRun) (c runChart) {
	longest := int64(1000)
	for _, r := range newestFirst {
		longest = max(longest, r.duration)
	}
	c.Longest = layout.Lasted(longest)
	percent := func(n float64) string { return fmt.Sprintf("%.4g%%", n) }
	slot := 100 / float64(max(len(newestFirst), minChartSlots))
	for _, r := range slices.Backward(newestFirst) {
		height := max(100*float64(r.duration)/float64(longest), minBarHeight)
		bar := runBar{X: percent(slot * float64(len(c.Bars))), Width: percent(slot * 0.8), Y: percent(100 - height),
			Height: percent(height), Class: runColors[r.State], Title: r.due + ": " + r.State, URL: r.driver.URL}
		if bar.Class == "" {
			bar.Class = "k-u"
		}
		if r.Attempts > 0 {
			bar.Title += ", " + r.lasted()
		}
		c.Bars = append(c.Bars, bar)
	}
	return c
}
