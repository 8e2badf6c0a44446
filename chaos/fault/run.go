package fault

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/chaos/check"
	"github.com/firesteel/firesteel/chaos/cluster"
	"github.com/firesteel/firesteel/chaos/netns"
	"github.com/firesteel/firesteel/chaos/proc"
	"github.com/firesteel/firesteel/chaos/spark"
	"github.com/firesteel/firesteel/chaos/traffic"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/spark/releases"
)

// Config configures [Run].
type Config struct {
	// Out is where progress and the result are printed.
	Out io.Writer
	// Seed determines the faults.
	Seed uint64
	// For is how long faults are injected. The start and the verification take a few minutes more.
	For time.Duration
	// Faults are the kinds to inject. Those that are impossible here are left out.
	Faults  []Kind
	Network Network
	// Releases are the Spark releases of the real workers.
	Releases []spark.Release
	// Jobs runs a real job of each release.
	Jobs bool
	// Rate is how many simulated drivers start each second; 0 is 10.
	Rate int
	// Binary is the path of clusterd; "" builds it.
	Binary string
}

// Network is whether every process gets a host of its own, whose network can be cut.
type Network string

// Auto is On where that is possible.
const (
	Auto Network = "auto"
	On   Network = "on"
	Off  Network = "off"
)

const (
	realWorkers      = 2
	realWorkerCores  = 5
	simulatedWorkers = 4
	simulatedCores   = 16
	retainedApps     = 500

	startTimeout   = 2 * time.Minute
	jobTimeout     = 5 * time.Minute // JVMs start slowly on a busy machine
	settleTimeout  = 5 * time.Minute
	historyTimeout = 20 * time.Second // for the check of one history

	// driverLease is shorter than some faults of workers and longer than others.
	driverLease = 3 * time.Second
	// driverTerminateTimeout is how long a driver is given to end.
	driverTerminateTimeout = 500 * time.Millisecond
)

// Report is the outcome of a run.
type Report struct {
	Seed     uint64
	Faults   map[Kind]int
	Traffic  check.Counts
	Check    check.Result
	Problems []string // empty if the run passed
	Dir      string   // of the logs; "" if they were removed
}

// ErrFailed means that a run found a defect.
var ErrFailed = errors.New("FAIL")

// scenario is one run: a cluster, its traffic and the faults.
type scenario struct {
	Config
	began    time.Time
	run      *proc.Run
	net      *netns.Net // nil on loopback
	cluster  *cluster.Cluster
	recorder *check.Recorder
	faults   *schedule

	workers     []*traffic.Worker
	drivers     *traffic.Drivers
	submissions *traffic.Submissions
	readers     *traffic.Readers
	jobs        *traffic.Jobs

	dropped uint64 // packets
	rounds  int    // of the real jobs

	outMu    sync.Mutex
	mu       sync.Mutex
	problems []string
}

// Run injects faults into a new cluster and verifies what clients saw. It returns ErrFailed if it
// found a defect.
func Run(ctx context.Context, c Config) (Report, error) {
	if c.Rate == 0 {
		c.Rate = 10
	}
	s := &scenario{Config: c, began: time.Now(), recorder: check.New()}
	for _, step := range []struct {
		what string
		do   func(context.Context) error
	}{
		{"start the cluster", s.start}, {"start the traffic", s.startTraffic}, {"inject faults", s.injectAll},
		{"settle", s.settle}, {"verify", s.verify},
	} {
		if err := step.do(ctx); err != nil {
			s.problem("%s: %v", step.what, err)
			break
		}
	}
	if err := s.close(); err != nil {
		s.problem("stop the cluster: %v", err)
	}
	r := s.report(ctx)
	return r, s.print(r)
}

func (s *scenario) start(ctx context.Context) (err error) {
	if s.run, err = proc.NewRun(""); err != nil {
		return err
	}
	if err := s.startNetwork(); err != nil {
		return err
	}
	s.faults = newSchedule(s.Seed, s.possible())
	if len(s.faults.weighted) == 0 {
		return errors.New("none of the given faults is possible here")
	}
	if s.Binary == "" {
		s.say("building clusterd")
		if s.Binary, err = cluster.Build(ctx, s.run.Dir); err != nil {
			return err
		}
	}
	s.cluster, err = cluster.New(cluster.Config{
		Binary: s.Binary, Run: s.run, Workers: realWorkers, Homes: s.Releases, Cores: realWorkerCores, Net: s.net,
		Properties: map[string]string{
			"spark.deploy.retainedApplications":   fmt.Sprint(retainedApps),
			"spark.deploy.retainedDrivers":        "10000",
			"spark.firesteel.worker.driverLease":  driverLease.String(),
			"spark.worker.driverTerminateTimeout": driverTerminateTimeout.String(),
		},
	})
	if err != nil {
		return err
	}
	if err := s.cluster.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	v, err := s.cluster.WaitWhole(ctx)
	if err == nil {
		s.say("3 masters and %d workers run, %s leads; seed %d, faults %v", realWorkers, v.Leader, s.Seed, s.possible())
	}
	return err
}

func (s *scenario) startNetwork() error {
	if s.Network == Off {
		return nil
	}
	n, err := netns.New()
	if errors.Is(err, netns.ErrUnavailable) && s.Network == Auto {
		s.say("no network faults: %v", err)
		return nil
	}
	s.net = n
	return err
}

// possible returns the given kinds of faults that can be injected here.
func (s *scenario) possible() []Kind {
	return slices.DeleteFunc(slices.Clone(s.Config.Faults), func(k Kind) bool {
		return kinds[k].network && s.net == nil || kinds[k].jobs && !s.Jobs
	})
}

// host returns the address at which masters and workers reach this process.
func (s *scenario) host() string {
	if s.net == nil {
		return "127.0.0.1"
	}
	return s.net.Outside().IP.String()
}

// simulatedTable returns the class table of Spark 3.5 for Scala 2.13. No pyspark 3.5 has that
// build, so simulated applications get no executors on real workers, and real jobs none on
// simulated ones.
func simulatedTable() (*releases.Table, error) {
	for _, t := range releases.Tables() {
		if t.Scala() == "2.13" {
			return t, nil
		}
	}
	return nil, errors.New("no class table of a Spark build that the real workers do not have")
}

func (s *scenario) startTraffic(ctx context.Context) error {
	table, err := simulatedTable()
	if err != nil {
		return err
	}
	t := traffic.Target{Cluster: s.cluster, Host: s.host(), Recorder: s.recorder, Problem: s.problem, Seed: s.Seed}
	for i := range simulatedWorkers {
		w, err := traffic.StartSimulatedWorker(ctx, t, table, i, simulatedCores)
		if err != nil {
			return err
		}
		s.workers = append(s.workers, w)
	}
	var jobs []spark.Release
	if s.Jobs {
		jobs = s.Releases
	}
	if s.jobs, err = traffic.StartJobs(t, s.run, jobs...); err != nil {
		return err
	}
	start, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if _, err := s.cluster.WaitCluster(start, len(s.cluster.Masters), realWorkers+simulatedWorkers); err != nil {
		return err
	}
	start, cancel = context.WithTimeout(ctx, jobTimeout)
	defer cancel()
	if err := s.jobs.WaitRound(start); err != nil {
		return err
	}
	s.readers = traffic.StartReaders(ctx, t)
	s.drivers = traffic.StartDrivers(ctx, t, table, s.Rate)
	if s.submissions, err = traffic.StartSubmissions(ctx, t, s.run.Dir, s.Releases[len(s.Releases)-1]); err != nil {
		return err
	}
	s.say("%d simulated workers, %d simulated drivers each second, %d real jobs, cluster-mode drivers",
		simulatedWorkers, s.Rate, s.jobs.Running())
	return nil
}

// injectAll injects faults until the time is up.
func (s *scenario) injectAll(ctx context.Context) error {
	until := time.Now().Add(s.For)
	for n := 1; time.Now().Before(until); n++ {
		f := s.faults.next()
		did, err := s.inject(ctx, f)
		switch {
		case errors.Is(err, errNoTarget):
			did = err.Error()
		case err != nil:
			return fmt.Errorf("fault %d, %s, %s: %w", n, f.Kind, did, err)
		}
		c := s.recorder.Counts()
		s.say("#%-3d %-15s %s   [%d apps, %d executors, %d submissions, %d reads]",
			n, f.Kind, did, c.Registered, c.Launches, c.Submitted, c.AppReads+c.ExecReads)
		if err := ctx.Err(); err != nil {
			return err
		}
		delay.For(ctx, f.Pause)
	}
	return nil
}

// problem records something that a correct cluster never does.
func (s *scenario) problem(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.problems = append(s.problems, fmt.Sprintf(format, args...))
}

func (s *scenario) say(format string, args ...any) {
	s.outMu.Lock()
	defer s.outMu.Unlock()
	fmt.Fprintf(s.Out, "%6.1fs  %s\n", time.Since(s.began).Seconds(), fmt.Sprintf(format, args...))
}

// report checks the histories, after the end of all processes, and removes the logs of a run that
// passed.
func (s *scenario) report(ctx context.Context) Report {
	if s.jobs != nil {
		if n := s.jobs.RecordLogs(); n == 0 && s.rounds > 0 {
			s.problem("real jobs ran, but no log of a worker has a start of an executor: has the text changed?")
		}
	}
	r := Report{Seed: s.Seed, Traffic: s.recorder.Counts(), Check: s.recorder.Check(context.WithoutCancel(ctx),
		historyTimeout)}
	if s.faults != nil {
		r.Faults = s.faults.drawn
	}
	for _, v := range r.Check.Violations {
		s.problem("not linearizable: %s", v)
	}
	for _, v := range r.Check.Undecided {
		s.problem("undecided: %s", v)
	}
	if s.run != nil && len(s.problems) == 0 {
		if err := os.RemoveAll(s.run.Dir); err != nil {
			s.problem("remove the logs: %v", err)
		}
	} else if s.run != nil {
		r.Dir = s.run.Dir
	}
	r.Problems = s.problems
	return r
}

// print prints the report and returns ErrFailed if there are problems.
func (s *scenario) print(r Report) error {
	var faults []string
	total := 0
	for _, k := range slices.Sorted(maps.Keys(r.Faults)) {
		faults = append(faults, fmt.Sprintf("%s %d", k, r.Faults[k]))
		total += r.Faults[k]
	}
	out, t := s.Out, r.Traffic
	fmt.Fprintf(out, "\n  faults      %d: %s\n", total, strings.Join(faults, ", "))
	if s.net != nil {
		fmt.Fprintf(out, "  network     %d packets dropped\n", s.dropped)
	}
	if s.drivers != nil {
		fmt.Fprintf(out,
			"  apps        %d registered (wait p50 %v, max %v), %d unanswered, %d unregistered\n"+
				"  executors   %d started; %d rounds of real jobs\n",
			t.Registered, s.drivers.Wait(0.5), s.drivers.Wait(1), t.Unanswered, t.Unregistered, t.Launches, s.rounds)
	}
	if s.submissions != nil {
		attempts, runs, processes := s.submissions.Summary()
		fmt.Fprintf(out, "  submissions %d accepted in %d attempts; %d runs, %d processes\n", t.Submitted, attempts,
			runs, processes)
	}
	if s.readers != nil {
		failed, compared := s.readers.Summary()
		fmt.Fprintf(out, "  reads       %d linearizable, %d failed; %d digests compared\n", t.AppReads+t.ExecReads,
			failed, compared)
	}
	fmt.Fprintf(out, "  histories   %v\n", r.Check)
	const most = 20
	for _, p := range r.Problems[:min(most, len(r.Problems))] {
		fmt.Fprintf(out, "  PROBLEM     %s\n", p)
	}
	if more := len(r.Problems) - most; more > 0 {
		fmt.Fprintf(out, "  ... and %d more\n", more)
	}
	if len(r.Problems) > 0 {
		fmt.Fprintf(out, "\n  FAIL  seed %d; logs in %s\n  again: %s\n", r.Seed, r.Dir, s.command())
		return fmt.Errorf("%w: %d problems, the first: %s", ErrFailed, len(r.Problems), r.Problems[0])
	}
	fmt.Fprintf(out, "\n  PASS  seed %d\n  again: %s\n", r.Seed, s.command())
	return nil
}

// command returns the command line that repeats the run.
func (s *scenario) command() string {
	cmd := fmt.Sprintf("./scripts/chaos --seed %d --minutes %g --netns %s --jobs=%t", s.Seed, s.For.Minutes(),
		s.Network, s.Jobs)
	if len(s.Config.Faults) < len(kinds) {
		var names []string
		for _, k := range s.Config.Faults {
			names = append(names, string(k))
		}
		cmd += " --faults " + strings.Join(names, ",")
	}
	return cmd
}
