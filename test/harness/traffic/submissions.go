package traffic

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/scripted"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Submissions are cluster-mode drivers, which run on the real workers. They are submitted by REST
// or by Spark's RPC, with retries, and end by themselves or are killed. They are scripted drivers,
// see package scripted.
type Submissions struct {
	Target
	controller *scripted.Controller
	common     client.Submission // what all submissions have in common
	rest       []string          // the masters' REST servers
	rng        *rand.Rand

	limit chan struct{}
	wg    sync.WaitGroup
	stop  context.CancelFunc

	mu          sync.Mutex
	attempts    int
	sabotaged   map[string]bool // the drivers of KillProcess, by name
	disruptions []Disruption
}

// Disruption is a driver that has failed or run again although neither its plan nor
// [Submissions.KillProcess] caused that.
type Disruption struct {
	Description string
	Supervised  bool
	From, To    time.Time // its submission and its completion
}

const (
	maxSubmissions     = 5 // that run at a time
	submissionInterval = 300 * time.Millisecond
	// submissionTimeout is the time for a submission, a kill or an end, with all faults meanwhile.
	submissionTimeout = 3 * time.Minute
)

// StartSubmissions submits drivers continuously. Its files are in dir. The program that calls it
// must call [scripted.RunIfRequested] first.
func StartSubmissions(ctx context.Context, t Target, dir string, r spark.Release) (*Submissions, error) {
	s := &Submissions{Target: t, rng: t.random(5), limit: make(chan struct{}, maxSubmissions),
		sabotaged: map[string]bool{}}
	java, err := scripted.JavaHome(dir)
	if err != nil {
		return nil, err
	}
	empty := filepath.Join(dir, "empty.jar")
	if err := os.WriteFile(empty, nil, 0o644); err != nil {
		return nil, fmt.Errorf("make a resource for drivers: %w", err)
	}
	s.common = client.Submission{
		Version: r.Version, Resource: "file://" + empty, Environment: map[string]string{"JAVA_HOME": java},
		Properties: map[string]string{"spark.driver.memory": "128m"},
	}
	for _, m := range t.Cluster.Masters {
		s.rest = append(s.rest, m.REST())
	}
	if t.RESTServers != nil {
		s.rest = t.RESTServers
	}
	if s.controller, err = scripted.NewController(dir); err != nil {
		return nil, err
	}
	if err := s.controller.AdmitAllAccounts(); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	ctx, s.stop = context.WithCancel(ctx)
	s.wg.Go(func() { s.submitAll(ctx) })
	return s, nil
}

func (s *Submissions) submitAll(ctx context.Context) {
	for n := 0; delay.For(ctx, submissionInterval); n++ {
		select {
		case s.limit <- struct{}{}:
		case <-ctx.Done():
			return
		}
		one := submission{
			Submissions: s, name: fmt.Sprintf("submitted-%d", n), n: n, supervised: s.rng.IntN(3) > 0,
			byRPC:    s.rng.IntN(4) == 0,
			failures: s.rng.IntN(2), killed: s.rng.IntN(2) == 0,
			lifetime: between(s.rng, 100*time.Millisecond, 15*time.Second),
		}
		s.wg.Go(func() {
			defer func() { <-s.limit }()
			if err := one.run(ctx); err != nil {
				s.Problem("submission %s: %v", one.name, err)
			}
		})
	}
}

// Stop ends all drivers and waits for it.
func (s *Submissions) Stop() {
	s.stop()
	s.wg.Wait()
}

// Close closes the connections to the drivers, after Stop.
func (s *Submissions) Close() error { return s.controller.Close() }

// submission is one driver, with what is planned for it.
type submission struct {
	*Submissions
	name              string
	n                 int
	supervised, byRPC bool
	failures          int  // how often its process fails before it succeeds
	killed            bool // a client kills it
	lifetime          time.Duration
	id                string
}

// run submits the driver and ends it after its lifetime, or at once when ctx ends.
func (s *submission) run(ctx context.Context) error {
	limit, cancel := context.WithTimeout(context.WithoutCancel(ctx), submissionTimeout)
	defer cancel()
	began := time.Now()
	if err := s.submit(limit); err != nil {
		return err
	}
	if !s.supervised {
		s.failures = 0
	}
	delay.For(ctx, s.lifetime)
	complete, want, planned := s.finish, "FINISHED", 1+s.failures
	if s.killed {
		complete, want, planned = s.kill, "KILLED", 1
	}
	final, err := complete(limit)
	if err != nil {
		return err
	}
	processes := len(s.controller.Processes(s.name))
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.sabotaged[s.name] && (final.DriverState != want || processes > planned) {
		s.disruptions = append(s.disruptions, Disruption{Supervised: s.supervised, From: began, To: time.Now(),
			Description: fmt.Sprintf("%s (%s) is %s after %d processes, instead of %s after %d: %q", s.name, s.id,
				final.DriverState, processes, want, planned, final.Exception())})
	}
	return nil
}

func (s *submission) submit(ctx context.Context) error {
	d := s.common
	d.MainClass, d.Args = s.name, s.controller.Args(s.name)
	if s.supervised {
		d = d.Supervised()
	}
	s.Recorder.Submit(s.name)
	var attempts int
	var err error
	if s.byRPC {
		s.id, attempts, err = s.submitByRPC(ctx, d)
	} else {
		s.id, attempts, err = client.SubmitWithRetry(ctx, s.rest, s.n, d, s.name)
	}
	if err != nil {
		return err
	}
	s.Recorder.Submitted(s.name, s.id)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempts += attempts
	return nil
}

func (s *submission) submitByRPC(ctx context.Context, d client.Submission) (id string, attempts int, err error) {
	c, err := client.NewSecureRPCClient(nil, s.Auth)
	if err != nil {
		return "", 0, err
	}
	defer c.Close()
	return c.SubmitWithRetry(ctx, s.masters(), d)
}

// kill asks the masters in turn to kill the driver until one accepts, and waits for the end.
func (s *submission) kill(ctx context.Context) (client.SubmissionResponse, error) {
	s.Recorder.DriverMayEnd(s.name, "KILLED")
	for n := s.n; ; n++ {
		_, err := client.KillDriver(ctx, s.rest[n%len(s.rest)], s.id)
		if err == nil {
			break
		}
		if !delay.For(ctx, 50*time.Millisecond) {
			return client.SubmissionResponse{}, fmt.Errorf("kill %s: %w", s.id, err)
		}
	}
	// A fault may have ended it before.
	return client.WaitDriverStatus(ctx, s.rest, s.id, client.InState("KILLED", "ERROR", "FAILED"))
}

// finish makes the driver's processes exit, those of the planned failures first, and waits for the
// end.
func (s *submission) finish(ctx context.Context) (client.SubmissionResponse, error) {
	s.Recorder.DriverMayEnd(s.name, "FINISHED")
	ctx, ended := context.WithCancel(ctx)
	defer ended()
	var exits sync.WaitGroup
	defer exits.Wait()
	exits.Go(func() {
		for n := 1; ; n++ {
			p, err := s.controller.WaitProcess(ctx, s.name, n)
			if err != nil {
				return // the driver has ended
			}
			code := 0
			if n <= s.failures {
				code = 7
			}
			_ = p.Send(fmt.Sprintf("exit %d", code)) // a process that was killed is followed by another, or by the end
		}
	})
	final, err := client.WaitDriverStatus(ctx, s.rest, s.id, client.InState("FINISHED", "ERROR", "FAILED"))
	ended()
	return final, err
}

// KillProcess kills a driver's process by SIGKILL and describes it. It reports false if none runs.
func (s *Submissions) KillProcess(pick int) (killed string, ok bool, err error) {
	var running []*scripted.Process
	for _, p := range s.controller.Processes("") {
		if p.Ended().IsZero() {
			running = append(running, p)
		}
	}
	if len(running) == 0 {
		return "", false, nil
	}
	p := running[pick%len(running)]
	s.mu.Lock()
	s.sabotaged[p.Name] = true
	s.mu.Unlock()
	s.Recorder.DriverMayEnd(p.Name, "FAILED")
	s.Recorder.DriverMayEnd(p.Name, "KILLED") // if a client kills it at the same time
	if err := syscall.Kill(p.PID, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
		return "", true, fmt.Errorf("kill %v: %w", p, err)
	}
	return fmt.Sprintf("%s, run %s", p.Name, p.Run), true, nil
}

// Overlaps describes the pairs of processes of one driver that ran at the same time. A correct
// cluster causes none.
func (s *Submissions) Overlaps() []string { return s.controller.Overlaps() }

// Disruptions returns those of the completed drivers. Each needs a fault that justifies it.
func (s *Submissions) Disruptions() []Disruption {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.disruptions)
}

// Summary returns how often drivers were submitted, and how many runs and processes they had.
func (s *Submissions) Summary() (attempts, runs, processes int) {
	distinct := map[string]bool{}
	all := s.controller.Processes("")
	for _, p := range all {
		distinct[p.Run] = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.attempts, len(distinct), len(all)
}
