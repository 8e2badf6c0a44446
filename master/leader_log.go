package master

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/scheduler"
)

// logEvent logs an event.
func (d *leader) logEvent(ev fsm.Event) {
	switch ev.Kind {
	case fsm.WorkerChanged:
		d.log.Info("worker changed", "worker", ev.Worker.ID, "state", ev.Worker.State.String(),
			"cores", ev.Worker.Cores, "memory_mib", ev.Worker.MemoryMB, "builds", ev.Worker.Releases)
	case fsm.ExecutorPlaced:
		d.log.Info("launching executor", "app", ev.App.ID, "executor", ev.Executor.ID, "worker", ev.Executor.WorkerID)
	case fsm.ExecutorChanged:
		d.log.Info("executor changed", "app", ev.App.ID, "executor", ev.Executor.ID,
			"state", ev.Executor.State.String(), "message", ev.Executor.Message)
	case fsm.DriverPlaced:
		d.log.Info("launching driver", "driver", ev.Driver.ID, "run", ev.Driver.RunID, "worker", ev.Driver.WorkerID)
	case fsm.DriverChanged, fsm.DriverKillRequested:
		d.log.Info("driver changed", "driver", ev.Driver.ID, "run", ev.Driver.RunID, "state", ev.Driver.State.String(),
			"kill_requested", ev.Driver.KillRequested, "exception", ev.Driver.Exception)
	case fsm.AppEnded:
		d.log.Info("application ended", "app", ev.App.ID, "state", ev.App.State.String(), "message", ev.Message)
	}
}

// logFaults logs, once in a term, the records over which the scheduler panics. GET /v1/waiting
// lists them.
func (d *leader) logFaults(faults []scheduler.Fault) {
	for _, f := range faults {
		if record := f.Record(); !d.faults[record] {
			d.faults[record] = true
			d.log.Error("scheduler panics over a record, record set aside", "record", record,
				"error", f.Panic, "stack", f.Stack)
			goroutines.CountPanic(record, f.Panic, f.Stack)
		}
	}
}

// recordOf returns what an event is about.
func recordOf(ev fsm.Event) string {
	switch {
	case ev.Executor != nil && ev.App != nil:
		return "executor " + ev.Executor.Key().String()
	case ev.App != nil:
		return "application " + ev.App.ID
	case ev.Driver != nil:
		return "driver " + ev.Driver.ID
	case ev.Worker != nil:
		return "worker " + ev.Worker.ID
	}
	return fmt.Sprintf("event %d", ev.Kind)
}
