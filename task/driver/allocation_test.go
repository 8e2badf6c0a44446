package driver

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/taskpb"
)

// The masters would replace a released replacement at once, for as long as the driver waits for the silent host.
func TestReplacementOfASilentExecutorStays(t *testing.T) {
	d, _ := open(t)
	register := func(id int32) {
		m := &taskpb.ExecutorMessage{Register: &taskpb.RegisterExecutor{ExecutorId: id}}
		if _, _, err := d.register(t.Context(), m, func(error) {}); err != nil {
			t.Fatal(err)
		}
	}
	register(0)
	set, _ := d.Submit(Spec{})
	set.Add(nil, nil)
	d.executorEnded(cluster.ExecutorEnded{ID: 0, State: clusterpb.ExecutorState_EXECUTOR_STATE_LOST, MayStillRun: true})
	register(1)

	d.mu.Lock()
	defer d.mu.Unlock()
	d.cfg.IdleTimeout = time.Second
	d.allocate(time.Now().Add(time.Minute))
	d.cfg.IdleTimeout = 0
	if d.requested != 1 || d.executors[1] == nil {
		t.Errorf("requested %d executors and released %v, want 1 and none", d.requested, d.gone)
	}
}
