package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/wait"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

const workerName = "a worker ID or hostname"

func drainCommand() *cli.Command {
	return &cli.Command{
		Name: "drain", Usage: "decommission workers: stop scheduling on them, and decommission " +
			"their executors", ArgsUsage: "WORKER...",
		Description: "A worker stays drained, even across failovers, until it restarts or is undrained. Drain\n" +
			"several workers with one command, so that work does not move from one of them to the next.\n\n" +
			"WORKER is an ID, a full or short hostname, or the address that the web UI shows.\n\n" +
			"   clusterctl worker drain --wait --wait-timeout 10m --then-kill w1 w2 w3",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "wait", Usage: "wait until the workers are empty"},
			&cli.DurationFlag{Name: "wait-timeout",
				Usage: "stop waiting after this `DURATION`; the workers stay drained (default: no limit)"},
			&cli.BoolFlag{Name: "then-kill",
				Usage: "kill whatever is still running after --wait-timeout; supervised drivers restart elsewhere"},
		},
		Action: runDrain,
	}
}

func runDrain(c *cli.Context) error {
	limit, kill := c.Duration("wait-timeout"), c.Bool("then-kill")
	switch {
	case limit < 0:
		return cliflags.Errorf(c, "invalid --wait-timeout %s: use a positive duration, such as 10m", limit)
	case limit > 0 && !c.Bool("wait"):
		return cliflags.Errorf(c, "--wait-timeout requires --wait")
	case kill && limit == 0:
		return cliflags.Errorf(c, "--then-kill requires --wait and --wait-timeout")
	}
	return with(c, 1, -1, workerName, func(ctx context.Context, cl *client.Client) error {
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
		return showResults(c, view.WorkersDrained(workers))
	})
}
