package ui

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/util/diskspace"
	"github.com/firesteel/firesteel/web/layout"
)

// workerRow is a worker in a table.
type workerRow struct {
	Link
	ID, Address, State, Why, Spark string

	Cores, CoresUsed, MemoryMB, MemoryUsedMB int
	CoresBar, MemoryBar                      string
	Executors, Drivers                       int
	DiskFree                                 int64    // bytes; -1 if it is not known
	Resources                                []string // "3 of 8", in the order of the list's Extra
}

// Disk is the free space of the work directory.
func (r *workerRow) Disk() string {
	if r.DiskFree < 0 {
		return ""
	}
	return layout.Size(r.DiskFree)
}

// Memory is in GiB, as "99 of 124".
func (r *workerRow) Memory() string {
	if r.MemoryMB < 10<<10 {
		return fmt.Sprintf("%s of %s", layout.Memory(r.MemoryUsedMB), layout.Memory(r.MemoryMB))
	}
	return fmt.Sprintf("%d of %d GiB", r.MemoryUsedMB>>10, r.MemoryMB>>10)
}

func (v *view) workerRow(w *fsm.Worker, names []string) *workerRow {
	r := &workerRow{
		Link: v.link("worker/", "id", w.ID, v.workerName(w)), ID: w.ID, Address: w.Host, Spark: workerReleases(w),
		Cores: w.Cores, CoresUsed: w.CoresUsed, MemoryMB: w.MemoryMB, MemoryUsedMB: w.MemoryUsedMB,
		CoresBar: layout.Bar(w.CoresUsed, w.Cores), MemoryBar: layout.Bar(w.MemoryUsedMB, w.MemoryMB),
	}
	if coresUsed, memoryUsed := v.workerUse(w); coresUsed >= 0 {
		r.CoresBar, r.MemoryBar = layout.Bar(w.CoresUsed, w.Cores, coresUsed),
			layout.Bar(w.MemoryUsedMB, w.MemoryMB, memoryUsed)
	}
	r.DiskFree = -1
	if u := v.measured().Worker(w.ID); u != nil && u.Disk != nil && w.State != fsm.WorkerDead {
		r.DiskFree = u.Disk.Free
	}
	for range v.state.ExecutorsOn(w.ID) {
		r.Executors++
	}
	for range v.state.DriversOn(w.ID) {
		r.Drivers++
	}
	for _, name := range names {
		text := ""
		if all := len(w.Resources[name]); all > 0 {
			text = fmt.Sprintf("%d of %d", len(w.ResourcesUsed[name]), all)
		}
		r.Resources = append(r.Resources, text)
	}
	r.State, r.Why = v.workerState(w, r.Executors, r.Drivers)
	return r
}

// workerState returns a worker's state as shown, and why it needs a look.
func (v *view) workerState(w *fsm.Worker, executors, drivers int) (state, why string) {
	state = w.State.String()
	health := w.Health()
	switch {
	case w.State == fsm.WorkerDead:
		return state, sentence(w.Reason)
	case health.SuspectedSince != 0:
		return state + ", suspect", sentence(health.SuspectReason) + " Nothing new is placed there."
	case health.QuarantinedUntil > v.Now:
		why = "It fails repeatedly"
		if health.FailedStarts > 0 {
			why = "Executors or drivers fail to start there: " + health.FailedStartReason
		}
		return state + ", quarantined", fmt.Sprintf("%s. Nothing new is placed there until %s.",
			strings.TrimSuffix(why, "."), layout.Clock(health.QuarantinedUntil, v.Now))
	case w.State == fsm.WorkerDecommissioned && executors+drivers == 0:
		return state, "Drained, and empty: it can be switched off."
	case w.State == fsm.WorkerDecommissioned:
		return state, "Drained; " + runs(executors, drivers) + " until the end."
	}
	if u := v.measured().Worker(w.ID); u != nil && u.Disk != nil &&
		u.Disk.Free < (diskspace.Space{Size: u.Disk.Total}).Reserve() {
		return state, "The disk of its work directory is full, so programs may fail there. Make room, or drain it."
	}
	return state, ""
}

// runs says what goes on somewhere: "2 executors and 1 driver run".
func runs(executors, drivers int) string {
	var parts []string
	if executors > 0 {
		parts = append(parts, layout.Plural(executors, "executor"))
	}
	if drivers > 0 {
		parts = append(parts, layout.Plural(drivers, "driver"))
	}
	if executors+drivers == 1 {
		return parts[0] + " runs"
	}
	return strings.Join(parts, " and ") + " run"
}

// resourceNames returns the names of the workers' custom resources.
func (v *view) resourceNames() (names []string) {
	for w := range v.state.Workers() {
		for name := range w.Resources {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}

func (v *view) workerRows(names []string) []*workerRow {
	rows := []*workerRow{}
	for w := range v.state.Workers() {
		rows = append(rows, v.workerRow(w, names))
	}
	return rows
}

var workerColumns = []column[workerRow]{
	{Key: "worker", Title: "Worker", Compare: lower(func(r *workerRow) string { return r.Text })},
	{Key: "state", Title: "State", Compare: by(func(r *workerRow) string { return r.State })},
	{Key: "spark", Title: "Spark", Compare: by(func(r *workerRow) string { return r.Spark })},
	{Key: "cores", Title: "Cores", Descending: true, Compare: by(func(r *workerRow) int { return r.CoresUsed })},
	{Key: "memory", Title: "Memory", Descending: true, Compare: by(func(r *workerRow) int { return r.MemoryUsedMB })},
	{Key: "executors", Title: "Executors", Descending: true,
		Compare: by(func(r *workerRow) int { return r.Executors })},
	{Key: "drivers", Title: "Drivers", Descending: true, Compare: by(func(r *workerRow) int { return r.Drivers })},
	{Key: "disk", Title: "Disk free", Compare: by(func(r *workerRow) int64 { return r.DiskFree })},
}

// inDoubt is the choice of the ALIVE workers that get nothing new.
const inDoubt = "in doubt"

// workers is the page of all workers.
func workers(v *view) page {
	names := v.resourceNames()
	rows := v.workerRows(names)
	slices.SortStableFunc(rows, lower(func(r *workerRow) string { return r.Text }))
	l := newList(v, "worker", rows, workerColumns,
		func(r *workerRow) string { return r.Text + " " + r.ID + " " + r.State + " " + r.Spark },
		func(r *workerRow, state string) bool {
			if state == inDoubt {
				return strings.Contains(r.State, ",")
			}
			return r.State == state || strings.HasPrefix(r.State, state+",")
		})
	l.Extra = names
	return page{Title: "Workers of " + v.server.name(), Nav: "workers/", Parts: []part{
		{
			"",
			"filter",
			filter{Title: "Workers", Hint: "host, id, release, state", Query: l.Query, Sort: v.query.Get("sort"),
				States: choices(l.State, "ALIVE", inDoubt, "DECOMMISSIONED", "DEAD")},
		},
		listPart("workers", len(l.Rows), l),
	}}
}
