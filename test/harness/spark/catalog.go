package spark

import (
	"fmt"
	"strconv"
)

// Dynamic returns a job that uses dynamic allocation to go from 0 executors to most and back,
// twice.
func Dynamic(most int) JobConfig {
	return JobConfig{Program: "dynamic", Args: []string{strconv.Itoa(most)}, Conf: map[string]string{
		"spark.executor.cores":                                     "1",
		"spark.dynamicAllocation.enabled":                          "true",
		"spark.dynamicAllocation.shuffleTracking.enabled":          "true",
		"spark.dynamicAllocation.minExecutors":                     "0",
		"spark.dynamicAllocation.initialExecutors":                 "0",
		"spark.dynamicAllocation.maxExecutors":                     strconv.Itoa(most),
		"spark.dynamicAllocation.executorIdleTimeout":              "2s",
		"spark.dynamicAllocation.schedulerBacklogTimeout":          "1s",
		"spark.dynamicAllocation.sustainedSchedulerBacklogTimeout": "1s",
	}}
}

// Profile returns a job with a stage whose executors have other cores and memory (MiB). In
// standalone mode that needs dynamic allocation.
func Profile(cores, memory int) JobConfig {
	return JobConfig{Program: "stagelevel", Args: []string{strconv.Itoa(cores), fmt.Sprintf("%dm", memory)},
		Conf: map[string]string{
			"spark.executor.cores":                            "1",
			"spark.dynamicAllocation.enabled":                 "true",
			"spark.dynamicAllocation.shuffleTracking.enabled": "true",
			"spark.dynamicAllocation.initialExecutors":        "1",
			"spark.dynamicAllocation.maxExecutors":            "1", // of each profile
		}}
}

// Doomed returns a job whose executors all fail to start, since their Java does not exist. The job
// could not have executors that start and exit at once: Spark's own Master resets its count of
// failures whenever an executor is RUNNING, and would replace them forever.
func Doomed() JobConfig {
	return JobConfig{Program: "doomed", Conf: map[string]string{
		"spark.executorEnv.JAVA_HOME": "/there/is/no/java",
		"spark.executor.cores":        "1",
		"spark.cores.max":             "1",
	}}
}
