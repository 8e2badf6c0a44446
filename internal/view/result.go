package view

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Result is the outcome of an action on one object.
type Result struct {
	ID   string `json:"id"`
	Done string `json:"done"` // what was done
	Note string `json:"note"`
}

// ChangedMeanwhile is in the error of an update whose record has changed since it was read.
const ChangedMeanwhile = "was changed by another request"

// Results is the outcome of an action on one or more objects.
type Results struct {
	Results []Result `json:"results"`
}

// ResultsOf returns the outcome of an action.
func ResultsOf(results ...Result) *Results { return &Results{Results: append([]Result{}, results...)} }

// AppKilled returns the result of killing an application.
func AppKilled(id string) Result { return Result{ID: id, Done: "killed"} }

// DriverKilled returns the result of killing a driver. A running one has not exited yet.
func DriverKilled(id string, reply *clusterpb.KillDriverReply) Result {
	if reply.GetWasWaiting() {
		return Result{ID: id, Done: "killed"}
	}
	return Result{ID: id, Done: "asked to end", Note: "clusterctl driver wait " + id + " waits until it has exited"}
}

// WorkersDrained returns the results of draining workers.
func WorkersDrained(workers []*clusterpb.DrainedWorker) *Results {
	return ResultsOf(each(workers, func(w *clusterpb.DrainedWorker) Result {
		note := "nothing is running"
		if w.GetExecutors()+w.GetDrivers() > 0 {
			note = "still running: " + processes(w.GetExecutors(), w.GetDrivers())
		} else if w.GetShuffleApps() > 0 {
			note = "still serving " + ShuffleFiles(w.GetShuffleApps())
		} else if w.GetDeadReason() != "" {
			note = "the worker is DEAD: " + w.GetDeadReason()
		}
		if protected := ProtectedWork(w); protected != "" {
			note += "; " + protected
		}
		return Result{ID: w.GetId(), Done: "drained", Note: note}
	})...)
}

// ProtectedWork describes the work on a drained worker that cannot be repeated; "" if there is none.
func ProtectedWork(w *clusterpb.DrainedWorker) string {
	if len(w.GetProtectedWork()) == 0 {
		return ""
	}
	return "work that cannot be repeated: " + strings.Join(w.GetProtectedWork(), ", ")
}

// ShuffleFiles describes what the shuffle service of a worker holds.
func ShuffleFiles(apps int32) string {
	return "shuffle files of " + units.Plural(apps, "running application")
}

// WorkerEvicted returns the result of killing what ran on a drained worker.
func WorkerEvicted(id string, reply *clusterpb.EvictWorkersReply) Result {
	return Result{ID: id, Done: "evicted", Note: "killing " + processes(reply.GetExecutors(), reply.GetDrivers())}
}

// WorkerConfirmedDown returns the result of confirming that nothing runs on a worker.
func WorkerConfirmedDown(id string) Result { return Result{ID: id, Done: "confirmed as down"} }

// WorkerUndrained returns the result of returning a worker to service.
func WorkerUndrained(id string) Result { return Result{ID: id, Done: "undrained"} }

func processes(executors, drivers int32) string {
	return fmt.Sprintf("%s and %s", units.Plural(executors, "executor"), units.Plural(drivers, "driver"))
}

// Submitted is the result of submitting a driver.
type Submitted struct {
	Driver string `json:"driver"`
	Key    string `json:"idempotencyKey"`
}
