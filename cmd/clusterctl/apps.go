package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func appCommand() *cli.Command {
	return &cli.Command{
		Name: "app", Aliases: []string{"apps"}, Usage: "applications",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "live applications; with --all also completed ones",
				Flags: []cli.Flag{staleFlag(), allFlag()}, Action: runAppList},
			{Name: "show", Usage: "one application, its executors, and what it waits for", ArgsUsage: "ID",
				Flags: []cli.Flag{staleFlag()}, Action: runAppShow},
			{Name: "executors", Usage: "the running executors of an application; with --all also ended ones",
				ArgsUsage: "ID", Flags: []cli.Flag{staleFlag(), allFlag()}, Action: runAppExecutors},
			{Name: "kill", Usage: "end applications as KILLED; their drivers are told", ArgsUsage: "ID...",
				Action: runAppKill},
			appMoveCommand(), appHoldCommand(), appResumeCommand(),
		},
	}
}

func allFlag() cli.Flag {
	return &cli.BoolFlag{Name: "all", Usage: "include completed ones, as far as the masters retain them"}
}

func runAppList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		out, err := objects.ListApps(ctx, cl, c.Bool("stale"), view.Filter{All: c.Bool("all")})
		if err != nil {
			return err
		}
		return show(c, output.With(out, objects.AppTable))
	})
}

func runAppShow(c *cli.Context) error {
	return with(c, 1, 1, "the ID of an application", func(ctx context.Context, cl *client.Client) error {
		a, err := objects.FindApp(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(a, objects.AppDetails))
	})
}

func runAppExecutors(c *cli.Context) error {
	return with(c, 1, 1, "the ID of an application", func(ctx context.Context, cl *client.Client) error {
		a, err := objects.FindApp(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(a.ExecutorList(c.Bool("all")), objects.ExecutorTable))
	})
}

func runAppKill(c *cli.Context) error {
	return each(c, "the ID of an application", func(ctx context.Context, cl *client.Client, id string) (*output.Done, error) {
		_, err := cl.Admin().KillApp(ctx, &clusterpb.KillAppRequest{Id: id})
		if err != nil {
			return nil, err
		}
		return &output.Done{ID: id, Done: "killed"}, nil
	})
}
