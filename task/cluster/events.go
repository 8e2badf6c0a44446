package cluster

import "github.com/firesteel/firesteel/rpc/clusterpb"

// Event is an [ExecutorAdded], [ExecutorEnded], [Waiting] or [Removed].
type Event interface{ event() }

// ExecutorAdded says that an executor is being started. It can take tasks as soon as it has
// registered with the driver.
type ExecutorAdded struct {
	ID int
	// Worker is the id of the worker that runs it; empty without workers.
	Worker, Host     string
	Cores, MemoryMiB int
	// Resources are the addresses that it may use, such as gpu: 0, 1.
	Resources map[string][]string
}

// ExecutorEnded says that an executor's process has ended, or could not be started. With the state
// DECOMMISSIONED it says that the end will follow.
type ExecutorEnded struct {
	ID int
	// State is EXITED, KILLED, FAILED, LOST or DECOMMISSIONED.
	State   clusterpb.ExecutorState
	Message string
	// ExitCode is nil if it is unknown; 128+n after signal n.
	ExitCode *int
	// WorkerFault reports whether the worker was lost or could not start the executor through its
	// own fault. The tasks of such an executor run again without counting as failed.
	WorkerFault bool
}

// Waiting says why the application gets no executors.
type Waiting struct{ Reason string }

// Removed says that somebody ended the application, or that it cannot run.
type Removed struct {
	Message string
	// Disconnected is set if it ended because its driver was away, so that a new one may succeed.
	Disconnected bool
}

func (ExecutorAdded) event() {}
func (ExecutorEnded) event() {}
func (Waiting) event()       {}
func (Removed) event()       {}
