package cluster

import (
	"context"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Event is an [ExecutorAdded], [ExecutorEnded], [Waiting], [Renewed] or [Removed].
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
	// MayStillRun reports whether the masters have given it up without evidence that its process has ended.
	MayStillRun bool
}

// Waiting says why the application gets no executors.
type Waiting struct{ Reason string }

// Removed says that the application was killed, or that it cannot run.
type Removed struct {
	Message string
	// Disconnected is set if it ended because its driver was away, so that a new one may succeed.
	Disconnected bool
}

// Renewed says that the application is registered again, because its driver was away for too long.
// All executors are gone, and their ids are given again.
type Renewed struct{}

func (Renewed) event()       {}
func (ExecutorAdded) event() {}
func (ExecutorEnded) event() {}
func (Waiting) event()       {}
func (Removed) event()       {}

// eventQueue has the events of a session.
type eventQueue struct {
	events *mailbox.Box[Event]
	taken  []Event // by Next, and not returned yet
}

func newEventQueue() eventQueue { return eventQueue{events: mailbox.New[Event]()} }

// lost is the last event of a session.
type lost struct{ err error }

func (lost) event() {}

// Next implements [Session].
func (s *eventQueue) Next(ctx context.Context) (Event, error) {
	if len(s.taken) == 0 {
		events, ok := s.events.Take(ctx, nil)
		if !ok {
			return nil, ctx.Err()
		}
		s.taken = events
	}
	e := s.taken[0]
	if l, ok := e.(lost); ok {
		return nil, l.err // and so for each further call
	}
	s.taken = s.taken[1:]
	return e, nil
}
