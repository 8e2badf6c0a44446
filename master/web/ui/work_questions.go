package ui

import (
	"net/url"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
)

// moveFields are the inputs of the form that moves work.
type moveFields struct {
	Queues                    []choice
	Priority, Lowest, Highest int
}

// appQuestions returns the actions on an application; nil for each that the user may not take.
func (v *view) appQuestions(a *fsm.App) []*question {
	kill := v.killApp(a)
	if d, ok := v.read.ServerOf(a); ok {
		kill = v.killDriver(d)
	}
	return append(v.queueQuestions(a.ID, "app", v.applicationLink(a), a.Admission, v.read.AppControls(a)), kill)
}

// driverQuestions is appQuestions for a driver or a server.
func (v *view) driverQuestions(d *fsm.Driver) []*question {
	return append(v.queueQuestions(d.ID, "driver", v.driverLink(d), d.Admission, v.read.DriverControls(d)),
		v.killDriver(d))
}

// workQuestions returns the actions on the application or driver with an ID.
func (v *view) workQuestions(id string) []*question {
	if a, ok := v.read.FindApp(id); ok {
		return v.appQuestions(a)
	}
	if d, ok := v.read.FindDriver(id); ok {
		return v.driverQuestions(d)
	}
	return nil
}

// workQuestion returns one of workQuestions by its key, or nil.
func (v *view) workQuestion(key, id string) *question {
	for _, q := range v.workQuestions(id) {
		if q != nil && q.Key == key {
			return q
		}
	}
	return nil
}

// queueQuestions returns the questions that hold, resume and move work. kind is "app" or "driver".
func (v *view) queueQuestions(id, kind string, link Link, a fsm.Admission, c views.Controls) (out []*question) {
	if v.server.cfg.Actions.Queues == nil {
		return nil
	}
	add := func(verb, button string, points ...string) *question {
		q := &question{Key: verb, Title: button + " " + link.Text + "?", Button: button + "…", URL: v.ask(verb, id),
			Back: link.URL, Action: v.Root + "app/" + verb + "/", Fields: []setting{{"id", id}, {"back", kind}},
			Allowed: v.changesWork, Cancel: "Cancel", Do: button, Command: "clusterctl app " + verb + " " + id,
			Points: points}
		out = append(out, q)
		return q
	}
	if c.Hold {
		add("hold", "Hold", "Its executors are preempted, and it gets no new ones until it is resumed.",
			"A running driver keeps running. A pending driver does not start.")
	}
	if c.Resume {
		add("resume", "Resume", "It gets resources again, within the share and the limits of its queue.")
	}
	if c.Queues != nil {
		q := add("move", "Move",
			"It is not restarted. From now on it counts against the share and the limits of the new queue.",
			"Within a queue, a higher priority is served first.")
		q.Command += " --queue NAME"
		q.Move = &moveFields{Priority: a.Priority, Lowest: fsm.LowestPriority, Highest: fsm.HighestPriority,
			Queues: choices(a.Queue, c.Queues...)[1:]}
	}
	return out
}

// returnQuery returns the parameters of /confirm/ that lead back to a list: "me" or "servers".
func returnQuery(back, user string) url.Values {
	q := url.Values{"back": {back}}
	if user != "" {
		q.Set("user", user)
	}
	return q
}

// returnToList makes a question lead back to the list that the parameters of /confirm/ select, if any.
func (v *view) returnToList(q *question) {
	back, user := v.query.Get("back"), v.query.Get("user")
	if back != "me" && back != "servers" {
		return
	}
	q.Back = v.Root + back + "/"
	q.Fields = slices.DeleteFunc(q.Fields, func(f setting) bool { return f.Name == "back" })
	q.Fields = append(q.Fields, setting{"back", back})
	if back == "me" && user != "" {
		q.Back, q.Fields = v.userLink(user).URL, append(q.Fields, setting{"user", user})
	}
}
