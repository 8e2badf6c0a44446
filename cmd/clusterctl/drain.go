package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/wait"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func drainCommand() *cli.Command {
	return &cli.Command{
		Name: "drain", Usage: "decommission workers: their executors are told to leave, and nothing is placed there " +
			"any more", ArgsUsage: "WORKER...",
		Description: "A drained worker gets no work again, also after a failover, until it restarts or is\n" +
			"undrained. Drain those that have to go together with one command: what leaves one of them is\n" +
			"not placed on the next.\n\n" +
			"WORKER is an ID, a full or short hostname, or the address that the web UI shows.\n\n" +
			"   clusterctl worker drain --wait --wait-timeout 10m --then-kill w1 w2 w3",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "wait", Usage: "wait until nothing runs on them any more"},
			&cli.DurationFlag{Name: "wait-timeout",
				Usage: "stop waiting after `TIME`; they stay drained (default: no limit)"},
			&cli.BoolFlag{Name: "then-kill",
				Usage: "after --wait-timeout, end what still runs there; supervised drivers start again elsewhere"},
		},
		Action: runDrain,
	}
}

func runDrain(c *cli.Context) error {
	limit, kill := c.Duration("wait-timeout"), c.Bool("then-kill")
	switch {
	case limit < 0:
		return usage.Errorf(c, "--wait-timeout %s: give a time above 0, such as 10m", limit)
	case limit > 0 && !c.Bool("wait"):
		return usage.Errorf(c, "--wait-timeout needs --wait")
	case kill && limit == 0:
		return usage.Errorf(c, "--then-kill needs --wait and --wait-timeout, after which it ends what still runs")
	}
	return with(c, 1, -1, "the ID or hostname of a worker", func(ctx context.Context, cl *client.Client) error {
		reply, err := cl.Admin().DrainWorkers(ctx, &clusterpb.DrainWorkersRequest{Ids: c.Args().Slice()})
		if err != nil {
			return err
		}
		workers := reply.GetWorkers()
		if c.Bool("wait") {
			workers, err = wait.Drain(ctx, cl, workers, kill, wait.Options{Timeout: limit, Progress: progress(c)})
			if err != nil {
				return err
			}
		}
		return show(c, wait.Drained(workers))
	})
}
