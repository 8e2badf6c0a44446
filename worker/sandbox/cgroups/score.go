package cgroups

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
)

// SetOOMScoreAdj sets the oom_score_adj of a process, which its later children inherit. A process that has
// exited is no error.
func SetOOMScoreAdj(pid, adj int) error {
	return unlessExited(pid, write(fmt.Sprintf("/proc/%d/oom_score_adj", pid), adj))
}

// SetOOMScoreAdj sets the oom_score_adj of the group's first process, and of those that it has already started.
func (g *Group) SetOOMScoreAdj(first, adj int) error {
	if err := SetOOMScoreAdj(first, adj); err != nil || g == nil {
		return err
	}
	var err error
	for _, pid := range g.Members() {
		err = errors.Join(err, SetOOMScoreAdj(pid, adj))
	}
	return err
}

// Members returns the processes of the group, without the worker's own, which enter it to start one.
func (g *Group) Members() []int {
	if g == nil {
		return nil
	}
	pids, _ := g.group.processes() // it may have been removed
	return slices.DeleteFunc(pids, func(pid int) bool { return pid == os.Getpid() || pid == g.limits.cfg.Supervisor })
}

// MemoryUsage returns the bytes of the group that the kernel cannot reclaim: anonymous memory, and shared memory
// including the files in a tmpfs. Both are 0 if the group has no memory controller.
func (g *Group) MemoryUsage() (anonymous, shared int64) {
	if g == nil {
		return 0, 0
	}
	words := fields(g.group.file(Memory, "memory.stat"))
	for i := 0; i+1 < len(words); i += 2 {
		switch words[i] {
		case "anon", "rss": // of cgroup v2 and v1
			anonymous, _ = strconv.ParseInt(words[i+1], 10, 64)
		case "shmem":
			shared, _ = strconv.ParseInt(words[i+1], 10, 64)
		}
	}
	return anonymous, shared
}
