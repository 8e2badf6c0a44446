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
		Name: "explain", Usage: "explain why an application or a driver is pending", ArgsUsage: "ID",
		Description: "Shows the cause and what to do about it, the workers that are closest to fitting the request,\n" +
			"and who holds their resources. Some workers also test their connection to the driver.\n" +
			"ID may also be USER/NAME for a Spark Connect server, such as ana/default, or a schedule\n" +
			"for its latest run.",
		Flags: []cli.Flag{staleFlag()}, Action: runExplain,
	}
}

func runExplain(c *cli.Context) error {
	return with(c, 1, 1, "an application or driver ID", func(ctx context.Context, cl *client.Client) error {
		id, err := resolveDriver(ctx, cl, c.Args().First(), c.Bool("stale"))
		if err != nil {
			return err
		}
		out, err := objects.Explain(ctx, cl, id, c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(out, objects.Explanation))
	})
}
