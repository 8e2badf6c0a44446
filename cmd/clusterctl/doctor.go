package main

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/doctor"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/urfave/cli/v2"
)

func doctorCommand() *cli.Command {
	return &cli.Command{
		Name: "doctor", Usage: "check the health of all nodes, and run a test job",
		Description: "Every master and worker reports its clock, disks, Java, Python, Spark homes and limits, and\n" +
			"connects to the other nodes. Workers measure the storage directory, and write a temporary file\n" +
			"in it as a member of each group. Then a test job with a driver and one executor is run and\n" +
			"timed. Another one writes, reads and drops a table in each team catalog, as a member. The exit\n" +
			"code is 1 if a problem is found.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "no-canary", Usage: "skip the test jobs"},
			&cli.StringFlag{Name: "spark-version",
				Usage: "Spark `VERSION` for the test job, such as 3.5 (default: the newest on any worker)"},
			&cli.DurationFlag{Name: "canary-timeout", Value: 2 * time.Minute,
				Usage: "kill the test job after this `DURATION`, and a catalog's after three times as long"},
		},
		Action: runDoctor,
	}
}

func runDoctor(c *cli.Context) error {
	if limit := c.Duration("canary-timeout"); limit <= 0 {
		return cliflags.Errorf(c, "invalid --canary-timeout %s: use a positive duration, such as 2m", limit)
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
