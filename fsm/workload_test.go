package fsm

import "testing"

func TestWorkload(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		record   interface{ Workload() Workload }
		want     Workload
		stateful bool
	}{
		{&App{}, WorkloadSpark, true},
		{&App{Session: SessionHash("a")}, WorkloadTasks, false},
		{&Driver{}, WorkloadSpark, true},
		{&Driver{Job: &DetachedJob{}}, WorkloadJob, false},
		{&Driver{Server: &Server{}}, WorkloadServer, true},
	} {
		if got := c.record.Workload(); got != c.want || got.Stateful() != c.stateful {
			t.Errorf("record %d: workload %d, stateful %t", i, got, got.Stateful())
		}
	}
}
