package apps

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

// noExecutor is not the ID of any executor.
const noExecutor = -1

// waitingMessage has a driver log why it gets no executor. Spark's protocol has no message for
// that, but AppClient logs the text of an ExecutorUpdated and does nothing else with one whose
// state is not final (tried with 3.4 to 4.3).
func waitingMessage(text string) *messages.ExecutorUpdated {
	return &messages.ExecutorUpdated{ID: noExecutor, State: messages.ExecutorLaunching, Message: text}
}

func executorAdded(e *fsm.Executor) *messages.ExecutorAdded {
	return &messages.ExecutorAdded{
		ID: e.ID, WorkerID: e.WorkerID, HostPort: wire.Address{Host: e.WorkerHost, Port: e.WorkerPort}.String(),
		Cores: e.Cores, MemoryMB: e.HeapMB(),
	}
}

// exitUncharged is the exit status of an executor whose end its driver does not count against the
// tasks that ran there (ExecutorExitCode.HEARTBEAT_FAILURE). Naming the worker's host has the same
// effect, but the driver then forgets all shuffle output of that host. An end with neither counts
// against the tasks (StandaloneSchedulerBackend.executorRemoved).
const exitUncharged = 56

func executorDisowned(id int) *messages.ExecutorUpdated {
	return &messages.ExecutorUpdated{ID: id, State: messages.ExecutorLost, ExitStatus: new(exitUncharged),
		Message: "executor unknown to the masters, which may have been restored to an earlier state"}
}

// executorUpdated returns the message that tells a driver an executor's state. DECOMMISSIONED does not
// name the host, although Spark's Master does: the driver would drop the shuffle output of the whole
// host, including what was migrated to other executors there.
func executorUpdated(e *fsm.Executor) *messages.ExecutorUpdated {
	u := &messages.ExecutorUpdated{ID: e.ID, State: convert.ToSparkExecutorState(e.State), Message: e.Reason(),
		ExitStatus: e.ExitStatus}
	status := exitUncharged
	switch {
	case e.HostLost:
		u.WorkerHost = e.WorkerHost
	case e.Stopping(), e.Preemption != nil && e.State.Finished():
		// A kill is announced before the process exits: a driver waits only 5 s for the reason of a
		// disconnect.
		u.State, u.ExitStatus = messages.ExecutorLost, &status
	case e.State == fsm.ExecutorLost, e.State == fsm.ExecutorKilled: // not by its own doing
		u.ExitStatus = &status
	}
	return u
}
