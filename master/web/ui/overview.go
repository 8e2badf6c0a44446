package ui

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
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
		{"problems", "note", v.problemsNote()},
		v.failingSchedules(func(*fsm.Schedule) bool { return true }),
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
		{"servers", "servers", v.runningServers()},
		{"workers", "some-workers", v.someWorkers()},
		{"completed-app", "completed", v.completed(v.read.Work(), "", newest)},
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
	Used            string // "53 % used"; empty if that is not known
	Bar             string
}

func (v *view) capacity() capacity {
	all, used := map[string]int{}, map[string]int{}
	loads, measured := map[string]float64{}, map[string]int{}
	for w := range v.state.Workers() {
		if w.State != fsm.WorkerAlive {
			continue
		}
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
			k.Used = fmt.Sprintf("%d %% used", layout.Percent(int64(really*1000), int64(all)*1000))
		}
		return k
	}
	really, known := v.measured().Cluster(v.state)
	memoryReally := unknown
	if known {
		memoryReally = mib(really.MemoryBytes)
	}
	t := v.read.WorkerTotals()
	c := capacity{t.GetCores() > 0, []kind{
		one("Cores", int(t.GetCoresUsed()), int(t.GetCores()), coresOf(really, known), layout.Count[int]),
		one("Memory", int(t.GetMemoryUsedMb()), int(t.GetMemoryMb()), memoryReally, layout.Memory),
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

// excerpt is a table of some applications or drivers.
type excerpt struct {
	table
	Root                  string
	All, Running, Pending int
}

func (v *view) runningApps() excerpt {
	var all []*fsm.App
	for a := range v.state.Apps() {
		if _, isServer := v.read.ServerOf(a); !isServer && (a.Cores > 0 || a.State == fsm.AppRunning) {
			all = append(all, a)
		}
	}
	rows := v.appRows(all[max(0, len(all)-newest):])
	omit := []string{"submitted"}
	if !slices.ContainsFunc(rows, func(r *appRow) bool { return r.Condition() != r.State }) {
		omit = append(omit, "state")
	}
	columns := append(without(v.appColumns(rows), omit...), column[appRow]{Title: "UI", Class: "p2 w",
		Cell: func(r *appRow) cell { return v.uiCell(r.record) }})
	return excerpt{table: tableOf(rows, columns, func(r *appRow) string { return r.ID }), Root: v.Root, All: len(all)}
}

// uiCell links to the Spark UI of an application, which may be nil.
func (v *view) uiCell(a *fsm.App) cell {
	if a != nil {
		if ui := v.appUI(a); ui.URL != "" {
			return linkCell(ui, "")
		}
	}
	return cell{}
}

func (v *view) runningDrivers() excerpt {
	var all []*fsm.Driver
	for w := range v.state.Workers() { // not all drivers: very many may be pending
		all = slices.AppendSeq(all, v.state.DriversOn(w.ID))
	}
	all = slices.DeleteFunc(all, func(d *fsm.Driver) bool { return d.Workload() == fsm.WorkloadServer })
	counts := v.read.WorkCounts()
	slices.SortFunc(all, func(a, b *fsm.Driver) int { return cmp.Compare(a.Started, b.Started) })
	rows := v.driverRows(all[max(0, len(all)-newest):])
	return excerpt{Root: v.Root, All: counts.Drivers, Running: len(all), Pending: counts.PendingDrivers,
		table: tableOf(rows, without(v.driverColumns(rows), "submitted"), func(r *driverRow) string { return r.ID })}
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
	t := v.read.WorkerTotals()
	var parts []string
	for i, n := range []int32{t.GetAlive(), t.GetDecommissioned(), t.GetDead(), t.GetUnknown()} {
		if n > 0 {
			parts = append(parts, layout.Count(int(n))+" "+views.WorkerStates[i])
		}
	}
	out.Counts = strings.Join(parts, ", ")
	if v.state.RemovalPause().Until > v.Now {
		out.Counts += ". Many workers failed at once: their removal is paused"
	}
	for _, w := range v.workersByName() {
		class, problem := v.workerClass(w)
		if out.All > allWorkers {
			out.Map = append(out.Map, class)
		}
		if out.All <= allWorkers || problem && len(out.Rows) < allWorkers {
			out.Rows = append(out.Rows, v.workerRow(w, nil))
		}
	}
	return out
}

// workerClass returns the CSS class of a worker in the map, and whether workerProblem has a text for it.
func (v *view) workerClass(w *fsm.Worker) (class string, problem bool) {
	coresUsed, _ := v.workerUse(w)
	class = layout.Bar(w.CoresUsed, w.Cores, coresUsed)
	switch {
	case w.State == fsm.WorkerDead:
		return "x", true
	case w.State == fsm.WorkerDecommissioned:
		return class + " d", true
	case v.read.Health(w) != nil || v.diskNearlyFull(w.ID):
		return "q", true
	}
	return class, false
}

// endedRow is an application or driver that has ended.
type endedRow struct {
	Link
	User                       Link
	Kind, State, Ended, Lasted string
	Why                        []Link
	// Times counts the equal failures for which the row stands. It describes the latest.
	Times int
}

type endedList struct {
	All  []Link // the pages with more of them that the user may open
	Rows []*endedRow
}

// completed returns what has ended last of some work, and as many earlier failures. user is empty for the
// work of all users.
func (v *view) completed(w views.Work, user string, most int) endedList {
	var out endedList
	for _, list := range []Link{{"apps/", "All applications"}, {"drivers/", "All drivers"}} {
		if !access.MayOpen(v.ctx, "/"+list.URL) {
			continue
		}
		if list.URL = v.Root + list.URL + "?state=" + ended; user != "" {
			list.URL += "&q=" + url.QueryEscape(user)
		}
		out.All = append(out.All, list)
	}
	for _, job := range v.read.LastCompleted(w, most) {
		var r *endedRow
		if job.Driver != nil {
			r = v.endedDriver(job.Driver)
		} else {
			r = v.endedApp(job.App)
		}
		r.Ended = layout.Clock(job.Ended, v.Now)
		if i := slices.IndexFunc(out.Rows, r.repeats); i >= 0 {
			out.Rows[i].Times++
		} else if len(out.Rows) < 2*most {
			r.Times = 1
			out.Rows = append(out.Rows, r)
		}
	}
	return out
}

// repeats reports whether two rows show the same failure of the same work.
func (r *endedRow) repeats(other *endedRow) bool {
	failed := r.State == fsm.DriverFailed.String() || r.State == fsm.DriverError.String()
	sameWork := r.Text == other.Text && r.Kind == other.Kind && r.User == other.User
	return failed && sameWork && r.State == other.State &&
		slices.EqualFunc(r.Why, other.Why, func(a, b Link) bool { return a.Text == b.Text })
}

func (v *view) endedApp(a *fsm.App) *endedRow {
	item := v.read.AppItem(a)
	return &endedRow{Link: v.applicationLink(a), Kind: item.Kind, User: v.userLink(item.User), State: a.State.String(),
		Lasted: layout.Lasted(a.Ended - a.Submitted),
		Why:    append(endedWhy(firstSentence(v.app(a).Message), a.EndedBy), v.lastFailure(a)...)}
}

func (v *view) endedDriver(d *fsm.Driver) *endedRow {
	item := v.read.DriverItem(d)
	r := &endedRow{Link: v.driverLink(d), Kind: item.Kind, User: v.userLink(item.User), State: d.State.String(),
		Why: endedWhy(firstSentence(v.driver(d).Exception), d.KilledBy)}
	if d.Started != 0 {
		r.Lasted = layout.Lasted(d.Ended - d.Started)
	}
	if d.State == fsm.DriverFailed && v.read.MayReadDriver(d) {
		r.Why = append(r.Why, Link{Text: " "}, Link{r.Link.URL + "#tail", "Last lines"})
	}
	return r
}

// endedWhy says why something ended, and who asked for it.
func endedWhy(message string, by *history.Origin) []Link {
	who := asked(by)
	switch {
	case who == "" && message == "":
		return nil
	case who == "":
		return words(sentence(message))
	case message == "" || message == "killed by "+by.Who():
		return words(sentence("killed " + who))
	}
	return words(sentence(message) + " " + sentence("the kill was requested "+who))
}

// lastFailure links to the end of the last executor that failed, if the application did.
func (v *view) lastFailure(a *fsm.App) []Link {
	if a.State != fsm.AppFailed {
		return nil
	}
	for _, e := range slices.Backward(v.read.Executors(a)) {
		if failed(e) {
			return stderr(v.executorLogs(e))
		}
	}
	return nil
}

// stderr links to the end of a log within a sentence.
func stderr(logs []Link) []Link {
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
			r.Problem = cmp.Or(r.Problem, "No response from "+m.Raft+".")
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
