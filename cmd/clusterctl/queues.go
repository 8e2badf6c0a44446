package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/queues"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/files/yamlfile"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"golang.org/x/sync/errgroup"
)

func queuesCommand() *cli.Command {
	dryRun := func() []cli.Flag {
		return []cli.Flag{&cli.BoolFlag{Name: "dry-run",
			Usage: "show the differences and the work that would move, without changing anything"}}
	}
	return &cli.Command{
		Name: "queues", Aliases: []string{"queue"}, Usage: "share the cluster fairly between users and teams",
		Subcommands: []*cli.Command{
			{Name: "enable", Usage: "enable queues with the last applied configuration, or one queue for all users",
				Flags: dryRun(), Action: runQueuesEnable},
			{Name: "disable", Usage: "return to first-in, first-out scheduling; the configuration is retained",
				Flags: dryRun(), Action: runQueuesDisable},
			{Name: "apply", Usage: "replace the configuration with a YAML or JSON file (- for stdin), and enable it",
				ArgsUsage: "FILE", Flags: append(dryRun(), yesFlag()), Action: runQueuesApply},
			{Name: "export", Usage: "print the configuration as a file for queues apply", Action: runQueuesExport},
			{Name: "list", Aliases: []string{"ls"}, Usage: "list queues with their share, entitlement and demand",
				Flags: []cli.Flag{staleFlag()}, Action: runQueuesList},
			{Name: "show", Usage: "show a queue's settings, users and pending work", ArgsUsage: "NAME",
				Flags: []cli.Flag{staleFlag()}, Action: runQueuesShow},
		},
	}
}

func runQueuesEnable(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewQueuesClient(cl.Once()).EnableQueues(ctx,
			&clusterpb.EnableQueuesRequest{DryRun: c.Bool("dry-run")})
		return showQueuesChanged(c, reply, err)
	})
}

func runQueuesDisable(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewQueuesClient(cl.Once()).DisableQueues(ctx,
			&clusterpb.DisableQueuesRequest{DryRun: c.Bool("dry-run")})
		return showQueuesChanged(c, reply, err)
	})
}

func runQueuesApply(c *cli.Context) error {
	return with(c, 1, 1, "a queue file", func(ctx context.Context, cl *client.Client) error {
		file, err := readTextFile(c, c.Args().First())
		if err != nil {
			return fmt.Errorf("read the queue file: %w", err)
		}
		request := &clusterpb.ApplyQueuesRequest{File: file, DryRun: true}
		preview, err := clusterpb.NewQueuesClient(cl).ApplyQueues(ctx, request)
		if err != nil {
			return err
		}
		affectsWork := listWorkOfQueues(c, cl, preview)
		if c.Bool("dry-run") {
			return showQueuesChanged(c, preview, nil)
		}
		if proceed, err := approve(c, affectsWork); !proceed {
			return err
		}
		request.DryRun = false
		reply, err := clusterpb.NewQueuesClient(cl.Once()).ApplyQueues(ctx, request)
		return showQueuesChanged(c, reply, err)
	})
}

// listWorkOfQueues lists the work in the queues that a file changes, and reports whether there is any.
func listWorkOfQueues(c *cli.Context, cl *client.Client, preview *clusterpb.QueuesChangedReply) (found bool) {
	lookUp := func(name string) affected { return affectedBy(c.Context, cl, dependents.Queue, name) }
	for _, work := range workOfQueues(preview.GetChanges(), lookUp) {
		work.print(c, "Runs that name the queue fail if it is removed, or no longer admits their owner.")
		found = found || work.needsApproval()
	}
	return found
}

// queueLookups is the number of concurrent requests of workOfQueues. They share the leader's confirmations.
const queueLookups = 16

// workOfQueues looks up each changed queue once, and returns the results in the order of the changes.
func workOfQueues(changes []*clusterpb.QueueChange, lookUp func(name string) affected) []affected {
	var names []string
	for _, change := range changes {
		if name := change.GetQueue(); name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	work := make([]affected, len(names))
	var lookups errgroup.Group
	lookups.SetLimit(queueLookups)
	for i, name := range names {
		lookups.Go(func() error {
			work[i] = lookUp(name)
			return nil
		})
	}
	_ = lookups.Wait() // each result has its own error
	return work
}

// readConfigFile reads enough of a file for the master to see whether it is too large.
func readConfigFile(c *cli.Context, path string) ([]byte, error) {
	in := c.App.Reader
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in = f
	}
	return io.ReadAll(io.LimitReader(in, yamlfile.MaxSize+1))
}

// readTextFile is readConfigFile, and checks the encoding, because a master does not know the name of the file.
// The result is UTF-8, unless the file is too large.
func readTextFile(c *cli.Context, path string) ([]byte, error) {
	raw, err := readConfigFile(c, path)
	if err != nil || len(raw) > yamlfile.MaxSize {
		return raw, err
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", inputName(path), err)
	}
	return text, nil
}

// inputName returns how errors refer to a file argument.
func inputName(path string) string {
	if path == "-" {
		return "standard input"
	}
	return path
}

func showQueuesChanged(c *cli.Context, reply *clusterpb.QueuesChangedReply, err error) error {
	if err != nil {
		return err
	}
	for _, warning := range reply.GetWarnings() {
		warn(c, "warning: %s", warning)
	}
	return show(c, output.With(view.QueuesChangedOf(reply), queues.Changed))
}

func runQueuesExport(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewQueuesClient(cl).ExportQueues(ctx, &clusterpb.ExportQueuesRequest{})
		if err != nil {
			return err
		}
		if printer(c).Format == "json" {
			return show(c, output.With(view.QueueFileOf(reply), nil))
		}
		_, err = io.WriteString(c.App.Writer, output.Printable(reply.GetFile()))
		return err
	})
}

func runQueuesList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewQueuesClient(cl).ListQueues(ctx,
			&clusterpb.ListQueuesRequest{Stale: c.Bool("stale")})
		if err != nil {
			return err
		}
		return show(c, output.With(view.QueueListOf(reply), queues.List))
	})
}

func runQueuesShow(c *cli.Context) error {
	return with(c, 1, 1, "the name of a queue", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewQueuesClient(cl).ShowQueue(ctx,
			&clusterpb.ShowQueueRequest{Name: c.Args().First(), Stale: c.Bool("stale")})
		if err != nil {
			return err
		}
		return show(c, output.With(view.QueueDetailOf(reply), queues.Details))
	})
}
