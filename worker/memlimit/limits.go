package memlimit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/containerd/cgroups/v3"
	"github.com/firesteel/firesteel/internal/util/procstat"
)

// ErrUnavailable is returned if this process cannot make control groups.
var ErrUnavailable = errors.New("this worker cannot limit memory")

// Limits limits all children of a worker together.
type Limits struct {
	group  group
	groups atomic.Int64 // made so far
}

// group is a control group of either version.
type group interface {
	// child makes a group below this one. A limit of 0 is none.
	child(name string, bytes int64) (group, error)
	// prepare has a process start in the group. done is called after its start.
	prepare(attr *syscall.SysProcAttr) (done func(), err error)
	// add moves a process into the group that prepare could not start there.
	add(pid int) error
	processes() ([]int, error)
	// kills returns how many processes the kernel has killed for want of memory, and whether the
	// group's own limit was reached, not that of a group above.
	kills() (n int, own bool, err error)
	remove() error
}

// namePrefix is followed by the pid and the start time of the worker's process.
const namePrefix = "firesteel-"

// worker numbers those of this process: clusterd dev has several.
var worker atomic.Int64

// Open makes the group of a worker's children. A limit of 0 bytes is none. Groups of workers that were
// killed are removed, with what still runs in them.
func Open(bytes int64) (*Limits, error) { return openOf(os.Getpid(), worker.Add(1), bytes) }

// OpenFor is Open for an agent. The group belongs to the supervisor with this pid, and all of its agents get
// the same one.
func OpenFor(supervisor int, bytes int64) (*Limits, error) { return openOf(supervisor, 0, bytes) }

func openOf(pid int, number, bytes int64) (*Limits, error) {
	parent, siblings, err := own()
	if err == nil {
		var l *Limits
		if l, err = openIn(parent, siblings, pid, number, bytes); err == nil {
			return l, nil
		}
	}
	return nil, fmt.Errorf("%w: %w; run it as root, or under systemd with Delegate=yes", ErrUnavailable, err)
}

func openIn(parent group, siblings []string, pid int, number, bytes int64) (*Limits, error) {
	self, err := procstat.Read(pid)
	if err != nil {
		return nil, err
	}
	for _, name := range siblings {
		removeLeftover(parent, name)
	}
	g, err := parent.child(fmt.Sprintf("%s%d-%d-%d", namePrefix, self.PID, self.Start, number), bytes)
	if err != nil {
		return nil, err
	}
	return &Limits{group: g}, nil
}

// own returns the group of this process, and the names of those below it.
func own() (group, []string, error) {
	switch cgroups.Mode() {
	case cgroups.Unified:
		return ownV2()
	case cgroups.Legacy, cgroups.Hybrid:
		return ownV1()
	}
	return nil, nil, errors.New("no cgroups are mounted at /sys/fs/cgroup")
}

// removeLeftover removes the group of a worker that does not live any more.
func removeLeftover(parent group, name string) {
	var pid int
	var start uint64
	var n int64
	if _, err := fmt.Sscanf(name, namePrefix+"%d-%d-%d", &pid, &start, &n); err != nil {
		return
	}
	if s, err := procstat.Read(pid); err == nil && s.Start == start {
		return
	}
	if g, err := parent.child(name, 0); err == nil {
		_ = (&Group{group: g}).Close() // the next worker tries again
	}
}

// limitSwap writes the file that keeps a group from evading its limit by swapping. A kernel without swap
// accounting has no such file, and limits only the memory.
func limitSwap(file string, bytes int64) error {
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		_, err = f.WriteString(strconv.FormatInt(bytes, 10))
		err = errors.Join(err, f.Close())
	}
	return err
}

// addSession moves a process into a group, and then what it may have started before that.
func addSession(pid int, add func(pid uint64) error) error {
	if err := add(uint64(pid)); err != nil {
		return err
	}
	for _, s := range procstat.All() {
		if s.Session == pid && s.PID != pid {
			if err := add(uint64(s.PID)); err != nil && !errors.Is(err, syscall.ESRCH) {
				return err
			}
		}
	}
	return nil
}

// New makes the group of one executor or driver. name is for people. It returns nil without Limits.
func (l *Limits) New(name string, bytes int64) (*Group, error) {
	if l == nil {
		return nil, nil //nolint:nilnil // a nil Group limits nothing
	}
	unique := strings.ReplaceAll(name, "/", "-") + "-" + strconv.FormatInt(l.groups.Add(1), 10)
	g, err := l.group.child(unique, bytes)
	if err != nil {
		return nil, fmt.Errorf("limit the memory of %s: %w", name, err)
	}
	return &Group{group: g, name: unique}, nil
}

// Reopen returns the group that an earlier agent has made, by its Name and limit; nil for the name "". pid
// is its process, or 0 if that has exited: the agent may have died before it had added the process.
func (l *Limits) Reopen(name string, bytes int64, pid int) (*Group, error) {
	if l == nil || name == "" {
		return nil, nil //nolint:nilnil // a nil Group limits nothing
	}
	g, err := l.group.child(name, bytes)
	if err == nil && pid != 0 {
		err = g.add(pid)
	}
	if err != nil && !errors.Is(err, syscall.ESRCH) || g == nil {
		return nil, fmt.Errorf("reopen control group %s: %w", name, err)
	}
	return &Group{group: g, name: name}, nil
}

// Close removes the group, and kills what is left in it.
func (l *Limits) Close() error {
	if l == nil {
		return nil
	}
	return (&Group{group: l.group}).Close()
}

// Group limits the processes of an executor or driver. A nil Group limits nothing.
type Group struct {
	group group
	name  string
}

// Name returns the name for Reopen; "" for a nil Group.
func (g *Group) Name() string {
	if g == nil {
		return ""
	}
	return g.name
}

// Start calls start, which starts a process with these attributes and returns its pid, so that the
// process is in the group.
func (g *Group) Start(attr *syscall.SysProcAttr, start func() (pid int, err error)) error {
	if g == nil {
		_, err := start()
		return err
	}
	done, err := g.group.prepare(attr)
	if err != nil {
		return fmt.Errorf("limit its memory: %w", err)
	}
	pid, err := start()
	done()
	if err != nil {
		return err
	}
	if err := g.group.add(pid); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("limit its memory: %w", err)
	}
	return nil
}

// Exceeded returns how many processes the kernel has killed because there was no memory left under a
// limit, and whether it was the group's own limit, not that of all groups together.
func (g *Group) Exceeded() (kills int, own bool) {
	if g == nil {
		return 0, false
	}
	n, own, err := g.group.kills()
	if err != nil {
		return 0, false // the group has been removed from outside
	}
	return n, own
}

// killLimit bounds how long Close waits for processes that hang in the kernel.
const killLimit = 5 * time.Second

// Close kills what is left in the group and removes it.
func (g *Group) Close() error {
	if g == nil {
		return nil
	}
	for deadline := time.Now().Add(killLimit); ; time.Sleep(5 * time.Millisecond) { // for the kernel to end them
		pids, err := g.group.processes()
		if err != nil || len(pids) == 0 || time.Now().After(deadline) {
			break
		}
		for _, pid := range pids {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended
		}
	}
	if err := g.group.remove(); err != nil {
		return fmt.Errorf("remove a control group: %w", err)
	}
	return nil
}
