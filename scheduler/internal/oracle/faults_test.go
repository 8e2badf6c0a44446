package oracle

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

type faultKind string

const (
	drained    faultKind = "drained"
	suspect    faultKind = "suspect"
	broken     faultKind = "broken" // nobody repairs a worker of a pool
	loan       faultKind = "loan"   // an executor borrows the free memory, until it exits
	driverLoan faultKind = "driver's loan"
)

// idleTimeout is the time after which the masters stop an idle Spark Connect server.
const idleTimeout = hour

// fault happens to one of the workers that are registered at its time.
type fault struct {
	kind              faultKind
	worker, at, lasts int
}

// injection is the progress of a fault.
type injection struct {
	begun bool
	end   fsm.Command // nil if there is nothing to undo
}

func (c *cluster) injectFaults() {
	before := c.index
	for i, f := range c.faults {
		x := &c.injected[i]
		if !x.begun && c.reached(f.at) {
			x.begun, x.end = true, c.inject(f)
		}
		if x.end != nil && c.reached(f.at+f.lasts) {
			c.note("the fault %q ends", f.kind)
			_ = c.try(x.end, nil) // its worker may have been stopped
			x.end = nil
		}
	}
	for _, e := range c.executors() {
		const lastTask = 20
		isDrained := e.State == fsm.ExecutorDecommissioned && !e.Preempting()
		if isDrained && c.reached(int(e.Changed/1000)+lastTask) {
			c.report(e, fsm.ExecutorKilled)
		}
	}
	for d := range c.state().Servers() { // elsewhere, the simulation retains them to show that they yield
		w, isPlaced := c.state().Worker(d.WorkerID)
		if isPlaced && w.Broken.Since != 0 && d.Idle() && c.reached(int(d.Server.IdleSince/1000)+idleTimeout) {
			c.endDriver(d.ID)
		}
	}
	if c.index != before {
		c.demandChanged = c.now
	}
}

// inject begins a fault, and returns the command that ends it.
func (c *cluster) inject(f fault) fsm.Command {
	workers := slices.DeleteFunc(slices.Collect(c.state().Workers()), func(w *fsm.Worker) bool {
		return w.State != fsm.WorkerAlive
	})
	if len(workers) == 0 {
		return nil
	}
	w := workers[f.worker%len(workers)]
	c.note("%s: %s", w.ID, f.kind)
	switch f.kind {
	case drained:
		c.apply(&fsm.DecommissionWorker{ID: w.ID, At: c.at()}, nil)
		return &fsm.RecommissionWorker{ID: w.ID}
	case suspect:
		c.apply(&fsm.SuspectWorker{ID: w.ID, Since: c.at(), At: c.at(), Reason: "silent"}, nil)
		return &fsm.SuspectWorker{ID: w.ID}
	case broken:
		c.apply(&fsm.SetInstallations{ID: w.ID, Releases: w.Releases, BrokenReleases: w.Releases, Reason: "no Java",
			At: c.at()}, nil)
		if w.Pool == "" {
			return &fsm.SetInstallations{ID: w.ID, Releases: w.Releases}
		}
	case loan:
		for e := range c.state().ExecutorsOn(w.ID) {
			c.lend(w, e.Borrower(), w.MemoryAvailableMB())
			break
		}
	case driverLoan:
		for d := range c.state().DriversOn(w.ID) {
			c.lend(w, fsm.Borrower{DriverID: d.ID}, min(w.MemoryAvailableMB(), 1024))
			return &fsm.SetLoans{Workers: []fsm.WorkerLoans{{WorkerID: w.ID}}}
		}
	}
	return nil
}

func (c *cluster) lend(w *fsm.Worker, to fsm.Borrower, mb int) {
	if mb > 0 {
		c.apply(&fsm.SetLoans{Workers: []fsm.WorkerLoans{
			{WorkerID: w.ID, Loans: []fsm.Loan{{Borrower: to, MemoryMB: mb}}}}}, nil)
	}
}
