package activity

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
)

func TestReportsOfOtherWorkersAndOldReportsDoNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := fsmtest.New(t)
		m.Worker("w")
		a := m.App(1)
		m.Place(a, "w")
		e, _ := m.State().Executor(a, 0)
		o := New(Deps{State: m.State})
		usage := &clusterpb.WorkerUsage{Executors: []*clusterpb.ExecutorUsage{{AppId: e.AppID,
			Activity: &clusterpb.ExecutorActivity{Busy: true}}}}
		o.Put("other", usage)
		if kept := o.workers["other"].executors; len(kept) > 0 {
			t.Errorf("kept %+v", kept)
		}
		o.Put("w", usage)
		_, fresh := o.Executor(e)
		time.Sleep(maxReportAge) // virtual
		if _, old := o.Executor(e); !fresh || old {
			t.Errorf("a fresh report counts: %t; an old one: %t", fresh, old)
		}
	})
}

func TestCallersShareRequestsAndOneFailureChangesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := fsmtest.New(t)
		a := m.App(1)
		var requests, failures atomic.Int32
		o := New(Deps{Log: fsmtest.Logger(), State: m.State,
			Load: func(context.Context, *fsm.App) (scheduler.Load, error) {
				if requests.Add(1); failures.Add(-1) >= 0 {
					return scheduler.Load{}, errors.New("no web UI")
				}
				return scheduler.Load{Tasks: 7}, nil
			}})
		go o.Run(t.Context())
		watch := func(seconds int) (load scheduler.Load) {
			for range seconds {
				o.Load(a, time.Second)
				o.Load(a, 2*time.Second)
				time.Sleep(time.Second) // virtual
			}
			load, _ = o.Load(a, time.Hour)
			synctest.Wait()
			return load
		}
		if load := watch(10); load.Tasks != 7 || requests.Load() != 10 {
			t.Errorf("the load is %+v after %d requests", load, requests.Load())
		}
		failures.Store(maxFailures)
		if load := watch(1); load.Tasks != 7 {
			t.Errorf("after one failure, the load is %+v", load)
		}
		if load := watch(maxFailures); load != (scheduler.Load{Unobservable: true}) {
			t.Errorf("after all failures, the load is %+v", load)
		}
		if load := watch(10); load.Tasks != 7 {
			t.Errorf("after a recovery, the load is %+v", load)
		}
	})
}

func TestMissingReportDoesNotEndAProtection(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w")
	a := m.App(1)
	m.Place(a, "w")
	m.Do(&fsm.SetLosses{Executors: []fsm.ExecutorLoss{{AppID: a.ID, Loss: fsm.LossBlocks}}}, nil)
	for report, want := range map[clusterpb.ExecutorLoss]int{
		clusterpb.ExecutorLoss_EXECUTOR_LOSS_UNSPECIFIED: 0,
		clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE:        1,
	} {
		o := New(Deps{State: m.State})
		o.Put("w", &clusterpb.WorkerUsage{Executors: []*clusterpb.ExecutorUsage{{AppId: a.ID, Loss: report}}})
		if len(o.newLosses) != want {
			t.Errorf("after %v, the changes are %v, want %d", report, o.newLosses, want)
		}
	}
}
