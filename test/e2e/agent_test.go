//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// replaceAgents kills the agent of the only worker, and reloads the next one.
func (f *fixture) replaceAgents() {
	f.Helper()
	w := f.Workers[0]
	agent, err := f.WaitAgent(f.ctx, w, 0)
	f.must(err)
	f.must(w.KillAgent(f.ctx))
	agent, err = f.WaitAgent(f.ctx, w, agent.Generation)
	f.must(err)
	f.must(w.Reload())
	_, err = f.WaitAgent(f.ctx, w, agent.Generation)
	f.must(err)
}

// TestSparkDriversOutliveTheAgent: Spark does not document that its WorkerWatcher ignores a worker URL
// that refuses connections, so this checks it for the drivers and executors of every release.
func TestSparkDriversOutliveTheAgent(t *testing.T) {
	s := newMasters(t, cluster.Config{Masters: 1, Workers: 1, Cores: 16, Memory: 16384, Homes: suite.releases})
	s.must(s.Start())
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	df := s.driverFixture()
	var ids []string
	for _, r := range suite.releases {
		ids = append(ids, df.submit(0, df.spark(r, "driver-"+r.Version, "app")))
	}
	var drivers []*scripted.Process
	for _, r := range suite.releases {
		drivers = append(drivers, df.process("driver-"+r.Version, 1))
	}
	work := func(done string) {
		t.Helper()
		for _, d := range drivers {
			s.must(d.Send("work")) // the driver exits if the job fails
			df.send(d, "say "+done, done)
		}
	}
	work("before")
	before := s.executorPIDs()
	s.replaceAgents()
	work("after")
	if after := s.executorPIDs(); len(before) != len(drivers) || !slices.Equal(before, after) {
		t.Errorf("the executors were %v, and are %v", before, after)
	}
	for i, d := range drivers {
		s.must(d.Send("exit 0"))
		df.waitDriver(ids[i], "FINISHED")
	}
	s.must(s.Stop(s.ctx))
}

// TestShuffleServiceOutlivesTheAgent: the relay in front of the shuffle service is part of the agent. The
// next agent must know its port, the service's secret and the owners of applications.
func TestShuffleServiceOutlivesTheAgent(t *testing.T) {
	const secret = "of-alice-0123456789"
	users := filepath.Join(t.TempDir(), "users")
	ports, err := proc.Ports(1)
	if err == nil {
		err = os.WriteFile(users, []byte("* shared-0123456789\nalice "+secret+"\n"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	port, release := strconv.Itoa(ports[0]), oneRelease(0)[0]
	s := newMasters(t, cluster.Config{Masters: 1, Workers: 1, Homes: []spark.Release{release},
		Properties: map[string]string{"spark.authenticate": "true", "spark.firesteel.authenticate.usersFile": users,
			"spark.shuffle.service.enabled": "true", "spark.shuffle.service.port": port}})
	s.must(s.Start())
	_, err = s.WaitWhole(s.ctx)
	s.must(err)
	// Each of two executors fetches the other's blocks through the relay, not from the disk.
	jobs := []*spark.Job{s.launch(release, spark.JobConfig{Program: "rounds", Args: []string{"until"},
		Conf: authenticated("spark.authenticate.secret", secret, "spark.cores.max", "2", "spark.executor.cores", "1",
			"spark.shuffle.service.enabled", "true", "spark.shuffle.service.port", port,
			"spark.shuffle.readHostLocalDisk", "false", "spark.shuffle.io.retryWait", "1s",
			"spark.scheduler.minRegisteredResourcesRatio", "1", "spark.task.maxFailures", "1",
			"spark.stage.maxConsecutiveAttempts", "1")})}
	s.atRound(jobs, nil)
	s.replaceAgents()
	for range 2 { // the first may have fetched its blocks before
		s.atRound(jobs, marks(jobs))
	}
	s.undisturbed(jobs[0], 2)
	s.stop(jobs...)
	s.must(s.Stop(s.ctx))
}
