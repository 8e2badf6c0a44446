package cgroup

import (
	"path/filepath"

	"github.com/firesteel/firesteel/lib/kernelfile"
)

// MemoryKills returns a function that counts the processes which the kernel has killed for lack of
// memory in the present group of this process. It counts 0 where that cannot be read.
func MemoryKills() func() int {
	groups, mounts, _ := readProc("/") // empty after an error
	g, ok := find("memory", groups, mounts)
	if !ok {
		return func() int { return 0 }
	}
	path := filepath.Join(g.mount, g.path, "memory.oom_control")
	if g.v2 {
		path = filepath.Join(g.mount, g.path, "memory.events.local") // without the groups below
	}
	events := kernelfile.Reader(path)
	return func() int { return parseCounter(events(), "oom_kill") }
}
