//go:build realspark

package e2e

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// TestBothReleases runs jobs of both releases at the same time on the same workers.
func TestBothReleases(t *testing.T) {
	f := begin(t)
	programs := []string{"pi", "udf", "cached"}
	for _, j := range f.launchAll(spark.JobConfig{Program: "several", Args: programs, Python: true,
		Conf: map[string]string{"spark.cores.max": "2"}}) {
		f.succeeded(j)
		if n := len(j.Find(spark.Result)); n != len(programs) {
			t.Errorf("%s printed %d results, not %d", j.Name, n, len(programs))
		}
	}
	f.quiet()
}

// TestMasterURLs: a driver can use the URL of a follower only, and one in which a master refuses
// connections and another one accepts them and does not answer.
func TestMasterURLs(t *testing.T) {
	f := begin(t)
	ports, err := proc.Ports(1)
	f.must(err)
	silent, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	f.must(err)
	t.Cleanup(func() { silent.Close() })
	deadHosts := "spark://127.0.0.1:" + strconv.Itoa(ports[0]) + "," + silent.Addr().String()
	for _, m := range f.Masters {
		deadHosts += "," + m.Spark()
	}
	var jobs []*spark.Job
	for i, url := range []string{f.follower().URL(), deadHosts} {
		jobs = append(jobs, f.launch(suite.releases[i%len(suite.releases)], spark.JobConfig{Program: "rounds",
			Args: []string{"2"}, Name: fmt.Sprint(i), Master: url, Conf: map[string]string{"spark.cores.max": "2"}}))
	}
	for _, j := range jobs {
		f.succeeded(j)
		f.undisturbed(j, workers)
	}
	f.quiet()
}

// run is a line of the job "again".
var run = regexp.MustCompile(`^RUN \d (\S+)`)

// TestSameIDAgain: ids of applications are their names, so the second run of a job has the id of
// the first. Executors of the first run end late, and the second run gets no messages about them.
func TestSameIDAgain(t *testing.T) {
	t.Parallel()
	s := newMasters(t, cluster.Config{
		Workers: workers, Cores: coresPerWorker, Homes: suite.releases,
		Properties: map[string]string{"spark.master.useAppNameAsAppId.enabled": "true"},
	})
	s.must(s.Start())
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	jobs := s.launchEach(oneRelease(0),
		spark.JobConfig{Program: "again", Conf: map[string]string{"spark.cores.max": "2"}})
	first := map[*spark.Job]string{}
	for _, j := range jobs {
		first[j] = s.await(j, run).Match[1]
	}
	old := map[int]bool{}
	late, err := s.Executors()
	s.must(err)
	for _, e := range late {
		old[e.PID] = true
		s.must(syscall.Kill(e.PID, syscall.SIGSTOP)) // it ends when its worker has lost patience
	}
	for _, j := range jobs {
		mark := j.Mark()
		j.Tell("on")
		s.awaitAfter(j, mark, spark.ExecutorAdded)
		late, err := s.Executors()
		s.must(err)
		if !slices.ContainsFunc(late, func(i proc.Info) bool { return old[i.PID] && cluster.ExecutorOf(first[j])(i) }) {
			t.Errorf("no executor of %s's first run is there when the second has executors", j.Name)
		}
		if id := s.awaitAfter(j, mark, run).Match[1]; id != first[j] {
			t.Errorf("the second run of %s is %s, not %s", j.Name, id, first[j])
		}
		s.must(s.Cluster.Run.WaitGone(s.ctx, func(i proc.Info) bool {
			return old[i.PID] &&
				cluster.ExecutorOf(first[j])(i)
		}))
		j.Tell("on")
		_, err = j.WaitResult(s.ctx)
		s.must(err)
		if l := j.Find(lost); len(l) > 0 {
			t.Errorf("%s was told of an executor's end: %s", j.Name, l[0].Text)
		}
	}
	s.quiet()
}
