package demo

import (
	"context"
	"errors"
	"strings"

	"github.com/firesteel/firesteel/test/harness/spark"
)

// tour runs applications of two Spark versions, and kills the leader in client mode, in cluster
// mode and during a Spark Connect query.
func (d *demo) tour(ctx context.Context) (err error) {
	if d.releases, err = spark.Default(); err != nil {
		return err
	}
	return inOrder(ctx, d.start, d.jobs, d.failover, d.bringBack, d.clusterMode, d.bringBack, d.connect, d.restart)
}

// jobs runs the small jobs of both releases, two at a time.
func (d *demo) jobs(ctx context.Context) error {
	for _, what := range []struct{ program, says string }{
		{"pi", "a shuffle and a SQL aggregate"}, {"udf", "a Python UDF"}, {"cached", "a cached RDD"},
	} {
		d.say("running %s, with both releases at once", what.says)
		err := d.during(ctx, what.says, func(ctx context.Context) error { return d.both(ctx, what.program) })
		if err != nil {
			return err
		}
	}
	return nil
}

func (d *demo) both(ctx context.Context, program string) error {
	var jobs []*spark.Job
	var errs []error
	for _, r := range d.releases {
		j, err := spark.Start(d.run, spark.JobConfig{Release: r, Program: program, Master: d.cluster.URL(),
			Conf: twoCores})
		if err != nil {
			return err
		}
		jobs = append(jobs, j)
	}
	for _, j := range jobs {
		line, err := j.WaitResult(ctx)
		if err == nil {
			d.say("  %s: %s", j.Release, strings.TrimPrefix(line.Text, "RESULT "))
		}
		errs = append(errs, err, j.Close())
	}
	return errors.Join(errs...)
}

// bringBack restarts the killed master and waits until the cluster is idle.
func (d *demo) bringBack(ctx context.Context) error {
	if err := d.restart(ctx); err != nil {
		return err
	}
	return d.during(ctx, "waiting for the applications to exit", d.cluster.WaitQuiet)
}
