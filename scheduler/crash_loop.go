package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// Spark replaces an executor at once, and resets its count of failures whenever a process starts. So executors
// that crash after their start would be launched for ever, as fast as the workers can.
const (
	// crashWithinMS is how soon after its launch an executor must fail for that to count as a crash.
	crashWithinMS = 60_000
	// After freeCrashes crashes in a row, the wait for the next executor doubles from firstCrashWaitMS.
	freeCrashes                      = 4
	firstCrashWaitMS, maxCrashWaitMS = 1000, 30_000
)

// crashLoop is a sequence of executors of which each has replaced the one before, and has crashed.
type crashLoop struct {
	crashes int
	last    *fsm.Executor
	until   int64 // when the next executor may start; 0 if there is no wait
}

// crashLoopOf returns the crashes since the last executor of an application that ended otherwise. Executors that
// crash side by side count once.
func crashLoopOf(s *fsm.State, a *fsm.App) (loop crashLoop) {
	if len(a.FinishedExecutors) <= freeCrashes || !a.Workload().RunsSpark() {
		return loop
	}
	var earliest *fsm.Executor
	for _, id := range slices.Backward(a.FinishedExecutors) {
		e, ok := s.Executor(a, id)
		if !ok || e.State != fsm.ExecutorExited || e.ExitStatus == nil || *e.ExitStatus == 0 || e.Preemption != nil ||
			e.Changed-e.Launched >= crashWithinMS {
			break
		}
		if earliest == nil || e.Changed <= earliest.Launched {
			loop.crashes, loop.last, earliest = loop.crashes+1, cmp.Or(loop.last, e), e
		}
	}
	if n := loop.crashes - freeCrashes; n > 0 {
		loop.until = loop.last.Changed + min(int64(firstCrashWaitMS)<<min(n-1, 16), maxCrashWaitMS)
	}
	return loop
}

// waits reports whether no executor may start at a time. After a step of the clock, it does not wait longer.
func (l crashLoop) waits(at int64) bool { return at < l.until && l.until-at <= maxCrashWaitMS }

func (l crashLoop) describe() (reason, advice string) {
	reason = fmt.Sprintf("%d executors in a row have crashed, the last on worker %s with exit code %d; the next "+
		"starts %d s after that", l.crashes, l.last.WorkerID, *l.last.ExitStatus, (l.until-l.last.Changed)/1000)
	return reason, fmt.Sprintf("find the cause with: clusterctl logs --stderr %s/%d", l.last.AppID, l.last.ID)
}

// backsOff reports whether an application waits for the end of a crash loop's backoff, and plans a pass for then.
func (p *pass) backsOff(a *fsm.App) bool {
	loop := crashLoopOf(p.state, a)
	if !loop.waits(p.at) {
		return false
	}
	p.planPassAt(loop.until)
	return true
}

// planPassAt requests another pass no later than a time.
func (p *pass) planPassAt(at int64) { p.out.Again = min(cmp.Or(p.out.Again, at), at) }
