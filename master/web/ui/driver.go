package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// driver is the page of one driver in cluster mode.
func driver(v *view) page {
	id := v.query.Get("driverId")
	d, ok := v.read.FindDriver(id)
	if !ok {
		p := v.notFound("Driver "+id+" not found", id, fmt.Sprintf(
			"The last %s completed drivers are retained (spark.deploy.retainedDrivers).",
			layout.Count(v.server.cfg.Settings.RetainedDrivers)), Link{v.Root + "drivers/", "All drivers"})
		p.Nav = "drivers/"
		return p
	}
	t := objectHeader{List: "Drivers", ListURL: v.Root + "drivers/", Name: v.driverLink(d).Text,
		Links: v.driverLogs(d, views.RunID(d), d.WorkerID)}
	t.Asks, t.Why = v.asks(v.driverQuestions(d)...)
	end := tailText{}
	if t.Links != nil {
		end = v.driverTail(d, t.Links)
	}
	kind := v.read.DriverItem(d).Kind
	if kind == views.KindServer {
		t.List, t.ListURL = "Servers", v.Root+"servers/"
	}
	server, hasUI := d, kind == views.KindServer
	if d.Workload() == fsm.WorkloadConnectJob {
		server, hasUI = v.read.FindDriver(d.Client.ServerID)
	}
	if hasUI {
		if a := v.read.Server(server).App; a != nil && v.appUI(a).URL != "" {
			t.Links = append([]Link{v.appUI(a)}, t.Links...)
		}
	}
	return page{Title: t.Name + ": " + kind + " of " + v.server.name(), Nav: kind + "s/", Parts: append([]part{
		{"thing", "thing", t}, {"facts", "facts", v.driverFacts(d)}, {"waits", "note", v.driverNote(d)},
		v.failedTasks(d), {"runs", "runs", v.runs(d)}, {"tail", "tail", end},
		{"happened", "happened", v.happened(d.ID)}, {"", "submitted", v.submitted(d)},
	}, dialogs(t.Asks)...)}
}

func (v *view) driverFacts(d *fsm.Driver) []fact {
	shown := v.driver(d)
	state := fact{Name: "State", State: shown.Condition()}
	switch {
	case d.State == fsm.DriverRunning:
		state.Text = "for " + layout.Since(cmp.Or(int64(shown.Unreachable), d.Started), v.Now)
	case d.Waiting():
		state.Text = "since " + layout.Clock(d.WaitingSince(), v.Now)
	case d.Ended != 0:
		state.Text = "at " + layout.Clock(d.Ended, v.Now)
	}
	if n := len(d.Runs); n > 0 {
		state.Text += fmt.Sprintf(", run %d", n+1)
	}
	facts := []fact{state, {Name: "Submission ID", Text: d.ID, Class: "id"}}
	if shown.Service != nil {
		server := v.read.Server(d)
		f := fact{Name: shown.Service.KindName(), State: server.Condition()}
		if server.IdleSince != 0 {
			f.Text = "for " + v.idleText(server.IdleSince)
		}
		facts = append(facts, f)
	}
	facts = append(facts, attributeFacts(shown.Attributes())...)
	if i := slices.IndexFunc(facts, func(f fact) bool { return f.Name == "Schedule" }); i >= 0 {
		facts[i].Links = []Link{v.link("schedule/", "name", shown.Schedule, shown.Schedule)}
	}
	if i := slices.IndexFunc(facts, func(f fact) bool { return f.Name == "Server" }); i >= 0 {
		if server, retained := v.read.FindDriver(shown.ServerID); retained {
			facts[i].Links = []Link{v.driverLink(server)}
		}
	}
	if d.WorkerID != "" {
		facts = append(facts, fact{Name: "Worker", Links: []Link{v.workerLink(d.WorkerID)}})
	}
	supervised := "no"
	if d.Supervise {
		supervised = "yes: restarted if it fails or its worker is lost; at most one run at a time"
	}
	facts = append(facts, fact{Name: "Spark", Text: strings.TrimPrefix(shown.Release, "Spark ")},
		fact{Name: "Requests", Text: requested(d)})
	if use, known := v.measured().Driver(d); known && d.State == fsm.DriverRunning {
		facts = append(facts, fact{Name: "Utilization", Text: usedText(use, d.MemoryMB),
			Bar: layout.Bar(d.Cores, d.Cores, use.Cores)})
		facts = append(facts, v.diskFacts(d.RunID)...)
	}
	facts = append(facts, fact{Name: "Supervised", Text: supervised})
	submitted := v.timeFact("Submitted", views.Time(d.Submitted))
	submitted.Text = strings.TrimSpace(submitted.Text + " " + asked(d.SubmittedBy))
	facts = append(facts, submitted)
	app := fact{Name: "Application"}
	apps := v.read.AppsOfDriver(d)
	for i, a := range apps[:min(len(apps), newest)] {
		if i > 0 {
			app.Links = append(app.Links, Link{Text: ", "})
		}
		link := v.applicationLink(a)
		if shown.Service != nil { // it has the same name
			link.Text = a.ID
		}
		app.Links = append(app.Links, link)
	}
	if app.Links != nil {
		facts = append(facts, app)
	}
	return facts
}

// driverNote says why a driver waits, or why it ended.
func (v *view) driverNote(d *fsm.Driver) note {
	n := note{ID: "waits"}
	switch {
	case d.Waiting():
		for _, x := range v.explanations(d.ID) {
			p := paragraph{"Pending since " + layout.Clock(d.WaitingSince(), v.Now) + ".", v.why(&x)}
			if x.Nowhere {
				p.Bold = "No worker can run it."
			}
			p.Text = slices.Concat(p.Text, others(x.Same), v.toDo(&x))
			n.Paragraphs = append(n.Paragraphs, p)
		}
	case d.KillRequested && !d.State.Ends():
		n.add(strings.TrimSpace("Kill requested "+asked(d.KilledBy))+".", "Its worker has not confirmed it yet.")
	case d.Workload() == fsm.WorkloadConnectJob && !d.State.Ends():
		for _, x := range v.explanations(d.ID) {
			n.Paragraphs = append(n.Paragraphs,
				paragraph{"Its server is waiting.", slices.Concat(v.why(&x), v.toDo(&x))})
		}
	case d.State.Ends():
		if why := endedWhy(v.driver(d).Exception, d.KilledBy); why != nil {
			n.Paragraphs = append(n.Paragraphs, paragraph{"Reason:", why})
		}
	}
	return n
}

// runRow is one run of a driver.
type runRow struct {
	Number                       int
	ID, State, Started, For, Why string
	Worker                       Link
	Logs                         []Link
}

// runs returns the present or last run and the earlier ones, newest first.
func (v *view) runs(d *fsm.Driver) (rows []runRow) {
	shown := v.driver(d)
	number := len(d.EndedRuns)
	if d.Started != 0 && !d.Waiting() {
		number++
		r := runRow{Number: number, ID: shown.Run, State: shown.State, Started: layout.Clock(d.Started, v.Now),
			For: layout.Since(d.Started, v.Now)}
		if d.State.Ends() {
			r.For = layout.Lasted(d.Ended - d.Started)
			if len(d.EndedRuns) > 0 { // else the note says it
				r.Why = sentence(shown.Exception)
			}
		}
		if d.WorkerID != "" {
			r.Worker, r.Logs = v.workerLink(d.WorkerID), v.driverLogs(d, r.ID, d.WorkerID)
		}
		rows = append(rows, r)
		number--
	}
	for i, run := range slices.Backward(d.EndedRuns) {
		r := runRow{Number: number, ID: run.ID, Why: sentence(shown.EndedRuns[i].Reason),
			Worker: v.workerLink(run.WorkerID), Logs: v.driverLogs(d, run.ID, run.WorkerID)}
		if r.Worker.URL == "" {
			r.Worker.Text = cmp.Or(run.WorkerAddr, run.WorkerID)
		}
		if run.Started != 0 {
			r.Started = layout.Clock(run.Started, v.Now)
		}
		if run.Started != 0 && run.Ended != 0 {
			r.For = layout.Lasted(run.Ended - run.Started)
		}
		rows = append(rows, r)
		number--
	}
	return rows
}
