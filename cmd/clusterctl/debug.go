package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/bundle"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/urfave/cli/v2"
)

func debugCommand() *cli.Command {
	return &cli.Command{
		Name: "debug", Usage: "write what a bug report needs to a .tar.gz file, without secrets", ArgsUsage: "FILE",
		Description: "It holds the answers of status, settings, the lists and doctor (which runs no job here), and\n" +
			"what --log and --logs-of name. Passwords, tokens and keys are replaced. Names of hosts, users and\n" +
			"applications stay: look at the files before you publish them.",
		Flags: []cli.Flag{
			&cli.StringSliceFlag{Name: "log",
				Usage: "the end of a local `FILE`, such as the log of a master; may be given often"},
			&cli.StringSliceFlag{Name: "logs-of",
				Usage: "the ends of stdout and stderr of a `DRIVER` or APP/EXECUTOR; may be given often"},
			&cli.BoolFlag{Name: "force", Usage: "replace FILE if it is there"},
		},
		Action: runDebug,
	}
}

func runDebug(c *cli.Context) error {
	return with(c, 1, 1, "a FILE to write", func(ctx context.Context, cl *client.Client) error {
		path := c.Args().First()
		if err := checkUnused(c, path); err != nil {
			return err
		}
		out, err := bundle.Write(ctx, cl, path,
			bundle.Options{Files: commaList(c, "log"), LogsOf: commaList(c, "logs-of"), Progress: progress(c)})
		if err != nil {
			return err
		}
		if err := show(c, out); err != nil || len(out.NotFound) == 0 {
			return err
		}
		return fmt.Errorf("logs not found: %s; %s was written without them", strings.Join(out.NotFound, ", "), path)
	})
}
