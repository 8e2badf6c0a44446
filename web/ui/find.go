package ui

import "strings"

// maxFound bounds how many results are listed.
const maxFound = 100

// found is a result of a search.
type found struct {
	Link
	Kind, State, ID string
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
	return page{Title: "Find " + q, Parts: []part{
		{"", "findings", findings{q, rows[:min(len(rows), maxFound)], len(rows) > maxFound}},
	}}
}

// search returns the object that has an id, else all whose id, name, host or user contains the text.
func (v *view) search(q string) []found {
	if q == "" {
		return nil
	}
	if a, ok := v.read.FindApp(q); ok {
		return []found{{v.applicationLink(a), "application", a.State.String(), a.ID}}
	}
	if d, ok := v.read.FindDriver(q); ok {
		return []found{{v.driverLink(d), "driver", d.State.String(), d.ID}}
	}
	if w, ok := v.state.Worker(q); ok {
		return []found{{v.workerLink(w.ID), "worker", w.State.String(), w.ID}}
	}
	text := strings.ToLower(q)
	var out []found
	add := func(f found, more ...string) bool {
		if strings.Contains(strings.ToLower(strings.Join(append(more, f.Text, f.ID), "\n")), text) {
			out = append(out, f)
		}
		return len(out) <= maxFound
	}
	for w := range v.state.Workers() {
		if !add(found{v.workerLink(w.ID), "worker", w.State.String(), w.ID}, w.Host) {
			return out
		}
	}
	for _, record := range v.read.Apps() {
		if a := v.app(record); !add(found{v.applicationLink(record), "application", a.State, a.ID}, a.Owner, a.User) {
			return out
		}
	}
	for _, record := range v.read.Drivers() {
		if d := v.driver(record); !add(found{v.driverLink(record), "driver", d.State, d.ID}, d.Owner, d.User) {
			return out
		}
	}
	return out
}
