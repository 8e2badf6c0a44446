package main

import (
	"context"
	"fmt"
	"strconv"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func auditCommand() *cli.Command {
	return &cli.Command{
		Name: "audit", Usage: "every change that was asked for: who, what, from where, and the result",
		ArgsUsage: "[ID]",
		Description: "With an ID only what was done to it. The masters remember the last 1,000 changes. On a\n" +
			"cluster without authentication the user is what the client says.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "user", Aliases: []string{"u"}, Usage: "only what `USER` asked for"},
			&cli.StringSliceFlag{Name: "action", Usage: "only this `ACTION`, such as \"app kill\"; may be repeated"},
		}, pastFlags()...),
		Action: runAudit,
	}
}

type auditJSON struct {
	Index     uint64           `json:"index"`
	Entries   []auditEntryJSON `json:"entries"`   // oldest first
	NotListed int32            `json:"notListed"` // earlier ones
}

type auditEntryJSON struct {
	Seq     uint64      `json:"seq"`
	Action  string      `json:"action"` // in the words of clusterctl
	Subject string      `json:"subject"`
	Refused string      `json:"refused"` // why it was not done; "": it was
	Origin  *originJSON `json:"origin"`
}

func (a *auditJSON) table(t *table) {
	var rows [][]string
	for _, e := range a.Entries {
		result := "done"
		if e.Refused != "" {
			result = "refused: " + e.Refused
		}
		rows = append(rows, []string{t.clock(e.Origin.At), e.Origin.User, e.Action, e.Subject, e.Origin.Address,
			e.Origin.Via, e.Origin.Master, result})
	}
	t.rows([]string{"TIME", "USER", "ACTION", "SUBJECT", "FROM", "BY", "MASTER", "OUTCOME"}, rows)
	t.earlier(a.NotListed)
}

func runAudit(c *cli.Context) error {
	return with(c, 0, 1, "", func(ctx context.Context, cl *client) error {
		from, limit, err := past(c)
		if err != nil {
			return err
		}
		out, err := cl.audit(ctx, &clusterpb.ListAuditRequest{Object: c.Args().First(), User: c.String("user"),
			Actions: commaList(c, "action"), FromMs: from, Limit: limit, Stale: c.Bool("stale")})
		if err != nil {
			return err
		}
		return show(c, out)
	})
}

func (c *client) audit(ctx context.Context, r *clusterpb.ListAuditRequest) (*auditJSON, error) {
	reply, err := ask(ctx, c, func(ctx context.Context, m master) (*clusterpb.ListAuditReply, error) {
		return m.admin.ListAudit(ctx, r)
	})
	out := &auditJSON{Index: reply.GetIndex(), Entries: []auditEntryJSON{}, NotListed: reply.GetEarlier()}
	for _, e := range reply.GetEntries() {
		out.Entries = append(out.Entries, auditEntryJSON{Seq: e.GetSeq(), Action: e.GetAction(),
			Subject: e.GetSubject(), Refused: e.GetRefused(), Origin: originOf(e.GetOrigin())})
	}
	return out, err
}

type failoversJSON struct {
	Index     uint64         `json:"index"`
	Failovers []failoverJSON `json:"failovers"` // oldest first
}

type failoverJSON struct {
	Term        uint64   `json:"term"`
	From        string   `json:"from"` // "": there was no leader before
	To          string   `json:"to"`
	LastContact moment   `json:"lastContact"` // of the new leader with the old one
	Ready       moment   `json:"ready"`       // when the new leader began to accept commands
	Millis      *float64 `json:"durationMs"`  // between the two; null: not known
	Cause       string   `json:"cause"`
	Reason      string   `json:"reason"`
}

func (f *failoversJSON) table(t *table) {
	var rows [][]string
	for _, f := range f.Failovers {
		lasted := ""
		if f.Millis != nil {
			lasted = fmt.Sprintf("%.0f ms", *f.Millis)
		}
		rows = append(rows, []string{t.clock(f.Ready), f.From, f.To, lasted, f.Cause, f.Reason,
			strconv.FormatUint(f.Term, 10)})
	}
	t.rows([]string{"TIME", "FROM", "TO", "WITHOUT LEADER", "CAUSE", "REASON", "|", "TERM"}, rows)
}

func runFailovers(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client) error {
		out, err := cl.failovers(ctx, c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, out)
	})
}

func (c *client) failovers(ctx context.Context, stale bool) (*failoversJSON, error) {
	reply, err := ask(ctx, c, func(ctx context.Context, m master) (*clusterpb.ListFailoversReply, error) {
		return m.admin.ListFailovers(ctx, &clusterpb.ListFailoversRequest{Stale: stale})
	})
	out := &failoversJSON{Index: reply.GetIndex(), Failovers: []failoverJSON{}}
	for _, f := range reply.GetFailovers() {
		next := failoverJSON{Term: f.GetTerm(), From: f.GetFrom(), To: f.GetTo(), Cause: f.GetCause(),
			Reason: f.GetReason(), LastContact: moment(f.GetLastContactMs()), Ready: moment(f.GetReadyMs())}
		if us := f.GetDurationUs(); us > 0 {
			ms := float64(us) / 1000
			next.Millis = &ms
		}
		out.Failovers = append(out.Failovers, next)
	}
	return out, err
}
