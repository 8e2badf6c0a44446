package metrics

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/firesteel/firesteel/fsm"
)

func TestQueueMetrics(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, worker(0, nil))
	wantLines(t, scrape(t, c.Handler(nil)), "firesteel_queues_enabled 0")

	config := fsm.QueueConfig{Queues: []fsm.QueueSpec{fsm.NewQueue("etl"), fsm.NewQueue("default")}}
	config.Queues[0].Max.Cores = new(12)
	running, waiting := app(0, 16), app(1, 4)
	waiting.App.Admission.Queue = "etl"
	c.do(&fsm.ConfigureQueues{Config: config}, running, waiting)
	first, _ := c.machine.State().App("app-0000")
	c.do(&fsm.ApplyPlan{Executors: []fsm.ExecutorPlacement{{AppSeq: first.Seq, WorkerID: "worker-0000", Cores: 2}}})
	got := scrape(t, c.Handler(nil))
	wantLines(t, got, `
		firesteel_queues_enabled 1
		firesteel_queue_share_ratio{queue="default"} 0.125
		firesteel_queue_entitlement_ratio{queue="default"} 0.75
		firesteel_queue_entitlement_ratio{queue="etl"} 0.25
		firesteel_queue_allocated_memory_bytes{queue="default"} 1.073741824e+09
		firesteel_queue_pending_cores{queue="default"} 14
		firesteel_queue_pending_cores{queue="etl"} 4
		firesteel_queue_pending_gpus{queue="etl"} 0
		firesteel_queue_apps{queue="etl",state="waiting"} 1
		firesteel_queue_max_cores{queue="etl"} 12`)
	if n := strings.Count(got, "firesteel_queue_max_"); n != 1 {
		t.Errorf("%d limits are exported, but only one is set", n)
	}
	if problems, err := promlint.New(get(t, c.Handler(nil), "/metrics").Body).Lint(); err != nil || len(problems) > 0 {
		t.Error(problems, err)
	}

	c.do(&fsm.HoldWork{ID: "app-0001"})
	wantLines(t, scrape(t, c.Handler(nil)), `firesteel_queue_pending_cores{queue="etl"} 0`)

	c.leading = false
	if got := scrape(t, c.Handler(nil)); strings.Contains(got, `queue="`) {
		t.Errorf("a follower exports queues:\n%s", got)
	}
}
