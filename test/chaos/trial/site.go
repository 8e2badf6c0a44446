package trial

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	driverHost, executorHost, loginHost = "w1", "w2", "login"

	workerCores  = 24 // one worker has capacity for all jobs
	startTimeout = 15 * time.Minute
)

// Config describes a site.
type Config struct {
	Release spark.Release
	// Workloads are the jobs to run. Stock Spark omits those that it does not support.
	Workloads []Workload
	// Clusterd is the path of the program; "" builds it.
	Clusterd string
}

// Site is a cluster with running jobs.
type Site struct {
	Config
	// Baseline has the jobs' results without a fault.
	Baseline []Result

	t       scope.T
	network *reference.Network
	user    *reference.Account // on the login host
	jobs    []*job

	journalsRead time.Time // when the jobs' journals were last read
	observed     time.Time // the end of the period of the latest results

	stock       bool
	masters     []*netns.Host
	rest        []string // the URLs of the masters' REST servers
	sparkSubmit string   // the user's shell command

	leaderUI                  func(context.Context) (url string, err error)
	killMasters, startMasters func() error
	// Close kills the processes of a Firesteel site before its scope ends.
	Close func()
}

// StartFiresteel starts the reference deployment and its jobs, which last until the scope ends.
func StartFiresteel(t scope.T, c Config) *Site {
	t.Helper()
	scope.Must(t, netns.Available())
	d := reference.Start(t, reference.Config{Releases: []spark.Release{c.Release}, Cores: workerCores,
		Clusterd: c.Clusterd})
	s := &Site{Config: c, t: t, network: d.Network, user: d.Ana.Account, rest: d.RESTServers(d.Ana.Token),
		sparkSubmit: `eval "$(clusterctl env)"; exec spark-submit`, startMasters: d.Start}
	for _, m := range d.Masters {
		s.masters = append(s.masters, m.Host())
	}
	s.leaderUI = func(ctx context.Context) (string, error) {
		for _, w := range d.Workers { // a new leader may report heartbeats that it has only assumed
			if _, err := d.WaitAgent(ctx, w, 0); err != nil {
				return "", err
			}
		}
		leader, err := d.WaitWhole(ctx)
		if err != nil {
			return "", err
		}
		return leader.Master.Web(), nil
	}
	s.killMasters = func() (err error) {
		for _, m := range d.Masters {
			err = errors.Join(err, m.Kill())
		}
		return err
	}
	s.Close = func() { d.Run.Sweep() }
	second := d.Workers[1]
	s.must(second.Term(t.Context()))
	s.startJobs(second.Start)
	return s
}

// StartStock starts stock Spark's Master and Workers and their jobs, which last until the scope
// ends.
func StartStock(t scope.T, c Config) *Site {
	t.Helper()
	scope.Must(t, netns.Available())
	c.Workloads = slices.DeleteFunc(slices.Clone(c.Workloads), func(w Workload) bool { return !w.OnStock })
	n := reference.NewNetwork(t, []spark.Release{c.Release})
	account := func(host string) *reference.Account { return n.AddHost(host).AddAccount("spark") }
	master, first, second := account("m1"), account(driverHost), account(executorHost)
	url := "spark://" + master.Host.IP + ":7077"
	s := &Site{Config: c, t: t, network: n, user: account(loginHost), stock: true,
		masters: []*netns.Host{master.Host.Link()}, rest: []string{"http://" + master.Host.IP + ":6066"}}
	s.sparkSubmit = "SPARK_LOCAL_IP=" + s.user.Host.IP + " exec spark-submit --master " + url
	s.leaderUI = func(context.Context) (string, error) { return "http://" + master.Host.IP + ":8080", nil }
	var masterProcess *proc.Process
	s.startMasters = func() (err error) {
		masterProcess, err = s.startDaemon(master, "master.Master", "-Dspark.master.rest.enabled=true "+
			"-Dspark.deploy.recoveryMode=FILESYSTEM -Dspark.deploy.recoveryDirectory=recovery", "I have been elected")
		return err
	}
	s.killMasters = func() error {
		if err := masterProcess.Signal(syscall.SIGKILL); err != nil {
			return err
		}
		<-masterProcess.Done()
		return nil
	}
	startWorker := func(a *reference.Account, cores int) error {
		_, err := s.startDaemon(a, fmt.Sprintf("worker.Worker -c %d -m 8g -d ~/work %s", cores, url), "",
			"Successfully registered with master")
		return err
	}
	s.must(s.startMasters())
	s.must(startWorker(first, workerCores))
	// With more free cores it gets the executors, even if the first worker has no driver.
	s.startJobs(func() error { return startWorker(second, workerCores+1) })
	return s
}

// startDaemon starts a daemon of stock Spark, and waits for the text that it logs when it is ready.
func (s *Site) startDaemon(a *reference.Account, command, options, ready string) (*proc.Process, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), startTimeout)
	defer cancel()
	p, err := a.Start(s.Release, fmt.Sprintf("SPARK_LOCAL_IP=%[1]s SPARK_DAEMON_JAVA_OPTS=%[2]s "+
		"exec spark-class org.apache.spark.deploy.%[3]s", a.Host.IP, reference.Quote(quickJVM+" "+options), command))
	if err == nil {
		_, err = p.WaitFor(ctx, regexp.MustCompile(ready))
	}
	return p, err
}

// startJobs starts the drivers on the first worker, then the second worker, and then the executors.
func (s *Site) startJobs(startSecondWorker func() error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), startTimeout)
	defer cancel()
	s.must(errors.Join(os.Mkdir(s.outside(""), 0o777), os.Chmod(s.outside(""), 0o777)))
	s.installPrograms()
	start := func(late bool) {
		for _, w := range s.Workloads {
			if w.late == late {
				s.must(s.write(w.Name, nil))
				s.jobs = append(s.jobs, &job{Workload: w, outcome: Running, status: w.start(s, w.Name)})
			}
		}
	}
	expect := func(event string, count int) {
		s.must(s.await(ctx, event, count, time.Time{}))
		for _, j := range s.jobs {
			if j.outcome != Running {
				s.t.Fatalf("job %s did not start: %s", j.Name, j.outcome)
			}
		}
	}
	start(false)
	expect("start", 1)
	joining := time.Now()
	s.must(startSecondWorker())
	s.must(s.awaitWorkers(ctx, joining))
	s.must(s.write("go", nil))
	expect("round", 1)
	start(true)
	expect("round", 3) // the first rounds are slow
	s.observed = time.Now()
	s.must(s.await(ctx, "round", evidenceRounds, s.observed))
	for _, j := range s.jobs {
		j.usualGap = j.journal.since(s.observed, j.parts()).longestGap
	}
	s.Baseline = s.results()
}

// awaitWorkers waits until the leader has heard from both workers after a time.
func (s *Site) awaitWorkers(ctx context.Context, since time.Time) error {
	return poll(ctx, "heartbeats of both workers", func() error {
		url, err := s.leaderUI(ctx)
		if err != nil {
			return err
		}
		response, err := webClient.Get(url + "/json/")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		var state struct {
			Status  string
			Workers []struct {
				State         string
				LastHeartbeat int64
			}
		}
		if err := json.NewDecoder(response.Body).Decode(&state); err != nil {
			return err
		}
		heard := 0
		for _, w := range state.Workers {
			if w.State == "ALIVE" && w.LastHeartbeat > since.UnixMilli() {
				heard++
			}
		}
		if state.Status != "ALIVE" || heard != 2 {
			return fmt.Errorf("the master reports %+v", state)
		}
		return nil
	})
}

var webClient = &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}

func (s *Site) must(err error) {
	s.t.Helper()
	scope.Must(s.t, err)
}

// inside returns the path of one of the jobs' files on the hosts, and outside its path for this
// process.
func (s *Site) inside(name string) string { return filepath.Join(s.network.Shared(), "trial", name) }
func (s *Site) outside(name string) string {
	return filepath.Join(s.network.SharedOutside(), "trial", name)
}

// write creates a file that every account can append to.
func (s *Site) write(name string, content []byte) error {
	return errors.Join(os.WriteFile(s.outside(name), content, 0o666), os.Chmod(s.outside(name), 0o666))
}
