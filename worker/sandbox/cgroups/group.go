package cgroups

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/cgroup"
	"github.com/firesteel/firesteel/lib/procstat"
)

// Controller is the kernel's name for a resource that groups limit.
type Controller string

// The controllers that this package uses.
const (
	Memory    Controller = "memory"
	CPU       Controller = "cpu"
	Processes Controller = "pids"
)

var controllers = []Controller{Memory, CPU, Processes}

// group is a control group. It has one directory with cgroup v2, and one for each hierarchy with v1.
type group struct {
	v2   bool
	dirs []dir
}

type dir struct {
	path        string
	controllers []Controller
}

// below returns a descendant, which need not exist.
func (g group) below(name string) group {
	g.dirs = slices.Clone(g.dirs)
	for i := range g.dirs {
		g.dirs[i].path = filepath.Join(g.dirs[i].path, name)
	}
	return g
}

// existing returns the group without the directories that do not exist.
func (g group) existing() group {
	g.dirs = slices.DeleteFunc(slices.Clone(g.dirs), func(d dir) bool {
		_, err := os.Stat(d.path)
		return err != nil
	})
	return g
}

// file returns the path of a controller's file; "" if the group does not have the controller.
func (g group) file(c Controller, name string) string {
	for _, d := range g.dirs {
		if slices.Contains(d.controllers, c) {
			return filepath.Join(d.path, name)
		}
	}
	return ""
}

// set writes a controller's file. It does nothing if the group does not have the controller.
func (g group) set(c Controller, name string, value any) error {
	if file := g.file(c, name); file != "" {
		return write(file, value)
	}
	return nil
}

func write(file string, value any) error {
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(f, value)
	return errors.Join(err, f.Close())
}

// fields returns the words of a file; none if it cannot be read.
func fields(file string) []string {
	text, _ := os.ReadFile(file)
	return strings.Fields(string(text))
}

// create makes the group unless it exists.
func (g group) create() error {
	for _, d := range g.dirs {
		if g.v2 {
			if err := enable(filepath.Dir(d.path), d.controllers...); err != nil {
				return err
			}
		}
		if err := makeDir(d.path); err != nil {
			return err
		}
	}
	return nil
}

// makeDir makes a group that other accounts can read whatever the umask is: JVMs read their limits there.
func makeDir(path string) error {
	err := os.Mkdir(path, 0o755)
	if err == nil {
		return os.Chmod(path, 0o755)
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// children returns the names of the groups directly below this one.
func (g group) children() (names []string) {
	for _, d := range g.dirs {
		names = append(names, subgroups(d.path)...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// subgroups returns the names of the groups in a directory; none if it cannot be read.
func subgroups(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

// members returns the processes in one directory, except those of other PID namespaces.
func members(dir string) (pids []int, err error) {
	text, err := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
	for field := range strings.FieldsSeq(string(text)) {
		if pid, _ := strconv.Atoi(field); pid > 0 {
			pids = append(pids, pid)
		}
	}
	return pids, err
}

// processes returns the processes of the group and its descendants.
func (g group) processes() (pids []int, err error) {
	for _, d := range g.dirs {
		own, errDir := members(d.path)
		pids, err = append(pids, own...), errors.Join(err, errDir)
	}
	for _, name := range g.children() {
		below, _ := g.below(name).processes() // it may have been removed
		pids = append(pids, below...)
	}
	slices.Sort(pids)
	return slices.Compact(pids), err
}

// add moves a process that has not started in the group there, followed by what it has started
// meanwhile. A process that has exited is no error.
func (g group) add(pid int) error {
	for _, d := range g.dirs {
		if inside, _ := members(d.path); slices.Contains(inside, pid) {
			continue
		}
		if err := addTree(d.path, pid); unlessExited(pid, err) != nil {
			return err
		}
	}
	return nil
}

// unlessExited returns the error of a change to a process, or nil if the process has exited. The
// kernel's error does not tell: an exited process is missing from its group's list, but is still
// protected from other accounts.
func unlessExited(pid int, err error) error {
	if err == nil || procstat.Exiting(pid) {
		return nil
	}
	return err
}

func addTree(dir string, root int) error {
	procs := filepath.Join(dir, "cgroup.procs")
	if err := write(procs, root); err != nil {
		return err
	}
	const maxPasses = 10 // a process may fork between being listed and being moved
	moved := map[int]bool{root: true}
	for pass, before := 0, 0; pass < maxPasses && len(moved) > before; pass++ {
		before = len(moved)
		for _, s := range procstat.All() {
			if moved[s.PID] || !moved[s.Parent] && !moved[s.Session] {
				continue
			}
			if err := write(procs, s.PID); unlessExited(s.PID, err) != nil {
				return err
			}
			moved[s.PID] = true
		}
	}
	return nil
}

// kills returns how many processes the kernel has killed for lack of memory, and whether the group's own
// limit of bytes was reached rather than that of an ancestor.
func (g group) kills(bytes int64) (n int, own bool) {
	if g.v2 {
		events := g.file(Memory, "memory.events")
		return cgroup.Counter(events, "oom_kill"), bytes > 0 && cgroup.Counter(events, "oom") > 0
	}
	const page = 64 << 10 // the largest
	own = bytes > 0 && cgroup.Number(g.file(Memory, "memory.max_usage_in_bytes")) > bytes-page
	return cgroup.Counter(g.file(Memory, "memory.oom_control"), "oom_kill"), own
}

// killLimit bounds the wait for processes that hang in the kernel.
const killLimit = 5 * time.Second

// destroy kills the processes of the group and its descendants, and removes them. It spares this process and
// one other, which have a thread in a group while they start a process there.
func (g group) destroy(spare int) error {
	err := g.remove()
	if err == nil {
		return nil
	}
	_ = g.set(Processes, "pids.max", 0) // ends a fork loop; without it, killing only takes longer
	for deadline := time.Now().Add(killLimit); errors.Is(err, syscall.EBUSY) && time.Now().Before(deadline); {
		pids, _ := g.processes()
		for _, pid := range pids {
			if pid != spare && pid != os.Getpid() {
				_ = syscall.Kill(pid, syscall.SIGKILL) // it may have exited
			}
		}
		time.Sleep(5 * time.Millisecond)
		err = g.remove()
	}
	if err != nil {
		return fmt.Errorf("remove a control group: %w", err)
	}
	return nil
}

// remove removes the group and its descendants. It fails with EBUSY if one has processes.
func (g group) remove() (err error) {
	for _, d := range g.dirs {
		err = errors.Join(err, removeTree(d.path))
	}
	return err
}

func removeTree(dir string) error {
	for _, name := range subgroups(dir) {
		if err := removeTree(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	if err := syscall.Rmdir(dir); err != nil && err != syscall.ENOENT {
		return &fs.PathError{Op: "rmdir", Path: dir, Err: err}
	}
	return nil
}
