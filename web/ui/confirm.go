package ui

import (
	"fmt"
	"net/url"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/security/access"
	"github.com/firesteel/firesteel/web/layout"
)

// question is asked before an action: in a dialog, or without scripts on a page of its own.
type question struct {
	Key     string // of the dialog, and of /confirm/
	Title   string
	Button  string // that asks
	Points  []string
	URL     string // of /confirm/
	Back    string // the page of the object
	Action  string // where the form goes
	Fields  []setting
	Choices []string // of "to"
	Cancel  string
	Do      string
	Danger  bool
	Command string // does the same in a shell
	Allowed bool   // this browser may do it here
	Dialog  bool   // the question is in a dialog
}

// asks returns a question if the action is possible, else why not.
func (v *view) asks(q *question) ([]*question, string) {
	switch {
	case q == nil:
		return nil, ""
	case v.Cluster.Leader == "":
		return nil, "No master leads: " + q.Do + " is not possible now."
	}
	return []*question{q}, ""
}

func dialogs(asks []*question) (parts []part) {
	for _, q := range asks {
		inDialog := *q
		inDialog.Dialog = true
		parts = append(parts, part{"", "dialog", &inDialog})
	}
	return parts
}

// confirm is the page of a question.
func confirm(v *view) page {
	id := v.query.Get("id")
	var q *question
	switch v.query.Get("ask") {
	case "kill-app":
		if a, ok := v.state.App(id); ok {
			q = v.killApp(a)
		}
	case "kill-driver":
		if d, ok := v.state.Driver(id); ok {
			q = v.killDriver(d)
		}
	case "drain":
		if w, ok := v.state.Worker(id); ok {
			q = v.drain(w)
		}
	case "undrain":
		if w, ok := v.state.Worker(id); ok {
			q = v.undrain(w)
		}
	case "hand-over":
		q = v.handOver()
	}
	asks, why := v.asks(q)
	if asks == nil {
		if why == "" {
			why = "It has ended already, or is not known here."
		}
		return v.notFound("There is nothing to confirm", "", why, Link{v.Root, "Overview"})
	}
	return page{Title: q.Title, Parts: []part{{"", "confirm", q}}}
}

func (v *view) ask(key, id string) string {
	return v.Root + "confirm/?ask=" + key + "&id=" + url.QueryEscape(id)
}

// killApp asks whether to kill an application; nil if the settings forbid it, or the user may not.
func (v *view) killApp(a *fsm.App) *question {
	if !v.server.cfg.Settings.UI.KillEnabled || access.CheckEnd(v.ctx, access.OwnersOfApp(v.state, a)...) != nil {
		return nil
	}
	link := v.applicationLink(a)
	live := 0
	for i := range a.Profiles {
		live += a.Profiles[i].Live
	}
	q := &question{Key: "kill-app", Title: "Kill " + link.Text + "?", Button: "Kill…", URL: v.ask("kill-app", a.ID),
		Back: link.URL, Action: v.Root + "app/kill/", Danger: true, Allowed: true,
		Fields: []setting{{"id", a.ID}, {"terminate", "true"}, {"back", "page"}},
		Cancel: "Keep it running", Do: "Kill the application", Command: "clusterctl app kill " + a.ID}
	q.Points = []string{layout.Plural(live, "executor") + ends(live) + " now. " + layout.Plural(a.Cores, "core") +
		isAre(a.Cores) + " free at once.", "What it has not written yet is lost."}
	if d, ok := v.state.Driver(a.DriverID); ok && a.DriverID != "" && d.Supervise && d.Job == nil {
		q.Points = append(q.Points, "Its driver is supervised: when it ends with an error, it starts the application "+
			"again. To end both, kill the driver.")
	}
	return q
}

func ends(n int) string {
	if n == 1 {
		return " ends"
	}
	return " end"
}

func isAre(n int) string {
	if n == 1 {
		return " is"
	}
	return " are"
}

func (v *view) killDriver(d *fsm.Driver) *question {
	if !v.server.cfg.Settings.UI.KillEnabled || access.CheckEnd(v.ctx, access.OwnersOfDriver(d)...) != nil {
		return nil
	}
	link := v.driverLink(d)
	q := &question{Key: "kill-driver", Title: "Kill " + link.Text + "?", Button: "Kill…",
		URL:  v.ask("kill-driver", d.ID),
		Back: link.URL, Action: v.Root + "driver/kill/", Danger: true, Allowed: true,
		Fields: []setting{{"id", d.ID}, {"terminate", "true"}, {"back", "page"}},
		Cancel: "Keep it running", Do: "Kill the driver", Command: "clusterctl driver kill " + d.ID}
	for a := range v.state.AppsOfDriver(d) {
		q.Points = append(q.Points, fmt.Sprintf("Its application %s ends too, with %s.", v.applicationLink(a).Text,
			layout.Plural(a.Cores, "core")))
	}
	if d.Waiting() {
		q.Cancel = "Let it wait"
		q.Points = append(q.Points, "It has not started yet, and will not.")
	} else {
		q.Points = append(q.Points, "What it has not written yet is lost.")
	}
	if d.Supervise {
		q.Points = append(q.Points, "It is not started again, though it is supervised.")
	}
	return q
}

func (v *view) drain(w *fsm.Worker) *question {
	link := v.workerLink(w.ID)
	q := &question{Key: "drain", Title: "Drain " + link.Text + "?", Button: "Drain…", URL: v.ask("drain", w.ID),
		Back: link.URL, Action: v.Root + "worker/drain/", Allowed: v.operator, Fields: []setting{{"id", w.ID}},
		Cancel: "Cancel", Do: "Drain the worker", Command: "clusterctl worker drain " + w.ID}
	executors, drivers := 0, 0
	for range v.state.ExecutorsOn(w.ID) {
		executors++
	}
	for range v.state.DriversOn(w.ID) {
		drivers++
	}
	q.Points = []string{"Nothing new is placed there from now on."}
	if executors > 0 {
		q.Points = append(q.Points, layout.Plural(executors, "executor")+" get no new tasks, and their applications "+
			"get others. Each ends when its tasks have, if its application has "+
			"spark.decommission.enabled, else with it.")
	}
	if drivers > 0 {
		q.Points = append(q.Points, layout.Plural(drivers, "driver")+" there run until the end.")
	}
	q.Points = append(q.Points, "The worker’s process, its pages and its logs stay.")
	if w.Kind == fsm.WorkerGo {
		q.Points = append(q.Points, "You can undrain it at any time.")
	}
	return q
}

func (v *view) undrain(w *fsm.Worker) *question {
	link := v.workerLink(w.ID)
	return &question{Key: "undrain", Title: "Undrain " + link.Text + "?", Button: "Undrain…",
		URL: v.ask("undrain", w.ID), Back: link.URL, Action: v.Root + "worker/undrain/", Allowed: v.operator,
		Fields: []setting{{"id", w.ID}}, Cancel: "Cancel", Do: "Undrain the worker",
		Command: "clusterctl worker undrain " + w.ID,
		Points: []string{"It is ALIVE again and gets new work.",
			"Executors that were drained there end now: their drivers give them no more tasks."}}
}

func (v *view) handOver() *question {
	q := &question{Key: "hand-over", Title: "Transfer the leadership of " + v.Cluster.Leader + "?",
		Button: "Transfer leadership…", URL: v.ask("hand-over", ""), Back: v.Root + "masters/",
		Action: v.Root + "masters/transfer-leadership/", Allowed: v.operator, Cancel: "Cancel",
		Do:      "Transfer leadership",
		Command: "clusterctl masters transfer-leadership",
		Points:  []string{"Another master leads within a moment. Nothing that runs is touched."}}
	for _, m := range v.Cluster.Masters {
		if m.Voter && m.Alive && !m.Leader {
			q.Choices = append(q.Choices, m.ID)
		}
	}
	return q
}
