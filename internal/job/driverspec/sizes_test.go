package driverspec

import (
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

func TestExecutorSize(t *testing.T) {
	for name, c := range map[string]struct {
		properties map[string]string
		want       fsm.Requirement
	}{
		"defaults": {want: fsm.Requirement{Cores: 1, HeapMB: 1024}},
		"invalid": {map[string]string{"spark.executor.cores": "many", "spark.executor.memory": "-1g"},
			fsm.Requirement{Cores: 1, HeapMB: 1024}},
		"one task": {map[string]string{"spark.task.cpus": "3"}, fsm.Requirement{Cores: 3, HeapMB: 1024}},
		"everything": {map[string]string{"spark.executor.cores": "4 ", "spark.executor.memory": "2G",
			"spark.executor.memoryOverhead": "100", "spark.executor.pyspark.memory": "20m",
			"spark.memory.offHeap.enabled": "true", "spark.memory.offHeap.size": "3m",
			"spark.executor.resource.gpu.amount": "2", "spark.executor.resource.gpu.vendor": "7"},
			fsm.Requirement{Cores: 4, HeapMB: 2048, NonHeapMB: 123,
				Resources: []fsm.ResourceAmount{{Name: "gpu", Amount: 2}}}},
	} {
		if got := ExecutorSize(c.properties, true); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: size = %+v, want %+v", name, got, c.want)
		}
	}
}
