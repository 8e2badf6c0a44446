package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/doctor"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/files/poolfile"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/pools"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func poolsCommand() *cli.Command {
	return &cli.Command{
		Name: "pools", Aliases: []string{"pool"}, Usage: "start and stop workers on demand",
		Subcommands: []*cli.Command{
			{Name: "apply", Usage: "replace all pools with those of a YAML or JSON file (- for stdin)",
				ArgsUsage: "FILE", Action: runPoolsApply, Flags: []cli.Flag{&cli.BoolFlag{Name: "dry-run",
					Usage: "check the file and show which pools would change, without changing anything"}}},
			{Name: "export", Usage: "print the configuration as a file for pools apply", Action: runPoolsExport},
			{Name: "list", Aliases: []string{"ls"}, Usage: "list pools with their workers, hours and last error",
				Flags: []cli.Flag{staleFlag()}, Action: runPoolsList},
			{Name: "forget", Usage: "remove the record of a STOPPING worker that you have ended at its provider",
				ArgsUsage: "WORKER", Action: runPoolsForget},
			{Name: "check", Usage: "start workers of a pool, run a test job on them, and stop them", ArgsUsage: "POOL",
				Action: runPoolsCheck, Flags: []cli.Flag{&cli.DurationFlag{Name: "wait-timeout",
					Value: 15 * time.Minute, Usage: "give up on each step after this `DURATION`"}}},
		},
	}
}

func runPoolsApply(c *cli.Context) error {
	return with(c, 1, 1, "a pool file", func(ctx context.Context, cl *client.Client) error {
		file, err := readTextFile(c, c.Args().First())
		if err != nil {
			return fmt.Errorf("read the pool file: %w", err)
		}
		reply, err := clusterpb.NewPoolsClient(cl.Once()).ApplyPools(ctx,
			&clusterpb.ApplyPoolsRequest{File: file, DryRun: c.Bool("dry-run")})
		if err != nil {
			return err
		}
		if warning := doctor.PoolStorageWarning(ctx, cl); warning != "" {
			warn(c, "warning: %s", warning)
		}
		warnAll(c, poolfile.Warnings(file, pools.OptionWarnings))
		return showResults(c, view.PoolsApplied(reply, c.Bool("dry-run")))
	})
}

func runPoolsExport(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewPoolsClient(cl).ExportPools(ctx, &clusterpb.ExportPoolsRequest{})
		if err != nil {
			return err
		}
		if printer(c).Format == "json" {
			return show(c, output.With(&view.PoolFile{File: reply.GetFile()}, nil))
		}
		_, err = io.WriteString(c.App.Writer, output.Printable(reply.GetFile()))
		return err
	})
}

func runPoolsList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewPoolsClient(cl).ListPools(ctx, &clusterpb.ListPoolsRequest{Stale: c.Bool("stale")})
		if err != nil {
			return err
		}
		return show(c, output.With(view.PoolListOf(reply), objects.Pools))
	})
}

func runPoolsForget(c *cli.Context) error {
	return with(c, 1, 1, "the ID of a pool's worker", func(ctx context.Context, cl *client.Client) error {
		_, err := clusterpb.NewPoolsClient(cl.Once()).ForgetPoolWorker(ctx,
			&clusterpb.ForgetPoolWorkerRequest{Worker: c.Args().First()})
		if err != nil {
			return err
		}
		return showResults(c, view.ResultsOf(view.Result{ID: c.Args().First(), Done: "forgotten",
			Note: "if the provider still lists it, the pool tries to stop it again"}))
	})
}

func runPoolsCheck(c *cli.Context) error {
	limit := c.Duration("wait-timeout")
	if limit <= 0 {
		return cliflags.Errorf(c, "invalid --wait-timeout %s: use a positive duration, such as 15m", limit)
	}
	return with(c, 1, 1, "the name of a pool", func(ctx context.Context, cl *client.Client) error {
		result, err := doctor.CheckPool(ctx, cl, c.Args().First(),
			doctor.Options{Progress: progress(c), CanaryTimeout: limit})
		if err != nil {
			return err
		}
		return showResults(c, view.ResultsOf(result))
	})
}
