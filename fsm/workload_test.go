package fsm

import "testing"

func TestWorkload(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		record    interface{ Workload() Workload }
		want      Workload
		runsSpark bool
	}{
		{&App{}, WorkloadSpark, true},
		{&App{Session: SessionHash("a")}, WorkloadTasks, false},
		{&Driver{}, WorkloadSpark, true},
		{&Driver{Client: &ConnectClient{}}, WorkloadConnectJob, false},
		{&Driver{Job: &DetachedJob{}}, WorkloadDetachedJob, false},
		{&Driver{Server: &Server{}}, WorkloadServer, true},
	} {
		if got := c.record.Workload(); got != c.want || got.RunsSpark() != c.runsSpark {
			t.Errorf("record %d: workload %d, runs Spark %t", i, got, got.RunsSpark())
		}
	}
}
