package main

import (
	"context"
	"strconv"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func mastersCommand() *cli.Command {
	return &cli.Command{
		Name: "masters", Aliases: []string{"master"}, Usage: "manage the masters and their Raft quorum",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "list the masters with their role, health and " +
				"replication lag",
				Flags: []cli.Flag{staleFlag()}, Action: runMastersList},
			{Name: "failovers", Usage: "list recent leader changes with their cause and duration",
				Flags: []cli.Flag{staleFlag()}, Action: runFailovers},
			{
				Name: "remove", Usage: "remove a master permanently; it exits, and can rejoin only with an " +
					"empty --data-dir", ArgsUsage: "ID",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "force",
					Usage: "remove it even if the remaining masters may lose the quorum, or lack stored files"}},
				Action: runMastersRemove,
			},
			{
				Name: "voters", Usage: "set the number of voting masters: 1, 3, 5, 7 or 9", ArgsUsage: "N",
				Description: "Additional masters are non-voters, which replace voters that fail. Other quorum\n" +
					"settings are unchanged. The leader promotes or demotes one master at a time, as\n" +
					"their health permits; masters list shows the progress.",
				Action: runVoters,
			},
			{Name: "transfer-leadership", Usage: "transfer leadership to a voter; without an ID, to the voter with " +
				"the newest log",
				ArgsUsage: "[ID]", Action: runTransfer},
			{
				Name:  "finish-upgrade",
				Usage: "finish a rolling upgrade and enable the new version's features; rollback is then impossible",
				Description: "Upgraded masters keep using the old state format, so that a rollback is possible\n" +
					"until you run this command. Nothing is changed if a master or a worker still runs the\n" +
					"old version, or if a member of the quorum does not respond. The command can be\n" +
					"repeated, and lists all changes each time.",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "dry-run",
					Usage: "list what the upgrade needs and changes, without changing anything"}},
				Action: runFinishUpgrade,
			},
		},
	}
}

func runMastersList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		s, err := overview.Fetch(ctx, cl, c.Bool("stale"))
		switch {
		case err != nil:
			return err
		case s.Stale && !c.Bool("stale"):
			return exit.Errorf(exit.Unavailable, "the cluster has no leader (%s); use --stale to see the state of %s",
				s.StaleReason, s.AnsweredBy)
		}
		return show(c, &overview.Masters{Leader: s.Leader, Term: s.Term, Stale: s.Stale, Masters: s.Masters})
	})
}

func runMastersRemove(c *cli.Context) error {
	return with(c, 1, 1, "a master ID", func(ctx context.Context, cl *client.Client) error {
		id := c.Args().First()
		_, err := cl.Quorum().RemoveMaster(ctx, &clusterpb.RemoveMasterRequest{Id: id, Force: c.Bool("force")})
		if err != nil {
			return err
		}
		note := "Its process exits. To reuse that host, start a master with an empty --data-dir." +
			revokedNote(ctx, cl, id)
		if s, err := overview.Fetch(ctx, cl, false); err == nil {
			note += overview.TooFewMasters(s, id)
		}
		return showDone(c, view.Result{ID: id, Done: "removed", Note: note})
	})
}

// votersJSON is the result of masters voters.
type votersJSON struct {
	Voters  int `json:"voters"`  // how many masters are to vote
	Voting  int `json:"voting"`  // how many do now
	Members int `json:"members"` // voters and spares
}

func (v *votersJSON) Table(t *output.Table) {
	t.Line("voters: %d", v.Voters)
	switch {
	case v.Members < v.Voters:
		t.Line("Only %d of %d masters exist: start %d more with --join, each with its own --id and --data-dir.",
			v.Members, v.Voters, v.Voters-v.Members)
	case v.Voting != v.Voters:
		t.Line("currently voting: %d; the leader adjusts this within seconds if the masters are healthy. See "+
			"clusterctl masters list", v.Voting)
	}
}

func runVoters(c *cli.Context) error {
	return with(c, 1, 1, "the number of voters", func(ctx context.Context, cl *client.Client) error {
		n, err := strconv.Atoi(c.Args().First())
		if err != nil || n <= 0 || n%2 == 0 {
			return cliflags.Errorf(c, "invalid number of voters %q: use 1, 3, 5, 7 or 9; an even number adds no "+
				"failure tolerance", c.Args().First())
		}
		now, err := cl.Quorum().GetAutopilot(ctx, &clusterpb.GetAutopilotRequest{})
		if err != nil {
			return err
		}
		now.Settings.Voters = int32(n)
		_, err = cl.Quorum().SetAutopilot(ctx, &clusterpb.SetAutopilotRequest{Settings: now.GetSettings()})
		if err != nil {
			return err
		}
		out := &votersJSON{Voters: n}
		if s, err := overview.Fetch(ctx, cl, false); err == nil {
			for _, m := range s.Masters {
				if m.Member {
					out.Members++
				}
				if m.Voter {
					out.Voting++
				}
			}
		}
		return show(c, out)
	})
}

func runTransfer(c *cli.Context) error {
	return with(c, 0, 1, "", func(ctx context.Context, cl *client.Client) error {
		// Without an id a second request would transfer the leadership again.
		reply, err := cl.Once().Quorum().TransferLeadership(ctx,
			&clusterpb.TransferLeadershipRequest{Id: c.Args().First()})
		if err != nil {
			return err
		}
		return showDone(c, view.Result{ID: reply.GetLeaderId(), Done: "leads"})
	})
}
