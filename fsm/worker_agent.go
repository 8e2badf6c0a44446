package fsm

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
