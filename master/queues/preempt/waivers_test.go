package preempt

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

func TestRequestThatFitsOnlyWithItsHeapStarts(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.Finish(w.giver, fsm.AppFinished)
		r := w.AppRequest(1)
		r.App.Profiles[0].NonHeap = fsm.NonHeap{OffHeapMB: 100 << 10, Counted: true}
		var done fsm.AppRegistered
		w.Do(r, &done)
		w.failOver()
		w.pass(10 * time.Second)
		a, _ := w.State().App(done.AppID)
		if w.expect("waived", a, 8, 0, 0); w.commits != 1 {
			t.Errorf("%d commits", w.commits)
		}
	})
}

func TestWaiverFollowsWhenAPoolBecomesLate(t *testing.T) {
	t.Parallel()
	inWorld(t, func(w *world) {
		w.Finish(w.giver, fsm.AppFinished)
		r := w.AppRequest(1)
		r.App.Profiles[0].NonHeap = fsm.NonHeap{OffHeapMB: 100 << 10, Counted: true}
		w.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "large", Max: 1,
			Worker: fsm.PoolWorker{Cores: 8, MemoryMB: 200 << 10, Releases: []string{r.App.Release}}}}}, nil)
		w.Do(&fsm.AddInstance{Name: "large-1", PoolID: 1, At: time.Now().UnixMilli()}, nil)
		var done fsm.AppRegistered
		w.Do(r, &done)
		isWaived := func() bool {
			a, _ := w.State().App(done.AppID)
			return a.Profiles[0].NonHeap.Waived
		}
		if time.Sleep(time.Minute); isWaived() {
			t.Error("non-heap memory is waived while the worker is expected")
		}
		if time.Sleep(2 * time.Minute); !isWaived() {
			t.Error("non-heap memory is not waived although the pool is late")
		}
	})
}
