//lint:file-ignore SA1019 This file tests the deprecated fields.

package admin

import (
	"context"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/web"
)

// TestDeprecatedHealthFields checks the former field names for a quarantined worker.
func TestDeprecatedHealthFields(t *testing.T) {
	t.Parallel()
	at, hour := time.Now().UnixMilli(), time.Hour.Milliseconds()
	m := fsm.New(fsm.Config{})
	m.Apply(1, 1, [][]byte{
		fsm.Encode(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w1", Host: "h", Port: 1, Cores: 1, MemoryMB: 1,
			Incarnation: "1", Registered: 1}}, ""),
		fsm.Encode(&fsm.SuspectWorker{ID: "w1", At: at, FlapPenalty: &fsm.FlapPenalty{Weight: 2, DoubleEvery: 2,
			MinQuarantineMs: hour, MaxQuarantineMs: hour, DecayMs: hour}}, ""),
		fsm.Encode(&fsm.SetRemovalPause{Pause: fsm.RemovalPause{Since: at, Until: at + 1, Suspects: 5}}, ""),
	})
	server := &Server{deps: Deps{
		State: m.State, ReadBarrier: func(context.Context) error { return nil },
		Cluster:        func() web.Cluster { return web.Cluster{} },
		Outsiders:      func() []*clusterpb.Outsider { return nil },
		RefusedWorkers: func() []*clusterpb.RefusedWorkers { return nil },
	}}
	status, err := server.Status(t.Context(), &clusterpb.ClusterStatusRequest{})
	if err != nil || len(status.Doubts) != 1 || status.Doubts[0].HeldUntilMs != at+hour ||
		status.VerdictsHeldUntilMs != at+1 {
		t.Errorf("status: %v, %v", status, err)
	}
	w, _ := m.State().Worker("w1")
	if v := server.views(t.Context(), m.State()).Worker(w); v.Doubt.GetHeldUntilMs() != at+hour {
		t.Errorf("worker: %v", v)
	}
}
