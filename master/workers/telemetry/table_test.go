package telemetry

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func measured(app string, executor int32, cores float64) *clusterpb.WorkerUsage {
	return &clusterpb.WorkerUsage{Executors: []*clusterpb.ExecutorUsage{
		{AppId: app, ExecutorId: executor, Usage: &clusterpb.ProcessUsage{Cores: cores, MemoryBytes: 1 << 20}}}}
}

// The leader takes only what it has placed on a worker, once, and no impossible numbers.
func TestTable(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	m.Worker("w1")
	m.Worker("w2")
	a := m.App(1)
	m.Place(a, "w1", "w2")
	table := NewTable(m.State)
	u := measured(a.ID, 0, 0.5)
	u.Executors = append(u.Executors, u.GetExecutors()[0], measured(a.ID, 1, 1).GetExecutors()[0],
		measured("other", 0, 1).GetExecutors()[0])
	u.Drivers = []*clusterpb.DriverUsage{{RunId: "none"}}
	table.Put("w1", u)
	got := table.Snapshot().Worker("w1")
	if got == nil || len(got.Executors) != 1 || len(got.Drivers) != 0 ||
		got.Amount != (utilization.Amount{Cores: 0.5, MemoryBytes: 1 << 20}) {
		t.Errorf("got %+v", got)
	}
	for _, cores := range []float64{-1, math.NaN(), math.Inf(1)} {
		table.Put("w1", measured(a.ID, 0, cores))
		if got := table.Snapshot().Worker("w1"); got.Cores != 0 {
			t.Errorf("%v cores are taken as %v", cores, got.Cores)
		}
	}
	a = m.App(2)
	m.Place(a, "w1", "w1")
	huge := measured(a.ID, 0, math.MaxFloat64)
	huge.GetExecutors()[0].GetUsage().MemoryBytes = math.MaxInt64
	huge.Executors = append(huge.Executors, &clusterpb.ExecutorUsage{AppId: a.ID, ExecutorId: 1,
		Usage: huge.GetExecutors()[0].GetUsage()})
	huge.Gpus = make([]*clusterpb.GpuUsage, 1000)
	table.Put("w1", huge)
	got = table.Snapshot().Worker("w1")
	if _, err := json.Marshal(got); err != nil || got.MemoryBytes < 0 || len(got.GPUs) > maxGPUs {
		t.Errorf("huge numbers: %v, %d bytes, %d GPUs", err, got.MemoryBytes, len(got.GPUs))
	}
	table.Put("unknown", measured(a.ID, 0, 1))
	if len(table.Snapshot().Workers) != 1 {
		t.Error("an unknown worker is listed")
	}
}

// A follower asks the leader at most once a second, however many read, and shows the last answer for
// a while when there is no leader.
func TestFollower(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		asked, leader := 0, true
		r := NewReader(Deps{
			Table: func() *Table { return nil }, NotLeader: func() error { return errors.New("not the leader") },
			Ask: func(context.Context) (*clusterpb.GetUsageReply, error) {
				asked++
				if !leader {
					return nil, errors.New("no leader")
				}
				m := measured("app", 0, 2)
				m.WorkerId = "w1"
				return &clusterpb.GetUsageReply{Workers: []*clusterpb.WorkerUsage{m}}, nil
			},
		})
		read := func() int { return len(r.Snapshot(t.Context()).Workers) }
		for range 10 {
			go read()
		}
		synctest.Wait()
		if read() != 1 || asked != 1 {
			t.Errorf("%d questions", asked)
		}
		leader = false
		time.Sleep(2 * time.Second)
		if first, second := read(), read(); first != 1 || second != 1 || asked != 2 {
			t.Errorf("after the loss of the leader there were %d questions", asked)
		}
		time.Sleep(maxAge)
		if read() != 0 {
			t.Error("an old answer still counts")
		}
		if _, err := r.GetUsage(t.Context(), &clusterpb.GetUsageRequest{Here: true}); err == nil {
			t.Error("a follower answers for the leader")
		}
	})
}
