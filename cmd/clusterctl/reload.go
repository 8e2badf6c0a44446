package main

import (
	"cmp"
	"context"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/reload"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/urfave/cli/v2"
)

func reloadCommand() *cli.Command {
	return &cli.Command{
		Name: "reload", Usage: "restart workers with the installed binary, without stopping executors or drivers",
		ArgsUsage: "WORKER... | --all",
		Description: "Each worker's supervisor replaces its agent, as with systemctl reload. If the new binary does\n" +
			"not start, the worker returns to the previous one, and no further batch is started.\n\n" +
			"WORKER is an ID, a full or short hostname, or the address that the web UI shows.\n\n" +
			"   clusterctl worker reload --all --batch-size 10",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "all", Usage: "reload all live workers"},
			&cli.IntFlag{Name: "batch-size", Value: 1, Usage: "reload `N` workers at a time"},
			&cli.BoolFlag{Name: "skip-unsupported",
				Usage: "skip workers that cannot be reloaded, such as stock Spark workers, instead of failing"},
			&cli.DurationFlag{Name: "wait-timeout", Value: 2 * time.Minute,
				Usage: "stop if a worker is not back after this `DURATION`"},
		},
		Action: runReload,
	}
}

func runReload(c *cli.Context) error {
	o := reload.Options{BatchSize: c.Int("batch-size"), Timeout: c.Duration("wait-timeout"),
		SkipUnsupported: c.Bool("skip-unsupported"), Progress: progress(c)}
	all := c.Bool("all")
	switch {
	case all && c.NArg() > 0:
		return cliflags.Errorf(c, "--all cannot be combined with a worker ID or hostname")
	case !all && c.NArg() == 0:
		return cliflags.Errorf(c, "specify %s, or --all", workerName)
	case o.BatchSize < 1:
		return cliflags.Errorf(c, "invalid --batch-size %d: use 1 or more", o.BatchSize)
	case o.Timeout <= 0:
		return cliflags.Errorf(c, "invalid --wait-timeout %s: use a positive duration, such as 2m", o.Timeout)
	}
	return with(c, 0, -1, workerName, func(ctx context.Context, cl *client.Client) (err error) {
		names := c.Args().Slice()
		if all {
			if names, err = reload.LiveWorkers(ctx, cl); err != nil {
				return err
			}
		}
		results, err := reload.Run(ctx, cl, names, o)
		if err != nil && len(results.Results) == 0 {
			return err
		}
		return cmp.Or(showResults(c, results), err)
	})
}
