// Package progress checks that a master can do a leader's work: commit and apply entries, schedule,
// dispatch events, and reach workers. A leader that fails the check transfers the leadership to a
// master that passes it, and stays if there is none. A master that fails it does not seek the
// leadership. Readiness, status and metrics all report this one result.
package progress

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/raftnode"
)

const (
	interval = 200 * time.Millisecond
	// stallLimit is how long one step may take, not counting the wait for a processor.
	stallLimit = 2500 * time.Millisecond
	// overloadFactor bounds how much a lack of processor time extends stallLimit.
	overloadFactor = 20
	// descriptorChecks is the number of consecutive checks without a free descriptor that are a fault.
	descriptorChecks = 5
	// holdDown is how long a master that has stepped down remains unfit, even without a fault.
	holdDown = 10 * time.Second
	// stallMemory is how long a master reports that it has stepped down because of a stalled loop.
	stallMemory = 10 * time.Minute
	// lockoutTimeouts is for how many worker timeouts a master reports that it has stepped down because
	// workers could not connect. Each transfer restarts that timeout, so the last leader must outlast it.
	lockoutTimeouts = 2
)

// Deps is what a Checker needs. All fields are required.
type Deps struct {
	Log                *slog.Logger
	Node               *raftnode.Node
	Schedule, Dispatch *Loop
	Term               *Loop         // starts and stops the parts of a leader
	WorkerTimeout      time.Duration // after which a silent worker is lost
	Clock              func() error  // why this master's clock is wrong
	OutOfDescriptors   func() bool
	CPUWait            func() time.Duration

	// Ask returns another master's Report.
	Ask func(ctx context.Context, master string) (Report, error)
	// CallBack has another master send a request to this leader, and reports whether it arrived. The
	// result is inconclusive if, for example, that master knows no leader.
	CallBack func(ctx context.Context, master string) (arrived, conclusive bool)
	// Isolated reports whether this leader may be partitioned from the workers; false on a follower.
	Isolated func() bool
	// LockedOut reports whether workers respond to this leader but most cannot connect to it, and whether
	// any has connected in this term.
	LockedOut func() (lockedOut, everConnected bool)
	// SampleWorkers returns the IDs of up to n live workers. Every master must choose the same ones.
	SampleWorkers func(n int) []string
	// Reach returns how many of the workers respond to a master, which may be this one, in time.
	Reach func(ctx context.Context, master string, workers []string, timeout time.Duration) int
}

// Report is a master's own assessment as a successor.
type Report struct {
	Problem string // why it is unfit
	// Recovered is the cause for which it has recently stepped down, if it passes the check again.
	Recovered Cause
}

// stepDown is a leadership transfer because of a fault.
type stepDown struct {
	*Fault
	at time.Time
}

// Checker is the progress check of one master.
type Checker struct {
	deps Deps

	local       atomic.Pointer[Fault] // the result of the last sample
	suspect     atomic.Pointer[Fault] // a fault that is about to be confirmed
	cutOff      atomic.Pointer[Fault] // Workers, Sessions or Inbound, while another master may do better
	steppedDown atomic.Pointer[stepDown]
	transfers   atomic.Uint64

	// The term in which a majority cannot call this leader (0: none), and the last in which one could.
	unreachableIn, reachedIn atomic.Uint64

	// Only sample uses these.
	commit, apply, dispatch, schedule, term stepTimer
	withoutDescriptors                      int
	cpuWait                                 time.Duration // at the last sample; 0 if it was not read
}

// New returns a Checker. Run starts it.
func New(d Deps) *Checker { return &Checker{deps: d} }

// Run checks this master until ctx ends.
func (c *Checker) Run(ctx context.Context) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { c.superviseLeader(ctx) })
	tasks.Go(func() { c.watchInbound(ctx) })
	for delay.For(ctx, interval) {
		f := c.sample()
		switch before := c.local.Swap(f); {
		case f != nil && (before == nil || before.Cause != f.Cause):
			c.deps.Log.Warn("progress check failed", "cause", f.Cause, "error", f)
		case f == nil && before != nil:
			c.deps.Log.Info("progress check passed again", "cause", before.Cause)
		}
	}
}

// sample returns the most basic fault of this process, or nil. A sample counts for at most one
// interval, so a process that was stopped or starved is not taken for hung.
func (c *Checker) sample() *Fault {
	s, waitedBefore := c.deps.Node.Stats(), c.cpuWait
	c.cpuWait = 0
	elapsed := sync.OnceValue(func() time.Duration {
		c.cpuWait = c.deps.CPUWait()
		return min(max(interval-(c.cpuWait-waitedBefore), interval/overloadFactor), interval)
	})
	var uncommitted uint64
	if c.deps.Node.IsLeader() && s.Last > s.Commit {
		uncommitted = s.Commit + 1
	}
	commit, apply := c.commit.observe(uncommitted, elapsed), c.apply.observe(s.Applying, elapsed)
	dispatch := c.dispatch.observe(c.deps.Dispatch.step(), elapsed)
	schedule := c.schedule.observe(c.deps.Schedule.step(), elapsed)
	term := c.term.observe(c.deps.Term.step(), elapsed)
	if c.withoutDescriptors++; !c.deps.OutOfDescriptors() {
		c.withoutDescriptors = 0
	}
	switch {
	case c.withoutDescriptors > 0:
		c.suspect.Store(c.newFault(Descriptors))
	case apply >= stallLimit/4:
		c.suspect.Store(c.newFault(Apply))
	default:
		c.suspect.Store(nil)
	}
	switch {
	case s.Stalled:
		return c.newFault(Disk)
	case s.NoProgress != "":
		return &Fault{Cause: Commit, Detail: s.NoProgress}
	case c.withoutDescriptors >= descriptorChecks:
		return c.newFault(Descriptors)
	case s.LosesLargePackets:
		return c.newFault(MTU)
	case apply >= stallLimit:
		return c.newFault(Apply)
	case commit >= stallLimit:
		return c.newFault(Commit)
	case dispatch >= stallLimit:
		return c.newFault(Dispatch)
	case schedule >= stallLimit:
		return c.newFault(Schedule)
	case term >= stallLimit:
		return c.newFault(Term)
	}
	return nil
}

// Fault returns why this master fails the check, or nil.
func (c *Checker) Fault() *Fault {
	if err := c.deps.Clock(); err != nil {
		return &Fault{Cause: Clock, Detail: err.Error()}
	}
	if f := c.local.Load(); f != nil {
		return f
	}
	return c.cutOff.Load()
}

// Problem returns the text of Fault, or "".
func (c *Checker) Problem() string {
	if f := c.Fault(); f != nil {
		return f.Detail
	}
	return ""
}

// Unfit returns why this master should not become the leader, or nil. It leaves out the disk and
// commits, of which raftnode has more recent knowledge.
func (c *Checker) Unfit() error {
	if f := c.Fault(); f != nil && f.Cause != Disk && f.Cause != Commit {
		return f
	}
	if s := c.steppedDown.Load(); s != nil && time.Since(s.at) < holdDown {
		return fmt.Errorf("stepped down less than %s ago: %w", holdDown, s.Fault)
	}
	return nil
}

// Report returns this master's assessment for a leader that needs a successor.
func (c *Checker) Report() (r Report) {
	if err := c.Unfit(); err != nil {
		r.Problem = err.Error()
	} else if f := c.suspect.Load(); f != nil { // the leader may notice a common fault first
		r.Problem = f.Detail
	}
	s := c.steppedDown.Load()
	if s == nil || s.Cause == Workers || c.Fault() != nil {
		return r
	}
	memory := stallMemory
	switch s.Cause {
	case Sessions, Inbound:
		memory = lockoutTimeouts * max(c.deps.WorkerTimeout, time.Minute)
	case Descriptors:
		memory = holdDown // a successor runs out as soon as the workers connect, or not at all
	}
	if time.Since(s.at) < memory {
		r.Recovered = s.Cause
	}
	return r
}

// Transfers returns how often this master has transferred the leadership because of a fault.
func (c *Checker) Transfers() uint64 { return c.transfers.Load() }
