package command

import (
	"errors"
	"fmt"
	"sync"

	"github.com/firesteel/firesteel/internal/cgroup"
)

// memoryKills looks up the executor's group at the first task. With cgroup v1 the executor is not in
// it yet when it starts.
var memoryKills = sync.OnceValue(cgroup.MemoryKills)

// errMemory is what a command that has run out of memory fails with.
var errMemory = errors.New("the kernel killed a process for lack of memory")

// watchMemory begins to count kills in the executor's group. check returns errMemory if there was
// one. On a worker without limits, all executors are in one group.
func watchMemory() (check func() error) {
	count := memoryKills()
	before := count()
	return func() error {
		if count() <= before {
			return nil
		}
		if l, err := cgroup.Read(); err == nil && l.Memory > 0 {
			return fmt.Errorf("%w, with a limit of %d MiB: raise --memory, unless that is the limit "+
				"of the whole worker", errMemory, l.Memory>>20)
		}
		return fmt.Errorf("%w: raise --memory, so that fewer tasks share a machine", errMemory)
	}
}
