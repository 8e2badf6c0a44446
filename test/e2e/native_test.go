//go:build realspark

package e2e

import (
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestNativeBesideSpark: commands get the cores that a Spark job leaves, and wait for those that it has.
func TestNativeBesideSpark(t *testing.T) {
	f := begin(t)
	run := func(args ...string) *proc.Process {
		p, err := f.Cluster.Run.Start(proc.Config{Name: "run", Path: suite.control,
			Env:  tasks.Env(f.Cluster, f.Masters[0]),
			Args: append([]string{"run"}, args...)})
		f.must(err)
		return p
	}
	succeeds := func(p *proc.Process) {
		if code, err := p.Wait(f.ctx); code != 0 || err != nil {
			t.Fatalf("exit code %d, %v: %s", code, err, p.Tail(10))
		}
	}
	config := rounds()
	config.Conf = map[string]string{"spark.cores.max": "2"} // one of each worker
	job := f.launch(suite.releases[0], config)
	f.await(job, spark.Round)
	wide := run("--cores", "2", "--", "true")
	_, err := wide.WaitFor(f.ctx, regexp.MustCompile("insufficient free capacity"))
	f.must(err)
	succeeds(run("--each", "1..20", "--", "true"))
	if !wide.Running() {
		t.Errorf("a task has got the core of a Spark executor: %s", wide.Tail(10))
	}
	job.Tell("stop")
	f.succeeded(job)
	succeeds(wide)
	f.quiet()
}
