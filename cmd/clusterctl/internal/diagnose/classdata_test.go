package diagnose

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestClassData(t *testing.T) {
	t.Parallel()
	worker := func(id, state, problem string, bytes int64) *Machine {
		return &Machine{ID: id, Worker: true, Report: &clusterpb.MachineReport{ClassData: []*clusterpb.ClassDataArchive{
			{SparkVersion: "4.3.0", JavaVersion: "17.0.1", State: state, Problem: problem, Bytes: bytes}}}}
	}
	all := []*Machine{worker("a", machine.ClassDataReady, "", 195<<20),
		worker("b", machine.ClassDataReady, "", 196<<20),
		worker("c", machine.ClassDataDisabled, "", 0), worker("d", machine.ClassDataUnavailable, "a wrapper", 0)}
	summary, found := classData(all)
	for _, want := range []string{"Spark 4.3.0 with Java 17.0.1: ready (200 MiB) on worker a, worker b",
		"disabled on worker c", "not used (a wrapper) on worker d"} {
		if !strings.Contains(summary, want) || len(found) > 0 {
			t.Errorf("got %q and %v, want %q", summary, found, want)
		}
	}
	_, found = classData(append(all, worker("e", machine.ClassDataFailed, "exit code 1: no memory\nmore", 0)))
	if len(found) != 2 || found[0].Level != Warning || !strings.HasSuffix(found[0].Text, "no memory") ||
		found[1].Text != summary {
		t.Errorf("after a failed build: %v", found)
	}
}
