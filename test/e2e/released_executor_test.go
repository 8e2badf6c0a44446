//go:build realspark

package e2e

import (
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestExecutorReleasedDuringAnOutage lets dynamic allocation release an executor while all masters are down. Spark
// does not repeat that request. The job checks that the executor is killed, and that two tasks on other executors,
// one of which the driver is decommissioning, run only once.
func TestExecutorReleasedDuringAnOutage(t *testing.T) {
	f := onReference(t, 2).fixture
	for _, release := range oneRelease(1) {
		job := spark.Dynamic(3)
		job.Program, job.Args = "released", nil
		j := f.launch(release, job)
		ready := f.await(j, regexp.MustCompile(`^READY`))
		for _, m := range f.Masters {
			f.must(m.Kill())
		}
		j.Tell("release")
		f.awaitAfter(j, ready.N, regexp.MustCompile(`Actual list of executor\(s\) to be killed is \d`))
		f.awaitAfter(j, ready.N, regexp.MustCompile(`Uncaught exception in thread spark-dynamic-executor-allocation`))
		f.must(f.Start())
		j.Tell("go")
		f.succeeded(j)
		if l := j.Find(regexp.MustCompile(`InvalidClassException.*(BlockManager|IsExecutorAlive)`)); len(l) > 0 {
			t.Errorf("the driver has logged a question as an error: %s", l[0].Text)
		}
		f.quiet()
	}
}
