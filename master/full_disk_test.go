package master

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
)

func (w *goWorker) diskPressure(reason string) {
	w.send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_DiskPressure{
		DiskPressure: &clusterpb.DiskPressure{Reason: reason}}})
}

// nextOf skips messages until get returns one.
func nextOf[T any](w *goWorker, get func(*clusterpb.MasterMessage) *T) *T {
	w.t.Helper()
	for {
		if m := get(w.next()); m != nil {
			return m
		}
	}
}

// Launches that fail on a full disk wait for space: they neither use up their attempts nor quarantine the worker.
func TestLaunchesWaitForDiskSpace(t *testing.T) {
	t.Parallel()
	const noSpace = "no space left on device"
	m, side := openOne(t), workerSide(t)
	w := session(t, m, side, helloOf(side, "w1"))
	w.welcome()
	id := restOf(t, m).ask("POST", "create", submissionBody()).SubmissionID
	run := nextOf(w, (*clusterpb.MasterMessage).GetLaunchDriver)
	_, _, app := startJob(t, m, 1)
	executor := nextOf(w, (*clusterpb.MasterMessage).GetLaunchExecutor)

	w.diskPressure("work directory /w is nearly full")
	w.report(&clusterpb.ExecutorReport{AppId: app, ExecutorId: executor.GetExecutorId(),
		State: clusterpb.ExecutorState_EXECUTOR_STATE_FAILED, Message: noSpace, WorkerFault: true})
	w.send(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Driver{Driver: &clusterpb.DriverReport{
		RunId: run.GetRunId(), State: clusterpb.DriverState_DRIVER_STATE_ERROR, Message: noSpace, WorkerFault: true}}})
	nextOf(w, (*clusterpb.MasterMessage).GetDriverAck)
	eventually(t, m, "the driver waits for space once its next attempt is due", func(*fsm.State) bool {
		shown, _ := m.admin.ShowDriver(t.Context(), &clusterpb.ShowDriverRequest{Id: id})
		return strings.Contains(shown.GetDriver().GetWaitsFor(), "work directory /w is nearly full")
	})
	s := m.fsm.State()
	if worker, _ := s.Worker("w1"); worker.HealthRecord != nil || worker.CoresUsed != 0 {
		t.Errorf("the worker has %d cores in use, and the record %+v", worker.CoresUsed, worker.HealthRecord)
	}
	if a, ok := s.App(app); !ok || a.Failures != 0 {
		t.Errorf("the application is %+v", a)
	}

	w.diskPressure("")
	eventually(t, m, "both are launched again", func(s *fsm.State) bool {
		d, _ := s.Driver(id)
		a, _ := s.App(app)
		return d.State == fsm.DriverRunning && d.Attempt == 2 && a.Cores > 0
	})
}

func TestHelloWithAFullDisk(t *testing.T) {
	t.Parallel()
	m, side := openOne(t), workerSide(t)
	_, _, app := startJob(t, m, 1)
	hello := helloOf(side, "w1")
	hello.DiskPressure = "full"
	session(t, m, side, hello).welcome()
	eventually(t, m, "attached", attached(m, "w1"))
	shown, err := m.admin.ShowApp(t.Context(), &clusterpb.ShowAppRequest{Id: app})
	if err != nil || len(shown.GetWaiting()) != 1 || shown.GetWaiting()[0].GetCause() != "DISK_FULL" {
		t.Errorf("%v, %v", shown, err)
	}
}

func TestApplicationStoppedForItsDiskUsageEnds(t *testing.T) {
	t.Parallel()
	const reason = diskspace.StopFull + "stopped as the largest consumer"
	m, side := openOne(t), workerSide(t)
	w := session(t, m, side, helloOf(side, "w1"))
	w.welcome()
	driver, _, app := startJob(t, m, 1)
	l := nextOf(w, (*clusterpb.MasterMessage).GetLaunchExecutor)
	w.report(&clusterpb.ExecutorReport{AppId: app, ExecutorId: l.GetExecutorId(),
		State: clusterpb.ExecutorState_EXECUTOR_STATE_KILLED, Message: reason})
	if removed, _ := until[*messages.ApplicationRemoved](driver); removed.Reason != "FAILED: "+reason {
		t.Errorf("the driver is told %q", removed.Reason)
	}
	if _, active := m.fsm.State().App(app); active {
		t.Error("the application is still active")
	}
}
