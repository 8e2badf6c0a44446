package scheduler

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/units"
)

// Deadlock is running drivers that leave no capacity for the executors that they are waiting for.
type Deadlock struct {
	Drivers []*fsm.Driver // the youngest first
	// Stop are the drivers without which the others can complete.
	Stop []*fsm.Driver
}

// FindDeadlock returns the deadlock of a state, or nil. It goes only by what applications have requested, and leaves
// out those that could not run on an empty cluster either.
func FindDeadlock(s *fsm.State) *Deadlock { return isolated(s, findDeadlock) }

func findDeadlock(s *fsm.State) *Deadlock {
	b := newAccounts(s, Settings{}, Input{})
	unmet := b.unmetNeeds()
	if len(unmet) == 0 {
		return nil
	}
	without := func(stopped []*fsm.Driver) []*fsm.Driver {
		set := driverSet{accounts: &b, counted: lastingWorkers}
		for _, d := range stopped {
			set.remove(d)
		}
		return set.deadlocked(func(d *fsm.Driver) needs { return unmet[d] })
	}
	drivers := without(nil)
	if len(drivers) == 0 {
		return nil
	}
	slices.SortFunc(drivers, func(a, b *fsm.Driver) int { return cmp.Compare(b.Seq, a.Seq) })
	return &Deadlock{drivers, fewest(drivers, func(stopped []*fsm.Driver) bool { return len(without(stopped)) == 0 })}
}

// unmetNeeds returns the needs of the drivers whose applications have no executor, and no capacity for one beside all
// drivers. The non-heap memory of a driver may still be waived, see Waivers.
func (b *accounts) unmetNeeds() (unmet map[*fsm.Driver]needs) {
	blocked := map[needsKey]bool{}
	for a := range b.state.AppsWantingExecutors() {
		d, ok := b.state.DriverOf(a)
		if !ok || a.Cores > 0 || d.Waiting() {
			continue
		}
		n := b.needsOf(d, nil)
		key := n.key()
		if _, known := blocked[key]; !known {
			all := driverSet{accounts: b, counted: lastingWorkers}
			none := driverSet{accounts: b, counted: lastingWorkers, alone: true}
			blocked[key] = !all.meets(n) && none.meets(n)
		}
		if blocked[key] {
			put(&unmet, d, n)
		}
	}
	return unmet
}

// Reason describes the deadlock without naming anybody's work.
func (x *Deadlock) Reason() string {
	if len(x.Drivers) == 1 {
		return "deadlock: a driver holds the capacity that its own first executor needs"
	}
	return fmt.Sprintf("deadlock: %s are waiting for their first executors, and hold the capacity that these need",
		units.Plural(len(x.Drivers), "driver"))
}

// deadlockAdvice is the part of the advice that names nobody's work.
const deadlockAdvice = "add a worker or raise any limit in the way, or stop a driver and submit it again " +
	"later or with smaller executors"

// Advice says how to end the deadlock.
func (x *Deadlock) Advice() string {
	var commands []string
	for _, d := range x.Stop[:min(len(x.Stop), maxNamed)] {
		commands = append(commands, work{driver: d}.killCommand())
	}
	text := deadlockAdvice + ": " + strings.Join(commands, " && ")
	if more := len(x.Stop) - maxNamed; more > 0 {
		text += fmt.Sprintf(" (and %d more)", more)
	}
	return text
}

// isDeadlocked reports whether a request is the first executor of a deadlocked driver.
func (e *explainer) isDeadlocked(r *request) bool {
	if r.app == nil || r.app.DriverID == "" || r.app.Cores > 0 || e.deadlock() == nil {
		return false
	}
	return slices.ContainsFunc(e.deadlock().Drivers, func(d *fsm.Driver) bool { return d.ID == r.app.DriverID })
}

// describeDeadlock names only the request's own driver, since its reader may not be allowed to see the others.
func (e *explainer) describeDeadlock(r *request) string {
	reason := e.deadlock().Reason() + "; its executors need " + needsText(&r.Shape)
	for _, d := range e.deadlock().Stop {
		if d.ID == r.app.DriverID && len(e.deadlock().Drivers) > 1 {
			reason += "; to let the others run, stop it: " + work{driver: d}.killCommand()
		}
	}
	return reason
}

// isRefused reports whether a request is a driver that no worker with free capacity admits.
func (e *explainer) isRefused(r *request) bool {
	admits := func(w *fsm.Worker) bool { return Fits(w, r.Shape) && e.getsWork(w) && e.admits(r, w) }
	return r.needsAdmission() && !e.anyWorker(usable, &r.Shape, admits)
}

func (e *explainer) describeRefusal(r *request) string {
	a := e.admissionOf(r)
	executor := needsText(&a.needs.shapes[len(a.needs.shapes)-1])
	if a.horizon == 0 && r.driver.Workload() == fsm.WorkloadDetachedJob {
		return fmt.Sprintf("no room for a first executor: a task needs %s, which no worker or limit of its queue "+
			"leaves beside the %d MiB of the job's driver; request less for each task", executor, r.MemoryMB)
	}
	reason := "no room for a first executor: if it started now, drivers would hold the capacity that they need for " +
		"their executors; its own executors need " + executor
	if a.horizon == registeredWorkers {
		reason += "; it can run only with a worker that is drained, lost or unusable, see clusterctl worker list"
	}
	return reason
}
