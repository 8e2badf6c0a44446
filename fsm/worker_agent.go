package fsm

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm/history"
)

// WorkerAgent describes the agent of a worker: the process that talks to the leader. A supervisor
// replaces it without a new incarnation, and keeps the worker's executors and drivers running.
type WorkerAgent struct {
	// Generation is 1 for the first agent of an incarnation, and higher for each later one. It is 0
	// for a worker without a supervisor; ReloadProblem is then the reason, if the worker reported one.
	Generation    uint32     `cbor:"1,keyasint,omitempty"`
	ReloadProblem string     `cbor:"2,keyasint,omitempty"`
	Start         AgentStart `cbor:"3,keyasint,omitempty"`
	Detail        string     `cbor:"4,keyasint,omitempty"` // what the supervisor reported about Start
	Started       int64      `cbor:"5,keyasint,omitempty"` // when the agent registered
	// RestartingSince is when the leader learned that the agent is being replaced; 0 if it is not.
	RestartingSince int64 `cbor:"6,keyasint,omitempty"`
}

// AgentStart is why a supervisor started an agent.
type AgentStart uint8

// The numbers are stored, and equal those of clusterpb.AgentStart.
const (
	AgentFirst      AgentStart = 1
	AgentReloaded   AgentStart = 2
	AgentCrashed    AgentStart = 3
	AgentRolledBack AgentStart = 4 // a reload failed, and the previous binary is running again
)

// String returns the name that users see.
func (s AgentStart) String() string {
	names := [...]string{"unknown", "first", "reloaded", "crashed", "rolled-back"}
	if int(s) >= len(names) {
		return names[0]
	}
	return names[s]
}

// Restarting reports whether the worker's agent is being replaced. Its executors and drivers keep
// running, and nothing new is placed on it.
func (w *Worker) Restarting() bool { return w.Agent.RestartingSince != 0 }

// SetRestarting records that a worker's agent is being replaced, or that it is not after all. The
// registration of an agent also ends the restart. The command has no effect if the worker is DEAD or
// has another agent by now.
type SetRestarting struct {
	ID          string `cbor:"1,keyasint"`
	Incarnation string `cbor:"2,keyasint"`
	Generation  uint32 `cbor:"3,keyasint,omitempty"`
	Restarting  bool   `cbor:"4,keyasint,omitempty"`
	At          int64  `cbor:"5,keyasint"`
}

func (c *SetRestarting) apply(t *txn) (any, *Refusal) {
	w, ok := t.liveWorker(c.ID, c.Incarnation)
	if ok && w.Agent.Generation == c.Generation {
		t.setRestarting(w, c.Restarting, c.At)
	}
	return nil, nil
}

func (t *txn) setRestarting(w *Worker, restarting bool, at int64) {
	if w.Restarting() == restarting {
		return
	}
	w = copyWorker(w)
	kind := history.WorkerAnswers
	w.Agent.RestartingSince = 0
	if restarting {
		kind, w.Agent.RestartingSince = history.WorkerRestarting, max(at, 1)
	}
	t.putWorker(w)
	t.note(history.Event{Kind: kind, At: at, Worker: w.ID})
}

// registeredAgent returns the record of the agent that sent a registration.
func registeredAgent(in *Worker) WorkerAgent {
	a := in.Agent
	if a.Generation == 0 {
		return WorkerAgent{ReloadProblem: clip(a.ReloadProblem)}
	}
	return WorkerAgent{Generation: a.Generation, Start: a.Start, Detail: clip(a.Detail), Started: in.Registered}
}

// updateAgent applies the registration of a known incarnation. A new agent may be another version
// with other settings; the address and the capacity belong to the incarnation and stay.
func (t *txn) updateAgent(old, in *Worker) {
	if in.Agent.Generation < old.Agent.Generation {
		return
	}
	if in.Agent.Generation == old.Agent.Generation {
		t.setRestarting(old, false, in.Registered)
		return
	}
	w := copyWorker(old)
	w.Agent, w.Version, w.WebUIURL, w.Hostname = registeredAgent(in), in.Version, in.WebUIURL, in.Hostname
	w.Releases, w.Labels = sortedReleases(in.Releases), sortedSet(in.Labels)
	w.IsolatesUsers, w.IsolationProblem, w.OnePython = in.IsolatesUsers, in.IsolationProblem, in.OnePython
	t.setAccount(w, in.SharedAccount)
	w.SettingsDigest = clip(in.SettingsDigest)
	w.DriverLeaseMS = max(old.DriverLeaseMS, in.DriverLeaseMS) // adopted drivers may have the longer one
	t.putWorker(w)
	t.resolveUnknownAccount(old, w)
	event := history.Event{At: in.Registered, Worker: w.ID, Reason: w.Agent.Detail}
	switch w.Agent.Start {
	case AgentReloaded:
		event.Kind, event.Reason = history.WorkerReloaded, w.Version
	case AgentCrashed:
		event.Kind = history.WorkerAgentCrashed
	case AgentRolledBack:
		event.Kind = history.WorkerReloadFailed
	default:
		return
	}
	t.note(event)
}

func checkAgent(w *Worker) error {
	if w.Agent.RestartingSince < 0 || w.Restarting() && w.State == WorkerDead {
		return fmt.Errorf("worker %s is %s and restarting since %d", w.ID, w.State, w.Agent.RestartingSince)
	}
	return nil
}
