package main

import (
	"context"
	"strconv"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func mastersCommand() *cli.Command {
	return &cli.Command{
		Name: "masters", Aliases: []string{"master"}, Usage: "the masters of the quorum",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "who votes, who leads, who is behind",
				Flags: []cli.Flag{staleFlag()}, Action: runMastersList},
			{Name: "failovers", Usage: "the last changes of the leader: why, and how long there was none",
				Flags: []cli.Flag{staleFlag()}, Action: runFailovers},
			{
				Name: "remove", Usage: "remove a master permanently: its process ends, and it can join again only " +
					"with an empty --data-dir", ArgsUsage: "ID",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "force",
					Usage: "also where the rest may be no quorum: such a cluster can commit nothing any more"}},
				Action: runMastersRemove,
			},
			{
				Name: "voters", Usage: "set how many masters vote: 1, 3, 5, 7 or 9", ArgsUsage: "N",
				Description: "Masters beyond that number are spares, which take the place of voters that\n" +
					"fail. All other settings of the quorum stay. The leader makes the changes one at a time, as\n" +
					"healthy masters allow; masters list shows how far it is.",
				Action: runVoters,
			},
			{Name: "transfer-leadership", Usage: "make a voter the leader; without ID the one with the newest log",
				ArgsUsage: "[ID]", Action: runTransfer},
			{
				Name:  "finish-upgrade",
				Usage: "let the masters use what the new release brings: there is no way back to the old one",
				Description: "A newer release goes on as the old one did, so that it can be replaced by the\n" +
					"old one again, until every master runs it and this is said. Nothing is changed where a\n" +
					"master of the quorum runs the old one, or does not answer.",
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
			return exit.Errorf(exit.Unavailable, "there is no leader (%s); --stale shows the state that %s has",
				s.StaleReason, s.AnsweredBy)
		}
		return show(c, &overview.Masters{Leader: s.Leader, Term: s.Term, Stale: s.Stale, Masters: s.Masters})
	})
}

func runMastersRemove(c *cli.Context) error {
	return with(c, 1, 1, "the ID of a master", func(ctx context.Context, cl *client.Client) error {
		id := c.Args().First()
		_, err := cl.Quorum().RemoveMaster(ctx, &clusterpb.RemoveMasterRequest{Id: id, Force: c.Bool("force")})
		if err != nil {
			return err
		}
		note := "Its process ends. To use that host again, start a master with an empty --data-dir." +
			revokedNote(ctx, cl, id)
		if s, err := overview.Fetch(ctx, cl, false); err == nil {
			note += overview.TooFewMasters(s, id)
		}
		return show(c, &output.Done{ID: id, Done: "removed", Note: note})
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
		t.Line("%d of %d masters are there: start %d more with --join and an --id and --data-dir of their own.",
			v.Members, v.Voters, v.Voters-v.Members)
	case v.Voting != v.Voters:
		t.Line("votes now: %d; the leader changes that within seconds, as far as masters are healthy. See: "+
			"clusterctl masters list", v.Voting)
	}
}

func runVoters(c *cli.Context) error {
	return with(c, 1, 1, "N, how many masters vote", func(ctx context.Context, cl *client.Client) error {
		n, err := strconv.Atoi(c.Args().First())
		if err != nil || n <= 0 || n%2 == 0 {
			return usage.Errorf(c, "%q voters: give 1, 3, 5, 7 or 9; an even number tolerates no more failures than "+
				"one less", c.Args().First())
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
		reply, err := cl.Once().Quorum().TransferLeadership(ctx, &clusterpb.TransferLeadershipRequest{Id: c.Args().First()})
		if err != nil {
			return err
		}
		return show(c, &output.Done{ID: reply.GetLeaderId(), Done: "leads"})
	})
}

type upgradeJSON struct {
	Format int32 `json:"format"`
	Before int32 `json:"before"`
}

func (u *upgradeJSON) Table(t *output.Table) {
	if u.Format == u.Before {
		t.Line("The upgrade is already finished: the cluster uses state format %d, the newest that its masters "+
			"support.", u.Format)
		return
	}
	t.Line("Format %d of the state is in force, after %d. Older releases cannot be masters of this cluster any more.",
		u.Format, u.Before)
}

func runFinishUpgrade(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := cl.Quorum().FinishUpgrade(ctx, &clusterpb.FinishUpgradeRequest{})
		if err != nil {
			return err
		}
		s, err := overview.Fetch(ctx, cl, false)
		if err != nil {
			return err
		}
		if err := overview.UnfinishedUpgrade(s.Masters, reply.GetFormat(), int32(fsm.NewestFormat())); err != nil {
			return err
		}
		return show(c, &upgradeJSON{Format: reply.GetFormat(), Before: reply.GetBefore()})
	})
}
