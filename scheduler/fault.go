package scheduler

import (
	"fmt"
	"maps"
	"runtime/debug"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// Fault is a record over which Plan panicked: an application, a driver or a worker. The scheduler
// skips it and places everything else.
type Fault struct {
	AppID, DriverID, WorkerID string // one of them is set
	Panic                     string
	Stack                     string
}

// Record names the record for a person to read.
func (f *Fault) Record() string {
	switch {
	case f.AppID != "":
		return "application " + f.AppID
	case f.DriverID != "":
		return "driver " + f.DriverID
	}
	return "worker " + f.WorkerID
}

// Reason says why the record waits, for a person to read.
func (f *Fault) Reason() string {
	return fmt.Sprintf("skipped, because the scheduler panics over it (%s): kill it, and report the defect with what "+
		"the leader's log says", f.Panic)
}

const (
	// maxFaults bounds how often a pass begins again.
	maxFaults = 64
	// panicsPerWorker is the number of records that may cause a panic together with one worker
	// before the worker itself counts as the cause.
	panicsPerWorker = 3
)

// skipped is what a pass leaves out.
type skipped struct {
	records map[string]bool // ids of applications and drivers
	workers map[string]bool
	// oneByOne: what waits is not looked at by kinds, which does not tell over which record a pass
	// panics.
	oneByOne bool
}

func (a skipped) with(f Fault) skipped {
	out := skipped{records: maps.Clone(a.records), workers: maps.Clone(a.workers), oneByOne: a.oneByOne}
	if out.records == nil {
		out.records, out.workers = map[string]bool{}, map[string]bool{}
	}
	if f.WorkerID != "" {
		out.workers[f.WorkerID] = true
	} else {
		out.records[f.AppID+f.DriverID] = true
	}
	return out
}

// planWithout plans again after a panic, until it succeeds without what is at fault.
func planWithout(s *fsm.State, set Settings, in Input, p *panicked) (result Outcome) {
	var faults []Fault
	var out skipped
	blamed := map[string][]Fault{} // by the worker that was looked at
	for ; p != nil; result, p = attempt(s, set, in, out) {
		f := Fault{AppID: p.app, DriverID: p.driver, Panic: p.text, Stack: p.stack}
		atWorker := blamed[p.worker]
		switch record := p.app + p.driver; {
		case record+p.worker == "" && !out.oneByOne:
			out.oneByOne = true
			continue
		case record+p.worker == "", len(faults) == maxFaults: // there is nothing that could be left out
			return Outcome{Faults: append(faults, f)}
		case p.worker == "":
		case record == "", len(atWorker) == panicsPerWorker-1, placedElsewhere(s, set, in, out, p):
			f.AppID, f.DriverID, f.WorkerID = "", "", p.worker
			for _, wrong := range atWorker {
				delete(out.records, wrong.AppID+wrong.DriverID)
			}
			faults = slices.DeleteFunc(faults, func(f Fault) bool { return slices.Contains(atWorker, f) })
			delete(blamed, p.worker)
		default:
			blamed[p.worker] = append(atWorker, f)
		}
		faults, out = append(faults, f), out.with(f)
	}
	result.Faults = faults
	return result
}

// placedElsewhere reports whether the record is placed once the worker is left out: then the worker
// is at fault.
func placedElsewhere(s *fsm.State, set Settings, in Input, out skipped, p *panicked) bool {
	result, _ := attempt(s, set, in, out.with(Fault{WorkerID: p.worker}))
	a, live := s.App(p.app)
	ofApp := func(e fsm.ExecutorPlacement) bool { return live && e.AppSeq == a.Seq }
	ofDriver := func(d fsm.DriverPlacement) bool { return d.DriverID == p.driver }
	return slices.ContainsFunc(result.Plan.Executors, ofApp) || slices.ContainsFunc(result.Plan.Drivers, ofDriver)
}

// panicked describes what a pass was working on.
type panicked struct {
	app, driver, worker string // ids; empty: none
	text, stack         string
}

// attempt makes one pass. Of one that panics the result is what was placed before.
func attempt(s *fsm.State, set Settings, in Input, out skipped) (result Outcome, bad *panicked) {
	p := pass{state: s, settings: set, in: in, skip: out}
	defer func() {
		r := recover()
		if r == nil {
			return
		}
		result, bad = p.out, &panicked{text: fmt.Sprint(r), stack: string(debug.Stack())}
		if p.app != nil {
			bad.app = p.app.ID
		}
		if p.driver != nil {
			bad.driver = p.driver.ID
		}
		if p.view != nil && p.view.current != nil {
			bad.worker = p.view.current.ID
		}
	}()
	p.run()
	return p.out, nil
}
