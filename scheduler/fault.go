package scheduler

import (
	"fmt"
	"runtime/debug"

	"github.com/firesteel/firesteel/fsm"
)

// Fault is a record over which Plan panicked: an application or a driver. The scheduler skips it and
// places everything else. If neither ID is set, the panic was not about one record and nothing is placed.
type Fault struct {
	AppID, DriverID string
	// Deprecated: It is always empty.
	WorkerID string
	Panic    string
	Stack    string
}

// Record names the record for a person to read.
func (f *Fault) Record() string {
	switch {
	case f.AppID != "":
		return "application " + f.AppID
	case f.DriverID != "":
		return "driver " + f.DriverID
	}
	return "the cluster state"
}

// Reason says why the record waits, for a person to read.
func (f *Fault) Reason() string {
	return fmt.Sprintf("skipped, because the scheduler panics over it (%s): kill it, and report the defect with "+
		"the leader's log", f.Panic)
}

// maxFaults bounds how often a pass begins again.
const maxFaults = 64

// skipped is what a pass leaves out.
type skipped struct {
	records map[string]bool // ids of applications and drivers
	// oneByOne: what waits is not looked at by kinds, which does not tell over which record a pass
	// panics.
	oneByOne bool
}

// plan makes a pass. After a panic it begins again without the record that it was looking at. It also begins
// again once it knows on which worker capacity is kept.
func plan(s *fsm.State, set Settings, in Input) *pass {
	var faults []Fault
	var skip skipped
	var avoided string
	for {
		p := &pass{accounts: newAccounts(s, set, in.At), in: in, skip: skip, avoided: avoided}
		f := p.attempt()
		switch {
		case f == nil && avoided == "" && p.kept != nil && !p.out.Empty():
			avoided = p.kept.worker.ID
		case f == nil:
			p.out.Faults = faults
			return p
		case f.AppID+f.DriverID == "" && !skip.oneByOne:
			skip.oneByOne = true
		case f.AppID+f.DriverID == "" || len(faults) == maxFaults:
			return &pass{accounts: newAccounts(s, set, in.At), skip: skip, out: Outcome{Faults: append(faults, *f)}}
		default:
			faults = append(faults, *f)
			put(&skip.records, f.AppID+f.DriverID, true)
		}
	}
}

// attempt runs the pass, and returns what it panicked over.
func (p *pass) attempt() (f *Fault) {
	defer func() {
		r := recover()
		if r == nil {
			return
		}
		f = &Fault{Panic: fmt.Sprint(r), Stack: string(debug.Stack())}
		if p.current.app != nil {
			f.AppID = p.current.app.ID
		} else if p.current.driver != nil {
			f.DriverID = p.current.driver.ID
		}
	}()
	p.run()
	return nil
}
