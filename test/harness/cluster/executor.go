package cluster

import (
	"strings"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// executorClass is the main class of executors, which their command line has.
const executorClass = "org.apache.spark.executor.CoarseGrainedExecutorBackend"

// IsExecutor reports whether a process is an executor.
func IsExecutor(i proc.Info) bool { return strings.Contains(i.Command, executorClass) }

// ExecutorOf returns a function that reports whether a process is an executor of an application.
func ExecutorOf(app string) func(proc.Info) bool {
	return func(i proc.Info) bool { return IsExecutor(i) && strings.Contains(i.Command, "--app-id "+app) }
}
