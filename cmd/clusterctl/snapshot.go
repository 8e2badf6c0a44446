package main

import (
	"cmp"
	"context"
	"fmt"
	"os"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/snapshot"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func snapshotCommand() *cli.Command {
	return &cli.Command{
		Name: "snapshot", Aliases: []string{"snapshots"}, Usage: "back up and restore the cluster state",
		Subcommands: []*cli.Command{
			{
				Name: "save", Usage: "write a backup of the cluster to a new file", ArgsUsage: "FILE",
				Description: "The backup holds the state with events and audit trail, the files of detached jobs\n" +
					"and the utilization history. It contains secrets from application settings, so protect it.\n" +
					"The cluster keeps running, and the file is written completely or not at all. With --data-dir\n" +
					"it reads the data directory of a stopped master, without changing it; commands that crash\n" +
					"the master are left out and listed.",
				Flags: []cli.Flag{
					staleFlag(), &cli.BoolFlag{Name: "force", Usage: "replace FILE if it is there"},
					&cli.BoolFlag{Name: "keys",
						Usage: "include the cluster's CA and keys; whoever can read FILE is then an administrator"},
					&cli.StringFlag{Name: "data-dir",
						Usage: "the state on the disk of a stopped master, from its `DIR`"},
					&cli.Uint64SliceFlag{Name: "without-entry",
						Usage: "with --data-dir: leave the log entry `INDEX` out, too"},
				},
				Action: runSave,
			},
			restoreCommand(),
			{Name: "inspect", Usage: "check a file and say what is in it; asks no master", ArgsUsage: "FILE",
				Action: runInspect},
			withoutCommand(),
		},
	}
}

func runSave(c *cli.Context) error {
	if c.IsSet("data-dir") {
		return runSaveOffline(c)
	}
	return with(c, 1, 1, "a FILE to write", func(ctx context.Context, cl *client.Client) error {
		path := c.Args().First()
		if err := checkUnused(c, path); err != nil {
			return err
		}
		if c.Bool("keys") && c.Bool("stale") {
			return usage.Errorf(c, "--keys cannot be combined with --stale: without a leader, stop a master and "+
				"use --data-dir on its host")
		}
		var out *snapshot.Summary
		var err error
		if c.Bool("stale") {
			out, err = snapshot.SaveNewest(ctx, forTransfer(c, cl), path, func(err error) {
				warn(c, "no snapshot from %v; that master may have newer changes", err)
			})
		} else if err = cl.AwaitLeader(ctx); err == nil { // or it would wait for a leader as long as for the data
			out, err = snapshot.Save(ctx, forTransfer(c, cl), path, c.Bool("keys"))
		}
		if err != nil {
			return err
		}
		return show(c, out)
	})
}

// checkUnused returns an error if there is a file that may not be replaced.
func checkUnused(c *cli.Context, path string) error {
	if _, err := os.Lstat(path); err == nil && !c.Bool("force") {
		return usage.Errorf(c, "%s is there already; --force replaces it", path)
	}
	return nil
}

func runInspect(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "a FILE"), checkOutput(c)); err != nil {
		return err
	}
	f, err := snapshot.Read(c.Args().First())
	if err != nil {
		return err
	}
	return show(c, snapshot.Inspect(c.Args().First(), f))
}

// runSaveOffline is snapshot save --data-dir.
func runSaveOffline(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "a FILE to write"), checkOutput(c)); err != nil {
		return err
	}
	path, dir := c.Args().First(), c.String("data-dir")
	if err := checkUnused(c, path); err != nil {
		return err
	}
	out, err := snapshot.SaveOffline(c.Context, dir, path, c.Uint64Slice("without-entry"), c.Bool("keys"))
	if err != nil {
		return err
	}
	return show(c, out)
}

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name: "restore", Usage: "bring the state of a running cluster to that of a file", ArgsUsage: "FILE",
		Description: "What the file has and the cluster does not know comes back: workers, applications and\n" +
			"drivers as they were, and those that had ended. What is live and in both goes on as it is.\n" +
			"What has ended stays ended: nothing runs twice. What is live and not in the file is KILLED,\n" +
			"unless --keep is given. The leader changes once, as in a failover, and what really runs on the\n" +
			"workers is found out as after one. The masters, their settings and drained workers stay as\n" +
			"they are. A file that is damaged or of another cluster is refused before anything is changed;\n" +
			"--check goes no further than that.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "yes", Usage: "do it: without this nothing is changed"},
			&cli.BoolFlag{Name: "check", Usage: "only have the masters say whether they would take the file"},
			&cli.BoolFlag{Name: "keep", Usage: "end nothing: what is live and not in the file goes on"},
			&cli.BoolFlag{Name: "foreign",
				Usage: "accept a backup of another cluster (for disaster recovery, use clusterd restore)"},
		},
		Action: runRestore,
	}
}

func runRestore(c *cli.Context) error {
	return with(c, 1, 1, "a FILE", func(ctx context.Context, cl *client.Client) error {
		path := c.Args().First()
		f, err := snapshot.Read(path)
		if err != nil {
			return err
		}
		yes := c.Bool("yes") && !c.Bool("check")
		if !yes && !c.Bool("check") {
			return usage.Errorf(c, "this ends what is live and not in %s (index %d of cluster %s); say --yes, or "+
				"--check to see whether it would be taken", path, f.Index, f.ClusterID)
		}
		if err := cl.AwaitLeader(ctx); err != nil {
			return err
		}
		opts := &clusterpb.RestoreOptions{Confirmed: yes, Foreign: c.Bool("foreign"), Keep: c.Bool("keep")}
		out, err := snapshot.Restore(ctx, forTransfer(c, cl), path, f, opts)
		if err != nil {
			return err
		}
		if yes && c.Bool("foreign") && backup.NeedsKeys(f) {
			fmt.Fprintln(c.App.ErrWriter, "Tokens and machines that were revoked after this snapshot may be valid "+
				"again: see clusterctl tokens list, and certs list.")
		}
		return show(c, out)
	})
}

func withoutCommand() *cli.Command {
	return &cli.Command{
		Name: "without", Usage: "write a copy of a file that lacks one record; asks no master",
		ArgsUsage: "FILE NEW-FILE",
		Description: "For a record that makes the masters fail: save the state (snapshot save --stale needs\n" +
			"no leader), take the record out, and restore NEW-FILE on all masters with clusterd restore.\n" +
			"What belongs to the record goes with it:\n" +
			"executors of an application, applications of a driver, what runs on a worker.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "app", Usage: "the `ID` of an application"},
			&cli.StringFlag{Name: "driver", Usage: "the `ID` of a driver, or of one of its runs"},
			&cli.StringFlag{Name: "worker", Usage: "the `ID` of a worker"},
		},
		Action: runWithout,
	}
}

func runWithout(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 2, 2, "a FILE and a NEW-FILE"), checkOutput(c)); err != nil {
		return err
	}
	named := 0
	for _, name := range []string{"app", "driver", "worker"} {
		if c.String(name) != "" {
			named++
		}
	}
	if named != 1 {
		return usage.Errorf(c, "name one record: --app, --driver or --worker")
	}
	from, to := c.Args().Get(0), c.Args().Get(1)
	if _, err := os.Lstat(to); err == nil {
		return usage.Errorf(c, "%s is there already", to)
	}
	out, err := snapshot.Without(from, to,
		fsm.RecordID{App: c.String("app"), Driver: c.String("driver"), Worker: c.String("worker")})
	if err != nil {
		return err
	}
	return show(c, out)
}
