package command

import (
	"errors"
	"fmt"
	"sync"

	"github.com/firesteel/firesteel/internal/cgroup"
)

// memoryKills is first called for a task, when the worker has put the executor into its group.
var memoryKills = sync.OnceValue(cgroup.MemoryKills)

// errMemory is what a command that has run out of memory fails with.
var errMemory = errors.New("the kernel killed a process for lack of memory")

// watchMemory returns a function that returns errMemory if the kernel has killed a process of this
// executor's group since. On a worker without limits, all executors are in one group.
func watchMemory() func() error {
	count := memoryKills()
	before := count()
	return func() error {
		if count() <= before {
			return nil
		}
		if l, err := cgroup.Read(); err == nil && l.Memory > 0 {
			return fmt.Errorf("%w, with a limit of %d MiB: raise --memory", errMemory, l.Memory>>20)
		}
		return fmt.Errorf("%w: raise --memory", errMemory)
	}
}
