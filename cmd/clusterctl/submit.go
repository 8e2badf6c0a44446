package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/submit"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/urfave/cli/v2"
)

func submitCommand() *cli.Command {
	flags := append(submit.Flags(), waitTimeoutFlag(), &cli.BoolFlag{Name: "wait",
		Usage: "wait for the driver to complete and exit with its result, like driver wait"})
	return &cli.Command{
		Name: "submit", Usage: "submit a driver, as spark-submit --deploy-mode cluster does",
		ArgsUsage: "APP.jar|APP.py|URL [ARGUMENT...]",
		Description: "What follows the program belongs to the program. The worker that runs it fetches it: a\n" +
			"path is a path on every worker, a URL (http, https, hdfs, s3a, file, local) is fetched by the\n" +
			"worker. Python programs need no --class. Nothing of this machine's environment or\n" +
			"spark-defaults.conf goes along, unless --env or --properties-file says so. All masters may be\n" +
			"asked, and a failover may lie between: one driver comes of one call.",
		Flags: flags, Action: runSubmit,
	}
}

func runSubmit(c *cli.Context) error {
	return with(c, 1, -1, "a jar or a Python program", func(ctx context.Context, cl *client.Client) error {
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
				return exit.Errorf(exit.Unavailable, "%s; it may have been submitted: repeat it with --idempotency-key %s",
					output.ErrorText(err), req.GetIdempotencyKey())
			}
			return err
		}
		if c.Bool("wait") {
			return waitForDriver(c, cl, reply.GetDriverId(), true)
		}
		return show(c, &submittedJSON{Driver: reply.GetDriverId(), Key: req.GetIdempotencyKey()})
	})
}

type submittedJSON struct {
	Driver string `json:"driver"`
	Key    string `json:"idempotencyKey"`
}

// Table writes the id alone, for use in scripts.
func (s *submittedJSON) Table(t *output.Table) { t.Line("%s", s.Driver) }
