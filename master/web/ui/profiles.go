package ui

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// profileRow is a resource profile of an application.
type profileRow struct{ ID, Executors, Cores, Memory, Resources, Where string }

func (v *view) profiles(a *fsm.App, executors []*fsm.Executor) (rows []profileRow) {
	for i := range a.Profiles {
		p := &a.Profiles[i]
		r := profileRow{fmt.Sprint(p.ID), layout.Count(p.Live), layout.Count(p.Cores), layout.Memory(p.MemoryMB),
			resources(p.Resources), v.whereRuns(p, executors)}
		if p.ID == 0 {
			r.ID = "0, default"
		}
		if p.Target < fsm.Unlimited && !a.State.Ended() {
			r.Executors += " of " + layout.Count(p.Target)
		}
		if p.Cores == 0 {
			r.Cores = coresOfEach(p, executors)
		}
		rows = append(rows, r)
	}
	return rows
}

// coresOfEach says how many cores the executors of a profile have that sets no number: each got what
// was free on its worker, within the application's limit.
func coresOfEach(p *fsm.Profile, executors []*fsm.Executor) string {
	least, most := 0, 0
	for _, e := range executors {
		if e.Profile == p.ID {
			if least == 0 || e.Cores < least {
				least = e.Cores
			}
			most = max(most, e.Cores)
		}
	}
	switch {
	case most == 0:
		return "all free cores of a worker"
	case least == most:
		return layout.Count(most)
	}
	return layout.Count(least) + " to " + layout.Count(most)
}

// whereRuns says on how many workers the executors of a profile run: "6 of the 50 workers with gpu".
func (v *view) whereRuns(p *fsm.Profile, executors []*fsm.Executor) string {
	on := map[string]bool{}
	for _, e := range executors {
		if e.Profile == p.ID && !e.State.Finished() {
			on[e.WorkerID] = true
		}
	}
	if len(on) == 0 {
		return ""
	}
	if len(p.Resources) == 0 {
		return layout.Plural(len(on), "worker")
	}
	with, name := 0, p.Resources[0].Name
	for w := range v.state.Workers() {
		if w.State == fsm.WorkerAlive && len(w.Resources[name]) > 0 {
			with++
		}
	}
	return fmt.Sprintf("%s of the %s with %s", layout.Count(len(on)), layout.Plural(with, "worker"), name)
}
