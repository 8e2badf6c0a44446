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

func driverCommand() *cli.Command {
	return &cli.Command{
		Name: "driver", Aliases: []string{"drivers"}, Usage: "submit and manage cluster-mode drivers",
		Subcommands: []*cli.Command{
			submitCommand(),
			{Name: "list", Aliases: []string{"ls"}, Usage: "list running and pending drivers",
				Flags: listFlags(), Action: runDriverList},
			{Name: "show", Usage: "show a driver, by driver ID or run ID", ArgsUsage: "ID",
				Flags: []cli.Flag{staleFlag()}, Action: runDriverShow},
			{Name: "kill", Usage: "kill drivers and their applications", ArgsUsage: "ID...",
				Action: runDriverKill},
			{
				Name: "wait", Usage: "wait for a driver to complete, and exit with its result", ArgsUsage: "ID",
				Description: waitDescription,
				Flags:       []cli.Flag{waitTimeoutFlag()}, Action: runDriverWait,
			},
			logsAlias(),
		},
	}
}

func runDriverList(c *cli.Context) error {
	filter, err := listFilter(c, view.DriverStates)
	if err != nil {
		return err
	}
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		out, err := objects.ListDrivers(ctx, cl, c.Bool("stale"), filter)
		if err != nil {
			return err
		}
		return show(c, output.With(out, objects.DriverTable))
	})
}

func runDriverShow(c *cli.Context) error {
	return with(c, 1, 1, "a driver ID", func(ctx context.Context, cl *client.Client) error {
		d, err := objects.FindDriver(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(d, objects.DriverDetails))
	})
}

func runDriverKill(c *cli.Context) error {
	return each(c, "a driver ID", func(ctx context.Context, cl *client.Client, id string) (view.Result, error) {
		reply, err := cl.Admin().KillDriver(ctx, &clusterpb.KillDriverRequest{Id: id})
		return view.DriverKilled(id, reply), err
	})
}
