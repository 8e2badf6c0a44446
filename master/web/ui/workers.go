package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/units"
)

// workerRow is a worker in a table.
type workerRow struct {
	views.Worker
	Link Link
	Why  string // see workerProblem

	CoresBar, MemoryBar string
	DiskFree            int64    // bytes; -1 if it is not known
	Extra               []string // "3 of 8", in the order of the list's Extra
}

// Spark lists the worker's Spark versions.
func (r *workerRow) Spark() string { return workerReleases(r.Worker) }

// Disk is the free space of the work directory.
func (r *workerRow) Disk() string {
	if r.DiskFree < 0 {
		return ""
	}
	return layout.Size(r.DiskFree)
}

// Memory is the allocated and the total memory: "99 GiB of 124 GiB".
func (r *workerRow) Memory() string {
	return units.MiB(r.MemoryUsedMB) + " of " + units.MiB(r.MemoryMB)
}

func (v *view) workerRow(w *fsm.Worker, names []string) *workerRow {
	coresUsed, memoryUsed := v.workerUse(w)
	r := &workerRow{Worker: views.WorkerOf(v.read.Worker(w)), Link: v.link("worker/", "id", w.ID, v.workerName(w)),
		CoresBar:  layout.Bar(w.CoresUsed, w.Cores, coresUsed),
		MemoryBar: layout.Bar(w.MemoryUsedMB, w.MemoryMB, memoryUsed)}
	r.DiskFree = -1
	if u := v.measured().Worker(w.ID); u != nil && u.Disk != nil && w.State != fsm.WorkerDead {
		r.DiskFree = u.Disk.Free
	}
	for _, name := range names {
		text := ""
		if all := len(w.Resources[name]); all > 0 {
			text = fmt.Sprintf("%d of %d", len(w.ResourcesUsed[name]), all)
		}
		r.Extra = append(r.Extra, text)
	}
	r.Why = v.workerProblem(r.Worker)
	return r
}

// workerProblem returns why a worker needs attention, or "".
func (v *view) workerProblem(w views.Worker) string {
	drained := w.State == fsm.WorkerDecommissioned.String()
	switch {
	case w.State == fsm.WorkerDead.String():
		return sentence(w.Reason)
	case w.Suspected != 0, w.Restarting != 0, w.DiskFull != 0, w.Broken != 0:
		return sentence(w.Problem) + " It gets no new work."
	case w.Quarantined != 0:
		return fmt.Sprintf("%s It gets no new work until %s.", sentence(cmp.Or(w.Problem, "it fails repeatedly")),
			layout.Clock(int64(w.Quarantined), v.Now))
	case drained && w.Executors+w.Drivers == 0 && w.ShuffleApps > 0:
		return "Draining: it still serves " + views.ShuffleFiles(w.ShuffleApps) + "."
	case drained && w.Executors+w.Drivers == 0:
		return "Drained and empty: it can be shut down."
	case drained:
		return "Draining: " + units.Plural(w.Executors, "executor") + " and " + units.Plural(w.Drivers, "driver") +
			" are still running."
	}
	if v.diskNearlyFull(w.ID) {
		return "The work directory's disk is full, so applications may fail here. Free up space, or drain the worker."
	}
	return ""
}

func (v *view) diskNearlyFull(workerID string) bool {
	u := v.measured().Worker(workerID)
	return u != nil && u.Disk != nil && u.Disk.Free < (diskspace.Space{Size: u.Disk.Total}).Reserve()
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

// workersByName returns all workers, sorted by the name that is shown.
func (v *view) workersByName() []*fsm.Worker {
	all := v.read.Workers()
	names := make(map[*fsm.Worker]string, len(all))
	for _, w := range all {
		names[w] = strings.ToLower(v.workerName(w))
	}
	slices.SortStableFunc(all, func(a, b *fsm.Worker) int { return cmp.Compare(names[a], names[b]) })
	return all
}

var workerColumns = []column[workerRow]{
	{Key: "worker", Title: "Worker", Compare: lower(func(r *workerRow) string { return r.Link.Text })},
	{Key: "state", Title: "State", Compare: by(func(r *workerRow) string { return r.Condition() })},
	{Key: "spark", Title: "Spark", Compare: by(func(r *workerRow) string { return r.Spark() })},
	{Key: "cores", Title: "Cores", Descending: true, Compare: by(func(r *workerRow) int32 { return r.CoresUsed })},
	{Key: "memory", Title: "Memory", Descending: true,
		Compare: by(func(r *workerRow) int32 { return r.MemoryUsedMB })},
	{Key: "executors", Title: "Executors", Descending: true,
		Compare: by(func(r *workerRow) int32 { return r.Executors })},
	{Key: "drivers", Title: "Drivers", Descending: true, Compare: by(func(r *workerRow) int32 { return r.Drivers })},
	{Key: "disk", Title: "Disk free", Compare: by(func(r *workerRow) int64 { return r.DiskFree })},
}

// unhealthy is the choice of suspected and quarantined workers. Bookmarks may have its former name, "in doubt".
const unhealthy = "unhealthy"

// workers is the page of all workers.
func workers(v *view) page {
	names := v.resourceNames()
	all := v.workersByName()
	var rows []*workerRow
	for _, w := range all[:v.rowsToBuild(len(all))] {
		rows = append(rows, v.workerRow(w, names))
	}
	l := newList(v, "worker", rows, workerColumns,
		func(r *workerRow) string { return r.Link.Text + " " + r.ID + " " + r.Condition() + " " + r.Spark() },
		func(r *workerRow, state string) bool {
			return r.State == state || (state == unhealthy || state == "in doubt") && r.Condition() != r.State
		})
	l.countUnbuilt(len(all))
	l.Extra = names
	return page{Title: "Workers of " + v.server.name(), Nav: "workers/", Parts: []part{
		{
			"",
			"filter",
			filter{Title: "Workers", Hint: "host, ID, version, state", Query: l.Query, Sort: v.query.Get("sort"),
				States: choices(l.State, "ALIVE", unhealthy, "DECOMMISSIONED", "DEAD")},
		},
		listPart("workers", len(l.Rows), l),
	}}
}
