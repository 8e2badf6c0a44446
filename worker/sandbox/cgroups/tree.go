package cgroups

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/lib/cgroup"
)

// treeLeaf is the name of the group that has a tree's processes.
const treeLeaf = "tree"

// Group limits the processes of an executor or driver. A nil Group limits nothing.
type Group struct{ *treeGroups }

// treeGroups is the state of Group, which must stay a comparable type.
type treeGroups struct {
	limits *Limits
	name   string // of group, below that of limits
	top    group  // has the CPU weight
	group  group  // has the processes
	bytes  int64  // the memory limit; 0 for none

	totalHits int // of the total process limit, before this group was opened
}

// New is NewTree for one core.
func (l *Limits) New(name string, bytes int64) (*Group, error) { return l.NewTree(name, 1, bytes) }

// NewTree makes the group of one executor or driver with its cores and its memory limit in bytes, 0 for none.
// name is for people. It returns nil if the worker has no groups.
func (l *Limits) NewTree(name string, cores int, bytes int64) (*Group, error) {
	if l == nil || len(l.group.dirs) == 0 {
		return nil, nil //nolint:nilnil // a nil Group limits nothing
	}
	g, err := l.newTree(strings.ReplaceAll(name, "/", "-"), bytes)
	if err == nil {
		err = l.limitTree(g, max(cores, 1))
	}
	if err == nil && bytes > 0 && !l.uses(Memory) {
		err = errors.Join(ErrUnavailable, l.Problem(Memory))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create the control group of %s: %w", name, err), g.Close())
	}
	return g, nil
}

// newTree creates the directories of a tree. After an error it returns what has to be closed.
func (l *Limits) newTree(name string, bytes int64) (*Group, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.group.existing().dirs) < len(l.group.dirs) {
		if err := l.group.create(); err != nil {
			return nil, err
		}
		if err := l.limitAll(); err != nil {
			return nil, errors.Join(err, l.group.remove())
		}
	}
	var unique string
	for unique == "" || len(l.everywhere.below(unique).existing().dirs) > 0 { // earlier agents counted from 1 too
		l.groups++
		unique = name + "-" + strconv.Itoa(l.groups)
	}
	g := l.tree(l.group, path.Join(unique, treeLeaf), bytes)
	if err := g.top.create(); err != nil {
		return g, err
	}
	return g, g.group.create()
}

// tree returns a tree below all, and marks it as in use. The caller holds mu.
func (l *Limits) tree(all group, name string, bytes int64) *Group {
	top, _, _ := strings.Cut(name, "/")
	l.open[top] = true
	return &Group{&treeGroups{limits: l, name: name, top: all.below(top), group: all.below(name), bytes: bytes,
		totalHits: l.totalHits()}}
}

// Background returns the group for programs of the worker itself that yield the CPU to all trees. It is nil
// if their nice value does that, which counts only among the processes of one group. [Limits.Close] removes it.
func (l *Limits) Background() (*Group, error) {
	if !l.uses(CPU) || !l.group.v2 {
		return nil, nil //nolint:nilnil // a nil Group limits nothing
	}
	top := l.parent.below(l.backgroundName)
	g := &Group{&treeGroups{limits: l, top: top, group: top.below(treeLeaf)}}
	if err := errors.Join(top.create(), top.setWeight(1), g.group.create()); err != nil {
		return nil, fmt.Errorf("create the control group of background programs: %w", err)
	}
	return g, nil
}

// Reopen returns the group that an earlier agent has made, by its Name and limit; nil for the name "". pid
// is its process, or 0 if that has exited: the agent may have died before it had added the process.
func (l *Limits) Reopen(name string, bytes int64, pid int) (*Group, error) {
	if l == nil || name == "" {
		return nil, nil //nolint:nilnil // a nil Group limits nothing
	}
	l.mu.Lock()
	g := l.tree(l.everywhere, name, bytes)
	l.mu.Unlock()
	g.top, g.group = g.top.existing(), g.group.existing()
	if pid == 0 {
		return g, nil
	}
	if err := g.group.add(pid); err != nil {
		return nil, fmt.Errorf("reopen control group %s: %w", name, err)
	}
	return g, nil
}

// Name returns the name for Reopen; "" for a nil Group.
func (g *Group) Name() string {
	if g == nil {
		return ""
	}
	return g.name
}

// TaskFiles returns the files to which a thread writes 0 to enter the group before it starts a process, and
// to leave it afterwards. There are none with cgroup v2.
func (g *Group) TaskFiles() (enter, leave []string) {
	if g == nil || g.group.v2 {
		return nil, nil
	}
	return g.group.taskFiles(), g.limits.parent.taskFiles()
}

// Start calls start, which starts a process with these attributes and returns its pid, so that the
// process is in the group. With cgroup v1, start should use TaskFiles. A process that has not started in the
// group is moved there with its descendants.
func (g *Group) Start(attr *syscall.SysProcAttr, start func() (pid int, err error)) error {
	if g == nil {
		_, err := start()
		return err
	}
	done, err := g.group.prepare(attr)
	if err != nil {
		return fmt.Errorf("open its control group: %w", err)
	}
	pid, err := start()
	done()
	if err != nil || attr.UseCgroupFD {
		return err
	}
	if err := g.group.add(pid); err != nil {
		return fmt.Errorf("move it to its control group: %w", err)
	}
	return nil
}

// Exceeded returns how many processes the kernel has killed because there was no memory left under a
// limit, and whether it was the group's own limit, not that of all groups together.
func (g *Group) Exceeded() (kills int, own bool) {
	if g == nil {
		return 0, false
	}
	return g.group.kills(g.bytes)
}

// ProcessLimitReached returns the process limit that has kept a process or thread from starting, or 0, and
// whether it was the group's own limit, not that of all groups together.
func (g *Group) ProcessLimitReached() (limit int, own bool) {
	if g == nil {
		return 0, false
	}
	rejected := cgroup.Counter(g.group.file(Processes, "pids.events"), "max") > 0
	ownLimit := cgroup.Number(g.group.file(Processes, "pids.max"))
	peak := cgroup.Number(g.group.file(Processes, "pids.peak")) // 0 before Linux 6.1
	switch {
	case rejected && (peak >= ownLimit || peak == 0):
		return int(ownLimit), true
	case rejected || g.limits.totalHits() > g.totalHits:
		return int(cgroup.Number(g.limits.everywhere.file(Processes, "pids.max"))), false
	}
	return 0, false
}

// totalHits returns how often the total process limit was reached. It is 0 with cgroup v1 and older kernels,
// which count that in the group that forked.
func (l *Limits) totalHits() int {
	return cgroup.Counter(l.everywhere.file(Processes, "pids.events.local"), "max")
}

// Close kills what is left in the group and removes it.
func (g *Group) Close() error {
	if g == nil {
		return nil
	}
	err := g.top.destroy(g.limits.cfg.Supervisor)
	top, _, _ := strings.Cut(g.name, "/")
	g.limits.mu.Lock()
	defer g.limits.mu.Unlock()
	delete(g.limits.open, top)
	return err
}
