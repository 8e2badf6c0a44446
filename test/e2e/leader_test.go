//go:build realspark

package e2e

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestLeaderKilledWhileJobRuns kills the leader under running jobs of both releases, restarts it,
// and kills the next leader. Then it kills all masters, and starts them again. The jobs keep their
// executors and get no others. At the end a worker is killed, and the jobs finish on the other one.
func TestLeaderKilledWhileJobRuns(t *testing.T) {
	f := onReference(t, len(suite.releases)).fixture // no core is free to replace the executors of a lost worker
	jobs := f.launchAll(rounds())
	f.atRound(jobs, nil)
	for range 3 {
		before := marks(jobs)
		dead, killed := f.killLeader()
		next, err := f.WaitLeader(f.ctx, dead.Term+1)
		f.must(err)
		t.Logf("%s leads %d ms after %s was killed", next.Master.ID, time.Since(killed).Milliseconds(), dead.Master.ID)
		for i, j := range jobs {
			line := f.awaitAfter(j, before[i], spark.MasterChanged)
			if want := "spark://" + f.site.Host(next.Master.ID).DNSName + ":7077"; line.Match[1] != want {
				t.Errorf("%s follows %s, not %s", j.Name, line.Match[1], want)
			}
			t.Logf("%s re-attached after %d ms", j.Name, line.At.Sub(killed).Milliseconds())
		}
		f.atRound(jobs, marks(jobs))
		f.must(f.Start())
		_, err = f.WaitWhole(f.ctx)
		f.must(err)
	}
	f.killAllMasters(jobs)
	for _, j := range jobs {
		f.undisturbed(j, workers)
	}
	f.killWorker(jobs)
	f.stop(jobs...)
	f.quiet()
}

// TestJobSubmittedAtTheKill submits a job at the same time as the leader is killed. It succeeds.
func TestJobSubmittedAtTheKill(t *testing.T) {
	f := begin(t)
	_, killed := f.killLeader()
	j := f.launch(suite.releases[0], spark.JobConfig{Program: "rounds", Args: []string{"2"}})
	t.Logf("submitted %d ms after the kill", time.Since(killed).Milliseconds())
	line := f.await(j, spark.Connected)
	t.Logf("registered %d ms after the kill", line.At.Sub(killed).Milliseconds())
	f.succeeded(j)
	f.quiet()
}

// TestLeaderKilledWhileDriverRegisters kills the leader when a driver registers.
func TestLeaderKilledWhileDriverRegisters(t *testing.T) {
	for _, release := range oneRelease(1) {
		t.Run(release.Version, func(t *testing.T) {
			f := begin(t)
			f.leader()
			j := f.launch(release, spark.JobConfig{Program: "rounds", Args: []string{"2"}})
			f.await(j, spark.Connecting)
			_, killed := f.killLeader()
			line := f.await(j, spark.Connected)
			t.Logf("registered %d ms after the kill", line.At.Sub(killed).Milliseconds())
			f.succeeded(j)
			f.quiet()
		})
	}
}

// TestLeaderKilledWhileExecutorLaunches kills the leader when a driver gets its first executor,
// while that starts.
func TestLeaderKilledWhileExecutorLaunches(t *testing.T) {
	for _, release := range oneRelease(0) {
		t.Run(release.Version, func(t *testing.T) {
			f := begin(t)
			j := f.launch(release, spark.JobConfig{Program: "rounds", Args: []string{"2"}})
			f.await(j, spark.ExecutorAdded)
			_, killed := f.killLeader()
			line := f.await(j, spark.ExecutorRegistered)
			t.Logf("the first executor registered %d ms after the kill", line.At.Sub(killed).Milliseconds())
			f.await(j, spark.Round)
			f.undisturbed(j, workers)
			f.succeeded(j)
			f.quiet()
		})
	}
}

// killAllMasters kills all masters under running jobs, which continue, and starts them again.
func (f *fixture) killAllMasters(jobs []*spark.Job) {
	f.Helper()
	earlier, err := f.State(f.ctx)
	f.must(err)
	before := marks(jobs)
	for _, m := range f.Masters {
		f.must(m.Kill())
	}
	f.atRound(jobs, marks(jobs)) // with no master there
	started := time.Now()
	f.must(f.Start())
	_, err = f.WaitWhole(f.ctx)
	f.must(err)
	f.Logf("whole again %d ms after the start of the masters", time.Since(started).Milliseconds())
	for i, j := range jobs {
		line := f.awaitAfter(j, before[i], spark.MasterChanged)
		f.Logf("%s re-attached after %d ms", j.Name, line.At.Sub(started).Milliseconds())
	}
	f.atRound(jobs, marks(jobs))
	later, err := f.State(f.ctx)
	f.must(err)
	for _, a := range earlier.CompletedApps {
		if _, ok := later.Completed(a.ID); !ok {
			f.Errorf("the masters have lost the completed application %s", a.ID)
		}
	}
	for _, j := range jobs {
		id, err := j.AppID(f.ctx)
		f.must(err)
		if a, ok := later.Active(id); !ok || a.State != "RUNNING" || a.Cores != workers {
			f.Errorf("after the restart the masters have %s as: %+v", id, a)
		}
	}
}
