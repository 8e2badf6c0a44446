package main

import (
	"cmp"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/raftdir"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/urfave/cli/v2"
)

func raftCommand() *cli.Command {
	return &cli.Command{
		Name: "raft", Usage: "inspect the Raft data of a stopped master (offline)",
		Description: "To extract the cluster state itself, use snapshot save --data-dir.",
		Subcommands: []*cli.Command{
			{Name: "info", Usage: "show the term, vote, members, snapshots and log range", ArgsUsage: "DATA-DIR",
				Action: linuxOnly(runRaftInfo)},
			{
				Name: "log", Usage: "print log entries, without application and driver properties",
				ArgsUsage: "DATA-DIR",
				Flags: []cli.Flag{
					&cli.Uint64Flag{Name: "from",
						Usage: "start at `INDEX` (default: show the newest entries)"},
					&cli.Uint64Flag{Name: "count", Value: 50, Usage: "print at most `N` entries"},
				},
				Action: linuxOnly(runRaftLog),
			},
		},
	}
}

func runRaftInfo(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "a master's data directory"), checkOutput(c)); err != nil {
		return err
	}
	out, err := raftdir.Inspect(c.Args().First())
	if err != nil {
		return err
	}
	return show(c, out)
}

func runRaftLog(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "a master's data directory"), checkOutput(c)); err != nil {
		return err
	}
	count, dir := c.Uint64("count"), c.Args().First()
	if count == 0 {
		return cliflags.Errorf(c, "invalid --count 0: use a positive number")
	}
	var first *uint64
	if c.IsSet("from") {
		first = new(c.Uint64("from"))
	}
	out, err := raftdir.ReadLog(c.Context, dir, first, count)
	if err != nil {
		return err
	}
	return show(c, out)
}
