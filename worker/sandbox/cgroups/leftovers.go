package cgroups

import (
	"fmt"
	"os"
	"strings"

	"github.com/firesteel/firesteel/lib/procstat"
	"golang.org/x/sys/unix"
)

// namePrefix is followed by the pid and the start time of the worker's process, and the worker's number there.
const namePrefix = "firesteel-"

// backgroundPrefix replaces namePrefix in the name of a worker's group for background programs.
const backgroundPrefix = namePrefix + "background-"

// namespaceInfix precedes the PID namespace at the end of a name. The host's namespace is left out.
const namespaceInfix = "-in-"

// namespace returns the PID namespace of this process as names have it. Workers in different containers may
// share a group, and cannot tell whether each other's processes are running.
func namespace() string {
	const host = 0xEFFFFFFC // PROC_PID_INIT_INO
	var st unix.Stat_t
	if unix.Stat("/proc/self/ns/pid", &st) != nil || st.Ino == host {
		return ""
	}
	return fmt.Sprint(st.Ino)
}

// groupName returns the name of a worker's group.
func groupName(process procstat.Stat, number int64) string {
	name := fmt.Sprintf("%s%d-%d-%d", namePrefix, process.PID, process.Start, number)
	if ns := namespace(); ns != "" {
		name += namespaceInfix + ns
	}
	return name
}

// removeWorkers removes the groups of the selected workers below parent, with what is still running in them.
// After an error, the next worker tries again.
func removeWorkers(parent group, selected func(pid int, start uint64) bool) {
	own := namespace()
	for _, name := range parent.children() {
		var pid, number int
		var start uint64
		plain := strings.Replace(name, backgroundPrefix, namePrefix, 1)
		_, err := fmt.Sscanf(plain, namePrefix+"%d-%d-%d", &pid, &start, &number)
		if _, ns, _ := strings.Cut(name, namespaceInfix); err == nil && ns == own && selected(pid, start) {
			_ = parent.below(name).destroy(0)
		}
	}
}

// exited reports whether the process with a pid and a start time has exited.
func exited(pid int, start uint64) bool {
	if s, err := procstat.Read(pid); err == nil {
		return s.Start != start || !s.Alive()
	}
	return unix.Kill(pid, 0) == unix.ESRCH // /proc may hide it
}

// RemoveExited removes the groups of a worker process that has exited or is exiting. start is its start time,
// see procstat.Stat. The caller is a child of that process.
func RemoveExited(start uint64) {
	removeWorkers(own(), func(pid int, s uint64) bool {
		if s != start {
			return false
		}
		stat, err := procstat.Read(pid)
		return exited(pid, start) || err == nil && stat.Resident == 0 // memory is released before files are closed
	})
}

// RemoveOwn removes the groups that the agents of this process, a supervisor, have left.
func RemoveOwn() {
	removeWorkers(own(), func(pid int, _ uint64) bool { return pid == os.Getpid() })
}

// Prune removes the empty groups that this Limits has neither made nor reopened: those of processes that
// exited with an earlier agent.
func (l *Limits) Prune() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, name := range l.everywhere.children() {
		if !l.open[name] {
			_ = l.everywhere.below(name).remove() // one that has processes is left to Close
		}
	}
}
