package trial

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// The outcomes of a job that has not failed.
const (
	Running   = "running"
	Succeeded = "succeeded"
)

const (
	// evidenceRounds is the number of rounds by which a job shows that it is healthy.
	evidenceRounds = 4
	// recoveryTimeout covers stock Spark's longest pause between two attempts to register a Worker.
	recoveryTimeout = 4 * time.Minute
)

// Result is what has become of a job in a period.
type Result struct {
	Workload
	// Outcome is Running, Succeeded, or how it has failed.
	Outcome string
	// Executions is 1, plus the restarts of the job or of its most repeated task.
	Executions int
	// ExecutorsLost counts those that were replaced, and those of a failed job.
	ExecutorsLost int
	// Delay is the longest time between two rounds, less that without a fault.
	Delay time.Duration
}

// Failed reports whether the job is neither running nor has succeeded.
func (r Result) Failed() bool { return r.Outcome != Running && r.Outcome != Succeeded }

type job struct {
	Workload
	status   status
	outcome  string
	journal  journal
	usualGap time.Duration
}

// poll calls check every second until it returns nil.
func poll(ctx context.Context, what string, check func() error) error {
	for {
		err := check()
		if err == nil {
			return nil
		}
		if !delay.For(ctx, time.Second) {
			return fmt.Errorf("wait for %s: %w; last seen: %w", what, context.Cause(ctx), err)
		}
	}
}

// await waits until each job has completed, or has recorded an event count times after a time. The
// outcome of a job that does neither before ctx expires is "stalled".
func (s *Site) await(ctx context.Context, event string, count int, since time.Time) error {
	for _, j := range s.jobs {
		if j.outcome != Running {
			continue
		}
		var readErr error
		err := poll(ctx, "job "+j.Name, func() error {
			j.journal, readErr = readJournal(s.outside(j.Name))
			outcome, err := j.status(context.WithoutCancel(ctx)) // another job may have used up the time
			if err != nil {
				return err
			}
			j.outcome = outcome
			if readErr == nil && outcome == Running && j.journal.count(event, j.parts(), since) < count {
				return errStalled
			}
			return nil
		})
		if errors.Is(err, errStalled) && errors.Is(err, context.DeadlineExceeded) {
			j.outcome, err = errStalled.Error(), nil
		}
		if err := errors.Join(err, readErr); err != nil {
			return err
		}
	}
	return s.readJournals()
}

var errStalled = errors.New("stalled")

func (s *Site) readJournals() (err error) {
	s.journalsRead = time.Now()
	for _, j := range s.jobs {
		if j.journal, err = readJournal(s.outside(j.Name)); err != nil {
			return err
		}
	}
	return nil
}

// results returns what has become of each job since the previous results, so that every event
// counts once.
func (s *Site) results() (all []Result) {
	since := s.observed
	s.observed = s.journalsRead
	for _, j := range s.jobs {
		a := j.journal.since(since, j.parts())
		r := Result{Workload: j.Workload, Outcome: j.outcome, Executions: 1 + a.restarts,
			ExecutorsLost: a.replacements, Delay: max(0, a.longestGap-j.usualGap)}
		if r.Outcome == Succeeded && j.journal.count("done", j.parts(), time.Time{}) == 0 {
			r.Outcome = "succeeded with work left"
		}
		if r.Failed() && (j.sparkExecutor || j.Tasks > 0) {
			r.ExecutorsLost += j.parts()
		}
		all = append(all, r)
	}
	return all
}

// Check returns an error if a job has completed, or is not on the hosts at which the faults aim.
func (s *Site) Check() error {
	for _, j := range s.jobs {
		switch driver, executor := j.journal.host("start"), j.journal.host("round"); {
		case j.outcome != Running:
			return fmt.Errorf("job %s is not running: %s", j.Name, j.outcome)
		case j.driverOnHost && driver != driverHost:
			return fmt.Errorf("the driver of job %s is on %s", j.Name, driver)
		case j.sparkExecutor && executor != executorHost:
			return fmt.Errorf("the executor of job %s is on %s", j.Name, executor)
		}
	}
	return nil
}

// Finish tells the jobs to stop, and returns the results of those that were still running.
func (s *Site) Finish(ctx context.Context) ([]Result, error) {
	ctx, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	s.jobs = slices.DeleteFunc(s.jobs, func(j *job) bool { return j.outcome != Running })
	if err := s.write("stop", nil); err != nil {
		return nil, err
	}
	err := s.await(ctx, "done", math.MaxInt, s.observed) // only a final state ends the wait
	return s.results(), err
}
