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
		Name: "driver", Aliases: []string{"drivers"}, Usage: "drivers in cluster mode",
		Subcommands: []*cli.Command{
			submitCommand(),
			{Name: "list", Aliases: []string{"ls"}, Usage: "live drivers; with --all also completed ones",
				Flags: []cli.Flag{staleFlag(), allFlag()}, Action: runDriverList},
			{Name: "show", Usage: "one driver, by its id or that of one of its runs", ArgsUsage: "ID",
				Flags: []cli.Flag{staleFlag()}, Action: runDriverShow},
			{Name: "kill", Usage: "end drivers, and their applications with them", ArgsUsage: "ID...",
				Action: runDriverKill},
			{
				Name: "wait", Usage: "wait until a driver has ended, and exit with its result", ArgsUsage: "ID",
				Description: "Failovers are waited out. Exit codes: 0 FINISHED, 10 FAILED, 11 KILLED, 12 ERROR, 13 " +
					"not known any more, 5 --wait-timeout.",
				Flags: []cli.Flag{waitTimeoutFlag()}, Action: runDriverWait,
			},
		},
	}
}

func runDriverList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		out, err := objects.ListDrivers(ctx, cl, c.Bool("stale"), view.Filter{All: c.Bool("all")})
		if err != nil {
			return err
		}
		return show(c, output.With(out, objects.DriverTable))
	})
}

func runDriverShow(c *cli.Context) error {
	return with(c, 1, 1, "the ID of a driver", func(ctx context.Context, cl *client.Client) error {
		d, err := objects.FindDriver(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(d, objects.DriverDetails))
	})
}

func runDriverKill(c *cli.Context) error {
	return each(c, "the ID of a driver", func(ctx context.Context, cl *client.Client, id string) (*output.Done, error) {
		reply, err := cl.Admin().KillDriver(ctx, &clusterpb.KillDriverRequest{Id: id})
		if err != nil {
			return nil, err
		}
		d := &output.Done{ID: id, Done: "asked to end", Note: "driver wait " + id + " waits for its end"}
		if reply.GetWasWaiting() {
			d = &output.Done{ID: id, Done: "killed"}
		}
		return d, nil
	})
}
