package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/snapshot"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/cmd/internal/location"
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
				Description: "The backup contains the cluster state with events and the audit log, the files of\n" +
					"detached jobs, and the utilization history. It includes secrets from application\n" +
					"properties, so protect it. The cluster keeps running, and the file is written\n" +
					"atomically. With --data-dir, the backup is read from the data directory of a\n" +
					"stopped master, which is not modified; commands that crash the master are skipped\n" +
					"and listed.\n\n" + location.Help,
				Flags: []cli.Flag{
					staleFlag(), &cli.BoolFlag{Name: "force", Usage: "overwrite FILE if it exists"},
					&cli.BoolFlag{Name: "keys",
						Usage: "include the cluster CA and keys; anyone who can read FILE then has " +
							"administrator access"},
					&cli.StringFlag{Name: "data-dir",
						Usage: "read the state from the data directory `DIR` of a stopped master"},
					&cli.Uint64SliceFlag{Name: "without-entry",
						Usage: "with --data-dir, also skip the log entry at `INDEX`"},
				},
				Action: runSave,
			},
			restoreCommand(),
			{Name: "inspect", Usage: "verify a backup and summarize its contents (offline)", ArgsUsage: "FILE",
				Action: runInspect},
			withoutCommand(),
		},
	}
}

func runSave(c *cli.Context) error {
	if c.IsSet("data-dir") {
		return runSaveOffline(c)
	}
	return with(c, 1, 1, "an output FILE", func(ctx context.Context, cl *client.Client) error {
		if c.Bool("keys") && c.Bool("stale") {
			return cliflags.Errorf(c, "--keys cannot be combined with --stale: without a leader, stop a master and "+
				"use --data-dir on its host")
		}
		var out *snapshot.Summary
		err := writeTo(c, c.Args().First(), func(path string) (err error) {
			if c.Bool("stale") {
				out, err = snapshot.SaveNewest(ctx, forTransfer(c, cl), path, func(err error) {
					warn(c, "no snapshot from %v; that master may have newer changes", err)
				})
			} else if err = cl.AwaitLeader(ctx); err == nil { // or it would wait for a leader as long as for the data
				out, err = snapshot.Save(ctx, forTransfer(c, cl), path, c.Bool("keys"))
			}
			return err
		})
		if err != nil {
			return err
		}
		out.File = c.Args().First()
		return cmp.Or(show(c, out), out.Incomplete())
	})
}

func runInspect(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "a FILE"), checkOutput(c)); err != nil {
		return err
	}
	source, err := snapshotSource(c)
	if err != nil {
		return err
	}
	defer source.Close()
	f, err := snapshot.Read(source)
	if err != nil {
		return err
	}
	out := snapshot.Inspect(c.Args().First(), f)
	return cmp.Or(show(c, out), out.Incomplete())
}

// runSaveOffline is snapshot save --data-dir.
func runSaveOffline(c *cli.Context) error {
	if err := requireLinux("snapshot save --data-dir"); err != nil {
		return err
	}
	if err := cmp.Or(arguments(c, 1, 1, "an output FILE"), checkOutput(c)); err != nil {
		return err
	}
	var out *snapshot.Salvaged
	err := writeTo(c, c.Args().First(), func(path string) (err error) {
		out, err = snapshot.SaveOffline(c.Context, c.String("data-dir"), path, c.Uint64Slice("without-entry"),
			c.Bool("keys"))
		return err
	})
	if err != nil {
		return err
	}
	out.File = c.Args().First()
	return cmp.Or(show(c, out), out.Incomplete())
}

func restoreCommand() *cli.Command {
	return &cli.Command{
		Name: "restore", Usage: "restore a backup into a running cluster", ArgsUsage: "FILE",
		Description: "Workers, applications and drivers that are only in the backup are added, including\n" +
			"completed ones. Those in both the backup and the cluster keep running. Completed work stays\n" +
			"completed, so nothing runs twice. Running applications and drivers that are not in the\n" +
			"backup are KILLED, unless --keep is set. Uploads and the files of detached jobs are restored\n" +
			"too.\n\n" +
			"The restore causes one failover, after which the workers report what they are running. The\n" +
			"masters, their settings and drains are unchanged. A corrupt backup, or one from another\n" +
			"cluster, is rejected before anything is changed.\n\n" + location.Help,
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "yes", Usage: "confirm the restore; without this flag nothing is changed"},
			&cli.BoolFlag{Name: "check", Usage: "only check that the masters would accept the backup"},
			&cli.BoolFlag{Name: "keep", Usage: "keep running applications and drivers that are not in the backup"},
			&cli.BoolFlag{Name: "foreign",
				Usage: "accept a backup of another cluster (for disaster recovery, use clusterd restore)"},
		},
		Action: runRestore,
	}
}

func runRestore(c *cli.Context) error {
	return with(c, 1, 1, "a FILE", func(ctx context.Context, cl *client.Client) error {
		source, err := snapshotSource(c)
		if err != nil {
			return err
		}
		defer source.Close()
		f, err := snapshot.Read(source)
		if err != nil {
			return err
		}
		yes := c.Bool("yes") && !c.Bool("check")
		if !yes && !c.Bool("check") {
			return cliflags.Errorf(c,
				"confirmation required: this kills running applications and drivers that are not "+
					"in %s (index %d of cluster %s); use --yes to continue, or --check to only "+
					"validate the backup", source.Name, f.Index, f.ClusterID)
		}
		if err := cl.AwaitLeader(ctx); err != nil {
			return err
		}
		notice, err := snapshot.ScheduleNotice(ctx, cl, f.File)
		if err != nil {
			return err
		}
		opts := &clusterpb.RestoreOptions{Confirmed: yes, Foreign: c.Bool("foreign"), Keep: c.Bool("keep")}
		out, err := snapshot.Restore(ctx, forTransfer(c, cl), source.Path, f, opts)
		if err != nil {
			return err
		}
		fmt.Fprint(c.App.ErrWriter, notice)
		warnAll(c, out.Warnings)
		if yes && c.Bool("foreign") && backup.NeedsKeys(f.File) {
			fmt.Fprintln(c.App.ErrWriter, "Tokens and certificates that were revoked after this snapshot may be "+
				"valid again: see clusterctl tokens list and clusterctl certs list.")
		}
		return show(c, out)
	})
}

func withoutCommand() *cli.Command {
	return &cli.Command{
		Name: "without", Usage: "copy a backup, omitting one application, driver or worker (offline)",
		ArgsUsage: "FILE NEW-FILE",
		Description: "Use this if a record crashes the masters: save the state (snapshot save --stale needs no\n" +
			"leader), remove the record, and restore NEW-FILE on all masters with clusterd restore.\n" +
			"Dependent records are removed too: an application's executors, a driver's applications, and\n" +
			"everything that runs on a worker.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "app", Usage: "omit the application with this `ID`"},
			&cli.StringFlag{Name: "driver", Usage: "omit the driver with this driver or run `ID`"},
			&cli.StringFlag{Name: "worker", Usage: "omit the worker with this `ID`"},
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
		return cliflags.Errorf(c, "specify exactly one of --app, --driver and --worker")
	}
	source, err := snapshotSource(c)
	if err != nil {
		return err
	}
	defer source.Close()
	var out *snapshot.Summary
	err = writeTo(c, c.Args().Get(1), func(path string) (err error) {
		out, err = snapshot.Without(source, path,
			fsm.RecordID{App: c.String("app"), Driver: c.String("driver"), Worker: c.String("worker")})
		return err
	})
	if err != nil {
		return err
	}
	out.File = c.Args().Get(1)
	return cmp.Or(show(c, out), out.Incomplete())
}
