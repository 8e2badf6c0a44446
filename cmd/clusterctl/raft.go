package main

import (
	"cmp"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/raftdir"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/urfave/cli/v2"
)

func raftCommand() *cli.Command {
	return &cli.Command{
		Name: "raft", Usage: "what is on the disk of a master that does not run; asks no master",
		Description: "snapshot save --data-dir saves the state itself.",
		Subcommands: []*cli.Command{
			{Name: "info", Usage: "term, vote, members, snapshots and the ends of the log", ArgsUsage: "DATA-DIR",
				Action: runRaftInfo},
			{
				Name: "log", Usage: "entries of the log, without settings of applications and drivers",
				ArgsUsage: "DATA-DIR",
				Flags: []cli.Flag{
					&cli.Uint64Flag{Name: "from",
						Usage: "the first `INDEX` (default: so that --count end with the newest)"},
					&cli.Uint64Flag{Name: "count", Value: 50, Usage: "at most `N` entries"},
				},
				Action: runRaftLog,
			},
		},
	}
}

func runRaftInfo(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "the data directory of a master"), checkOutput(c)); err != nil {
		return err
	}
	out, err := raftdir.Inspect(c.Args().First())
	if err != nil {
		return err
	}
	return show(c, out)
}

func runRaftLog(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 1, 1, "the data directory of a master"), checkOutput(c)); err != nil {
		return err
	}
	count, dir := c.Uint64("count"), c.Args().First()
	if count == 0 {
		return usage.Errorf(c, "--count 0: give a number above 0")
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
