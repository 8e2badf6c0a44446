package main

import (
	"context"
	"io"
	"os"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/top"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/urfave/cli/v2"
)

func topCommand() *cli.Command {
	return &cli.Command{
		Name: "top", Usage: "show the utilization of workers, applications and drivers, busiest first",
		Description: "On a terminal, refreshes until you press q; c, m and n sort by cores, memory and name.\n" +
			"Otherwise, prints once. Firesteel workers measure every 2 s; stock Spark workers report no\n" +
			"utilization, which is shown as -.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "sort", Value: "cores", Usage: "sort by `KEY`: cores, memory or name"},
			&cli.BoolFlag{Name: "once", Usage: "print once, even on a terminal"},
		}, watchFlags()...),
		Action: runTop,
	}
}

func runTop(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		by := c.String("sort")
		if by != "cores" && by != "memory" && by != "name" {
			return cliflags.Errorf(c, "invalid --sort %q: use cores, memory or name", by)
		}
		out := c.App.Writer
		live := output.IsTerminal(out) && !c.Bool("once") && printer(c).Tabular()
		look := func(c *cli.Context) error {
			t, err := top.Fetch(ctx, cl)
			if err != nil {
				return err
			}
			t.Sort(by)
			if live {
				t.Rows = output.TerminalSize(out).Row
				t.Keys = "Sorted by " + by + "; keys: c cores, m memory, n name, q quit"
			}
			return show(c, t)
		}
		if !live && !c.Bool("watch") {
			return look(c)
		}
		if !live {
			return repeat(c, look, awaitRefresh)
		}
		pressed, restore := output.Keys(os.Stdin)
		defer restore()
		return repeat(c, look, func(ctx context.Context, every time.Duration) error {
			return awaitKey(ctx, every, pressed, &by)
		})
	})
}

// awaitKey waits for the next look of top. A key ends the wait: it changes the order, or ends the
// command.
func awaitKey(ctx context.Context, every time.Duration, pressed <-chan byte, by *string) error {
	next := time.NewTimer(every)
	defer next.Stop()
	for {
		select {
		case key := <-pressed:
			order, known := map[byte]string{'c': "cores", 'm': "memory", 'n': "name"}[key]
			switch {
			case key == 'q':
				return io.EOF
			case known:
				*by = order
				return nil
			}
		case <-next.C:
			return nil
		case <-ctx.Done():
			return exit.Errorf(exit.Interrupted, "")
		}
	}
}
