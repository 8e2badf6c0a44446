package main

import (
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/rogpeppe/go-internal/testscript"
)

// simAgent is what the supervisor of a simWorker has.
type simAgent struct {
	agent   *clusterpb.Agent // nil without a supervisor
	outcome string           // of the next reload; see setSupervisor
}

// supervisor WORKER reloads|rolls-back|refuses|hangs: what the worker does with a reload.
func setSupervisor(ts *testscript.TestScript, _ bool, args []string) {
	w := of(ts).workers[args[0]]
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.outcome = args[1]; w.agent == nil {
		w.agent = &clusterpb.Agent{Generation: 1, Start: clusterpb.AgentStart_AGENT_START_FIRST}
	}
	w.announceRestart()
}

// announceRestart makes the leader end the session. The caller holds mu.
func (w *simWorker) announceRestart() {
	w.say(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Restarting{Restarting: &clusterpb.Restarting{}}})
}

func (w *simWorker) reload(r *clusterpb.ReloadAgent) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r.GetGeneration() != w.agent.GetGeneration() {
		return
	}
	switch next := r.GetGeneration() + 1; w.outcome {
	case "reloads":
		w.agent = &clusterpb.Agent{Generation: next, Start: clusterpb.AgentStart_AGENT_START_RELOADED}
		w.announceRestart()
	case "rolls-back":
		w.agent = &clusterpb.Agent{Generation: next + 1, Start: clusterpb.AgentStart_AGENT_START_ROLLED_BACK,
			Detail: "exit status 3"}
		w.announceRestart()
	case "refuses":
		w.say(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_ReloadRefused{
			ReloadRefused: &clusterpb.ReloadRefused{Reason: "no such file"}}})
	}
}
