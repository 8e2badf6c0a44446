package main

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/queues"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func usageCommand() *cli.Command {
	return &cli.Command{
		Name: "usage", Usage: "report core-, memory- and GPU-hours by user and queue",
		Description: "Counts what was allocated to executors and cluster-mode drivers, including running ones.\n" +
			"The period is extended to whole hours. Dates and times are local unless they have a zone.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "since", DefaultText: "30 days before --until",
				Usage: "start of the period: a `TIME` such as 2026-03-01, \"2026-03-01 08:00\" or 7d (ago)"},
			&cli.StringFlag{Name: "until", DefaultText: "now",
				Usage: "end of the period, exclusive: a `TIME` as for --since"},
			&cli.StringSliceFlag{Name: "by", DefaultText: "user,queue", Usage: "group by `KEYS`: user, queue or both"},
			&cli.StringFlag{Name: "user", Usage: "count only the user with this `NAME`"},
			&cli.StringFlag{Name: "queue", Usage: "count only the queue with this `NAME`"},
			&cli.BoolFlag{Name: "csv", Usage: "print comma-separated values"},
			staleFlag(),
		},
		Action: runUsage,
	}
}

func runUsage(c *cli.Context) (err error) {
	request := &clusterpb.ReportUsageRequest{By: commaList(c, "by"), User: c.String("user"), Queue: c.String("queue"),
		Stale: c.Bool("stale")}
	if request.SinceMs, err = view.ParseMoment(c.String("since"), time.Now()); err != nil {
		return cliflags.Errorf(c, "invalid --since: %v", err)
	}
	if request.UntilMs, err = view.ParseMoment(c.String("until"), time.Now()); err != nil {
		return cliflags.Errorf(c, "invalid --until: %v", err)
	}
	if c.Bool("csv") && !printer(c).Tabular() {
		return cliflags.Errorf(c, "--csv cannot be combined with --output %s", printer(c).Format)
	}
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewQueuesClient(cl).ReportUsage(ctx, request)
		if err != nil {
			return err
		}
		report := view.UsageReportOf(reply)
		if report.Truncated {
			warn(c, "warning: usage before %s is no longer retained",
				time.UnixMilli(reply.GetSinceMs()).Format(time.DateTime))
		}
		if c.Bool("csv") {
			return queues.WriteCSV(c.App.Writer, report)
		}
		return show(c, output.With(report, queues.Usage))
	})
}
