package ui

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/utilization"
)

// shared is the busy cluster with queues, and their shares of the last five hours.
func shared(t testing.TB) *fakeMaster {
	t.Helper()
	f := busy(t)
	f.app("notebook", hostile, 1, minute, nil)
	etl, ml := fsm.NewQueue("etl"), fsm.NewQueue("ml")
	etl.Users, etl.Weight, etl.Guaranteed.Percent = []string{"etl", "finance-batch"}, 3, 25
	ml.Users, ml.Groups, ml.Max.GPUs = []string{"ml-platform"}, []string{"research"}, new(8)
	f.do(&fsm.RaiseFormat{To: fsm.NewestFormat()}, nil)
	f.do(&fsm.ConfigureQueues{At: now - 5*hour, Config: fsm.QueueConfig{
		Queues: []fsm.QueueSpec{etl, ml, fsm.NewQueue("default")}, Preemption: fsm.DefaultPreemption()}}, nil)
	f.history = slices.DeleteFunc(f.history, func(s utilization.Sample) bool { return (now-s.At)/hour == 3 }) // a gap
	for i := range f.history {
		if s := &f.history[i]; s.At > now-5*hour {
			wave := float32(0.5 + 0.3*math.Sin(float64(s.At/minute)/40))
			s.Queues = &utilization.QueueShares{{Queue: "etl", Share: 0.25, Entitlement: 0.375},
				{Queue: "ml", Share: wave, Entitlement: 0.5}}
		}
	}
	return f
}

func TestQueuePages(t *testing.T) {
	t.Parallel()
	s := newServer(shared(t), config.Master{})
	for path, texts := range map[string][]string{
		"/queues/": {"Preemption: enforce", "etl 3 25%", "ml 1 {gpus: 8} 100%", "Share over the last 6 hours"},
		// Nothing is known before queues were enabled and while no sample was taken.
		"/queue/?name=etl": {"05:30 05:35 05:40 25% 37.5% 05:45", "07:00 07:05", "finance-batch", "guaranteed 25%"},
		// A queue that is missing from a sample held nothing.
		"/queue/?name=default&range=1h": {"10:30 0% 0%", hostile, "Access everyone"},
		"/queue/?name=ml":               {"fraud-graph-embeddings", "group research"},
		"/queue/?name=gone":             {"Queue gone not found"},
	} {
		page := visible(t, s, path)
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("%s lacks %q:\n%s", path, text, page)
			}
		}
		if body := get(t, s, path).Body.String(); strings.Contains(body, "<script>alert") {
			t.Errorf("%s has a user name as markup", path)
		}
	}
	if _, linked := crawl(t, s, "/queues/")["/queue/?name=etl&range=7d"]; !linked {
		t.Error("the ranges of a queue's chart do not keep its name")
	}
}

func TestQueuesPageWithoutQueues(t *testing.T) {
	t.Parallel()
	if page := visible(t, newServer(busy(t), config.Master{}), "/queues/"); !strings.Contains(page,
		"clusterctl queues enable") {
		t.Errorf("the page does not say how to enable queues:\n%s", page)
	}
}

func TestOnlyTheLargestQueuesHaveCharts(t *testing.T) {
	t.Parallel()
	f := shared(t)
	var many []fsm.QueueSpec
	for i := range 50 {
		many = append(many, fsm.NewQueue(fmt.Sprint("team-", i)))
	}
	f.do(&fsm.ConfigureQueues{Config: fsm.QueueConfig{Queues: append(many, f.State().QueueConfig().Queues...)}}, nil)
	body := get(t, newServer(f, config.Master{}), "/queues/").Body.String()
	if n := strings.Count(body, "Share of queue "); n != maxShareCharts ||
		!strings.Contains(body, "Share of queue ml ") {
		t.Errorf("%d charts, or none of the largest queue", n)
	}
}
