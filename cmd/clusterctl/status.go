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
		Name: "status", Usage: "leader, masters and their lag, workers, cores, and what waits and why",
		Description: "Asks all masters of --address at once, and shows the answer of one that reaches the\n" +
			"leader. Without a leader it shows the newest state that a master has, and exits with 3.",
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
		if err := show(c, out); err != nil {
			return err
		}
		if out.Leader == "" {
			return exit.Errorf(exit.Unavailable, "%v", client.ErrNoLeader)
		}
		return nil
	})
}
