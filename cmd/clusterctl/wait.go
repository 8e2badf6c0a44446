package main

import (
	"cmp"
	"context"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/wait"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/urfave/cli/v2"
)

func waitTimeoutFlag() cli.Flag {
	return &cli.DurationFlag{Name: "wait-timeout",
		Usage: "stop waiting after this `DURATION`, without killing anything (default: no limit)",
		Action: func(c *cli.Context, d time.Duration) error {
			if d < 0 {
				return cliflags.Errorf(c, "invalid --wait-timeout %s: use a positive duration, such as 10m", d)
			}
			return nil
		}}
}

const waitDescription = "Keeps waiting across failovers. Exit codes: 0 FINISHED, 10 FAILED, 11 KILLED, 12 ERROR, 13\n" +
	"result no longer retained, 5 --wait-timeout expired."

func waitCommand() *cli.Command {
	return &cli.Command{
		Name: "wait", Usage: "wait for an application or a driver to complete, and exit with its result",
		ArgsUsage:   "ID",
		Description: waitDescription,
		Flags: []cli.Flag{waitTimeoutFlag(), &cli.BoolFlag{Name: "running",
			Usage: "wait only until an application has an executor, or a driver is running"}},
		Action: runWait,
	}
}

func runWait(c *cli.Context) error {
	return with(c, 1, 1, "an application or driver ID", func(_ context.Context, cl *client.Client) error {
		return waitForEither(c, cl, c.Args().First())
	})
}

// waitForEither waits for the application or the driver with an ID, prints it, and returns its result.
func waitForEither(c *cli.Context, cl *client.Client, id string) error {
	a, _, err := objects.FindAppOrDriver(c.Context, cl, id, false)
	if err != nil {
		return err
	}
	if a == nil {
		return waitForDriver(c, cl, id, true)
	}
	if a, err = wait.App(c.Context, cl, id, waitOptions(c)); err != nil {
		return err
	}
	return cmp.Or(show(c, output.With(a, objects.AppDetails)), wait.AppResult(a.App))
}

func runDriverWait(c *cli.Context) error {
	return with(c, 1, 1, "a driver ID", func(_ context.Context, cl *client.Client) error {
		return waitForDriver(c, cl, c.Args().First(), false)
	})
}

// waitForDriver waits for a driver, prints it, and returns its result. known means that it has existed.
func waitForDriver(c *cli.Context, cl *client.Client, id string, known bool) error {
	d, err := wait.Driver(c.Context, cl, id, known, waitOptions(c))
	if err != nil {
		return err
	}
	return cmp.Or(show(c, output.With(&view.DriverDetail{Driver: d}, objects.DriverDetails)), wait.DriverResult(d))
}

func waitOptions(c *cli.Context) wait.Options {
	return wait.Options{Timeout: c.Duration("wait-timeout"), Running: c.Bool("running"), Progress: progress(c)}
}
