package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func workerCommand() *cli.Command {
	return &cli.Command{
		Name: "worker", Aliases: []string{"workers"}, Usage: "workers",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "all workers, dead ones too until they are forgotten",
				Flags: []cli.Flag{staleFlag()}, Action: runWorkerList},
			drainCommand(),
			{Name: "undrain", Usage: "let drained workers have work again", ArgsUsage: "WORKER...",
				Description: "WORKER is an ID, a full or short hostname, or the address that the web UI shows.",
				Action:      runUndrain},
		},
	}
}

func runWorkerList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		out, err := objects.ListWorkers(ctx, cl, c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, output.With(out, objects.WorkerTable))
	})
}

func runUndrain(c *cli.Context) error {
	return each(c, "the ID or hostname of a worker", func(ctx context.Context, cl *client.Client, id string) (*output.Done, error) {
		_, err := cl.Admin().UndrainWorker(ctx, &clusterpb.UndrainWorkerRequest{Id: id})
		if err != nil {
			return nil, err
		}
		return &output.Done{ID: id, Done: "undrained"}, nil
	})
}
