package proc

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/procstat"
)

// Marker is the environment variable that every process of a run has.
const Marker = "FIRESTEEL_RUN_ID"

// Run is a directory and the processes that were started for one test.
type Run struct {
	// ID is the value of Marker.
	ID string
	// Dir has the logs and all files of the run.
	Dir string

	mu    sync.Mutex
	procs []*Process
	names map[string]int
}

// NewRun makes a run with a new directory under parent ("" is the machine's temporary directory).
func NewRun(parent string) (*Run, error) {
	dir, err := os.MkdirTemp(parent, "firesteel-run-")
	if err != nil {
		return nil, fmt.Errorf("make the directory of a run: %w", err)
	}
	return &Run{ID: rand.Text(), Dir: dir, names: map[string]int{}}, nil
}

// Info is a process as /proc shows it.
type Info struct {
	PID     int
	Command string // its arguments, joined by blanks
}

func (i Info) String() string {
	const most = 300
	c := i.Command
	if len(c) > most {
		c = c[:most] + "..."
	}
	return fmt.Sprintf("%d %s", i.PID, c)
}

// Alive returns the running processes of the run with all descendants, ordered by pid, without
// zombies.
func (r *Run) Alive() ([]Info, error) {
	want := []byte(Marker + "=" + r.ID)
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	var found []Info
	for _, dir := range dirs {
		env, err := os.ReadFile(filepath.Join(dir, "environ"))
		if err != nil || len(env) == 0 { // ended meanwhile, a zombie, or of another user
			continue
		}
		if !slices.ContainsFunc(bytes.Split(env, []byte{0}), func(v []byte) bool { return bytes.Equal(v, want) }) {
			continue
		}
		pid, _ := strconv.Atoi(filepath.Base(dir))
		args, err := os.ReadFile(filepath.Join(dir, "cmdline"))
		if pid == os.Getpid() || errors.Is(err, fs.ErrNotExist) || !procstat.Alive(pid) {
			continue
		}
		found = append(found, Info{pid, expanded(dir+"/root", string(args))})
	}
	slices.SortFunc(found, func(a, b Info) int { return a.PID - b.PID })
	return found, nil
}

// expanded joins the arguments of a process with blanks, and replaces Java's argument files by their content.
// root is its root directory, which has other mounts on a test host.
func expanded(root, cmdline string) string {
	args := strings.Split(cmdline, "\x00")
	for i, arg := range args {
		if path, ok := strings.CutPrefix(arg, "@"); ok && strings.Contains(path, "/.arguments-") {
			if content, err := os.ReadFile(root + path); err == nil {
				args[i] = strings.Trim(strings.ReplaceAll(string(content), "\"\n\"", " "), "\"\n")
			}
		}
	}
	return strings.TrimSpace(strings.Join(args, " "))
}

// Others returns the running processes of the run except some, and their agents.
func (r *Run) Others(keep ...*Process) ([]Info, error) {
	all, err := r.Alive()
	return slices.DeleteFunc(all, func(i Info) bool { return i.partOf(keep) }), err
}

// WaitGone waits until no process of the run matches, except those in keep; nil matches all. It
// looks every 20 ms, since /proc has no events.
func (r *Run) WaitGone(ctx context.Context, match func(Info) bool, keep ...*Process) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		left, err := r.Others(keep...)
		if err != nil {
			return err
		}
		if match != nil {
			left = slices.DeleteFunc(left, func(i Info) bool { return !match(i) })
		}
		if len(left) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%d processes are still there: %v: %w", len(left), left, ctx.Err())
		case <-tick.C:
		}
	}
}

// Started returns all processes that were started under a name, in the order of their start.
func (r *Run) Started(name string) []*Process {
	r.mu.Lock()
	defer r.mu.Unlock()
	var found []*Process
	for _, p := range r.procs {
		if p.Name == name {
			found = append(found, p)
		}
	}
	return found
}

// Sweep kills all running processes of the run by SIGKILL and returns them.
func (r *Run) Sweep() []Info {
	r.beforeSweep()
	var killed []Info
	for range 50 { // a process may start another one meanwhile
		left, err := r.Alive()
		if err != nil || len(left) == 0 {
			break
		}
		for _, i := range left {
			if syscall.Kill(i.PID, syscall.SIGKILL) == nil &&
				!slices.ContainsFunc(killed, func(k Info) bool { return k.PID == i.PID }) {
				killed = append(killed, i)
			}
		}
		time.Sleep(10 * time.Millisecond) // there is no event for the end of a process that is no child
	}
	r.mu.Lock()
	procs := slices.Clone(r.procs)
	r.mu.Unlock()
	for _, p := range procs {
		_ = p.Signal(syscall.SIGKILL) // during an exec its environment, and so its marker, is unreadable
		<-p.done
	}
	return killed
}

// logPath returns the path of a new log: m1.log, m1.2.log, ...
func (r *Run) logPath(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.names[name]++
	if n := r.names[name]; n > 1 {
		return filepath.Join(r.Dir, fmt.Sprintf("%s.%d.log", name, n))
	}
	return filepath.Join(r.Dir, name+".log")
}
