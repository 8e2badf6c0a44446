package ui

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/scheduler"
)

// explanations returns why an application or a driver waits; empty if it lacks nothing.
func (v *view) explanations(id string) []views.Explanation {
	x, _ := v.read.Explain(v.ctx, id, nil)
	return x.Explanations
}

// reachWait is how long a page waits until workers have tried to connect to a driver. What they find
// later is shown when the page is brought up to date.
const reachWait = 50 * time.Millisecond

// explainApp is explanations for a live application. Workers try to connect to its driver, unless it
// has an executor.
func (v *view) explainApp(a *fsm.App) []views.Explanation {
	if a.Running > 0 {
		return v.explanations(a.ID)
	}
	ctx, cancel := context.WithTimeout(context.Background(), reachWait)
	defer cancel()
	x, _ := v.read.Explain(ctx, a.ID, v.server.cfg.Master.DriverReach)
	return x.Explanations
}

// why returns the reason of an explanation, which every interface shows, and details of the nearest worker.
func (v *view) why(x *views.Explanation) []Link {
	out := v.subject(sentence(x.Reason))
	switch x.Cause {
	case scheduler.WaitsForRoom.String(), scheduler.WorkersUnconfirmed.String():
		out = append(out, v.noRoom(x)...)
	case scheduler.TooLarge.String():
		out = append(out, v.tooLarge(x)...)
	case scheduler.DriverUnreachable.String():
		out = append(out, words(" "+sentence(x.Advice))...)
	}
	if x.Driver == "" {
		out = append(out, others(x.Same)...)
	}
	return out
}

// others returns how many other pending requests have the same needs.
func others(n int) []Link {
	if n == 0 {
		return nil
	}
	return words(" It competes with " + layout.Plural(n, "identical request") + ".")
}

// toDo returns the next step, unless why already includes it.
func (v *view) toDo(x *views.Explanation) []Link {
	if x.Cause == scheduler.TooLarge.String() || x.Cause == scheduler.DriverUnreachable.String() || x.Advice == "" {
		return nil
	}
	return append(words(" "), v.subject(sentence(x.Advice))...)
}

func words(text string) []Link { return []Link{{Text: text}} }

// noRoom names the nearest worker, what it lacks, and who has that.
func (v *view) noRoom(x *views.Explanation) []Link {
	if name, all := v.allTaken(x); name != "" {
		out := words(fmt.Sprintf(" All %s %s are allocated", layout.Count(all), name))
		if holder, n := v.largestHolder(name); n > 0 {
			out = append(out, Link{Text: ": "}, holder, Link{Text: " holds " + layout.Count(n) + " of them"})
		}
		return append(out, Link{Text: "."})
	}
	if len(x.Nearest) == 0 {
		return nil
	}
	near := &x.Nearest[0]
	lacks := amounts(near.Lacks)
	out := []Link{{Text: " The closest fit is "}, v.workerLink(near.WorkerID)}
	switch {
	case near.Obstacle != scheduler.NoObstacle:
		out = append(out, Link{Text: ", which is " + obstacle(near.Obstacle)})
		if lacks != "" {
			out = append(out, Link{Text: ", and lacks " + lacks})
		}
	case lacks == "":
		return append(out, Link{Text: ", which has enough free resources."})
	default:
		out = append(out, Link{Text: ", which lacks " + lacks})
	}
	out = append(out, Link{Text: "."})
	for i, h := range near.Holders[:min(2, len(near.Holders))] {
		join := " "
		if i > 0 {
			join = ", "
		}
		out = append(out, Link{Text: join}, v.holderLink(h), Link{Text: " holds " + amounts(h.Uses)})
		if i == min(2, len(near.Holders))-1 {
			out = append(out, Link{Text: " there."})
		}
	}
	return out
}

func obstacle(o scheduler.Obstacle) string {
	switch o {
	case scheduler.Suspect:
		return "unresponsive"
	case scheduler.Quarantined:
		return "quarantined after repeated failures"
	case scheduler.Drained:
		return "drained"
	case scheduler.Restarting:
		return "restarting"
	case scheduler.LowOnDisk:
		return "low on disk space"
	case scheduler.NoObstacle:
	}
	return o.String()
}

// holderLink links to the application or driver that holds resources for which another one waits.
func (v *view) holderLink(h scheduler.Holder) Link {
	if a, ok := v.read.FindApp(h.AppID); ok {
		return v.applicationLink(a)
	}
	if d, ok := v.read.FindDriver(h.DriverID); ok {
		return v.driverLink(d)
	}
	return Link{Text: cmp.Or(h.AppID, h.DriverID)}
}

// allTaken returns the custom resource that is needed and of which no ALIVE worker has anything
// left, with its amount in the cluster.
func (v *view) allTaken(x *views.Explanation) (name string, all int) {
	for _, r := range x.Needs.Resources {
		all, free := 0, 0
		for w := range v.state.Workers() {
			if w.State == fsm.WorkerAlive {
				all, free = all+len(w.Resources[r.Name]), free+w.ResourcesFree(r.Name)
			}
		}
		if free == 0 && all > 0 {
			return r.Name, all
		}
	}
	return "", 0
}

// largestHolder returns the application that has most of a custom resource, if the user may see it.
func (v *view) largestHolder(name string) (Link, int) {
	counts := map[string]int{}
	most := ""
	for w := range v.state.Workers() {
		if len(w.ResourcesUsed[name]) == 0 {
			continue
		}
		for e := range v.state.ExecutorsOn(w.ID) {
			counts[e.AppID] += len(e.Resources[name])
			if counts[e.AppID] > counts[most] || counts[e.AppID] == counts[most] && e.AppID < most {
				most = e.AppID
			}
		}
	}
	a, ok := v.read.FindApp(most)
	if !ok {
		return Link{}, 0
	}
	return v.applicationLink(a), counts[most]
}

// tooLarge says how much less must be asked for.
func (v *view) tooLarge(x *views.Explanation) []Link {
	if len(x.Nearest) == 0 {
		return nil
	}
	near := &x.Nearest[0]
	if amounts(near.LacksEmpty) == "" { // it is large enough, but drained
		return words(" " + sentence(x.Advice))
	}
	out := []Link{{Text: " Even if it were empty, "}, v.workerLink(near.WorkerID),
		{Text: " would lack " + amounts(near.LacksEmpty) + "."}}
	if runsTasks(x.Release) {
		return append(out, Link{Text: " Reduce --cores, --memory or --resource of clusterctl run."})
	}
	var settings []string
	kind := "executor"
	if x.Driver != "" {
		kind = "driver"
	}
	if near.LacksEmpty.Cores > 0 {
		settings = append(settings, "spark."+kind+".cores")
	}
	if near.LacksEmpty.MemoryMB > 0 {
		settings = append(settings, "spark."+kind+".memory")
	}
	for _, r := range near.LacksEmpty.Resources {
		settings = append(settings, "spark."+kind+".resource."+r.Name+".amount")
	}
	return append(out, Link{Text: " Reduce " + strings.Join(settings, ", ") + "."})
}

// amounts writes a capacity: 2 cores, 4 GiB, 1 gpu.
func amounts(c scheduler.Capacity) string {
	var parts []string
	if c.Cores > 0 {
		parts = append(parts, layout.Plural(c.Cores, "core"))
	}
	if c.MemoryMB > 0 {
		parts = append(parts, layout.Memory(c.MemoryMB))
	}
	if r := resources(c.Resources); r != "" {
		parts = append(parts, r)
	}
	return strings.Join(parts, ", ")
}

// paragraph is one of a note. Bold is its beginning.
type paragraph struct {
	Bold string
	Text []Link
}

// lacks says what an application has less of than it wants, and why.
func (v *view) lacks(a *fsm.App) (out []paragraph) {
	for _, x := range v.explainApp(a) {
		p := paragraph{Text: v.why(&x)}
		prof, _ := a.Profile(x.Profile)
		switch {
		case x.Cause == scheduler.DriverUnreachable.String():
			p.Bold = "Executors cannot connect to the driver."
		case x.Cause == scheduler.SetAside.String():
			p.Bold = "The scheduler skips it."
		case x.Missing > 0 && (prof == nil || prof.Live > 0):
			p.Bold = layout.Plural(x.Missing, "executor") + " pending."
		default:
			p.Bold = "No executors."
		}
		if x.Profile != 0 {
			p.Bold = fmt.Sprintf("Profile %d: %s", x.Profile, strings.ToLower(p.Bold[:1])+p.Bold[1:])
		}
		if x.Nowhere {
			p.Bold += " No worker can run it."
		}
		if x.Since > 0 {
			p.Text = append(p.Text, Link{Text: " Pending since " + layout.Clock(x.Since, v.Now) + "."})
		}
		p.Text = append(p.Text, v.toDo(&x)...)
		out = append(out, p)
	}
	return out
}
