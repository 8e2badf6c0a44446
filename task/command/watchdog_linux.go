package command

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/lib/kernelfile"
)

// watchEvery is the time between two checks of a program.
const watchEvery = 25 * time.Millisecond

// watchdog ends a program that takes too long, fills the disk or forks without end. It needs no
// privilege, and protects against mistakes, not against attacks.
type watchdog struct {
	dir          string // of the task
	maxProcesses int
	timeout      time.Duration
	killAfter    time.Duration
	uploaded     int64     // bytes of the shared files in dir, which the program has not written
	threads      int       // the fewest that the machine has had since the processes were counted
	measured     time.Time // when the size of dir was
	// late or problem say why the program was ended. They may be read when the watch has stopped.
	late    bool
	problem error
}

func newWatchdog(c *Command, dir string) *watchdog {
	return &watchdog{dir: dir, maxProcesses: c.MaxProcesses, timeout: c.Timeout, threads: machineThreads(),
		killAfter: cmp.Or(c.KillAfter, DefaultKillAfter)}
}

// watch looks at a program until stop is called.
func (w *watchdog) watch(p *program, out *output) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() {
		deadline := time.Now().Add(w.timeout)
		for last := time.Now(); w.problem == nil && delay.For(ctx, watchEvery); last = time.Now() {
			if out.stalled() {
				deadline = deadline.Add(time.Since(last))
			}
			if w.timeout > 0 && !w.late && time.Now().After(deadline) {
				w.late = true
				p.terminate(w.killAfter)
			}
			if w.problem = w.checkProcesses(p); w.problem == nil && time.Since(w.measured) > time.Second {
				w.problem = w.checkDisk()
			}
		}
		if w.problem != nil {
			p.signal(syscall.SIGKILL)
		}
	})
	return func() { cancel(); watching.Wait() }
}

// checkProcesses counts the program's processes if the machine has got many more.
func (w *watchdog) checkProcesses(p *program) error {
	now := machineThreads()
	if w.threads = min(w.threads, now); w.maxProcesses == 0 || now-w.threads <= w.maxProcesses/4 {
		return nil
	}
	w.threads = now
	p.signal(syscall.SIGSTOP) // or it would fork faster than its processes are counted
	alive := 0
	for _, s := range descendants() {
		if s.Alive() {
			alive++
		} else if s.PID != p.pid {
			_, _ = syscall.Wait4(s.PID, nil, syscall.WNOHANG, nil) // fails unless it is an orphan
		}
	}
	if alive > w.maxProcesses {
		return fmt.Errorf("process limit exceeded: killed with more than %d processes; see --max-processes",
			w.maxProcesses)
	}
	p.signal(syscall.SIGCONT)
	return nil
}

// loadAverage opens the file at the first task.
var loadAverage = sync.OnceValue(func() func() string { return kernelfile.Reader("/proc/loadavg") })

// machineThreads returns the number of threads of all processes; 0 if it is not known.
func machineThreads() int {
	read := loadAverage()
	_, rest, _ := strings.Cut(read(), "/") // 0.20 0.18 0.12 1/80 11206
	count, _, _ := strings.Cut(rest, " ")
	n, _ := strconv.Atoi(count)
	return n
}

// checkDisk returns an error if the disk is nearly full, and would not be without the task's files.
func (w *watchdog) checkDisk() error {
	space, err := diskspace.Of(w.dir)
	if err != nil || space.Free >= space.Reserve() {
		return nil
	}
	w.measured = time.Now()
	used := -w.uploaded
	_ = filepath.Walk(w.dir, func(_ string, info fs.FileInfo, err error) error { // files come and go meanwhile
		if err == nil {
			st := info.Sys().(*syscall.Stat_t)
			used += st.Blocks * 512 / int64(max(st.Nlink, 1))
		}
		return nil
	})
	if used < space.Reserve() {
		return nil
	}
	return fmt.Errorf("disk almost full: the task was killed, and its %d MiB of files were removed", used>>20)
}
