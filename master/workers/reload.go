package workers

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// reloadWait is how long Reload waits for an outcome. Clients ask another master after 1.5 s.
	reloadWait = time.Second
	reloadPoll = 10 * time.Millisecond
)

// errRestarting ends the session of an agent that has announced its restart.
var errRestarting = status.Error(codes.Aborted, "the restart of the agent is recorded")

// reloadRequest is the last reload that was sent on a session.
type reloadRequest struct {
	mu      sync.Mutex
	id      string
	refusal string // empty unless the agent has rejected it
}

// requestReload sends a reload once for each request ID, and returns why the agent rejected it, if it has.
func (c *goWorkerConn) requestReload(id string) (refusal string) {
	c.reload.mu.Lock()
	defer c.reload.mu.Unlock()
	if c.reload.id != id {
		c.reload.id, c.reload.refusal = id, ""
		c.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Reload{
			Reload: &clusterpb.ReloadAgent{Generation: c.generation}}})
	}
	return c.reload.refusal
}

func (c *goWorkerConn) reloadRefused(reason string) {
	c.reload.mu.Lock()
	defer c.reload.mu.Unlock()
	c.reload.refusal = cmp.Or(reason, "no reason given")
}

// agentOf returns the record of the agent that opens a session.
func agentOf(h *clusterpb.Hello) fsm.WorkerAgent {
	a := h.GetAgent()
	return fsm.WorkerAgent{Generation: a.GetGeneration(), Start: fsm.AgentStart(a.GetStart()), Detail: a.GetDetail(),
		ReloadProblem: h.GetReloadProblem()}
}

// checkGeneration rejects the Hello of an agent that has been replaced since it was sent. Its list lacks
// what was launched afterwards.
func (m *Manager) checkGeneration(h *clusterpb.Hello) error {
	w, ok := m.deps.State().Worker(h.GetId())
	if ok && w.Incarnation == h.GetIncarnation() && w.Agent.Generation > h.GetAgent().GetGeneration() {
		return status.Errorf(codes.Aborted, "agent %d of worker %s has been replaced by agent %d",
			h.GetAgent().GetGeneration(), w.ID, w.Agent.Generation)
	}
	return nil
}

// agentRegistered reports a registered agent, if it replaces the one in the record from before.
func (m *Manager) agentRegistered(before *fsm.Worker, w fsm.Worker) {
	if before == nil || before.Incarnation != w.Incarnation || before.Agent.Generation == 0 ||
		before.Agent.Generation >= w.Agent.Generation {
		return
	}
	m.deps.Log.Info("worker agent replaced", "worker", w.ID, "generation", w.Agent.Generation,
		"start", w.Agent.Start, "detail", w.Agent.Detail, "version", w.Version)
	if m.deps.AgentReplaced != nil {
		m.deps.AgentReplaced(w.Agent.Start)
	}
}

// Reload carries out a request for the worker with the ID in it. The outcome is read from the
// state, so the request can be repeated with any later leader.
func (m *Manager) Reload(ctx context.Context, r *clusterpb.ReloadWorkerRequest) (*clusterpb.ReloadWorkerReply, error) {
	ctx, cancel := context.WithTimeout(ctx, reloadWait)
	defer cancel()
	for {
		s := m.deps.State()
		w, ok := s.Worker(r.GetId())
		if !ok {
			return nil, status.Errorf(codes.NotFound, "worker %s not found", r.GetId())
		}
		reply := &clusterpb.ReloadWorkerReply{Id: w.ID, Incarnation: w.Incarnation, Generation: w.Agent.Generation,
			Version: w.Version}
		reply.State, reply.Problem = m.advanceReload(w, r)
		if reply.State == clusterpb.ReloadWorkerReply_STATE_PENDING && m.ctx.Err() == nil &&
			delay.For(ctx, reloadPoll) {
			continue
		}
		for range s.ExecutorsOn(w.ID) {
			reply.Executors++
		}
		for range s.DriversOn(w.ID) {
			reply.Drivers++
		}
		return reply, nil
	}
}

// advanceReload returns the state of a reload, and sends it to the agent if that is due.
func (m *Manager) advanceReload(w *fsm.Worker, r *clusterpb.ReloadWorkerRequest) (
	state clusterpb.ReloadWorkerReply_State, problem string) {
	const (
		pending = clusterpb.ReloadWorkerReply_STATE_PENDING
		failed  = clusterpb.ReloadWorkerReply_STATE_FAILED
	)
	checkOnly := r.GetGeneration() == 0
	conn, _ := m.deps.Dispatcher.Conn(w.ID)
	session, _ := conn.(*goWorkerConn)
	switch {
	case w.State == fsm.WorkerDead:
		return failed, "the worker is DEAD: " + w.Reason
	case !checkOnly && w.Incarnation != r.GetIncarnation():
		return failed, "the whole worker was restarted, which stops its executors and drivers"
	case w.Kind == fsm.WorkerFiresteel && session == nil, w.Restarting():
		return pending, ""
	case w.Kind == fsm.WorkerJVM || session.generation == 0:
		return clusterpb.ReloadWorkerReply_STATE_UNSUPPORTED, whyNoReload(w)
	case w.Agent.Generation == 0:
		session.Close() // it registered before the state had a format for agents
		return pending, ""
	case session.generation != w.Agent.Generation:
		return pending, ""
	case checkOnly:
		return clusterpb.ReloadWorkerReply_STATE_READY, ""
	case w.Agent.Generation == r.GetGeneration():
		if refusal := session.requestReload(r.GetRequestId()); refusal != "" {
			return failed, "the worker rejected the reload and is unchanged: " + refusal
		}
		return pending, ""
	case w.Agent.Generation < r.GetGeneration():
		return failed, "agent not found: the requested generation is newer than the worker's"
	case w.Agent.Start == fsm.AgentReloaded:
		return clusterpb.ReloadWorkerReply_STATE_RELOADED, ""
	case w.Agent.Start == fsm.AgentRolledBack:
		return failed, "the installed binary did not start, and the previous one is running again: " + w.Agent.Detail
	}
	return failed, "the agent crashed during the reload and was restarted: " + w.Agent.Detail
}

// whyNoReload explains why a worker without a supervisor cannot be reloaded, and what to do.
func whyNoReload(w *fsm.Worker) string {
	switch {
	case w.Kind == fsm.WorkerJVM:
		return "it is a stock Spark worker; drain and restart it instead"
	case w.Agent.ReloadProblem != "":
		return "it has no supervisor: " + w.Agent.ReloadProblem
	}
	return "its version " + cmp.Or(w.Version, "(unknown)") + " has no supervisor; drain, upgrade and restart it once"
}
