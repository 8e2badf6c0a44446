package view_test

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/view"
)

func TestPoolShowsWhatHoldsItBack(t *testing.T) {
	m := fsmtest.New(t)
	spec := fsm.PoolSpec{Name: "burst", Provider: "old", Max: 1, Worker: fsm.PoolWorker{Cores: 1, MemoryMB: 1}}
	want := func(state, text string, commands ...fsm.Command) {
		t.Helper()
		for _, c := range commands {
			m.Do(c, nil)
		}
		pools := view.PoolListOf(view.Lookup(m.State()).ListPools()).Pools
		if len(pools) != 1 || pools[0].State != state || !strings.Contains(pools[0].Error, text) {
			t.Errorf("the pools are %+v, want %s: %s", pools, state, text)
		}
	}
	want(view.PoolActive, "", &fsm.RaiseFormat{To: fsm.NewestFormat()},
		&fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}},
		&fsm.AddInstance{Name: "w", PoolID: 1}, &fsm.MoveInstance{Name: "w", To: fsm.InstanceLaunching})
	want(view.PoolBlocked, "", &fsm.MoveInstance{Name: "w", From: fsm.InstanceLaunching, To: fsm.InstanceQueued,
		At: time.Now().UnixMilli() - fsm.DefaultQueueTimeoutMS})
	spec.Provider = "new"
	want(view.PoolFailing, "old not found; to give up", &fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}},
		&fsm.MoveInstance{Name: "w", From: fsm.InstanceQueued, To: fsm.InstanceStopping},
		&fsm.FailPool{PoolID: 1, Error: "old not found", At: 1})
	want(view.PoolFailing, "stop denied; to give up", &fsm.ConfirmPool{PoolID: 1},
		&fsm.SetProviderFault{PoolID: 1, Error: "stop denied", At: 2})
	want(view.PoolActive, "", &fsm.MoveInstance{Name: "w", From: fsm.InstanceStopping, To: fsm.InstanceGone})

	// An error that lasts is shown before one that has ended, and otherwise the later one.
	want(view.PoolFailing, "stuck", &fsm.SetProviderFault{PoolID: 2, Error: "stuck", At: 3})
	want(view.PoolFailing, "quota", &fsm.FailPool{PoolID: 2, Error: "quota", At: 4})
	want(view.PoolFailing, "stuck", &fsm.ConfirmPool{PoolID: 2})
	want(view.PoolActive, "quota", &fsm.SetProviderFault{PoolID: 2, At: 5})
}
