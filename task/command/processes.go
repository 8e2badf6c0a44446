package command

import (
	"fmt"
	"sync"

	"github.com/firesteel/firesteel/lib/cgroup"
)

// rejectedForks looks up the executor's group at the first task, as memoryKills does.
var rejectedForks = sync.OnceValue(cgroup.RejectedForks)

// watchProcesses begins to count the processes and threads that the executor's group cannot start. problem
// returns an error if there was one.
func watchProcesses() (problem func() error) {
	count := rejectedForks()
	before, _ := count()
	return func() error {
		now, limit := count()
		if now == before || limit == 0 {
			return nil
		}
		return fmt.Errorf("process limit reached: the tasks of this executor may have up to %d processes and threads; "+
			"start fewer, or see spark.firesteel.worker.maxProcesses on the worker, whose default grows with the cores",
			limit)
	}
}
