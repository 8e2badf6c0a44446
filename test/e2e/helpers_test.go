//go:build realspark

package e2e

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// fixture is a test and its cluster.
type fixture struct {
	*testing.T
	*cluster.Cluster
	ctx  context.Context
	site *reference.Deployment // nil for other clusters
}

// testTimeout is far more than any test takes on a busy machine.
const testTimeout = 5 * time.Minute

// begin returns the shared cluster, complete and idle.
func begin(t *testing.T) *fixture {
	t.Helper()
	if suite.cluster == nil {
		scope.Must(t, freshCluster(t.Context()))
	} else if err := repair(t.Context()); err != nil {
		if !suite.failed.Swap(true) { // a test that has failed may leave anything behind
			t.Error("the shared cluster has not recovered from the previous test")
		}
		t.Logf("replacing the shared cluster: %v", errors.Join(err, suite.cluster.Run.Crashes()))
		if err := freshCluster(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return newFixture(t, suite.cluster)
}

// exhaustive is set by scripts/test exhaustive: tests then run every combination.
var exhaustive = testtool.Exhaustive()

// oneRelease returns the release whose turn it is, or all releases in an exhaustive run.
func oneRelease(turn int) []spark.Release { return testtool.InTurn(suite.releases, turn) }

func newFixture(t *testing.T, c *cluster.Cluster) *fixture {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	t.Cleanup(cancel)
	f := &fixture{T: t, Cluster: c, ctx: ctx}
	t.Cleanup(func() {
		if t.Failed() {
			suite.failed.Store(true)
			t.Logf("logs are in %s", f.Cluster.Run.Dir)
		}
	})
	c.Run.FailOnCrash(t)
	return f
}

func repair(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 40*time.Second)
	defer cancel()
	if err := suite.cluster.Start(); err != nil {
		return err
	}
	if _, err := suite.cluster.WaitWhole(ctx); err != nil {
		return err
	}
	return suite.cluster.WaitQuiet(ctx)
}

// must ends the test if err is not nil.
func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// launch starts a job. job.Master is by default the URL of all masters. job.Name distinguishes jobs
// with the same program.
func (f *fixture) launch(release spark.Release, job spark.JobConfig) *spark.Job {
	f.Helper()
	job.Release = release
	if job.Master == "" {
		job.Master = f.URL()
	}
	job.Name = strings.ReplaceAll(f.Name(), "/", "-") + "-" + job.Program + job.Name + "-" + release.Version
	start := func(job spark.JobConfig) (*spark.Job, error) { return spark.Start(f.Cluster.Run, job) }
	if f.site != nil {
		start = f.startAsAna
	}
	j, err := start(job)
	f.must(err)
	f.Cleanup(func() { f.must(j.Close()) })
	return j
}

// launchAll starts a job of each release at the same time.
func (f *fixture) launchAll(job spark.JobConfig) []*spark.Job {
	f.Helper()
	return f.launchEach(suite.releases, job)
}

// launchEach starts a job of each of these releases at the same time.
func (f *fixture) launchEach(releases []spark.Release, job spark.JobConfig) []*spark.Job {
	f.Helper()
	var jobs []*spark.Job
	for _, r := range releases {
		jobs = append(jobs, f.launch(r, job))
	}
	return jobs
}

// await waits for a line of the job.
func (f *fixture) await(j *spark.Job, re *regexp.Regexp) proc.Line {
	f.Helper()
	line, err := j.WaitFor(f.ctx, re)
	f.must(err)
	return line
}

// awaitAfter waits for a line after a mark.
func (f *fixture) awaitAfter(j *spark.Job, mark int, re *regexp.Regexp) proc.Line {
	f.Helper()
	line, err := j.WaitNext(f.ctx, mark, re)
	f.must(err)
	return line
}

// leader waits for a leader and returns it.
func (f *fixture) leader() cluster.View {
	f.Helper()
	v, err := f.WaitLeader(f.ctx, 0)
	f.must(err)
	return v
}

// killLeader kills the leader by SIGKILL and returns which it was, and when.
func (f *fixture) killLeader() (cluster.View, time.Time) {
	f.Helper()
	v := f.leader()
	at := time.Now()
	f.must(v.Master.Kill())
	return v, at
}

// succeeded waits for the end of a job and checks its result and the state of the masters.
func (f *fixture) succeeded(j *spark.Job) {
	f.Helper()
	line, err := j.WaitResult(f.ctx)
	f.must(err)
	f.Logf("%s: %s (%.1f s)", j.Name, line.Text, j.Ended().Sub(j.Started).Seconds())
	f.settled(j, "FINISHED")
}

// settled waits until the job's application has completed, and checks that it is in the given
// state, that it is the only one of its name, and that its executors have ended.
func (f *fixture) settled(j *spark.Job, state string) {
	f.Helper()
	id, err := j.AppID(f.ctx)
	f.must(err)
	b, err := f.WaitState(f.ctx, id+" completed", func(b client.MasterState) error {
		if _, ok := b.Completed(id); !ok {
			return errors.New("it is not among the completed ones")
		}
		return nil
	})
	f.must(err)
	if a, _ := b.Completed(id); a.State != state {
		f.Errorf("application %s is %s, not %s", id, a.State, state)
	}
	if n := named(b, j.Name); n != 1 {
		f.Errorf("%d applications have the name %q, not one: %v", n, j.Name, b)
	}
	f.must(f.Cluster.Run.WaitGone(f.ctx, cluster.ExecutorOf(id)))
}

func named(b client.MasterState, name string) int {
	n := 0
	for _, a := range append(slices.Clone(b.ActiveApps), b.CompletedApps...) {
		if a.Name == name {
			n++
		}
	}
	return n
}

// quiet waits until the cluster is complete and idle again, and checks that no process is left
// behind.
func (f *fixture) quiet() {
	f.Helper()
	f.must(f.Start())
	_, err := f.WaitWhole(f.ctx)
	f.must(err)
	f.must(f.WaitQuiet(f.ctx)) // also waits for the processes
}

// lost matches a line of a driver about an executor that has ended.
var lost = regexp.MustCompile(`Executor updated: (\S+) is now (LOST|FAILED|EXITED|KILLED)`)

// undisturbed checks that a job had exactly want executors, each started once, none of which ended
// early.
func (f *fixture) undisturbed(j *spark.Job, want int) {
	f.Helper()
	if l := j.Find(lost); len(l) > 0 {
		f.Errorf("%s lost an executor: %s", j.Name, l[0].Text)
	}
	// A new leader may repeat the executors of the driver, but must not add others.
	on := map[string]string{}
	for _, l := range j.Find(spark.ExecutorAdded) {
		id, worker := l.Match[1], l.Match[2]
		if before, ok := on[id]; ok && before != worker {
			f.Errorf("%s was told that executor %s is on %s and on %s", j.Name, id, before, worker)
		}
		on[id] = worker
	}
	if len(on) != want {
		f.Errorf("%s was given %d executors, not %d: %v", j.Name, len(on), want, on)
	}
	id, err := j.AppID(f.ctx)
	f.must(err)
	if dirs := f.inWorkDirs(id, "*"); len(dirs) > want { // fewer: a worker may have cleaned up
		f.Errorf("%d executors of %s were started, not %d: %v", len(dirs), id, want, dirs)
	}
}

// rounds returns a job that runs on one core of each worker until it is told to stop.
func rounds() spark.JobConfig {
	return spark.JobConfig{Program: "rounds", Args: []string{"until"},
		Conf: map[string]string{"spark.cores.max": fmt.Sprint(workers)}}
}

// atRound waits until each job has completed another round since from, or any round if from is nil.
func (f *fixture) atRound(jobs []*spark.Job, from []int) {
	f.Helper()
	for i, j := range jobs {
		mark := 0
		if from != nil {
			mark = from[i]
		}
		f.awaitAfter(j, mark, spark.Round)
	}
}

func marks(jobs []*spark.Job) []int {
	var all []int
	for _, j := range jobs {
		all = append(all, j.Mark())
	}
	return all
}

// stop tells the jobs to end and checks that they succeed.
func (f *fixture) stop(jobs ...*spark.Job) {
	f.Helper()
	for _, j := range jobs {
		j.Tell("stop")
	}
	for _, j := range jobs {
		f.succeeded(j)
	}
}
