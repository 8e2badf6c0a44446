package fsm

import (
	"fmt"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

func agent(generation uint32, start AgentStart) func(*Worker) {
	return func(w *Worker) { w.Agent = WorkerAgent{Generation: generation, Start: start} }
}

func restartOf(generation uint32) *SetRestarting {
	return &SetRestarting{ID: "w", Incarnation: "first", Generation: generation, Restarting: true, At: 50}
}

func (h *harness) workerEvents() (kinds []history.Kind) {
	for _, e := range h.m.State().History().Events(history.EventFilter{Objects: []string{"w"}}) {
		if e.App == "" {
			kinds = append(kinds, e.Kind)
		}
	}
	return kinds
}

func TestRestartingWorkerKeepsItsWorkAndGetsNoMore(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	before := h.worker("w", agent(1, AgentFirst))
	a := h.app(1)
	running := h.place(a, "w")[0]
	h.report(a, running, ExecutorRunning)
	h.do(restartOf(1), nil)
	h = h.restored()
	var done PlanApplied
	h.do(&ApplyPlan{Executors: []ExecutorPlacement{{AppSeq: a.Seq, WorkerID: "w", Cores: 1}},
		Drivers: []DriverPlacement{{h.driver(), "w"}}}, &done)
	if w := h.getWorker("w"); !w.Restarting() || w.State != WorkerAlive || done.Started != 0 {
		t.Fatalf("%+v, %+v", w, done)
	}

	w := h.worker("w", agent(2, AgentReloaded), func(w *Worker) {
		w.Version, w.Labels, w.Cores = "2.0", []string{"new"}, 1000
	})
	if w.Restarting() || w.Version != "2.0" || !w.HasLabels([]string{"new"}) || w.Cores != before.Cores ||
		w.HealthRecord != nil || h.executor(a, running).State != ExecutorRunning {
		t.Errorf("after the reload: %+v", w)
	}
	h.place(a, "w")
	want := []history.Kind{history.WorkerRegistered, history.WorkerRestarting, history.WorkerReloaded}
	if got := h.workerEvents(); !slices.Equal(got, want) {
		t.Errorf("events %v, want %v", got, want)
	}
}

func TestLateNewsOfAnEarlierAgentChangesNothing(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w", agent(1, AgentFirst))
	h.worker("w", agent(2, AgentCrashed))
	h.do(restartOf(1), nil)
	if w := h.worker("w", agent(1, AgentFirst)); w.Restarting() || w.Agent.Generation != 2 {
		t.Errorf("%+v", w.Agent)
	}
}

func TestEndsOfARestart(t *testing.T) {
	t.Parallel()
	for want, end := range map[history.Kind]Command{
		history.WorkerAnswers:      &RegisterWorker{Worker: testWorker("w", agent(1, AgentFirst))},
		history.WorkerReloadFailed: &RegisterWorker{Worker: testWorker("w", agent(3, AgentRolledBack))},
		history.WorkerAgentCrashed: &RegisterWorker{Worker: testWorker("w", agent(2, AgentCrashed))},
		history.WorkerLost:         &WorkerLost{ID: "w", At: 60},
	} {
		h := newHarness(t)
		h.worker("w", agent(1, AgentFirst))
		h.do(restartOf(1), nil)
		h.do(end, nil)
		if got := h.workerEvents(); h.getWorker("w").Restarting() || got[len(got)-1] != want {
			t.Errorf("events %v, want %v last; %+v", got, want, h.getWorker("w").Agent)
		}
	}
}

func TestDrainSurvivesAnAgent(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w", agent(1, AgentFirst))
	h.do(&RegisterWorker{Worker: testWorker("w", agent(2, AgentCrashed)), Drain: DrainRequested}, nil)
	if w := h.worker("w", agent(3, AgentReloaded)); w.State != WorkerDecommissioned || w.Agent.Generation != 3 {
		t.Errorf("%+v", w)
	}
}

func TestEarlierFormatsHaveNoAgents(t *testing.T) {
	t.Parallel()
	h := firstFormat(t)
	before := h.worker("w", agent(1, AgentFirst))
	w := h.worker("w", agent(2, AgentReloaded), func(w *Worker) { w.Version = "2.0" })
	if w.Agent != (WorkerAgent{}) || w.Version != before.Version {
		t.Errorf("%+v", w)
	}
}

func TestNewAgentBringsItsOwnSettings(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w", agent(1, AgentFirst))
	next := testWorker("w", leased, agent(2, AgentFirst), func(w *Worker) {
		w.Version, w.WebUIURL, w.Hostname, w.SettingsDigest = "0.9.0", "http://w", "node", "digest"
		w.Releases, w.Labels, w.IsolatesUsers, w.OnePython = []string{"other"}, []string{"ssd"}, true, true
	})
	h.notes(&RegisterWorker{Worker: next})
	next.State, next.Since, next.Agent.Started = WorkerAlive, 1, 1
	equal(t, "worker", *h.getWorker("w"), next)
	equal(t, "names of starts", fmt.Sprint(AgentRolledBack, AgentRolledBack+1), "rolled-back unknown")
}
