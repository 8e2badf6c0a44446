package progress

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/raftnode"
)

const (
	sampleSize = 9
	// starvedSurveys is how many consecutive surveys must agree if the leader waited for a CPU during the last.
	starvedSurveys = 3

	// The timeouts of a survey's probes. The leader gets more time than the masters that may replace it.
	firstProbe = 200 * time.Millisecond
	peerProbe  = 600 * time.Millisecond
	lastProbe  = time.Second

	askTimeout      = time.Second
	transferTimeout = 3 * time.Second
	retryInterval   = time.Second
	// maxRetryInterval bounds the pause after failed transfers, each of which delays commands.
	maxRetryInterval = 30 * time.Second
	// loadPatience is how long a loop must be stalled if the workload is the probable cause.
	loadPatience = time.Minute
	// inheritedMemory is how long a leader must pass the check for its next fault to count as new.
	inheritedMemory = time.Minute
)

var errNoSuccessor = errors.New("no other voter does better")

// candidate is another voter that has responded.
type candidate struct {
	Report
	id      string
	reached int // workers of the sample
}

// tenure is what a leader remembers during one term.
type tenure struct {
	term     uint64
	passedAt time.Time // when it last passed the check
	failedAt time.Time // when it last failed the check
	// inherited is a fault that has moved here with the leadership, and would move on with it.
	inherited Cause
	retry     time.Duration // the pause after the last failed transfer
	// lostSurveys counts the consecutive surveys in which another master has reached more workers.
	lostSurveys int
}

// superviseLeader replaces this master whenever it leads and another one does better.
func (c *Checker) superviseLeader(ctx context.Context) {
	var t tenure
	for pause := interval; delay.For(ctx, pause); {
		if term := c.deps.Node.Term(); term != t.term {
			t = tenure{term: term, passedAt: time.Now()}
		}
		f, leads := c.local.Load(), c.deps.Node.IsLeader()
		if f == nil {
			t.passedAt = time.Now()
		} else {
			t.failedAt = time.Now()
		}
		if time.Since(t.failedAt) >= inheritedMemory {
			t.inherited = ""
		}
		var successors []candidate
		switch {
		case leads && f != nil && f.Cause == MTU:
			successors = c.unaskedSuccessors()
		case leads && f != nil && f.Cause.needsTransfer():
			successors = c.successors(ctx, f.Cause, &t)
		case leads && f == nil && c.unreachableIn.Load() == t.term:
			f, successors = c.newFault(Inbound), c.inboundSuccessors(ctx, t.term)
			c.setCutOff(f, successors)
		case leads && f == nil && c.lockedOut():
			f, successors = c.newFault(Sessions), c.lockoutSuccessors(ctx)
			c.setCutOff(f, successors)
		case leads && f == nil && c.deps.Isolated():
			f, successors = c.newFault(Workers), c.partitionSuccessors(ctx, &t)
			c.setCutOff(f, successors)
		default:
			if c.deps.Node.LeaderID() != "" { // a former leader has its fault until a successor reaches it
				c.cutOff.Store(nil)
			}
			pause, t.retry, t.lostSurveys = interval, 0, 0
			continue
		}
		pause = retryInterval
		if !c.persists(f.Cause) {
			continue
		}
		if err := c.transfer(ctx, t.term, f, successors); err == nil || errors.Is(err, errNoSuccessor) {
			continue
		}
		// A transfer needs raft's main loop and a connection, which these faults can take away.
		if t.retry > 0 && (f.Cause == Apply || f.Cause == Descriptors) && c.deps.Node.Resign(t.term) {
			c.recordStepDown(f, "")
		}
		t.retry = min(max(2*t.retry, interval), maxRetryInterval)
		pause = t.retry
	}
}

// persists reports whether this master still has a fault. The last sample is not enough: if a fault
// of all masters has just ended, a follower may have noticed that first.
func (c *Checker) persists(cause Cause) bool {
	switch f := c.Fault(); {
	case f == nil || f.Cause != cause:
		return false
	case cause == Descriptors:
		return c.deps.OutOfDescriptors()
	case cause == Sessions:
		return c.lockedOut()
	case cause == Inbound:
		return c.unreachableIn.Load() != 0
	case cause == Apply:
		return c.deps.Node.Stats().Applying != 0
	}
	return true
}

func (c *Checker) lockedOut() bool {
	lockedOut, _ := c.deps.LockedOut()
	return lockedOut
}

// setCutOff records a fault between this leader and other hosts. Without a successor it is not this
// master's fault, and must not make it unready.
func (c *Checker) setCutOff(f *Fault, successors []candidate) {
	if len(successors) == 0 {
		f = nil
	}
	c.cutOff.Store(f)
}

// lockoutSuccessors returns the candidates to replace a leader that workers cannot connect to.
func (c *Checker) lockoutSuccessors(ctx context.Context) []candidate {
	_, everConnected := c.deps.LockedOut()
	return untriedFirst(reaching(c.candidates(ctx, c.deps.SampleWorkers(sampleSize)), 1), Sessions, everConnected)
}

// inboundSuccessors returns the candidates to replace a leader that masters cannot connect to.
func (c *Checker) inboundSuccessors(ctx context.Context, term uint64) []candidate {
	return untriedFirst(c.candidates(ctx, c.deps.SampleWorkers(sampleSize)), Inbound, c.reachedIn.Load() == term)
}

// unaskedSuccessors returns the other voters, for a leader whose requests do not reach them. A transfer
// needs only small packets, and an unfit voter rejects it.
func (c *Checker) unaskedSuccessors() (all []candidate) {
	for _, s := range c.otherVoters() {
		all = append(all, candidate{id: s.ID})
	}
	return all
}

// untriedFirst selects candidates for a fault that only a leader can detect, so each master is
// tried once. If connections have worked in this term, the fault is new, and masters that were
// tried earlier come last.
func untriedFirst(all []candidate, cause Cause, everConnected bool) []candidate {
	var untried, tried []candidate
	for _, o := range all {
		if o.Recovered != cause {
			untried = append(untried, o)
		} else if everConnected {
			tried = append(tried, o)
		}
	}
	return append(untried, tried...)
}

// successors returns the candidates to replace a leader that has a fault of its own.
func (c *Checker) successors(ctx context.Context, cause Cause, t *tenure) []candidate {
	workers := c.deps.SampleWorkers(sampleSize)
	all := c.candidates(ctx, workers)
	if slices.ContainsFunc(all, func(o candidate) bool { return o.Recovered == cause }) {
		t.inherited = cause
	}
	if t.inherited == cause && (cause == Descriptors || time.Since(t.passedAt) < loadPatience) {
		return nil
	}
	if len(workers) == 0 || c.deps.Isolated() && len(all) > 0 && all[0].reached == 0 {
		return all // no master reaches a worker
	}
	return reaching(all, 1)
}

// partitionSuccessors returns the candidates to replace a leader that does not reach its workers. One
// survey of a starved leader proves nothing. Such a leader must not stay indefinitely, however, because
// it would remove workers that the other masters reach.
func (c *Checker) partitionSuccessors(ctx context.Context, t *tenure) []candidate {
	better, starved := c.survey(ctx)
	if len(better) == 0 {
		t.lostSurveys = 0
		return nil
	}
	t.lostSurveys++
	if starved && t.lostSurveys < starvedSurveys {
		c.deps.Log.Warn("worker probes failed during CPU starvation, retrying", "attempt", t.lostSurveys)
		return nil
	}
	return better
}

// survey returns the masters that reach most of a sample of the workers, and more than this one does both
// before and after them. So workers that have paused or failed cause no election, and the leadership does not move
// back and forth. starved reports whether this process was short of CPU time during its last probes.
func (c *Checker) survey(ctx context.Context) (better []candidate, starved bool) {
	own, workers := c.deps.Node.ID(), c.deps.SampleWorkers(sampleSize)
	if len(workers) == 0 || len(c.otherVoters()) == 0 {
		return nil, false
	}
	reached := c.deps.Reach(ctx, own, workers, firstProbe)
	if reached == len(workers) {
		return nil, false
	}
	better = reaching(c.candidates(ctx, workers), max(reached, len(workers)/2)+1)
	if len(better) == 0 {
		return nil, false
	}
	began, waited := time.Now(), c.deps.CPUWait()
	better = reaching(better, c.deps.Reach(ctx, own, workers, lastProbe)+1)
	if !c.deps.Isolated() {
		return nil, false
	}
	return better, time.Since(began) > lastProbe+interval || c.deps.CPUWait()-waited > lastProbe
}

func reaching(all []candidate, workers int) []candidate {
	return slices.DeleteFunc(all, func(o candidate) bool { return o.reached < workers })
}

func (c *Checker) otherVoters() []raftnode.Server {
	n := c.deps.Node
	return slices.DeleteFunc(n.Servers(), func(s raftnode.Server) bool { return !s.Voter || s.ID == n.ID() })
}

// candidates returns the other voters that respond, sorted by the workers they reach, most first.
func (c *Checker) candidates(ctx context.Context, workers []string) []candidate {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	voters := c.otherVoters()
	all := make([]candidate, len(voters))
	var requests sync.WaitGroup
	for i, s := range voters {
		requests.Go(func() { all[i].reached = c.deps.Reach(ctx, s.ID, workers, peerProbe) })
		requests.Go(func() {
			if r, err := c.deps.Ask(ctx, s.ID); err == nil {
				all[i].id, all[i].Report = s.ID, r
			}
		})
	}
	requests.Wait()
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(b.reached, a.reached) })
	return slices.DeleteFunc(all, func(o candidate) bool { return o.id == "" })
}

// transfer tries the fit candidates in order, and returns nil if this master no longer leads the term.
func (c *Checker) transfer(ctx context.Context, term uint64, f *Fault, to []candidate) error {
	n, err := c.deps.Node, errNoSuccessor
	leads := func() bool { return n.IsLeader() && n.Term() == term }
	for _, o := range to {
		if o.Problem != "" || !leads() || ctx.Err() != nil {
			continue
		}
		attempt, cancel := context.WithTimeout(ctx, transferTimeout)
		err = n.TransferLeadershipTo(attempt, o.id)
		cancel()
		if err == nil || !leads() { // the end of the term may cancel ctx first
			c.recordStepDown(f, o.id)
			return nil
		}
		c.deps.Log.Warn("leadership transfer failed", "id", o.id, "error", err)
	}
	if !leads() {
		return nil
	}
	return fmt.Errorf("leadership not transferred: %w", err)
}

func (c *Checker) recordStepDown(f *Fault, successor string) {
	c.steppedDown.Store(&stepDown{Fault: f, at: time.Now()})
	c.transfers.Add(1)
	c.deps.Log.Error("leader made no progress and stepped down", "cause", f.Cause, "successor", successor, "error", f)
}
