package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func appCommand() *cli.Command {
	return &cli.Command{
		Name: "app", Aliases: []string{"apps"}, Usage: "list, inspect and manage applications",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "list running and pending applications",
				Flags: listFlags(), Action: runAppList},
			{Name: "show", Usage: "show an application, its executors, and why it is pending", ArgsUsage: "ID",
				Flags: []cli.Flag{staleFlag()}, Action: runAppShow},
			{Name: "executors", Usage: "list the running executors of an application",
				ArgsUsage: "ID", Flags: []cli.Flag{staleFlag(), allFlag()}, Action: runAppExecutors},
			{Name: "kill", Usage: "kill applications and notify their drivers", ArgsUsage: "ID...",
				Action: runAppKill},
			appMoveCommand(), appHoldCommand(), appResumeCommand(), logsAlias(),
		},
	}
}

func allFlag() cli.Flag {
	return &cli.BoolFlag{Name: "all", Usage: "include completed entries that the masters still retain"}
}

// listFlags returns the flags of the lists of applications and drivers.
func listFlags() []cli.Flag {
	return []cli.Flag{staleFlag(), allFlag(),
		&cli.StringFlag{Name: "name", Usage: "list only entries whose name, ID or host contains this `TEXT`"},
		&cli.StringFlag{Name: "user", Usage: "list only the entries of this `USER`"},
		&cli.StringSliceFlag{Name: "state",
			Usage: "list only entries in this `STATE`, also completed ones; repeatable"},
	}
}

// listFilter returns the filter that listFlags specify for entries with some states.
func listFilter(c *cli.Context, states []string) (view.Filter, error) {
	f := view.Filter{All: c.Bool("all"), Search: c.String("name"), User: c.String("user"),
		States: commaList(c, "state")}
	if err := f.Check(states); err != nil {
		return f, cliflags.Errorf(c, "%v", err)
	}
	return f, nil
}

func runAppList(c *cli.Context) error {
	filter, err := listFilter(c, view.AppStates)
	if err != nil {
		return err
	}
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		out, err := objects.ListApps(ctx, cl, c.Bool("stale"), filter)
		if err != nil {
			return err
		}
		return show(c, output.With(out, objects.AppTable))
	})
}

func runAppShow(c *cli.Context) error {
	return with(c, 1, 1, "an application ID", func(ctx context.Context, cl *client.Client) error {
		a, err := objects.FindApp(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(a, objects.AppDetails))
	})
}

func runAppExecutors(c *cli.Context) error {
	return with(c, 1, 1, "an application ID", func(ctx context.Context, cl *client.Client) error {
		a, err := objects.FindApp(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(a.ExecutorList(c.Bool("all")), objects.ExecutorTable))
	})
}

func runAppKill(c *cli.Context) error {
	return each(c, "an application ID", func(ctx context.Context, cl *client.Client, id string) (view.Result, error) {
		_, err := cl.Admin().KillApp(ctx, &clusterpb.KillAppRequest{Id: id})
		if status.Code(err) == codes.NotFound {
			if _, missing := cl.Admin().ShowDriver(ctx, &clusterpb.ShowDriverRequest{Id: id}); missing == nil {
				err = exit.Errorf(exit.NotFound, "%s is a driver, not an application: use clusterctl driver kill", id)
			}
		}
		return view.AppKilled(id), err
	})
}
