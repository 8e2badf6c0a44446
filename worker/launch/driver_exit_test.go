package launch

import (
	"context"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/workertest"
	"golang.org/x/sys/unix"
)

// unnoticed is a process whose exit the agent learns of only after it has decided to stop it.
type unnoticed struct {
	process.Handle
	pid    int
	exited chan struct{}
	asked  int
}

func (p *unnoticed) PID() int { return p.pid }

func (p *unnoticed) Exited() <-chan struct{} {
	p.asked++
	if p.asked == 3 { // after the select and hasExited
		close(p.exited)
	}
	return p.exited
}

func TestExitedProcessIsNotSignaled(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("true")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Wait() }()
	var info unix.Siginfo
	for unix.Waitid(unix.P_PID, cmd.Process.Pid, &info, unix.WEXITED|unix.WNOWAIT, nil) == unix.EINTR {
	}
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(ErrLeaseExpired)
	r := &driverRun{driverInput: driverInput{log: workertest.Silent()}, ctx: ctx}
	r.waitOrKill(&child{Handle: &unnoticed{pid: cmd.Process.Pid, exited: make(chan struct{})}})
	if r.signaled {
		t.Error("a zombie counts as signaled")
	}
}

// Each stop arrives between the exit and its report.
func TestExitBeforeAStopDecides(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		script             string
		supervised, leased bool
		want               fsm.DriverState
	}{
		"plain":      {script: "exit 0", want: fsm.DriverFinished},
		"supervised": {script: "exit 0", supervised: true, want: fsm.DriverFinished},
		"scheduled":  {script: "exit 0", leased: true, want: fsm.DriverFinished},
		"failed":     {script: "exit 3", leased: true, want: fsm.DriverFailed},
	} {
		t.Run(name, func(t *testing.T) {
			var f *driverFixture
			var stored DriverReport
			f = newDrivers(t, c.script, func(cfg *DriversConfig) {
				cfg.OnExit = func(r DriverReport) {
					stored = r
					f.ExpireLease()
					f.Kill(r.RunID, "asked")
				}
			})
			s := driverSpec(t)
			s.Supervise, s.Leased = c.supervised, c.leased
			f.Start(s)
			f.expect(fsm.DriverRunning)
			if r := f.expect(c.want); !r.Unsignaled || r != stored {
				t.Errorf("reported %+v, stored %+v", r, stored)
			}
		})
	}
}

func TestExitWithZeroOnShutdownIsNotStored(t *testing.T) {
	t.Parallel()
	f := newDrivers(t, "trap 'exit 0' TERM; echo up; while :; do sleep 0.05; done", func(c *DriversConfig) {
		c.OnExit = func(r DriverReport) { t.Errorf("stored %+v", r) }
	})
	s := driverSpec(t)
	s.Supervise = true
	f.Start(s)
	awaitText(t, filepath.Join(f.work, s.RunID, "stdout"), "up")
	f.Close()
	if list := f.List(); len(list) != 1 || list[0].State != fsm.DriverRelaunching || list[0].Unsignaled {
		t.Errorf("%+v", list)
	}
}
