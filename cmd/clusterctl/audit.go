package main

import (
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/events"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func auditCommand() *cli.Command {
	return &cli.Command{
		Name: "audit", Usage: "show the audit log: who requested which change, from where, and the result",
		ArgsUsage: "[ID]",
		Description: "With an ID, shows only the changes to that object. The masters retain the last 1,000\n" +
			"entries. On a cluster without authentication, the user name is supplied by the client.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "user", Aliases: []string{"u"}, Usage: "show only requests by `USER`"},
			&cli.StringSliceFlag{Name: "action", Usage: "show only this `ACTION`, such as \"app kill\" (repeatable)"},
		}, pastFlags()...),
		Action: runAudit,
	}
}

func runAudit(c *cli.Context) error {
	return with(c, 0, 1, "", func(ctx context.Context, cl *client.Client) error {
		from, limit, err := past(c)
		if err != nil {
			return err
		}
		out, err := events.ListAudit(ctx, cl,
			&clusterpb.ListAuditRequest{Object: c.Args().First(), User: c.String("user"),
				Actions: commaList(c, "action"), FromMs: from, Limit: limit, Stale: c.Bool("stale")})
		if err != nil {
			return err
		}
		warnAll(c, out.Warnings)
		return show(c, out)
	})
}

func runFailovers(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		out, err := events.ListFailovers(ctx, cl, c.Bool("stale"))
		if err != nil {
			return err
		}
		return show(c, out)
	})
}
