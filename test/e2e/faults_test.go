//go:build realspark

package e2e

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var (
	// idle is a line of the job "idle", which has its executors then.
	idle = regexp.MustCompile(`^IDLE`)
	// granted is a line of the driver about the executor of TestStageLevelProfile's profile.
	granted = regexp.MustCompile(`Granted executor ID \S+ on hostPort \S+ with 2 core\(s\), 600\.0 MiB`)
)

// TestExecutorAlwaysFails: an application is FAILED after ten executors in a row did not start.
func TestExecutorAlwaysFails(t *testing.T) {
	f := begin(t)
	for _, j := range f.launchEach(oneRelease(0), spark.Doomed()) {
		if line := f.await(j, spark.Removed); line.Match[1] != "FAILED" {
			t.Errorf("%s was removed as %s", j.Name, line.Match[1])
		}
		if code, err := j.Wait(f.ctx); err != nil || code == 0 {
			t.Errorf("%s ended with code %d, %v", j.Name, code, err)
		}
		failures := 0
		for _, l := range j.Find(spark.ExecutorUpdated) {
			if l.Match[2] == "FAILED" {
				failures++
			} else {
				t.Errorf("%s: %s", j.Name, l.Text)
			}
		}
		if failures != 10 {
			t.Errorf("%s was told of %d failed executors, not 10", j.Name, failures)
		}
		f.settled(j, "FAILED")
	}
	f.quiet()
}

// killWorker kills a worker under running jobs. Its executors end with it, masters notice at once,
// and the jobs go on with the other worker.
func (f *fixture) killWorker(jobs []*spark.Job) {
	f.Helper()
	for _, j := range jobs { // both executors work, so that one is lost
		id, err := j.AppID(f.ctx)
		f.must(err)
		f.waitExecutors(id, workers)
	}
	victim := f.Workers[0]
	at := time.Now()
	f.must(victim.Kill())
	_, err := f.WaitState(f.ctx, "the loss of "+victim.ID, func(b client.MasterState) error {
		if w, ok := b.Worker(victim.ID); ok && w.State != "DEAD" || b.AliveWorkers != workers-1 {
			return errors.New("it is not lost")
		}
		return nil
	})
	f.must(err)
	f.Logf("lost after %d ms", time.Since(at).Milliseconds())
	for _, j := range jobs {
		id, err := j.AppID(f.ctx)
		f.must(err)
		f.await(j, lost)
		f.waitExecutors(id, workers-1)
	}
	f.Logf("its executors are gone after %d ms", time.Since(at).Milliseconds())
	f.atRound(jobs, marks(jobs))
}

// TestWorkerStops stops a worker by SIGTERM, twice, under running jobs of both releases that
// a single failed task would end. The end of its executors does not count as a failure of tasks or
// applications, and it gets no more executors.
func TestWorkerStops(t *testing.T) {
	f := begin(t)
	job := rounds()
	job.Conf["spark.task.maxFailures"] = "1"
	jobs := f.launchEach(oneRelease(0), job)
	for range 2 {
		for _, j := range jobs {
			id, err := j.AppID(f.ctx)
			f.must(err)
			f.waitExecutors(id, workers)
		}
		f.atRound(jobs, marks(jobs))
		victim := f.Workers[0]
		f.must(victim.Term(f.ctx))
		f.atRound(jobs, marks(jobs))
		f.must(victim.Start())
	}
	for _, j := range jobs {
		for _, l := range j.Find(spark.ExecutorUpdated) {
			if l.Match[2] == "FAILED" {
				t.Errorf("%s was told of a launch that failed: %s", j.Name, l.Text)
			}
		}
	}
	f.stop(jobs...)
	f.quiet()
}

// waitExecutors waits until an application has n processes of executors.
func (f *fixture) waitExecutors(app string, want int) {
	f.Helper()
	f.must(client.Poll(f.ctx, fmt.Sprintf("%d executors of %s", want, app), func(context.Context) error {
		all, err := f.Executors()
		if err != nil {
			return err
		}
		n := 0
		for _, i := range all {
			if cluster.ExecutorOf(app)(i) {
				n++
			}
		}
		if n != want {
			return fmt.Errorf("there are %d", n)
		}
		return nil
	}))
}

// TestDriverKilled kills a driver by SIGKILL. Its application and its executors end.
func TestDriverKilled(t *testing.T) {
	f := begin(t)
	job := spark.JobConfig{Program: "idle", Conf: map[string]string{"spark.cores.max": "2"}}
	for _, j := range f.launchEach(oneRelease(1), job) {
		f.await(j, idle)
		at := time.Now()
		f.must(j.KillHard())
		f.settled(j, "FAILED") // not FINISHED, as the original says: it vanished
		t.Logf("%s was gone after %d ms", j.Name, time.Since(at).Milliseconds())
	}
	f.quiet()
}

// TestDynamicAllocation goes from 0 executors to 2 and back, twice.
func TestDynamicAllocation(t *testing.T) {
	f := begin(t)
	for _, j := range f.launchEach(oneRelease(1), spark.Dynamic(2)) {
		f.succeeded(j)
	}
	f.quiet()
}

// TestStageLevelProfile runs a stage on executors of its own profile: more cores and more memory.
func TestStageLevelProfile(t *testing.T) {
	f := begin(t)
	for _, release := range oneRelease(1) { // one after the other: each wants a whole worker for its profile
		j := f.launch(release, spark.Profile(2, 600))
		f.await(j, granted)
		f.succeeded(j)
	}
	f.quiet()
}
