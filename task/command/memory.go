package command

import (
	"errors"
	"sync"

	"github.com/firesteel/firesteel/lib/cgroup"
)

// memoryKills looks up the executor's group at the first task. With cgroup v1 the executor is not in
// it yet when it starts.
var memoryKills = sync.OnceValue(cgroup.MemoryKills)

var errMemory = errors.New("out of memory (a process was killed by the OOM killer): this task, or another one on its " +
	"worker, needs more --memory")

// watchMemory begins to count kills for lack of memory in the executor's group. killed reports
// whether there was one. On a worker without limits, all executors are in one group.
func watchMemory() (killed func() bool) {
	count := memoryKills()
	before := count()
	return func() bool { return count() > before }
}
