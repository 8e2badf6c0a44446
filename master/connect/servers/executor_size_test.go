package servers

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

func TestExecutorSizeStrandsNoCores(t *testing.T) {
	t.Parallel()
	const unset = ""
	for _, x := range []struct {
		settings, want string
		quota          fsm.Quota
		busy           bool
	}{
		{want: "1"},
		{settings: "task.cpus=3", want: "3"},
		{settings: "executor.resource.gpu.amount=4", want: unset},
		{settings: "executor.resource.gpu.amount=1", want: "4"},
		{settings: "executor.resource.gpu.amount=1 task.cpus=3", want: "3"},
		{settings: "executor.resource.gpu.amount=1 cores.max=11", want: "2"},
		{settings: "executor.resource.gpu.amount=4 executor.cores=1", want: "1"},
		{settings: "executor.memory=2g", want: "2"},
		{settings: "executor.pyspark.memory=3g", want: "4"},
		{settings: "executor.memory=2g cores.max=8", want: "1"},
		{settings: "executor.memory=4g", busy: true, want: unset},
		{settings: "executor.memory=10g", want: unset},
		{settings: "executor.memory=99g", want: "1"},
		{settings: "dynamicAllocation.maxExecutors=1", want: unset},
		{settings: "dynamicAllocation.maxExecutors=2", want: "8"},
		{settings: "dynamicAllocation.maxExecutors=99", want: "1"},
		{settings: "dynamicAllocation.maxExecutors=2 dynamicAllocation.enabled=false", want: "1"},
		{settings: "dynamicAllocation.maxExecutors=2", quota: fsm.Quota{Cores: new(7)}, want: "3"},
		{quota: fsm.Quota{MemoryMB: new(5 << 10)}, want: "4"},
	} {
		c := newCluster(t, config.ConnectServers{})
		c.deps.Settings.CountNonHeapMemory = true
		c.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "h", Port: 1, Cores: 17, MemoryMB: 17 << 10,
			Kind: fsm.WorkerFiresteel, Incarnation: "1", Releases: []string{labelOf(t, "4.3")},
			Resources: map[string][]string{"gpu": {"0", "1", "2", "3"}}}}, nil)
		if x.quota.IsSet() {
			queues := fsm.DefaultQueueConfig()
			queues.Queues[0].MaxPerUser = x.quota
			c.Do(&fsm.ConfigureQueues{Config: queues, At: now()}, nil)
		}
		if x.busy {
			other := connectSpec("ben")
			other.Properties = map[string]string{"spark.driver.cores": "14"}
			c.start(other)
			c.schedule()
		}
		spec := connectSpec("ana")
		spec.Properties = map[string]string{}
		for setting := range strings.FieldsSeq(x.settings) {
			key, value, _ := strings.Cut(setting, "=")
			spec.Properties["spark."+key] = value
		}
		if got := c.Properties(c.start(spec))[appconf.ExecutorCoresKey]; got != x.want {
			t.Errorf("%+v: got %q", x, got)
		}
	}
}

func TestAdministratorsExecutorLimitAlsoLimitsCores(t *testing.T) {
	t.Parallel()
	c := newCluster(t, config.ConnectServers{Properties: map[string]string{executorLimit: "1"}})
	c.worker("w", 8, "4.3")
	if got := c.Properties(c.start(connectSpec("ana")))[appconf.ExecutorCoresKey]; got != "1" {
		t.Errorf("%s is %q, want 1", appconf.ExecutorCoresKey, got)
	}
}
