package sparksuites

import (
	"slices"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// Suite is a test class of Spark that uses the master URL local-cluster.
type Suite struct {
	// Name is the class without org.apache.spark.
	Name string
	// Major is the only major version of Spark that has it; 0 means all.
	Major int
	// Exceptions are tests that cannot pass, by their name.
	Exceptions map[string]Exception
}

// Exception is why a test cannot pass.
type Exception struct {
	Reason string
	// Majors are the major versions of Spark that it applies to; empty means all.
	Majors []int
}

func (s Suite) class() string { return "org.apache.spark." + s.Name }

// reason returns why a test cannot pass with a release, or "".
func (s Suite) reason(r spark.Release, test string) string {
	e := s.Exceptions[test]
	if len(e.Majors) > 0 && !slices.Contains(e.Majors, r.Major()) {
		return ""
	}
	return e.Reason
}

const workerPlugin = "the worker would have to run a Java class that finds resources (spark.resources.discoveryPlugin)"

// Suites are all classes of spark-core's tests that name local-cluster.
var Suites = []Suite{
	{Name: "DistributedSuite"},
	{Name: "AccumulatorSuite"},
	{Name: "BarrierStageOnSubmittedSuite"},
	{Name: "ContextCleanerSuite"},
	{Name: "DriverSuite"},
	{Name: "ExecutorAllocationManagerSuite"},
	{Name: "ExternalShuffleServiceSuite"},
	{Name: "JobCancellationSuite"},
	{Name: "SecurityManagerSuite"},
	{Name: "ShuffleNettySuite", Major: 3},
	{Name: "SparkContextSchedulerCreationSuite"},
	{Name: "SparkContextSuite"},
	{Name: "broadcast.BroadcastSuite"},
	{Name: "deploy.LogUrlsStandaloneSuite"},
	{Name: "deploy.SparkSubmitSuite"},
	{Name: "executor.ClassLoaderIsolationSuite"},
	{Name: "executor.CoarseGrainedExecutorBackendSuite"},
	{Name: "internal.plugin.PluginContainerSuite"},
	{Name: "launcher.LauncherBackendSuite"},
	{Name: "resource.ResourceDiscoveryPluginSuite", Exceptions: map[string]Exception{
		"plugin initialization in non-local mode fpga and gpu": {Reason: workerPlugin},
		"single plugin gpu":               {Reason: workerPlugin},
		"multiple plugins with one empty": {Reason: workerPlugin},
	}},
	{Name: "resource.ResourceProfileManagerSuite"},
	{Name: "scheduler.BarrierTaskContextSuite"},
	{Name: "scheduler.CoarseGrainedSchedulerBackendSuite"},
	{Name: "scheduler.EventLoggingListenerSuite"},
	{Name: "scheduler.ReplayListenerSuite"},
	{Name: "scheduler.SparkListenerWithClusterSuite"},
	{Name: "scheduler.TaskSetManagerSuite"},
	{Name: "scheduler.WorkerDecommissionExtendedSuite"},
	{Name: "scheduler.WorkerDecommissionSuite"},
	{Name: "security.CryptoStreamUtilsSuite"},
	{Name: "serializer.KryoSerializerDistributedSuite"},
	{Name: "shuffle.HostLocalShuffleReadingSuite"},
	{Name: "shuffle.ShuffleDriverComponentsSuite"},
	{Name: "storage.BlockManagerDecommissionIntegrationSuite"},
	{Name: "storage.FallbackStorageSuite"},
	{Name: "util.collection.ExternalAppendOnlyMapSuite"},
	{Name: "util.collection.ExternalSorterSuite"},
}
