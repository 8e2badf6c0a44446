package cgroups

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"github.com/firesteel/firesteel/lib/cgroup"
	"golang.org/x/sys/unix"
)

// leafV2 is where the worker itself moves: a group with limits for groups below it may have no
// processes of its own.
const leafV2 = "firesteel"

// ownV2 returns the group that this process was in before any worker moved it to leafV2.
func ownV2() group {
	path := cgroup.OwnV2()
	if !isOwn(path) {
		if path = filepath.Join(path, leafV2); !isOwn(path) { // another worker has just moved this process
			return group{v2: true}
		}
	}
	return group{v2: true, dirs: []dir{{beforeVacating(path), controllers}}}
}

// beforeVacating returns the parent of a group that vacate has made, and any other group itself. The topmost
// group is never vacated, so a child of it with the name leafV2 is the operator's, and its limits must apply.
func beforeVacating(path string) string {
	if parent := filepath.Dir(path); filepath.Base(path) == leafV2 && !isRoot(parent) {
		return parent
	}
	return path
}

// isRoot reports whether a group is the topmost one of the host, which may have both processes and children.
// The topmost one of a container has a type, as all others do.
func isRoot(path string) bool {
	_, err := os.Stat(filepath.Join(path, "cgroup.type"))
	return errors.Is(err, fs.ErrNotExist)
}

// delegated reports whether this process may rearrange a group: the topmost one of its container, one that
// systemd 251 or later has marked for Delegate=yes, or one that was given to its account. The groups of a
// login session's applications belong to that account too, but so do their parents.
func delegated(path string) bool {
	if path == cgroup.UnifiedMount {
		return unix.Access(path, unix.W_OK) == nil
	}
	for _, name := range []string{"trusted.delegate", "user.delegate"} {
		var value [8]byte
		if n, err := unix.Getxattr(path, name, value[:]); err == nil && string(value[:n]) == "1" {
			return true
		}
	}
	owned := func(path string) bool {
		var st unix.Stat_t
		return unix.Stat(path, &st) == nil && int(st.Uid) == os.Geteuid()
	}
	return os.Geteuid() != 0 && owned(path) && !owned(filepath.Dir(path))
}

// claimV2 prepares the worker's own group for children, and returns it with the controllers that they get.
// Without force it changes only a delegated group.
func claimV2(own group, wanted []Controller, force bool, problems map[Controller]error) group {
	offered, err := "cgroup.controllers", errors.New("the worker's cgroup is not visible")
	var d dir
	if len(own.dirs) > 0 {
		switch d.path = own.dirs[0].path; {
		case isRoot(d.path):
			if err = nil; !force {
				offered = "cgroup.subtree_control" // enabling a controller here would affect the whole host
			}
		case force || delegated(d.path):
			err = vacate(d.path)
		default:
			err = errNotDelegated
		}
	}
	if err != nil {
		dir{controllers: controllers}.fail(problems, err)
		return group{v2: true}
	}
	available := fields(filepath.Join(d.path, offered))
	for _, c := range controllers {
		switch {
		case !slices.Contains(wanted, c) && c != Memory: // that also counts OOM kills, and repeats the own limit
		case !slices.Contains(available, string(c)):
			problems[c] = fmt.Errorf("the %s cgroup controller is not delegated to the worker", c)
		default:
			if problems[c] = enable(d.path, c); problems[c] == nil {
				d.controllers = append(d.controllers, c)
			}
		}
	}
	return group{v2: true, dirs: []dir{d}}
}

// enable gives controllers to the children of a group.
func enable(path string, wanted ...Controller) error {
	file := filepath.Join(path, "cgroup.subtree_control")
	enabled := fields(file)
	for _, c := range wanted {
		if slices.Contains(enabled, string(c)) {
			continue
		}
		if err := write(file, "+"+c); err != nil {
			return fmt.Errorf("enable the %s cgroup controller: %w", c, err)
		}
	}
	return nil
}

// vacate moves all processes of a group to leafV2 below it. That can take several passes: a process
// may fork before it is moved, and one that is ending cannot be moved.
func vacate(group string) error {
	leaf := filepath.Join(group, leafV2)
	for deadline := time.Now().Add(killLimit); time.Now().Before(deadline); time.Sleep(5 * time.Millisecond) {
		pids, err := members(group)
		if err != nil || len(pids) == 0 {
			return err
		}
		if err := makeDir(leaf); err != nil {
			return err
		}
		for _, pid := range pids {
			err := write(filepath.Join(leaf, "cgroup.procs"), pid)
			if unlessExited(pid, err) != nil {
				return fmt.Errorf("move process %d to the control group %s: %w", pid, leaf, err)
			}
		}
	}
	return fmt.Errorf("cannot move all processes out of the control group %s", group)
}

// startsInGroup reports whether the kernel can start a process in a group (CLONE_INTO_CGROUP, Linux 5.7)
// and lets this process do so, which the seccomp filters of container engines do not. The probe names no
// open descriptor, so a kernel that can answers EBADF and creates no process.
var startsInGroup = sync.OnceValue(func() bool {
	const flags, cgroup = 0, 10 // fields of struct clone_args
	args := [11]uint64{flags: unix.CLONE_INTO_CGROUP, cgroup: math.MaxInt32}
	_, _, errno := unix.RawSyscall(unix.SYS_CLONE3, uintptr(unsafe.Pointer(&args)), unsafe.Sizeof(args), 0)
	return errno == unix.EBADF
})

// prepare has a process start in a group of cgroup v2, if the kernel can. done is called after its start.
func (g group) prepare(attr *syscall.SysProcAttr) (done func(), err error) {
	if !g.v2 || !startsInGroup() {
		return func() {}, nil
	}
	dir, err := os.Open(g.dirs[0].path)
	if err != nil {
		return nil, err
	}
	attr.UseCgroupFD, attr.CgroupFD = true, int(dir.Fd())
	return func() { dir.Close() }, nil
}
