package apps

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// A decommissioned executor that finds no other executor gives up its blocks and exits within seconds
// (BlockManagerDecommissioner). So if a drain affects all executors of an application, the driver is
// told only when a replacement has started.

const (
	// executorStartup is how long after its launch an executor is assumed to have registered with its
	// driver.
	executorStartup = 10 * time.Second
	// replacementCheck is the interval between checks for a replacement. It is also how long the
	// scheduler has to place one.
	replacementCheck = 500 * time.Millisecond
	// maxReplacementWait limits the wait if replacements keep failing.
	maxReplacementWait = 20 * time.Second
)

// awaitsReplacement reports whether a drained executor has no executor to migrate to yet, but will.
func awaitsReplacement(s *fsm.State, a *fsm.App, e *fsm.Executor, at int64) bool {
	if e.State != fsm.ExecutorDecommissioned || e.Preemption != nil {
		return false
	}
	waited := time.Duration(at-e.Changed) * time.Millisecond
	if e.Changed-e.Launched < executorStartup.Milliseconds() || waited.Abs() >= maxReplacementWait {
		return false
	}
	starting := false
	for other := range s.Executors(a) {
		if other.State == fsm.ExecutorRunning && at-other.Launched >= executorStartup.Milliseconds() {
			return false
		}
		starting = starting || other.State == fsm.ExecutorRunning || other.State == fsm.ExecutorLaunching
	}
	return starting || waited < replacementCheck
}
