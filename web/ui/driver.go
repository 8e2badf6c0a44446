package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/util/redact"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/web/layout"
)

// driver is the page of one driver in cluster mode.
func driver(v *view) page {
	id := v.query.Get("driverId")
	d, ok := v.findDriver(id)
	if !ok {
		p := v.notFound("No driver "+id+" is known", id, fmt.Sprintf(
			"The last %s drivers that ended are kept (spark.deploy.retainedDrivers).",
			layout.Count(v.server.cfg.Settings.RetainedDrivers)), Link{v.Root + "drivers/", "All drivers"})
		p.Nav = "drivers/"
		return p
	}
	t := objectHeader{List: "Drivers", ListURL: v.Root + "drivers/", Name: driverName(d)}
	if d.WorkerID != "" {
		t.Links = v.logs(d.WorkerID, "driverId", runOf(d))
	}
	if live(d) {
		t.Asks, t.Why = v.asks(v.killDriver(d))
	}
	end := tailText{}
	if d.WorkerID != "" {
		end = v.tail(logName{Run: runOf(d)}, !live(d), t.Links[1].URL)
	}
	return page{Title: t.Name + ": driver of " + v.server.name(), Nav: "drivers/", Parts: append([]part{
		{"thing", "thing", t}, {"facts", "facts", v.driverFacts(d)}, {"waits", "note", v.driverNote(d)},
		{"runs", "runs", v.runs(d)}, {"tail", "tail", end}, {"happened", "happened", v.happened(d.ID)},
		{"", "submitted", v.submitted(d)},
	}, dialogs(t.Asks)...)}
}

func live(d *fsm.Driver) bool { return d.Waiting() || d.State == fsm.DriverRunning }

func runOf(d *fsm.Driver) string {
	if d.RunID == "" {
		return d.ID
	}
	return d.RunID
}

func (v *view) driverFacts(d *fsm.Driver) []fact {
	state := fact{Name: "State", State: d.State.String()}
	switch {
	case d.State == fsm.DriverRunning:
		state.Text = "for " + layout.Since(d.Started, v.Now)
	case d.Waiting():
		state.Text = "since " + layout.Clock(d.WaitingSince(), v.Now)
	case d.Ended != 0:
		state.Text = "at " + layout.Clock(d.Ended, v.Now)
	}
	if n := len(d.Runs); n > 0 {
		state.Text += fmt.Sprintf(", run %d", n+1)
	}
	facts := []fact{state, {Name: "Submission ID", Text: d.ID, Class: "id"}}
	if d.WorkerID != "" {
		facts = append(facts, fact{Name: "Worker", Links: []Link{v.workerLink(d.WorkerID)}})
	}
	needs := layout.Plural(d.Cores, "core") + ", " + layout.Memory(d.MemoryMB)
	if r := resources(d.Needs); r != "" {
		needs += ", " + r
	}
	supervised := "no: it is not started again"
	if d.Supervise {
		supervised = "yes: started again when it fails or its worker is lost, never twice at a time"
	}
	facts = append(facts, fact{Name: "Spark", Text: strings.TrimPrefix(releases.DescribeLabel(d.Build), "Spark ")},
		fact{Name: "Asks for", Text: needs})
	if use, known := v.measured().Driver(d); known && d.State == fsm.DriverRunning {
		facts = append(facts, fact{Name: "Really used", Text: usedText(use, d.MemoryMB),
			Bar: layout.Bar(d.Cores, d.Cores, use.Cores)})
	}
	facts = append(facts, fact{Name: "Supervised", Text: supervised})
	submitted := fact{Name: "Submitted", Text: layout.Clock(d.Submitted, v.Now), Time: d.Submitted}
	if who := asked(d.SubmittedBy); who != "" {
		submitted.Text += " " + who
	} else if d.User != "" {
		submitted.Text += " by " + d.User
	}
	facts = append(facts, submitted)
	app := fact{Name: "Application"}
	for a := range v.state.AppsOfDriver(d) {
		app.Links = append(app.Links, v.applicationLink(a))
	}
	for c := range v.state.CompletedApps() {
		if c.App.DriverID == d.ID && len(app.Links) < newest {
			app.Links = append(app.Links, v.applicationLink(c.App))
		}
	}
	for i := len(app.Links) - 1; i > 0; i-- {
		app.Links = slices.Insert(app.Links, i, Link{Text: ", "})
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
			p := paragraph{"It waits since " + layout.Clock(d.WaitingSince(), v.Now) + ".", v.why(&x)}
			if x.Nowhere {
				p.Bold = "It cannot run here."
			}
			if x.Same > 0 {
				p.Text = append(
					p.Text,
					Link{Text: fmt.Sprintf(" %s %s for the same.", layout.Plural(x.Same, "other driver"),
						verb(x.Same, "wait"))},
				)
			}
			p.Text = append(p.Text, v.toDo(&x)...)
			n.Paragraphs = append(n.Paragraphs, p)
		}
	case d.KillRequested && live(d):
		n.add(
			"It is being killed "+cmp.Or(asked(d.KilledBy), "")+".",
			"Its worker has been told and has not confirmed it yet.",
		)
	case !live(d):
		if why := endedWhy(d.Exception, d.KilledBy); why != nil {
			n.Paragraphs = append(n.Paragraphs, paragraph{"Why it ended:", why})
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
	number := len(d.EndedRuns)
	if d.Started != 0 && !d.Waiting() {
		number++
		r := runRow{Number: number, ID: runOf(d), State: d.State.String(), Started: layout.Clock(d.Started, v.Now),
			For: layout.Since(d.Started, v.Now)}
		if !live(d) {
			r.For = layout.Lasted(d.Ended - d.Started)
			if len(d.EndedRuns) > 0 { // else the note says it
				r.Why = sentence(d.Exception)
			}
		}
		if d.WorkerID != "" {
			r.Worker, r.Logs = v.workerLink(d.WorkerID), v.logs(d.WorkerID, "driverId", r.ID)
		}
		rows = append(rows, r)
		number--
	}
	for _, run := range slices.Backward(d.EndedRuns) {
		r := runRow{Number: number, ID: run.ID, Why: sentence(run.Reason), Worker: v.workerLink(run.WorkerID),
			Logs: v.logs(run.WorkerID, "driverId", run.ID)}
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

// submitted is the program of a driver with its settings, secrets left out.
type submitted struct {
	Program, Class, Arguments string
	Settings                  []setting
}

func (v *view) submitted(d *fsm.Driver) *submitted {
	if len(d.Description) == 0 {
		return nil
	}
	desc, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	if err != nil {
		return nil
	}
	out := &submitted{Program: v.server.redact("", withoutQuery(desc.JarURL))}
	var args []string // without the settings
	for i, all := 0, desc.Command.Arguments; i < len(all); i++ {
		if all[i] == "--conf" && i+1 < len(all) {
			i++
			out.add(v.server, all[i])
			continue
		}
		if !strings.HasPrefix(all[i], "{{") { // Spark's places for the worker's URL and the jar
			args = append(args, v.server.redactPair(all[i]))
		}
	}
	out.Class = desc.Command.MainClass
	if strings.HasSuffix(out.Class, ".DriverWrapper") && len(args) > 0 { // Spark's, which runs the class after it
		out.Class, args = args[0], args[1:]
	}
	out.Arguments = strings.TrimSpace(redact.Text(" " + strings.Join(args, " ")))
	for _, o := range desc.Command.JavaOpts {
		if s, ok := strings.CutPrefix(o, "-D"); ok {
			out.add(v.server, s)
		}
	}
	slices.SortFunc(out.Settings, func(a, b setting) int { return strings.Compare(a.Name, b.Name) })
	out.Settings = slices.Compact(out.Settings)
	return out
}

func (s *submitted) add(srv *Server, text string) {
	if name, value, ok := strings.Cut(text, "="); ok {
		s.Settings = append(s.Settings, setting{name, srv.redact(name, value)})
	}
}

// withoutQuery leaves out what may be the signature of an address.
func withoutQuery(s string) string {
	s, _, _ = strings.Cut(s, "?")
	return s
}
