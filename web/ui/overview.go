package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/web"
	"github.com/firesteel/firesteel/web/layout"
)

// newest is how many rows the overview shows of each list, allWorkers how many workers it lists
// without leaving any out.
const newest, allWorkers = 10, 30

// overview answers in this order: how full the cluster is, what waits and why, what runs, where, and
// what has ended.
func overview(v *view) page {
	title := "Spark Master at " + v.server.cfg.Master.URL()
	if t := v.server.cfg.Settings.UITitle; t != "" {
		title = t
	}
	none := v.state.WorkerCount() == 0 && v.state.AppCount() == 0 && v.state.DriverCount() == 0
	trouble := v.trouble()
	return page{Title: title, Class: "over", Parts: []part{
		{"title", "title", !trouble.Show && (!none || v.Cluster.Leader == "")},
		{"trouble", "trouble", trouble},
		{"first", "first", first{v.Root, none && v.Cluster.Leader != "", v.masters(), v.Cluster.GossipKey}},
		{"url", "url", first{v.Root, !none, v.masters(), false}},
		{
			"",
			"columns",
			nil,
		}, {"capacity", "capacity", v.capacity()}, {"usage", "usage", v.timeline()}, {"", "end", nil},
		{"waiting", "waiting", v.waiting(newest)},
		{"running-app", "running-app", v.runningApps()},
		{"running-drivers", "running-drivers", v.runningDrivers()},
		{"workers", "some-workers", v.someWorkers()},
		{"completed-app", "completed", v.completed()},
	}}
}

// first is the overview of a cluster that has only masters.
type first struct {
	Root      string
	Show      bool
	Masters   string // spark:// URL of all of them
	GossipKey bool
}

// masters is the URL by which programs reach all masters.
func (v *view) masters() string {
	var hosts []string
	for _, m := range v.Cluster.Masters {
		if m.Spark != "" && m.Member {
			hosts = append(hosts, m.Spark)
		}
	}
	if hosts == nil {
		return v.server.cfg.Master.URL()
	}
	return "spark://" + strings.Join(hosts, ",")
}

// capacity is what the ALIVE workers have and have given.
type capacity struct {
	Show  bool
	Kinds []kind
}

type kind struct {
	Name, Free, All string
	Percent         int
	Used            string // "53 % really used"; empty if that is not known
	Bar             string
}

func (v *view) capacity() capacity {
	var cores, coresUsed, memory, memoryUsed int
	all, used := map[string]int{}, map[string]int{}
	loads, measured := map[string]float64{}, map[string]int{}
	for w := range v.state.Workers() {
		if w.State != fsm.WorkerAlive {
			continue
		}
		cores, coresUsed, memory, memoryUsed = cores+w.Cores, coresUsed+w.CoresUsed, memory+w.MemoryMB,
			memoryUsed+w.MemoryUsedMB
		for name := range w.Resources {
			all[name] += len(w.Resources[name])
			used[name] += len(w.ResourcesUsed[name])
			for _, address := range w.Resources[name] {
				if load := gpuLoad(v.measured().Worker(w.ID), name, address); load >= 0 {
					loads[name] += load
					measured[name]++
				}
			}
		}
	}
	one := func(name string, used, all int, really float64, text func(int) string) kind {
		k := kind{Name: name, Free: text(all - used), All: text(all), Percent: layout.Percent(int64(used), int64(all)),
			Bar: layout.Bar(used, all, really)}
		if really >= 0 {
			k.Used = fmt.Sprintf("%d %% really used", layout.Percent(int64(really*1000), int64(all)*1000))
		}
		return k
	}
	really, known := v.measured().Cluster(v.state)
	memoryReally := unknown
	if known {
		memoryReally = mib(really.MemoryBytes)
	}
	c := capacity{cores > 0, []kind{
		one("Cores", coresUsed, cores, coresOf(really, known), layout.Count[int]),
		one("Memory", memoryUsed, memory, memoryReally, layout.Memory),
	}}
	for _, name := range v.resourceNames() {
		if all[name] == 0 {
			continue
		}
		load := unknown
		if measured[name] == all[name] {
			load = loads[name]
		}
		c.Kinds = append(c.Kinds, one(name, used[name], all[name], load, layout.Count[int]))
	}
	return c
}

// waitRow is something that waits, and why.
type waitRow struct {
	Link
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
	for _, w := range v.waits().Waiting {
		r := &waitRow{Why: words(sentence(w.Reason)), Nowhere: w.Nowhere, Profile: w.Profile}
		if d, ok := v.state.Driver(w.Driver); w.Driver != "" && ok {
			drivers++
			v.waitingDriver(r, d)
		} else if a, ok := v.state.App(w.App); ok {
			r.Link, r.ID, r.Kind, r.Since = v.applicationLink(a), a.ID, "application", layout.Since(a.Submitted, v.Now)
			if p, ok := a.Profile(w.Profile); ok {
				r.Asks = asks(max(1, p.Cores), p.MemoryMB, p.Resources)
			}
		} else {
			continue
		}
		out.Rows = append(out.Rows, r)
	}
	for d := range v.state.HeldDrivers() {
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
	r.Link, r.ID, r.Kind, r.Since = v.driverLink(d), d.ID, "driver", layout.Since(d.WaitingSince(), v.Now)
	needs := d.Shape()
	r.Asks = asks(needs.Cores, needs.MemoryMB, needs.Resources)
}

// explain adds to a row what is known of its reason besides.
func (v *view) explain(r *waitRow) {
	all := v.explanations(r.ID)
	i := slices.IndexFunc(all, func(x web.Explanation) bool { return x.Profile == r.Profile })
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
	if r.Kind == "driver" {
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

type appList struct {
	Root string
	Rows []*appRow
	All  int
}

func (v *view) runningApps() appList {
	out := appList{Root: v.Root}
	all := []*fsm.App{}
	for a := range v.state.Apps() {
		if a.Cores > 0 || a.State == fsm.AppRunning {
			all = append(all, a)
		}
	}
	out.All = len(all)
	slices.Reverse(all)
	for _, a := range all[:min(newest, len(all))] {
		out.Rows = append(out.Rows, v.appRow(a))
	}
	return out
}

type driverList struct {
	Root      string
	Rows      []*driverRow
	Run, Wait int
	All       int
}

func (v *view) runningDrivers() driverList {
	out := driverList{Root: v.Root, All: v.state.DriverCount(), Wait: v.state.WaitingDriverCount()}
	out.Run = out.All - out.Wait
	all := []*fsm.Driver{}
	for w := range v.state.Workers() { // not all drivers: very many may wait
		for d := range v.state.DriversOn(w.ID) {
			all = append(all, d)
		}
	}
	slices.SortFunc(all, func(a, b *fsm.Driver) int { return cmp.Compare(b.Started, a.Started) })
	for _, d := range all[:min(newest, len(all))] {
		out.Rows = append(out.Rows, v.driverRow(d))
	}
	return out
}

type workerList struct {
	Root   string
	Show   bool
	Counts string // "994 ALIVE, 3 DEAD"
	All    int
	Map    []string // a class for each worker, if they are many
	Rows   []*workerRow
}

// someWorkers returns all workers, or of many those that need a look.
func (v *view) someWorkers() workerList {
	out := workerList{Root: v.Root, All: v.state.WorkerCount()}
	out.Show = out.All > 0
	counts := map[fsm.WorkerState]int{}
	rows := v.workerRows(nil)
	slices.SortStableFunc(rows, lower(func(r *workerRow) string { return r.Text }))
	for w := range v.state.Workers() {
		counts[w.State]++
	}
	var parts []string
	for _, state := range []fsm.WorkerState{fsm.WorkerAlive, fsm.WorkerDecommissioned, fsm.WorkerDead,
		fsm.WorkerUnknown} {
		if counts[state] > 0 {
			parts = append(parts, layout.Count(counts[state])+" "+state.String())
		}
	}
	out.Counts = strings.Join(parts, ", ")
	if out.All <= allWorkers {
		out.Rows = rows
		return out
	}
	for _, r := range rows {
		class := r.CoresBar
		switch {
		case r.State == "DEAD":
			class = "x"
		case r.State == "DECOMMISSIONED":
			class += " d"
		case r.Why != "":
			class = "q"
		}
		out.Map = append(out.Map, class)
		if r.Why != "" && len(out.Rows) < allWorkers {
			out.Rows = append(out.Rows, r)
		}
	}
	return out
}

// endedRow is an application or driver that has ended.
type endedRow struct {
	Link
	Kind, State, Ended, Lasted string
	Why                        []Link
	at                         int64
}

type endedList struct {
	Root string
	Rows []*endedRow
}

func (v *view) completed() endedList {
	out := endedList{Root: v.Root}
	why := map[*endedRow]func() []Link{} // of those that are shown
	for c := range v.state.CompletedApps() {
		a := c.App
		r := &endedRow{Link: v.applicationLink(a), Kind: "application", State: a.State.String(),
			Lasted: layout.Lasted(a.Ended - a.Submitted), at: a.Ended}
		why[r] = func() []Link { return append(endedWhy(a.Message, a.EndedBy), v.lastFailure(c)...) }
		out.Rows = append(out.Rows, r)
	}
	for d := range v.state.CompletedDrivers() {
		r := &endedRow{Link: v.driverLink(d), Kind: "driver", State: d.State.String(), at: d.Ended}
		if d.Started != 0 {
			r.Lasted = layout.Lasted(d.Ended - d.Started)
		}
		why[r] = func() []Link {
			text := endedWhy(d.Exception, d.KilledBy)
			if d.State == fsm.DriverFailed && d.WorkerID != "" {
				text = append(text, v.stderr(d.WorkerID, "driverId", runOf(d))...)
			}
			return text
		}
		out.Rows = append(out.Rows, r)
	}
	slices.SortStableFunc(out.Rows, func(a, b *endedRow) int { return cmp.Compare(b.at, a.at) })
	out.Rows = out.Rows[:min(newest, len(out.Rows))]
	for _, r := range out.Rows {
		r.Ended, r.Why = layout.Clock(r.at, v.Now), why[r]()
	}
	return out
}

// endedWhy says why something ended, and who asked for it.
func endedWhy(message string, by *history.Origin) []Link {
	who := asked(by)
	switch {
	case who == "" && message == "":
		return nil
	case who == "":
		return words(sentence(message))
	case message == "":
		return words(sentence(who))
	}
	return words(sentence(message) + " " + sentence(who))
}

// lastFailure links to the end of the last executor that failed, if the application did.
func (v *view) lastFailure(c *fsm.CompletedApp) []Link {
	if c.App.State != fsm.AppFailed {
		return nil
	}
	for _, e := range slices.Backward(c.Executors) {
		if failed(e) {
			return v.stderr(e.WorkerID, "appId", e.AppID, "executorId", strconv.Itoa(e.ID))
		}
	}
	return nil
}

// stderr links to the end of a log within a sentence.
func (v *view) stderr(workerID string, parameters ...string) []Link {
	logs := v.logs(workerID, parameters...)
	if logs == nil {
		return nil
	}
	return []Link{{Text: " "}, {logs[1].URL, "Last lines"}}
}

// electionMs is how long a cluster may be without a leader before the overview says what to do, in
// milliseconds. An election takes less.
const electionMs = 3000

// trouble is what a page says while no master leads.
type trouble struct {
	Root, This string
	Show       bool
	Need, All  int
	Problem    string
	Masters    []masterRow
}

type masterRow struct {
	ID, State, Heard, Problem string
	This                      bool
}

func (v *view) trouble() trouble {
	t := trouble{Root: v.Root, This: v.server.cfg.MasterID, Problem: sentence(v.Cluster.Problem)}
	t.Show = v.Cluster.Leader == "" && v.Now-v.server.lastLed.Load() > electionMs
	for _, m := range v.Cluster.Masters {
		if !m.Voter {
			continue
		}
		r := masterRow{ID: m.ID, State: "ALIVE", Problem: sentence(m.Problem), This: m.ID == t.This}
		if !m.Alive && !r.This {
			r.State = "DEAD"
			r.Problem = cmp.Or(r.Problem, "It does not answer at "+m.Raft+".")
			if m.LastSeen != 0 {
				r.Heard = layout.Clock(m.LastSeen, v.Now)
			}
		}
		t.Masters = append(t.Masters, r)
	}
	t.All = len(t.Masters)
	t.Need = t.All/2 + 1
	return t
}
