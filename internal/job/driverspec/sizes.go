package driverspec

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

// maxSizedResources limits the custom resources of an ExecutorSize, which is stored with each driver.
const maxSizedResources = 16

// DriverSize returns the size of the driver that properties describe. Invalid values count as Spark's defaults; the
// submission or the driver reports them.
func DriverSize(properties map[string]string, countNonHeap bool) fsm.Requirement {
	size := sizeOf(properties, "spark.driver.")
	if countNonHeap {
		size.NonHeapMB = SizeMB(properties["spark.driver.memoryOverhead"])
	}
	return size
}

// ExecutorSize is DriverSize for the smallest executor.
func ExecutorSize(properties map[string]string, countNonHeap bool) fsm.Requirement {
	size := sizeOf(properties, "spark.executor.")
	size.Cores = max(size.Cores, countOf(properties[appconf.TaskCPUsKey]))
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		rest, isResource := strings.CutPrefix(key, "spark.executor.resource.")
		name, isAmount := strings.CutSuffix(rest, ".amount")
		if n := countOf(properties[key]); isResource && isAmount && n > 0 && len(size.Resources) < maxSizedResources {
			size.Resources = append(size.Resources, fsm.ResourceAmount{Name: name, Amount: n})
		}
	}
	if !countNonHeap {
		return size
	}
	size.NonHeapMB = SizeMB(properties["spark.executor.memoryOverhead"]) +
		SizeMB(properties["spark.executor.pyspark.memory"])
	if on, _ := strconv.ParseBool(strings.TrimSpace(properties["spark.memory.offHeap.enabled"])); on {
		offHeap, _ := config.ParseMemoryMiB(plainSize(properties[appconf.MemoryOffHeapSizeKey]))
		size.NonHeapMB += offHeap
	}
	return size
}

func sizeOf(properties map[string]string, prefix string) fsm.Requirement {
	const defaultHeapMB = 1024
	heap, _ := config.ParseMemoryMiB(plainSize(properties[prefix+"memory"]))
	return fsm.Requirement{Cores: max(countOf(properties[prefix+"cores"]), 1),
		HeapMB: cmp.Or(max(heap, 0), defaultHeapMB)}
}

// countOf returns 0 if a value is not an integer of 32 bits.
func countOf(value string) int {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
	if err != nil {
		return 0
	}
	return int(n)
}
