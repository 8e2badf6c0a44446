// Package executorinit lets every program that contains a worker be the executor of task
// applications and the driver of detached jobs, as package worker/process/reaper does for the reaper.
//
// A process that was started as an executor becomes one while packages are being initialised: what only
// a worker or master needs is not set up then, so the executor takes its first task sooner. The tasks are
// programs, see package task/command.
package executorinit

import (
	"os"

	_ "github.com/firesteel/firesteel/task/command" // the function of the tasks
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/task/executor"
)

func init() {
	if len(os.Args) == 2 && os.Args[0] == "clusterd" && (os.Args[1] == "executor" || os.Args[1] == "driver") {
		// It was started through a file descriptor, whose number ps would show.
		_ = os.WriteFile("/proc/self/comm", []byte(os.Args[1]), 0)
		if os.Args[1] == "executor" {
			reserveThreads()
		}
	}
	executor.Main()
	detached.Main()
}
