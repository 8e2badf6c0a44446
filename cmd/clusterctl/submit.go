package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/submit"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/urfave/cli/v2"
)

func submitCommand() *cli.Command {
	flags := append(submit.Flags(), waitTimeoutFlag(), &cli.BoolFlag{Name: "wait",
		Usage: "wait for the driver to complete and exit with its result, like driver wait"})
	return &cli.Command{
		Name: "submit", Usage: "submit a driver, like spark-submit --deploy-mode cluster",
		ArgsUsage: "APP.jar|APP.py|URL [ARGUMENT...]",
		Description: "Arguments after the application are passed to it. The application is not uploaded: a path\n" +
			"must exist on every worker, and a URL (http, https, hdfs, s3a, file, local) is fetched by\n" +
			"the worker. Python applications need no --class. The local environment and\n" +
			"spark-defaults.conf are not used; see --env and --properties-file. One invocation creates\n" +
			"one driver, even if the request is retried during a failover.",
		Flags: flags, Action: runSubmit,
	}
}

func runSubmit(c *cli.Context) error {
	return with(c, 1, -1, "an application jar or Python file", func(ctx context.Context, cl *client.Client) error {
		req, err := submit.Request(c)
		if err != nil {
			return err
		}
		if c.Bool("wait") {
			cl.Discover(ctx)
		}
		reply, err := cl.Admin().SubmitDriver(ctx, req)
		if err != nil {
			if exit.Code(err) == exit.Unavailable {
				return exit.Errorf(exit.Unavailable, "%s; the driver may have been submitted: retry with "+
					"--idempotency-key %s",
					output.ErrorText(err), req.GetIdempotencyKey())
			}
			return err
		}
		if c.Bool("wait") {
			return waitForDriver(c, cl, reply.GetDriverId(), true)
		}
		out := view.Submitted{Driver: reply.GetDriverId(), Key: req.GetIdempotencyKey()}
		// The table is the ID alone, for use in scripts.
		return show(c, output.With(out, func(t *output.Table, s view.Submitted) { t.Line("%s", s.Driver) }))
	})
}
