package ui

import (
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// worker is the page of one worker.
func worker(v *view) page {
	id := v.query.Get("id")
	w, ok := v.state.Worker(id)
	if !ok {
		p := v.notFound("Worker "+id+" not found", id, "DEAD workers are removed from the list after a while. "+
			"A restarted worker has a new ID.", Link{v.Root + "workers/", "All workers"})
		p.Nav = "workers/"
		return p
	}
	t := objectHeader{List: "Workers", ListURL: v.Root + "workers/", Name: v.workerName(w)}
	if u := webURL(w.WebUIURL); u != "" && w.State != fsm.WorkerDead {
		if v.server.proxies {
			u = v.Root + "proxy/" + url.PathEscape(w.ID) + "/"
		}
		t.Links = append(t.Links, Link{u, "Worker UI"})
	}
	switch w.State {
	case fsm.WorkerAlive:
		t.Asks, t.Why = v.asks(v.drain(w))
	case fsm.WorkerDecommissioned:
		if w.Kind == fsm.WorkerFiresteel {
			t.Asks, t.Why = v.asks(v.undrain(w))
		}
	}
	executors := executorList{}
	for e := range v.state.ExecutorsOn(w.ID) {
		r := v.executorRow(e)
		r.State = executorCondition(e)
		if a, ok := v.state.App(e.AppID); ok {
			r.App, r.User = v.applicationLink(a), v.app(a).Principal()
		}
		executors.Rows = append(executors.Rows, r)
	}
	executors.All = len(executors.Rows)
	rows := v.driverRows(slices.Collect(v.state.DriversOn(w.ID)))
	columns := append(without(v.driverColumns(rows), "worker", "supervised", "submitted"),
		column[driverRow]{Title: "Logs", Class: "w", Cell: func(r *driverRow) cell {
			return cell{Special: &specialCell{Logs: v.driverLogs(r.record, r.Run, w.ID)}}
		}})
	drivers := excerpt{table: tableOf(rows, columns, nil), All: len(rows)}
	row := v.workerRow(w, nil)
	why := row.Why
	n := note{ID: "waits"}
	bold := ""
	if row.Suspected != 0 {
		bold = "Suspected since " + layout.Clock(int64(row.Suspected), v.Now) + "."
		if u := v.measured().Worker(w.ID); u != nil {
			why += " Last contact: " + layout.Clock(u.Measured, v.Now) + "."
		}
	}
	n.add(bold, why)
	if w.State == fsm.WorkerDead {
		n.Paragraphs = append(n.Paragraphs, v.afterDeath(w))
	}
	return page{Title: t.Name + ": worker of " + v.server.name(), Nav: "workers/", Parts: append([]part{
		{"thing", "thing", t}, {"waits", "note", n}, {"facts", "facts", v.workerFacts(w, row)},
		{"devices", "devices", v.devices(w)}, {"executors", "worker-executors", executors},
		{"drivers", "worker-drivers", drivers}, {"happened", "happened", v.happened(w.ID)},
	}, dialogs(t.Asks)...)}
}

// afterDeath says what became of a worker that is DEAD, and what to do.
func (v *view) afterDeath(w *fsm.Worker) paragraph {
	for other := range v.state.Workers() {
		if other.Host == w.Host && other.State != fsm.WorkerDead {
			return paragraph{
				"",
				[]Link{{Text: "Its host now runs another worker: "}, v.workerLink(other.ID), {Text: "."}},
			}
		}
	}
	return paragraph{
		"",
		words("Its executors and supervised drivers are rescheduled, and the masters retain their log tails. " +
			"To bring it back, restart the worker."),
	}
}

func (v *view) workerFacts(w *fsm.Worker, row *workerRow) []fact {
	since := int64(row.ConditionSince())
	facts := []fact{{Name: "State", State: row.Condition(), Text: "since " + layout.Clock(since, v.Now)},
		{Name: "Worker ID", Text: w.ID, Class: "id"}}
	if w.State != fsm.WorkerDead {
		coresUsed, memoryUsed := v.workerUse(w)
		have := fact{Name: "Cores", Text: fmt.Sprintf("%d of %d allocated", w.CoresUsed, w.Cores),
			Bar: layout.Bar(w.CoresUsed, w.Cores, coresUsed)}
		memory := fact{Name: "Memory",
			Text: layout.Memory(w.MemoryUsedMB) + " of " + layout.Memory(w.MemoryMB) + " allocated",
			Bar:  layout.Bar(w.MemoryUsedMB, w.MemoryMB, memoryUsed)}
		if borrowed := w.MemoryBorrowedMB(); borrowed > 0 {
			memory.Text += ", " + layout.Memory(borrowed) + " borrowed"
		}
		if coresUsed >= 0 {
			have.Text += ", " + cores(coresUsed) + " used"
			memory.Text += ", " + layout.Size(int64(memoryUsed*(1<<20))) + " used"
		}
		facts = append(facts, have, memory)
		if u := v.measured().Worker(w.ID); u != nil && u.Disk != nil {
			facts = append(facts, fact{Name: "Work directory disk",
				Text: layout.Size(u.Disk.Free) + " of " + layout.Size(u.Disk.Total) + " free",
				Bar:  layout.Bar(0, 1, float64(u.Disk.Total-u.Disk.Free)/float64(u.Disk.Total))})
		}
		facts = append(facts, v.diskConsumerFacts(w)...)
	}
	facts = append(facts, fact{Name: "Address", Text: config.HostPort(w.Host, w.Port), Class: "id"},
		fact{Name: "Spark", Text: row.Spark()})
	if len(row.Labels) > 0 {
		facts = append(facts, fact{Name: "Labels", Text: strings.Join(row.Labels, ", ")})
	}
	program := fact{Name: "Version", Text: "Firesteel " + w.Version}
	if w.Kind == fsm.WorkerJVM {
		program.Text = "Stock Spark worker"
	}
	facts = append(facts, program,
		fact{Name: "Registered", Text: layout.Clock(w.Registered, v.Now), Time: w.Registered})
	if cause, ok := agentRestarts[w.Agent.Start]; ok {
		text := layout.Clock(w.Agent.Started, v.Now) + ", " + cause
		if w.Agent.Detail != "" {
			text += ": " + w.Agent.Detail
		}
		facts = append(facts, fact{Name: "Agent restarted", Text: text})
	}
	return facts
}

var agentRestarts = map[fsm.AgentStart]string{
	fsm.AgentReloaded: "by a reload", fsm.AgentCrashed: "after a crash", fsm.AgentRolledBack: "after a failed reload",
}

// device is one address of a custom resource, such as a GPU, and who has it.
type device struct {
	Address, Bar, Detail string
	Load                 string // "88 % used"; empty if that is not known
	User                 Link
}

type deviceKind struct {
	Name    string
	Used    int
	Devices []device
}

func (v *view) devices(w *fsm.Worker) (kinds []deviceKind) {
	type key struct{ name, address string }
	users := map[key]device{}
	for e := range v.state.ExecutorsOn(w.ID) {
		a, ok := v.state.App(e.AppID)
		if !ok {
			continue
		}
		for name, all := range e.Resources {
			for _, address := range all {
				users[key{name, address}] = device{User: v.applicationLink(a),
					Detail: fmt.Sprintf("executor %d, %s", e.ID, v.read.AppItem(a).User)}
			}
		}
	}
	for d := range v.state.DriversOn(w.ID) {
		for name, all := range d.Resources {
			for _, address := range all {
				users[key{name, address}] = device{User: v.driverLink(d),
					Detail: strings.TrimSuffix("driver, "+v.read.DriverItem(d).User, ", ")}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(w.Resources)) {
		kind := deviceKind{Name: name, Used: len(w.ResourcesUsed[name])}
		for _, address := range w.Resources[name] {
			allocated := 1
			d, ok := users[key{name, address}]
			if !ok {
				d.Detail, allocated = "free", 0
			}
			load := gpuLoad(v.measured().Worker(w.ID), name, address)
			d.Address, d.Bar = address, layout.Bar(allocated, 1, load)
			if load >= 0 {
				d.Load = fmt.Sprintf("%d %% used", int(math.Round(load*100)))
			}
			kind.Devices = append(kind.Devices, d)
		}
		kinds = append(kinds, kind)
	}
	return kinds
}
