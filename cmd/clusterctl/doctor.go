package main

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/doctor"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/util/units"
	"github.com/urfave/cli/v2"
)

func doctorCommand() *cli.Command {
	return &cli.Command{
		Name: "doctor", Usage: "examine all machines of the cluster, and run a small job on it",
		Description: "Every master and worker reports its clock, disks, Java, Python, Spark homes and limits, and\n" +
			"connects to the others. Then a driver with one executor is run, and each step timed. Nothing\n" +
			"else is changed. Exit code 1: there is a problem.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "no-canary", Usage: "run no job"},
			&cli.StringFlag{Name: "spark-version",
				Usage: "Spark `VERSION` of the job, such as 3.5 (default: the newest that a worker has)"},
			&cli.DurationFlag{Name: "canary-timeout", Value: 2 * time.Minute,
				Usage: "`TIME` after which the job is killed"},
		},
		Action: runDoctor,
	}
}

func runDoctor(c *cli.Context) error {
	if limit := c.Duration("canary-timeout"); limit <= 0 {
		return usage.Errorf(c, "--canary-timeout %s: give a time above 0, such as 2m", limit)
	}
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		o := doctor.Options{Progress: progress(c), SparkVersion: c.String("spark-version")}
		if !c.Bool("no-canary") {
			o.CanaryTimeout = c.Duration("canary-timeout")
		}
		out, err := doctor.Examine(ctx, cl, o)
		if err != nil {
			return err
		}
		if err := show(c, out); err != nil {
			return err
		}
		switch {
		case out.Leader == "":
			return exit.Errorf(exit.Unavailable, "%v", client.ErrNoLeader)
		case out.Problems > 0:
			return exit.Errorf(exit.Failed, "%s found", units.Plural(out.Problems, "problem"))
		}
		return nil
	})
}
