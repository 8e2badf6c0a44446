package launch

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/procstat"
	"github.com/prometheus/procfs"
)

const (
	// terminatedCode is the exit code of a JVM after SIGTERM.
	terminatedCode = 128 + int(syscall.SIGTERM)
	// scriptPoll is the interval at which the worker checks whether a signaled script has exited.
	scriptPoll = 50 * time.Millisecond
)

// hasExited reports whether a process has exited, even if its descendants are still being killed or the supervisor's
// message is still on its way.
func hasExited(p *child) bool {
	if delay.Closed(p.Exited()) || errors.Is(syscall.Kill(p.PID(), 0), syscall.ESRCH) {
		return true
	}
	s, err := procstat.Read(p.PID())
	return err == nil && !s.Alive() && !hasOtherThreads(p.PID())
}

// hasOtherThreads reports whether a process has threads besides its first one, which is a zombie if it exits early.
func hasOtherThreads(pid int) bool {
	threads, _ := os.ReadDir(fmt.Sprintf("/proc/%d/task", pid)) // none if it has been reaped
	return len(threads) > 1
}

// terminate stops a driver within its grace period. A Python or R script gets SIGTERM before the JVM,
// which its handler needs in order to finish a batch or stop a query. The last tenth of the period
// is reserved for the JVM's shutdown hooks.
func (r *driverRun) terminate(p *child) error {
	grace := r.cfg.killGrace(r.ctx)
	deadline := time.Now().Add(grace)
	isScript := r.spec.Workload() == fsm.WorkloadConnectJob
	if !isScript && grace > 0 && driverspec.CommandOf(&r.spec.Command).RunsSparkSubmit() {
		scripts := signalScripts(p.PID())
		for slices.ContainsFunc(scripts, procstat.Alive) && time.Until(deadline) > grace/10 {
			time.Sleep(scriptPoll)
		}
	}
	return p.Terminate(max(time.Until(deadline), 0))
}

// signalScripts sends SIGTERM to the interpreters in a driver's session, and returns their IDs. The
// JVM's other children, such as Hadoop's chmod, are part of the work that a script may want to finish.
func signalScripts(leader int) (signaled []int) {
	for _, s := range procstat.All() {
		if s.Session == leader && s.PID != leader && runsScript(s.PID) && syscall.Kill(s.PID, syscall.SIGTERM) == nil {
			signaled = append(signaled, s.PID)
		}
	}
	return signaled
}

// runsScript reports whether a process has a script among its arguments, and is not the driver's JVM.
func runsScript(pid int) bool {
	p, err := procfs.NewProc(pid)
	if err != nil {
		return false
	}
	args, _ := p.CmdLine() // empty if it has exited
	return slices.ContainsFunc(args, driverspec.IsScript) && !slices.Contains(args, driverspec.DriverWrapper)
}

// exitCode returns the exit code of the driver's process. A program that exits cleanly on SIGTERM has not
// finished its work: it counts as killed, and a supervised driver is relaunched if its worker stops.
func (r *driverRun) exitCode(p *child) int {
	if r.signaled && p.ExitCode() == 0 {
		return terminatedCode
	}
	return p.ExitCode()
}
