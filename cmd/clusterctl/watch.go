package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/urfave/cli/v2"
)

const defaultInterval = 2 * time.Second

// watchFlags are the flags of commands that only show something.
func watchFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "watch", Aliases: []string{"w"}, Usage: "refresh the output until interrupted"},
		&cli.DurationFlag{Name: "interval", Value: defaultInterval, Usage: "refresh interval for --watch, as " +
			"a `DURATION`"},
	}
}

// watched returns an action that is repeated with --watch. On a terminal each result replaces the one
// before.
func watched(action cli.ActionFunc) cli.ActionFunc {
	return func(c *cli.Context) error {
		if !c.Bool("watch") {
			return action(c)
		}
		return repeat(c, action, awaitRefresh)
	}
}

// awaitRefresh waits for the time between two refreshes. It returns an error if the command is
// interrupted.
func awaitRefresh(ctx context.Context, every time.Duration) error {
	if !delay.For(ctx, every) {
		return exit.Errorf(exit.Interrupted, "")
	}
	return nil
}

// repeat runs an action until next returns an error; io.EOF ends it without one. A failure is shown
// and does not end it, unless it is the first result.
func repeat(c *cli.Context, action cli.ActionFunc, next func(context.Context, time.Duration) error) error {
	every := c.Duration("interval")
	if every <= 0 {
		return cliflags.Errorf(c, "invalid --interval %s: use a positive duration, such as 2s", every)
	}
	out := output.NewScreen(c.App.Writer)
	defer func(w io.Writer) { c.App.Writer = w }(c.App.Writer)
	defer out.Close()
	for first := true; ; first = false {
		var frame bytes.Buffer
		c.App.Writer = &frame
		err := action(c)
		switch {
		case c.Context.Err() != nil:
			return exit.Errorf(exit.Interrupted, "")
		case err != nil && first && frame.Len() == 0:
			return err
		case err != nil:
			fmt.Fprintln(&frame, "clusterctl: "+output.ErrorText(err))
		}
		if err := out.Draw(frame.String()); err != nil {
			return err
		}
		if err := next(c.Context, every); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}
