package view

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// nextSteps is what a person can do, by the name of a scheduler.Cause.
var nextSteps = map[string]string{
	scheduler.WaitsForRoom.String(): "it starts by itself when there is room: end something that is not needed, or " +
		"add a worker",
	scheduler.NoWorkers.String(): "start a worker; the log of one that runs says why the masters do not accept it",
	scheduler.NoRelease.String(): "install this release on a worker and name it by --spark-home, or submit with a " +
		"release that is there",
	scheduler.TooLarge.String(): "ask for less, or add a larger worker",
	scheduler.WorkersUnconfirmed.String(): "see why those workers do not answer or fail repeatedly: clusterctl " +
		"worker list, clusterctl doctor",
	scheduler.TooManyDrivers.String(): "it starts when a driver has ended; spark.deploy.maxDrivers of the masters " +
		"allows more",
	scheduler.DriverUnreachable.String(): "set spark.driver.host to an address that workers can connect to, and let " +
		"them through to the driver's ports",
	scheduler.SetAside.String():       "this is a defect of the scheduler: report it with the file of clusterctl debug",
	scheduler.LastRunMayLive.String(): "nothing is to be done: it starts when that run has ended for certain",

	scheduler.WaitsForPredecessor.String(): "nothing is to be done: it was submitted with --after",
	scheduler.CoresMaxTooSmall.String(): "raise spark.cores.max, or lower spark.executor.cores; without " +
		"spark.cores.max the masters' spark.deploy.defaultCores counts",
}

// advice names an application that takes all cores that are free, since it is the usual reason
// why others wait.
func (r *Reader) advice(x *Explanation) string {
	if x.Cause == scheduler.WaitsForRoom.String() {
		for _, w := range x.Nearest {
			for _, h := range w.Holders {
				if a, ok := r.state.App(h.AppID); ok && a.MaxCores == fsm.Unlimited {
					if a.Native() {
						return a.ID + " takes every free core for which it has tasks: start it with --max-parallel " +
							"(in Go, task.Config.MaxCores); killing it frees its cores now"
					}
					return fmt.Sprintf(
						"%s takes every free core, since it has no limit: set spark.cores.max for it, or "+
							"spark.deploy.defaultCores on the masters; ending it makes room now",
						a.ID,
					)
				}
			}
		}
	}
	return nextSteps[x.Cause]
}

