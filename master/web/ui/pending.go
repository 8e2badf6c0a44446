package ui

import (
	"cmp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/scheduler"
)

// waitRow is something that waits, and why.
type waitRow struct {
	Link
	User                  Link
	ID, Kind, Asks, Since string
	Why                   []Link
	Like                  int  // further drivers that wait for the same
	Nowhere               bool // only other workers help

	Profile int
}

type waitList struct {
	Root string
	Rows []*waitRow
	All  int
}

// waiting returns what waits, drivers that wait for the same as one row. Rows that no present
// worker could run come first.
func (v *view) waiting(most int) waitList {
	out := waitList{Root: v.Root}
	drivers := 0
	for _, w := range v.read.WaitKinds(nil) {
		r := &waitRow{Why: words(sentence(w.Reason)), Nowhere: w.Nowhere, Profile: w.Profile}
		if d, ok := v.state.Driver(w.Driver); w.Driver != "" && ok {
			drivers++
			v.waitingDriver(r, d)
		} else if a, ok := v.state.App(w.App); ok {
			item := v.read.AppItem(a)
			r.Link, r.ID, r.Since = v.applicationLink(a), a.ID, layout.Since(a.Submitted, v.Now)
			r.Kind, r.User = item.Kind, v.userLink(item.User)
			if p, ok := a.Profile(w.Profile); ok {
				r.Asks = asks(max(1, p.Cores), p.MemoryMB, p.Resources)
			}
		} else {
			continue
		}
		out.Rows = append(out.Rows, r)
	}
	for d := range v.state.FencedDrivers() {
		drivers++
		if len(out.Rows) < maxRows {
			r := &waitRow{}
			v.waitingDriver(r, d)
			out.Rows = append(out.Rows, r)
		}
	}
	out.All = len(out.Rows) + v.state.WaitingDriverCount() - drivers
	slices.SortStableFunc(out.Rows, func(a, b *waitRow) int { return cmp.Compare(order(a), order(b)) })
	out.Rows = out.Rows[:min(most, len(out.Rows))]
	for _, r := range out.Rows {
		v.explain(r)
	}
	return out
}

func (v *view) waitingDriver(r *waitRow, d *fsm.Driver) {
	item := v.read.DriverItem(d)
	r.Link, r.ID, r.Since = v.driverLink(d), d.ID, layout.Since(d.WaitingSince(), v.Now)
	r.Kind, r.User = item.Kind, v.userLink(item.User)
	r.Asks = requested(d)
}

// requested returns what the submitter of a driver has requested. The driver of a detached job is not the user's.
func requested(d *fsm.Driver) string {
	if d.Workload() == fsm.WorkloadDetachedJob {
		task := d.Requirements()[0]
		return asks(task.Cores, task.HeapMB+task.NonHeapMB, task.Resources) + " per task"
	}
	return asks(d.Cores, d.MemoryMB, d.Needs)
}

// explain adds to a row what is known of its reason besides.
func (v *view) explain(r *waitRow) {
	all := v.read.Diagnose(r.ID)
	i := slices.IndexFunc(all, func(x views.Explanation) bool { return x.Profile == r.Profile })
	if i < 0 {
		return
	}
	x := &all[i]
	r.Why, r.Nowhere = v.why(x), x.Nowhere
	if x.Since > 0 {
		r.Since = layout.Since(x.Since, v.Now)
	}
	if x.Missing > 0 {
		r.Asks = layout.Count(x.Missing) + " × " + r.Asks
	}
	if x.Driver != "" {
		r.Like = x.Same
	}
}

// order puts the rows first that no present worker could run.
func order(r *waitRow) int {
	if r.Nowhere {
		return 0
	}
	return 1
}

func asks(cores, memoryMB int, needs []fsm.ResourceAmount) string {
	text := layout.Plural(cores, "core") + ", " + layout.Memory(memoryMB)
	if r := resources(needs); r != "" {
		text += ", " + r
	}
	return text
}

// problemsNote reports unavailable voters, problems of the settings, and drivers that wait for each other.
func (v *view) problemsNote() note {
	n := note{ID: "problems"}
	if h := v.head(); h.Leader != "" && h.Missing != "" {
		title := "A master is unavailable."
		if strings.Contains(h.Missing, ",") {
			title = "Masters are unavailable."
		}
		if h.AtRisk {
			title += " If another one fails, nothing new can start."
		}
		n.add(title, "Check and restart "+h.Missing+`. If its host is lost, see "Replace a master" in the manual.`)
	}
	if problem := v.Cluster.SettingsProblem; problem != "" {
		n.add("Settings differ or are not in effect.", sentence(problem))
	}
	if deadlock := scheduler.FindDeadlock(v.state); deadlock != nil {
		advice := sentence(deadlock.Advice())
		for _, d := range deadlock.Stop {
			if _, isVisible := v.read.FindDriver(d.ID); !isVisible {
				advice = "Ask an operator to run clusterctl doctor."
			}
		}
		n.add(sentence(deadlock.Reason()), advice)
	}
	return n
}
