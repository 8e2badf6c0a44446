package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/urfave/cli/v2"
)

const defaultInterval = 2 * time.Second

// watchFlags are the flags of commands that only show something.
func watchFlags() []cli.Flag {
	return []cli.Flag{
		&cli.BoolFlag{Name: "watch", Aliases: []string{"w"}, Usage: "show it again and again, until interrupted"},
		&cli.DurationFlag{Name: "interval", Value: defaultInterval, Usage: "`TIME` between two looks of --watch"},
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
		return exit(exitInterrupted, "")
	}
	return nil
}

// repeat runs an action until next returns an error; io.EOF ends it without one. A failure is shown
// and does not end it, unless it is the first result.
func repeat(c *cli.Context, action cli.ActionFunc, next func(context.Context, time.Duration) error) error {
	every := c.Duration("interval")
	if every <= 0 {
		return usage.Errorf(c, "--interval %s: give a time above 0, such as 2s", every)
	}
	out := &screen{out: c.App.Writer, terminal: isTerminal(c.App.Writer)}
	defer func() { c.App.Writer = out.out }()
	defer out.close()
	for first := true; ; first = false {
		var frame bytes.Buffer
		c.App.Writer = &frame
		err := action(c)
		switch {
		case c.Context.Err() != nil:
			return exit(exitInterrupted, "")
		case err != nil && first && frame.Len() == 0:
			return err
		case err != nil:
			fmt.Fprintln(&frame, "clusterctl: "+oneLine(err))
		}
		if err := out.draw(frame.String()); err != nil {
			return err
		}
		if err := next(c.Context, every); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// screen shows one text after the other. On a terminal each replaces the one before.
type screen struct {
	out      io.Writer
	terminal bool
	drawn    bool
}

// Escape sequences of terminals (ECMA-48, and DEC's private modes).
const (
	hideCursor, showCursor = "\x1b[?25l", "\x1b[?25h"
	cutLines, wrapLines    = "\x1b[?7l", "\x1b[?7h"
	home, clearScreen      = "\x1b[H", "\x1b[2J"
	clearLine, clearBelow  = "\x1b[K", "\x1b[J"
)

func (s *screen) draw(text string) error {
	if !s.terminal {
		_, err := io.WriteString(s.out, text)
		return err
	}
	var b strings.Builder
	b.WriteString(hideCursor + cutLines)
	if !s.drawn {
		b.WriteString(clearScreen)
		s.drawn = true
	}
	b.WriteString(home)
	for _, line := range cropped(strings.Split(strings.TrimSuffix(text, "\n"), "\n"), int(terminalSize(s.out).Row)) {
		b.WriteString(line + clearLine + "\r\n")
	}
	b.WriteString(clearBelow + wrapLines)
	_, err := io.WriteString(s.out, b.String())
	return err
}

// cropped returns as many lines as a terminal has room for; 0 is one of unknown height.
func cropped(lines []string, height int) []string {
	room := height - 1 // the cursor stands below the last line
	if height <= 2 || len(lines) <= room {
		return lines
	}
	left := len(lines) - room + 1
	return append(lines[:room-1:room-1], fmt.Sprintf("... %d more lines", left))
}

func (s *screen) close() {
	if s.drawn {
		_, _ = io.WriteString(s.out, showCursor) // the terminal may be gone
	}
}
