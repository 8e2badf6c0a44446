package proc

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

var (
	// panicLine matches the Go runtime's reports, and the daemons' reports of a recovered panic.
	panicLine = regexp.MustCompile(`^panic: |^fatal error: |^WARNING: DATA RACE|panics? over a record`)
	// agentExitLine matches the supervisor's reports of an agent's crash. The group is its PID, if logged.
	agentExitLine = regexp.MustCompile(`agent exited, restarting it.*?pid\W+(\d+)|agent exited soon after its start`)
)

// crashWatch distinguishes the crashes of a process from the faults that a test has injected.
type crashWatch struct {
	mu           sync.Mutex
	daemon       bool // it must run until it is stopped
	exitExpected bool
	killedAgents []int
	checkedLines int
}

// ExpectExit declares that the daemon may exit by itself. [Process.Wait], SIGTERM and SIGKILL imply it.
func (p *Process) ExpectExit() {
	p.watch.mu.Lock()
	defer p.watch.mu.Unlock()
	p.watch.exitExpected = true
}

// beforeSignal expects the exit that a signal will cause. A signal does not excuse an earlier exit.
func (p *Process) beforeSignal(s syscall.Signal) {
	if (s == syscall.SIGKILL || s == syscall.SIGTERM) && p.Running() {
		p.ExpectExit()
	}
}

// KillAgent kills one of [Process.Agents] by SIGKILL, which does not count as a crash.
func (p *Process) KillAgent(pid int) error {
	p.watch.mu.Lock()
	defer p.watch.mu.Unlock()
	p.watch.killedAgents = append(p.watch.killedAgents, pid)
	return syscall.Kill(pid, syscall.SIGKILL)
}

// crashes returns the crashes of the process since the previous call.
func (p *Process) crashes() (found []error) {
	w := p.watch
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.daemon && !w.exitExpected && !p.Running() {
		w.exitExpected = true
		found = append(found, p.explain(fmt.Errorf("%s exited unexpectedly: %v", p.Name, p.cmd.ProcessState)))
	}
	lines := p.log.since(w.checkedLines)
	w.checkedLines += len(lines)
	if i := slices.IndexFunc(lines, w.reportsCrash); i >= 0 {
		found = append(found, fmt.Errorf("%s logged a panic or crash at %s:%d: %s", p.Name, p.LogPath, lines[i].N+1,
			lines[i].Text))
	}
	return found
}

func (w *crashWatch) reportsCrash(l Line) bool {
	if m := agentExitLine.FindStringSubmatch(l.Text); m != nil {
		pid, _ := strconv.Atoi(m[1])
		return !slices.Contains(w.killedAgents, pid)
	}
	return panicLine.MatchString(l.Text)
}

// Crashes returns an error if a [Member] has exited unexpectedly, or any process has logged a panic or
// the crash of its agent. It includes processes that were restarted since, and reports each crash once.
func (r *Run) Crashes() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []error
	for _, p := range r.procs {
		all = append(all, p.crashes()...)
	}
	return errors.Join(all...)
}

// FailOnCrash checks [Run.Crashes] when the test has completed. Call it after registering the cleanup
// that deletes the logs of a successful test.
func (r *Run) FailOnCrash(t scope.T) {
	t.Cleanup(func() {
		if err := r.Crashes(); err != nil {
			t.Error(err)
		}
	})
}

// beforeSweep declares that all running processes and their agents are about to be killed, in any order.
func (r *Run) beforeSweep() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.procs {
		if p.Running() {
			p.watch.mu.Lock()
			p.watch.exitExpected, p.watch.killedAgents = true, append(p.watch.killedAgents, p.Agents()...)
			p.watch.mu.Unlock()
		}
	}
}
