package ui

import (
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
)

// maxFound bounds how many results are listed.
const maxFound = 100

// found is a result of a search.
type found struct {
	Link
	Kind, State, ID string
	User            Link
}

type findings struct {
	Query string
	Rows  []found
	More  bool
}

// find answers a search of the whole cluster: with the page of the object if there is only one.
func find(v *view) page {
	q := strings.TrimSpace(v.query.Get("q"))
	rows := v.search(q)
	if len(rows) == 1 {
		return page{Redirect: rows[0].URL}
	}
	return page{Title: "Find " + q, Nav: noNav, Parts: []part{
		{"", "findings", findings{q, rows[:min(len(rows), maxFound)], len(rows) > maxFound}},
	}}
}

// search returns the object that has an id, else all whose id, name, host or user contains the text.
func (v *view) search(q string) []found {
	if q == "" {
		return nil
	}
	if a, ok := v.read.FindApp(q); ok {
		return []found{v.foundApp(a)}
	}
	if d, ok := v.read.FindDriver(q); ok {
		return []found{v.foundDriver(d)}
	}
	if w, ok := v.state.Worker(q); ok {
		return []found{v.foundWorker(w)}
	}
	text := strings.ToLower(q)
	var out []found
	add := func(f found, more ...string) bool {
		if strings.Contains(strings.ToLower(strings.Join(append(more, f.Text, f.ID, f.User.Text), "\n")), text) {
			out = append(out, f)
		}
		return len(out) <= maxFound
	}
	for w := range v.state.Workers() {
		if !add(v.foundWorker(w), w.Host, w.Hostname) {
			return out
		}
	}
	for _, name := range v.userNames() {
		if !add(found{Link: v.userLink(name), Kind: "user"}) {
			return out
		}
	}
	for _, s := range v.read.MatchingSchedules(func(*fsm.Schedule) bool { return true }) {
		link := v.link("schedule/", "name", s.FullName(), s.Name)
		if !add(found{link, "schedule", s.State, s.FullName(), v.userLink(s.Owner)}) {
			return out
		}
	}
	work := v.read.Work()
	for _, a := range work.Apps {
		if !add(v.foundApp(a), a.User) {
			return out
		}
	}
	for _, d := range slices.Concat(work.Servers, work.Drivers) {
		if !add(v.foundDriver(d), v.driver(d).User) {
			return out
		}
	}
	return out
}

// userNames returns the managed users whom the caller may list, which always includes the caller.
func (v *view) userNames() (names []string) {
	if v.server.cfg.Users == nil || v.caller == nil {
		return nil
	}
	if v.denied("Users/ListUsers") {
		return []string{v.caller.User}
	}
	for _, u := range v.server.cfg.Users(v.state, false) {
		names = append(names, u.GetName())
	}
	return names
}

func (v *view) foundApp(a *fsm.App) found {
	item := v.read.AppItem(a)
	return found{v.applicationLink(a), item.Kind, a.State.String(), a.ID, v.userLink(item.User)}
}

func (v *view) foundDriver(d *fsm.Driver) found {
	item := v.read.DriverItem(d)
	f := found{v.driverLink(d), item.Kind, d.State.String(), d.ID, v.userLink(item.User)}
	if item.Kind == views.KindServer {
		f.State = views.ServerState(d)
	}
	return f
}

func (v *view) foundWorker(w *fsm.Worker) found {
	return found{Link: v.workerLink(w.ID), Kind: "worker", State: w.State.String(), ID: w.ID}
}
