package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/urfave/cli/v2"
)

func statusCommand() *cli.Command {
	return &cli.Command{
		Name: "status", Usage: "show the leader, masters, workers, capacity, and pending applications and drivers",
		Description: "Queries all masters in --address concurrently, and shows the response of one that can reach\n" +
			"the leader. Without a leader, shows the newest state that any master has and exits with\n" +
			"code 3.",
		Flags:  []cli.Flag{staleFlag()},
		Action: runStatus,
	}
}

func runStatus(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		out, err := overview.Fetch(ctx, cl, c.Bool("stale"))
		if err != nil {
			return err
		}
		out.CheckUpgrade(ctx, cl)
		if err := show(c, out); err != nil {
			return err
		}
		if out.Leader == "" {
			return exit.Errorf(exit.Unavailable, "%v", client.ErrNoLeader)
		}
		return nil
	})
}
