package ui

import (
	"crypto/rand"
	"fmt"
	"net/url"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/master/web"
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
	Choices []string    // of "to"
	Move    *moveFields // nil unless it moves work
	Cancel  string
	Do      string
	Danger  bool
	Command string // does the same in a shell
	Allowed bool   // this browser may do it here
	Dialog  bool   // the question is in a dialog
}

// asks returns the questions that are not nil if actions are possible, else why not.
func (v *view) asks(questions ...*question) ([]*question, string) {
	questions = slices.DeleteFunc(questions, func(q *question) bool { return q == nil })
	switch {
	case len(questions) == 0:
		return nil, ""
	case v.Cluster.Leader == "":
		return nil, "Actions are unavailable while the cluster has no leader."
	}
	return questions, ""
}

// dialogs returns the dialogs of a page, which are kept up to date, and the key of their forms.
func dialogs(asks []*question) []part {
	var inDialogs []*question
	for _, q := range asks {
		inDialog := *q
		inDialog.Dialog = true
		inDialogs = append(inDialogs, &inDialog)
	}
	return []part{{"dialogs", "dialogs", inDialogs}, formKey()}
}

// formKey returns the idempotency key for whichever form of a page is sent. It is no part of the live updates, which
// pages share. A dialog's form gets it from ui.js.
func formKey() part { return part{"", "form-key", setting{web.KeyField, rand.Text()}} }

// confirm is the page of a question.
func confirm(v *view) page {
	id := v.query.Get("id")
	var q *question
	switch v.query.Get("ask") {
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
	case "schedule-run", "schedule-pause", "schedule-resume":
		q = v.askedOfSchedule(v.query.Get("ask"), id)
	default:
		q = v.workQuestion(v.query.Get("ask"), id)
	}
	if q != nil {
		v.returnToList(q)
	}
	asks, why := v.asks(q)
	if asks == nil {
		if why == "" {
			why = "It has already completed, was not found, or you may not change it."
		}
		return v.notFound("Nothing to confirm", "", why, Link{v.Root, "Overview"})
	}
	return page{Title: q.Title, Nav: noNav, Parts: []part{{"confirm", "confirm", q}, formKey()}}
}

func (v *view) ask(key, id string) string {
	return v.Root + "confirm/?ask=" + key + "&id=" + url.QueryEscape(id)
}

// killApp asks whether to kill an application; nil if the settings forbid it, or the user may not.
func (v *view) killApp(a *fsm.App) *question {
	if !v.server.cfg.Settings.UI.KillEnabled || !v.read.AppControls(a).Kill {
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
	q.Points = []string{"This stops " + layout.Plural(live, "executor") + " and frees " +
		layout.Plural(a.Cores, "core") + ".", "Output that it has not written yet is lost."}
	if d, ok := v.state.Driver(a.DriverID); ok && a.DriverID != "" && d.Supervise &&
		d.Workload() != fsm.WorkloadDetachedJob {
		q.Points = append(q.Points, "Its driver is supervised and restarts the application if it exits with an "+
			"error. To stop both, kill the driver.")
	}
	return q
}

func (v *view) killDriver(d *fsm.Driver) *question {
	if !v.server.cfg.Settings.UI.KillEnabled || !v.read.DriverControls(d).Kill {
		return nil
	}
	link := v.driverLink(d)
	q := &question{Key: "kill-driver", Title: "Kill " + link.Text + "?", Button: "Kill…",
		URL:  v.ask("kill-driver", d.ID),
		Back: link.URL, Action: v.Root + "driver/kill/", Danger: true, Allowed: true,
		Fields: []setting{{"id", d.ID}, {"terminate", "true"}, {"back", "page"}},
		Cancel: "Keep it running", Do: "Kill the driver", Command: "clusterctl driver kill " + d.ID}
	if d.Workload() == fsm.WorkloadServer {
		return v.stopServer(q, link.Text, d)
	}
	for a := range v.state.AppsOfDriver(d) {
		q.Points = append(q.Points, fmt.Sprintf("This also stops its application %s and frees %s.",
			v.applicationLink(a).Text, layout.Plural(a.Cores, "core")))
	}
	if d.Waiting() {
		q.Cancel = "Keep it queued"
		q.Points = append(q.Points, "It has not started and is removed from the queue.")
	} else {
		q.Points = append(q.Points, "Output that it has not written yet is lost.")
	}
	if d.Supervise {
		q.Points = append(q.Points, "It is not restarted, although it is supervised.")
	}
	return q
}

// stopServer rewords the question that kills the driver of a server.
func (v *view) stopServer(q *question, name string, d *fsm.Driver) *question {
	q.Title, q.Button, q.Do = "Stop server "+name+"?", "Stop…", "Stop the server"
	q.Points = []string{"The next request for a completed application's Spark UI starts a new History Server."}
	if d.Server.Key.Kind == fsm.ConnectServer {
		q.Points = []string{"Its sessions are closed. Their running queries, temporary views and cached data are lost.",
			"The next session starts a new server."}
	}
	for _, job := range v.read.JobsOf(d) {
		q.Points = append(q.Points, "The running job "+v.driverLink(job).Text+" ("+job.ID+") fails.")
	}
	return q
}

// denied reports whether the user's role excludes a gRPC method.
func (v *view) denied(method string) bool { return !v.read.MayCall(method) }

func (v *view) drain(w *fsm.Worker) *question {
	if v.denied("Admin/DrainWorkers") {
		return nil
	}
	link := v.workerLink(w.ID)
	q := &question{Key: "drain", Title: "Drain " + link.Text + "?", Button: "Drain…", URL: v.ask("drain", w.ID),
		Back: link.URL, Action: v.Root + "worker/drain/", Allowed: v.operator, Fields: []setting{{"id", w.ID}},
		Cancel: "Cancel", Do: "Drain the worker", Command: "clusterctl worker drain " + w.ID}
	load := v.read.Worker(w)
	executors, drivers := int(load.GetExecutors()), int(load.GetDrivers())
	q.Points = []string{"The worker gets no new executors or drivers."}
	if executors > 0 {
		q.Points = append(q.Points, "Executors ("+layout.Count(executors)+") get no new tasks and are replaced on "+
			"other workers. Each exits after its tasks have finished and its data has been migrated.")
	}
	if drivers > 0 {
		q.Points = append(q.Points, "Drivers ("+layout.Count(drivers)+") keep running until they complete.")
	}
	q.Points = append(q.Points, "The worker keeps running, and its logs remain available.")
	if w.Kind == fsm.WorkerFiresteel {
		q.Points = append(q.Points, "You can undrain it at any time.")
	}
	return q
}

func (v *view) undrain(w *fsm.Worker) *question {
	if v.denied("Admin/UndrainWorker") {
		return nil
	}
	link := v.workerLink(w.ID)
	return &question{Key: "undrain", Title: "Undrain " + link.Text + "?", Button: "Undrain…",
		URL: v.ask("undrain", w.ID), Back: link.URL, Action: v.Root + "worker/undrain/", Allowed: v.operator,
		Fields: []setting{{"id", w.ID}}, Cancel: "Cancel", Do: "Undrain the worker",
		Command: "clusterctl worker undrain " + w.ID,
		Points: []string{"The worker becomes ALIVE and accepts new work.",
			"Its decommissioned executors are stopped, because their drivers no longer send them tasks."}}
}

func (v *view) handOver() *question {
	if v.denied("Quorum/TransferLeadership") {
		return nil
	}
	q := &question{Key: "hand-over", Title: "Transfer leadership from " + v.Cluster.Leader + "?",
		Button: "Transfer leadership…", URL: v.ask("hand-over", ""), Back: v.Root + "masters/",
		Action: v.Root + "masters/transfer-leadership/", Allowed: v.operator, Cancel: "Cancel",
		Do:      "Transfer leadership",
		Command: "clusterctl masters transfer-leadership",
		Points:  []string{"Another master becomes the leader. Running applications are not affected."}}
	for _, m := range v.Cluster.Masters {
		if m.Voter && m.Alive && !m.Leader {
			q.Choices = append(q.Choices, m.ID)
		}
	}
	return q
}
