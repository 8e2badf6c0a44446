package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/events"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/prometheus/common/model"
	"github.com/urfave/cli/v2"
)

// defaultNewest is how many entries of the past are shown without --all.
const defaultNewest = 50

// pastFlags select entries of the past.
func pastFlags() []cli.Flag {
	return []cli.Flag{
		&cli.StringFlag{Name: "since", Usage: "show only entries newer than a `DURATION`, such as 90m or 7d"},
		&cli.IntFlag{Name: "limit", Aliases: []string{"n"}, Value: defaultNewest, Usage: "show only the " +
			"newest `N` entries"},
		&cli.BoolFlag{Name: "all", Usage: "show all retained entries"},
		staleFlag(),
	}
}

// past returns what the flags of pastFlags select.
func past(c *cli.Context) (fromMS int64, limit int32, err error) {
	n := c.Int("limit")
	since, err := span(c.String("since"))
	switch {
	case err != nil:
		return 0, 0, cliflags.Errorf(c, "invalid --since %s: use a positive duration, such "+
			"as 90m or 7d", c.String("since"))
	case n <= 0 || int(int32(n)) != n:
		return 0, 0, cliflags.Errorf(c, "invalid --limit %d: use a positive number, or --all", n)
	case c.Bool("all") && n != defaultNewest:
		return 0, 0, cliflags.Errorf(c, "--all cannot be combined with --limit")
	}
	if since > 0 {
		fromMS = time.Now().Add(-since).UnixMilli()
	}
	if c.Bool("all") {
		n = 0
	}
	return fromMS, int32(n), nil
}

var errNoSpan = errors.New("not a positive duration")

// span returns a time that may be given in days and weeks. An empty text is 0.
func span(text string) (time.Duration, error) {
	if text == "" {
		return 0, nil
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		var long model.Duration
		long, err = model.ParseDuration(text)
		d = time.Duration(long)
	}
	if err == nil && d <= 0 {
		err = errNoSpan
	}
	return d, err
}

func eventsCommand() *cli.Command {
	return &cli.Command{
		Name: "events", Usage: "show events of workers, applications, drivers and masters",
		ArgsUsage: "[ID...]",
		Description: "With IDs, shows only the events of those objects. A worker can also be specified by its\n" +
			"hostname or address. The masters retain the last 5,000 events.",
		Flags: append([]cli.Flag{
			&cli.BoolFlag{Name: "follow", Aliases: []string{"f"}, Usage: "keep printing new events"},
			&cli.StringSliceFlag{Name: "kind", Aliases: []string{"k"},
				Usage: "show only this `KIND` of event, such as WORKER_LOST (repeatable)"},
		}, pastFlags()...),
		Action: runEvents,
	}
}

func runEvents(c *cli.Context) error {
	return with(c, 0, -1, "", func(ctx context.Context, cl *client.Client) error {
		from, limit, err := past(c)
		if err != nil {
			return err
		}
		r := &clusterpb.ListEventsRequest{Objects: c.Args().Slice(), Kinds: commaList(c, "kind"), FromMs: from,
			Limit: limit, Stale: c.Bool("stale")}
		if c.Bool("follow") {
			return events.Follow(ctx, cl, r, printer(c), func(warnings []string) { warnAll(c, warnings) })
		}
		out, err := events.ListEvents(ctx, cl, r)
		if err != nil {
			return err
		}
		warnAll(c, out.Warnings)
		if len(out.Events) == 0 {
			fmt.Fprintln(c.App.ErrWriter, "No matching events. The masters retain the last 5,000.")
		}
		return show(c, out)
	})
}

// warnAll prints the warnings of a master's response.
func warnAll(c *cli.Context, warnings []string) {
	for _, warning := range warnings {
		warn(c, "warning: %s", warning)
	}
}
