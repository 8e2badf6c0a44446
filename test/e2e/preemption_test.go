//go:build realspark

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestPreemption runs its parts on clusters of their own, since the first one mostly waits.
func TestPreemption(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Run("idle", func(t *testing.T) {
		t.Parallel()
		testIdleShells(t)
	})
	t.Run("others", func(t *testing.T) {
		t.Parallel()
		for _, r := range oneRelease(0) {
			t.Run("busy", func(t *testing.T) { testBusyJob(t, r) })
		}
		for _, r := range oneRelease(1) {
			t.Run("drain", func(t *testing.T) { testDrainOfOnlyExecutor(t, r) })
		}
	})
}

// testIdleShells has one shell of each Spark version hold one core, which tests the thread names and the
// REST API of each. They give up their cores to a job, and work again while it is still running.
func testIdleShells(t *testing.T) {
	n := len(suite.releases)
	f := startOwnCluster(t, cluster.Config{Workers: 1, Cores: n + 1, Memory: 1024 * (n + 1)})
	f.applyQueues("{idleAfter: 20s, after: 1s, quiet: 1s}")
	var shells []*spark.Job
	for i, r := range suite.releases {
		shells = append(shells, f.notebook(r, fmt.Sprint("user", i),
			map[string]string{"spark.ui.enabled": "true", "spark.ui.port": "0", "spark.cores.max": "1"}))
		shells[i].Tell("query")
	}
	f.atRound(shells, nil)
	for _, shell := range shells {
		id, err := shell.AppID(f.ctx)
		f.must(err)
		f.awaitEvent("application " + id + " is idle")
	}
	job := f.notebook(suite.releases[0], "ben", map[string]string{"spark.executor.cores": "1"})
	job.Tell("work")
	for _, shell := range shells {
		f.await(shell, regexp.MustCompile(`DECOMMISSIONED .* of user ben in queue default: this application is idle`))
	}
	f.await(job, spark.Round)
	f.killLeader()
	from := marks(shells)
	for _, shell := range shells {
		if added := distinctExecutors(shell); added != 1 {
			t.Errorf("%s got %d executors while it was idle", shell.Name, added)
		}
		shell.Tell("query")
	}
	f.atRound(shells, from)
	f.stop(append(shells, job)...)
}

// testBusyJob preempts an executor of a job that tolerates no failure, and kills the leader meanwhile.
// Then it holds the other application, whose task outlasts the grace period.
func testBusyJob(t *testing.T, r spark.Release) {
	f := startOwnCluster(t, cluster.Config{Workers: 1, Cores: 2})
	f.applyQueues("{grace: 2m}") // the executor has to exit by itself
	strict := map[string]string{"spark.task.maxFailures": "1",
		"spark.shuffle.io.maxRetries": "1", "spark.shuffle.io.retryWait": "500ms"}
	first := f.notebook(r, "ana", strict)
	first.Tell("work")
	f.await(first, spark.Round)
	second := f.notebook(r, "ben", strict)
	second.Tell("query")
	f.await(first, regexp.MustCompile(`is now DECOMMISSIONED \(preempted for \S+ of user ben in queue default`))
	f.killLeader()
	f.await(second, spark.Round)
	f.awaitEvent(" EXITED")
	f.atRound([]*spark.Job{first}, marks([]*spark.Job{first}))
	f.stop(first)

	f.applyQueues("{grace: 1s}")
	id, err := second.AppID(f.ctx)
	f.must(err)
	mark := second.Mark()
	second.Tell("hang")
	f.awaitAfter(second, mark, regexp.MustCompile(`Starting task 0\.0 in stage`))
	f.clusterctl("app", "hold", id)
	f.awaitAfter(second, mark, regexp.MustCompile(`is now LOST \(preempted: this application is held`))
	f.awaitAfter(second, mark, regexp.MustCompile(`Not counting this failure`))
	f.clusterctl("app", "resume", id)
	f.awaitAfter(second, mark, spark.Round)
	f.stop(second)
}

// testDrainOfOnlyExecutor drains the worker of a job's only executor. Its replacement is on the same
// host, and the job has no settings for decommissioning.
func testDrainOfOnlyExecutor(t *testing.T, r spark.Release) {
	f := &draining{fixture: startOwnCluster(t, cluster.Config{Workers: 2, Cores: 1})}
	job := f.launch(r, spark.JobConfig{Program: "moved", Conf: map[string]string{"spark.cores.max": "1"}})
	f.jobs = []*spark.Job{job}
	f.await(job, made)
	// The leader waits for a replacement only if the drained executor is older than 10 s.
	time.Sleep(time.Until(f.await(job, spark.ExecutorAdded).At.Add(11 * time.Second)))
	f.clusterctl("worker", "drain", "--wait", f.executorsAt(job)[0])
	if again := f.readAgain()[0]; again != "squared=0 keyed=0" {
		t.Errorf("recomputed after the drain: %s", again)
	}
	f.stop(job)
}

func startOwnCluster(t *testing.T, config cluster.Config) *fixture {
	t.Helper()
	run, err := proc.NewRun("")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if run.Sweep(); !t.Failed() {
			os.RemoveAll(run.Dir)
		}
	})
	config.Binary, config.Run, config.Homes = suite.binary, run, suite.releases
	c, err := cluster.New(config)
	if err != nil {
		t.Fatal(err)
	}
	f := newFixture(t, c)
	f.must(c.Start())
	_, err = c.WaitWhole(f.ctx)
	f.must(err)
	return f
}

func (f *fixture) clusterctl(args ...string) {
	f.Helper()
	if out, said, code := f.operator().try(args...); code != 0 {
		f.Fatalf("clusterctl %v: exit code %d: %s%s", args, code, out, said)
	}
}

// applyQueues enables one queue with these settings of preemption.
func (f *fixture) applyQueues(preemption string) {
	f.Helper()
	file := filepath.Join(f.TempDir(), "queues.yaml")
	f.must(os.WriteFile(file, []byte("preemption: "+preemption+"\nqueues: [{name: default}]\n"), 0o600))
	f.clusterctl("queues", "apply", file)
}

func (f *fixture) notebook(r spark.Release, user string, conf map[string]string) *spark.Job {
	f.Helper()
	return f.launch(r, spark.JobConfig{Program: "notebook", Name: user, Args: []string{user}, Python: true, Conf: conf})
}

// awaitEvent waits for an event with a text, unless there has been one.
func (f *fixture) awaitEvent(text string) {
	f.Helper()
	o := f.operator()
	events, err := f.Cluster.Run.Start(proc.Config{Name: "events", Path: o.path, Env: o.command().Env,
		Args: []string{"events", "--all", "--follow"}})
	f.must(err)
	defer func() { _ = events.Signal(syscall.SIGKILL); <-events.Done() }()
	f.said(events, regexp.MustCompile(regexp.QuoteMeta(text)))
}

// distinctExecutors returns how many executors a job was given. A new leader repeats them.
func distinctExecutors(j *spark.Job) int {
	ids := map[string]bool{}
	for _, l := range j.Find(spark.ExecutorAdded) {
		ids[l.Match[1]] = true
	}
	return len(ids)
}
