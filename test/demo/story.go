package demo

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// jobsPerLeader is the number of Spark jobs that the application completes before the leader is
// killed, and again afterwards.
const jobsPerLeader = 3

// story runs one application of the newest Spark version, and kills the leader while it is running.
func (d *demo) story(ctx context.Context) error {
	release, err := spark.Find(spark.DefaultVersions[len(spark.DefaultVersions)-1])
	if err != nil {
		return err
	}
	d.releases = []spark.Release{release}
	if err := d.start(ctx); err != nil {
		return err
	}
	app, err := spark.Start(d.run, spark.JobConfig{Release: release, Program: "rounds", Args: []string{"until"},
		Name: "demo", Master: d.cluster.URL(), Conf: twoCores})
	if err != nil {
		return err
	}
	defer app.Close()
	d.say("submitted a PySpark %s application that repeats a shuffle job", release.Version)
	s := &story{demo: d, app: app}
	return inOrder(ctx, s.awaitJobs, s.killLeader, s.finish, d.restart)
}

// story is the state of the brief demo.
type story struct {
	*demo
	app       *spark.Job
	executors []proc.Info // before the failover
}

// awaitJobs waits until the application has both executors and has completed its first jobs.
func (s *story) awaitJobs(ctx context.Context) error {
	return s.during(ctx, "waiting for executors and the first jobs", func(ctx context.Context) error {
		first, err := s.app.WaitFor(ctx, spark.ExecutorRegistered)
		if err != nil {
			return err
		}
		second, err := s.app.WaitNext(ctx, first.N+1, spark.ExecutorRegistered)
		if err != nil {
			return err
		}
		last, err := s.moreJobs(ctx, second)
		if err != nil {
			return err
		}
		if s.executors, err = s.cluster.Executors(); err != nil {
			return err
		}
		s.say("the application has completed %s jobs on %d executors", last.Match[1], len(s.executors))
		return nil
	})
}

// moreJobs waits for jobsPerLeader jobs after a line of the driver's output, and returns the line
// of the last job.
func (s *story) moreJobs(ctx context.Context, line proc.Line) (_ proc.Line, err error) {
	for range jobsPerLeader {
		if line, err = s.app.WaitNext(ctx, line.N+1, spark.Round); err != nil {
			break
		}
	}
	return line, err
}

// killLeader kills the leader, and waits for its successor.
func (s *story) killLeader(ctx context.Context) error {
	return s.during(ctx, "waiting for a new leader", func(ctx context.Context) error {
		old, err := s.cluster.WaitLeader(ctx, 0)
		if err != nil {
			return err
		}
		s.say("killing the leader, %s, with SIGKILL", old.Leader)
		killed := time.Now()
		if err := old.Master.Kill(); err != nil {
			return err
		}
		next, err := s.cluster.WaitLeader(ctx, old.Term+1)
		if err == nil {
			s.say("%s is the new leader after %d ms", next.Leader, time.Since(killed).Milliseconds())
		}
		return err
	})
}

// finish checks that the application continues with the same executors, and that its results are
// correct.
func (s *story) finish(ctx context.Context) error {
	return s.during(ctx, "waiting for the application", func(ctx context.Context) error {
		changed, err := s.app.WaitFor(ctx, spark.MasterChanged)
		if err != nil {
			return err
		}
		s.say("the driver has connected to the new leader")
		last, err := s.moreJobs(ctx, changed)
		if err != nil {
			return err
		}
		executors, err := s.cluster.Executors()
		if err != nil {
			return err
		}
		if !slices.Equal(executors, s.executors) {
			return fmt.Errorf("executors changed in the failover from %v to %v", s.executors, executors)
		}
		s.say("the application has completed %s jobs, on the same executors", last.Match[1])
		s.app.Tell("stop")
		if _, err := s.app.WaitResult(ctx); err != nil {
			return err
		}
		s.say("the application has finished, and every result is correct")
		return nil
	})
}
