package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/urfave/cli/v2"
)

func explainCommand() *cli.Command {
	return &cli.Command{
		Name: "explain", Usage: "why an application or a driver waits, and what would end that", ArgsUsage: "ID",
		Description: "It names the workers that come nearest to what is needed, who has what is lacking\n" +
			"there, and whether workers can connect to the application's driver, which some of them try now.",
		Flags: []cli.Flag{staleFlag()}, Action: runExplain,
	}
}

func runExplain(c *cli.Context) error {
	return with(c, 1, 1, "the ID of an application or a driver", func(ctx context.Context, cl *client.Client) error {
		out, err := objects.Explain(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(out, objects.Explanation))
	})
}
