package master

import (
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// An executor that meets a broken installation counts against neither its application nor its worker.
func TestExecutorWaitsForARepair(t *testing.T) {
	t.Parallel()
	m, side := openOne(t), workerSide(t)
	w := session(t, m, side, helloOf(side, "w1"))
	w.welcome()
	_, _, app := startJob(t, m, 1)
	executor := nextOf(w, (*clusterpb.MasterMessage).GetLaunchExecutor)
	registered, _ := m.fsm.State().Worker("w1")
	announce := func(problem string, broken ...string) {
		r := &clusterpb.Installations{Builds: registered.Releases, BrokenBuilds: broken, Problem: problem}
		w.send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Installations{Installations: r}})
	}

	announce("no java", registered.Releases...)
	w.report(&clusterpb.ExecutorReport{AppId: app, ExecutorId: executor.GetExecutorId(),
		State: clusterpb.ExecutorState_EXECUTOR_STATE_FAILED, WorkerFault: true, InstallationFault: true})
	nextOf(w, (*clusterpb.MasterMessage).GetExecutorAck)
	shown, err := m.admin.ShowApp(t.Context(), &clusterpb.ShowAppRequest{Id: app})
	if err != nil || len(shown.GetWaiting()) != 1 || !strings.Contains(shown.GetWaiting()[0].GetReason(), "no java") {
		t.Errorf("pending reasons = %v, %v; want the worker's problem", shown.GetWaiting(), err)
	}
	if worker, _ := m.fsm.State().Worker("w1"); worker.HealthRecord != nil {
		t.Errorf("worker health = %+v, want no record", worker.HealthRecord)
	}
	if a, _ := m.fsm.State().App(app); a.Failures != 0 {
		t.Errorf("application failures = %d, want 0", a.Failures)
	}

	announce("")
	eventually(t, m, "an executor is launched again", func(s *fsm.State) bool {
		a, _ := s.App(app)
		return a.Cores > 0
	})
	events, err := m.admin.ListEvents(t.Context(), &clusterpb.ListEventsRequest{})
	var kinds []string
	for _, e := range events.GetEvents() {
		if strings.HasPrefix(e.GetKind(), "INSTALLATION_") {
			kinds = append(kinds, e.GetKind())
		}
	}
	if want := []string{"INSTALLATION_BROKEN", "INSTALLATION_REPAIRED"}; !slices.Equal(kinds, want) {
		t.Errorf("events = %q, %v; want %q", kinds, err, want)
	}
}
