package worker

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/uplink/session"
	"github.com/firesteel/firesteel/worker/workertest"
)

// A launch command that a stopped worker reads after its lease has expired must not start a
// supervised driver, which may be running elsewhere.
func TestLateLaunch(t *testing.T) {
	t.Parallel()
	for _, x := range []struct {
		term             time.Duration
		supervise, start bool
	}{{time.Minute, true, true}, {0, true, false}, {0, false, true}} {
		w := &Worker{log: workertest.Silent(), outbox: session.NewOutbox(), lease: lease.New(x.term, nil)}
		w.metrics = metrics.NewWorker(metrics.WorkerDeps{Figures: w.figures})
		runWithScript(t, w, "exec sleep 600")
		w.drivers.Start(launch.DriverSpec{
			ID: "driver-1", RunID: "driver-1", Attempt: 1, MemoryMiB: 1, SparkHome: workertest.FakeHome(t),
			Supervise: x.supervise, Command: messages.Command{MainClass: "Main"},
		})
		if running := len(w.drivers.Running()) > 0; running != x.start {
			t.Errorf("%+v: running: %t", x, running)
		}
		var said []clusterpb.DriverState
		for _, m := range w.outbox.Take() {
			said = append(said, m.GetDriver().GetState())
		}
		if late := len(said) == 1 && said[0] == clusterpb.DriverState_DRIVER_STATE_RELAUNCHING; late == x.start {
			t.Errorf("%+v: said %v", x, said)
		}
		w.drivers.Close()
		if err := w.executors.Close(); err != nil {
			t.Error(err)
		}
	}
}

// The leader shows a driver as unable to start until it learns that a later run has a process.
func TestStartOfALaterRunIsSentToTheLeader(t *testing.T) {
	t.Parallel()
	w := &Worker{log: workertest.Silent(), outbox: session.NewOutbox(), lease: lease.New(time.Minute, nil)}
	w.metrics = metrics.NewWorker(metrics.WorkerDeps{Figures: w.figures})
	runWithScript(t, w, "exec sleep 600")
	defer w.drivers.Close()
	w.drivers.Start(launch.DriverSpec{ID: "driver-1", RunID: "driver-2", Attempt: 2, MemoryMiB: 1,
		SparkHome: workertest.FakeHome(t), Command: messages.Command{MainClass: "Main"}})
	select {
	case <-w.outbox.Wake():
	case <-time.After(workertest.Patience):
		t.Fatal("the worker sent no report")
	}
	if r := w.outbox.Take()[0].GetDriver(); r.GetState() != clusterpb.DriverState_DRIVER_STATE_RUNNING ||
		!r.GetStarted() {
		t.Errorf("the run is %s (%s) with started = %t, want RUNNING and started", r.GetState(), r.GetMessage(),
			r.GetStarted())
	}
}
