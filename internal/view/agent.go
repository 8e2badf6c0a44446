package view

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Agent is the agent of a worker in JSON.
type Agent struct {
	Generation uint32 `json:"generation"` // 1 until the first reload or crash
	Start      string `json:"start"`      // why it was started: first, reloaded, crashed or rolled-back
	Detail     string `json:"detail"`     // how the previous agent crashed, or why the reload failed
	Started    Time   `json:"started"`
}

// RestartInfo is a worker whose agent is being replaced: nothing new is placed there, and nothing is lost.
type RestartInfo struct {
	ID    string `json:"id"`
	Since int64  `json:"since"`
}

// restartingReason is the problem of a worker that is restarting.
const restartingReason = "its agent is restarting; executors and drivers keep running"

// agentView returns nil for a worker without a supervisor.
func agentView(a fsm.WorkerAgent) *clusterpb.AgentView {
	if a.Generation == 0 {
		return nil
	}
	return &clusterpb.AgentView{Generation: a.Generation, Start: a.Start.String(), Detail: a.Detail,
		StartedMs: a.Started}
}

func agentOf(a *clusterpb.AgentView) *Agent {
	if a == nil {
		return nil
	}
	return &Agent{Generation: a.GetGeneration(), Start: a.GetStart(), Detail: a.GetDetail(),
		Started: Time(a.GetStartedMs())}
}

// WorkerReloaded returns the result of reloading a worker.
func WorkerReloaded(w *clusterpb.ReloadWorkerReply) Result {
	return Result{ID: w.GetId(), Done: "reloaded",
		Note: "version " + w.GetVersion() + ", running " + processes(w.GetExecutors(), w.GetDrivers())}
}

// WorkerSkipped returns the result for a worker that cannot be reloaded.
func WorkerSkipped(w *clusterpb.ReloadWorkerReply) Result {
	return Result{ID: w.GetId(), Done: "skipped", Note: w.GetProblem()}
}
