package fault

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/chaos/gray"
	"github.com/firesteel/firesteel/test/harness/check"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/probe"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/traffic"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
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
	// Jobs runs a real job of each release, and a Spark Connect client.
	Jobs bool
	// Rate is how many simulated drivers start each second; 0 is 10.
	Rate int
	// Binary is the path of clusterd; "" builds it.
	Binary string
	// Race builds clusterd with the race detector.
	Race bool
	// Commit tests the programs of a commit instead of the source tree.
	Commit string
	// Upgrade starts with the programs of the last release, and upgrades them under the traffic.
	Upgrade bool
	// ManagedUsers runs the traffic as the managed users ana and bob. Otherwise they have only tokens, and
	// there are also simulated stock Spark Workers, which a cluster with managed users rejects.
	ManagedUsers bool
	// EachKind continues after the time is up, until each kind of fault has been injected.
	EachKind bool
	// ReportFile is the path of the HTML report; "" writes none.
	ReportFile string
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
	realWorkerCores  = 16 // one worker has capacity for all traffic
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
	t        scope.T
	began    time.Time
	tested   programs
	site     *gray.Site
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
	connect     *proc.Process // the Spark Connect client
	pool        *proc.Process // runs the pool's instances
	probes      []*probe.Series
	minutely    *minutely // nil if the tested programs have no schedules

	observer *observer
	history  history
	checked  check.Result
	dropped  uint64 // packets
	rounds   int    // of the real jobs

	outMu sync.Mutex
}

// Run injects faults into a new cluster and verifies what clients saw. It returns ErrFailed if it
// found a defect.
func Run(ctx context.Context, c Config) (Report, error) {
	if c.Rate == 0 {
		c.Rate = 10
	}
	s := &scenario{Config: c, began: time.Now(), recorder: check.New()}
	failures := scope.Run(ctx, func(line string) { s.say("%s", line) }, s.runSteps)
	r := Report{Seed: s.Seed, Traffic: s.recorder.Counts(), Check: s.checked}
	if s.faults != nil {
		r.Faults = s.faults.drawn
	}
	for _, err := range failures {
		r.Problems = append(r.Problems, err.Error())
	}
	if s.run != nil && len(failures) > 0 {
		r.Dir = s.run.Dir
	}
	return r, s.print(r)
}

func (s *scenario) runSteps(t scope.T) {
	s.t = t
	for _, step := range []struct {
		what string
		do   func(context.Context) error
	}{
		{"start the cluster", s.start}, {"start the traffic", s.startTraffic}, {"inject faults", s.injectAll},
		{"settle", s.settle}, {"verify", s.verify},
	} {
		if err := step.do(t.Context()); err != nil {
			t.Fatalf("%s: %v", step.what, err)
		}
	}
}

// injectAll upgrades the cluster, and then injects faults until the time is up.
func (s *scenario) injectAll(ctx context.Context) error {
	if s.Upgrade {
		if err := s.record("upgrade", func() (string, error) { return s.upgrade(ctx) }); err != nil {
			return err
		}
	}
	if err := s.startSchedule(ctx); err != nil {
		return fmt.Errorf("create a schedule: %w", err)
	}
	until := time.Now().Add(s.For)
	for ctx.Err() == nil && (time.Now().Before(until) || s.EachKind && len(s.faults.first) > 0) {
		f := s.faults.next()
		f.Duration = min(f.Duration, max(time.Until(until), longestShortFault))
		if err := s.record(f.Kind, func() (string, error) { return s.inject(ctx, f) }); err != nil {
			return err
		}
		delay.For(ctx, f.Pause)
	}
	return ctx.Err()
}

// record runs an episode, prints it, and adds it to the history, even if it ends the run.
func (s *scenario) record(kind Kind, do func() (description string, err error)) (err error) {
	e := episode{kind: kind, start: time.Now(), description: "not completed"}
	defer func() {
		e.end = time.Now()
		s.history = append(s.history, e)
		c := s.recorder.Counts()
		s.say("#%-3d %-15s %s   [%d apps, %d executors, %d submissions, %d reads]", len(s.history), kind,
			e.description, c.Registered, c.Launches, c.Submitted, c.AppReads+c.ExecReads)
	}()
	switch e.description, err = do(); {
	case errors.Is(err, errNoTarget):
		e.description = err.Error()
	case err != nil:
		return fmt.Errorf("fault %d, %s, %s: %w", len(s.history)+1, kind, e.description, err)
	}
	return nil
}

// problem records something that a correct cluster never does.
func (s *scenario) problem(format string, args ...any) { s.t.Error(fmt.Sprintf(format, args...)) }

func (s *scenario) say(format string, args ...any) {
	s.outMu.Lock()
	defer s.outMu.Unlock()
	fmt.Fprintf(s.Out, "%6.1fs  %s\n", time.Since(s.began).Seconds(), fmt.Sprintf(format, args...))
}
