//go:build realspark

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/reference"
)

// sumProgram prints the sum of the numbers below its argument, and the GPUs of its task.
const sumProgram = `import sys
from pyspark import SparkContext, TaskContext

def work(n):
    return sum(range(n)), [r.addresses for r in TaskContext.get().resources().values()]

print("RESULT", *SparkContext().parallelize([int(sys.argv[1])], 1).map(work).first())
`

// TestSchedulerGuarantees runs the first two incidents of scheduler/internal/oracle with real Spark.
func TestSchedulerGuarantees(t *testing.T) {
	stopSharedSite(t)
	site := reference.Start(t, reference.Config{Releases: suite.releases, Cores: 4, GPUs: 1, OneGPUWorker: true})
	expect := func(t *testing.T, user *reference.User, script string, want ...string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout)
		defer cancel()
		out, err := user.Try(ctx, script)
		for _, text := range want {
			if err != nil || !strings.Contains(out, text) {
				t.Fatalf("want %q, got %v:\n%s", text, err, out)
			}
		}
	}
	site.Ana.Write("sum.py", sumProgram)
	site.Bob.Write("sum.py", sumProgram)

	t.Run("simultaneous drivers whose executors fill a worker", func(t *testing.T) {
		expect(t, site.Ana, "for n in 10 20 30; do clusterctl submit --executor-cores 4 sum.py $n & done; wait",
			"RESULT 45 []", "RESULT 190 []", "RESULT 435 []")
	})
	t.Run("the only GPU behind CPU tasks", func(t *testing.T) {
		expect(t, site.Ana, `clusterctl run --detach --each 1..10000 -- sh -c 'sleep 5' {}
			until clusterctl status --json | grep -q '"coresUsed": 8'; do sleep 1; done; echo full`, "full")
		for _, n := range []int{10, 20} {
			expect(t, site.Bob, fmt.Sprint("clusterctl submit --conf spark.executor.resource.gpu.amount=1 ",
				"--conf spark.task.resource.gpu.amount=1 sum.py ", n), fmt.Sprintf("RESULT %d [['0']]", n*(n-1)/2))
		}
	})
}
