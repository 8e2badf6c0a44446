package main

import (
	"io"
	"os"
	"strings"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"
)

// isTerminal reports whether a user sees what is written to w.
func isTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

// terminalSize returns the lines and columns of a terminal, 0 if they are not known.
func terminalSize(w io.Writer) unix.Winsize {
	if f, ok := w.(*os.File); ok {
		if size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ); err == nil {
			return *size
		}
	}
	return unix.Winsize{}
}

// keysOf returns the keys that a person presses at a terminal, without waiting for the end of a line.
// restore must be called before the command ends. Without a terminal there are no keys.
func keysOf(f *os.File) (pressed <-chan byte, restore func()) {
	keys := make(chan byte)
	before, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	if err != nil {
		return keys, func() {}
	}
	single := *before
	single.Lflag &^= unix.ICANON | unix.ECHO
	single.Cc[unix.VMIN], single.Cc[unix.VTIME] = 1, 0
	if unix.IoctlSetTermios(int(f.Fd()), unix.TCSETS, &single) != nil {
		return keys, func() {}
	}
	go func() { // it ends with the process: nothing interrupts a read from a terminal
		for b := make([]byte, 1); ; {
			if n, err := f.Read(b); n != 1 || err != nil {
				return
			}
			keys <- b[0]
		}
	}()
	return keys, func() { _ = unix.IoctlSetTermios(int(f.Fd()), unix.TCSETS, before) } // the terminal may be gone
}

// wantsColour reports whether a terminal is to be written to in colour (https://no-color.org).
func wantsColour(w io.Writer) bool {
	return isTerminal(w) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

// colourKey is the key of cli.App.Metadata that says whether tables have colours. It is decided by
// the first writer of the process: with --watch commands write to a buffer.
const colourKey = "colour"

func inColour(c *cli.Context) bool {
	on, _ := c.App.Metadata[colourKey].(bool)
	return on
}

const (
	red, green, yellow = "\x1b[31m", "\x1b[32m", "\x1b[33m"
	plain              = "\x1b[0m"
)

// colouredColumns are the headings of columns with a state.
var colouredColumns = map[string]bool{"STATE": true, "RESULT": true, "HEALTH": true}

// colourOf returns the colour of a state, "" for one without.
func colourOf(state string) string {
	word, detail, _ := strings.Cut(state, " ")
	switch word {
	case "DEAD", "FAILED", "ERROR", "LOST", "KILLED", "PROBLEM", "UNKNOWN":
		return red
	case "WAITING", "SUBMITTED", "RELAUNCHING", "DECOMMISSIONED", "warning", "not":
		return yellow
	case "ALIVE", "RUNNING", "FINISHED", "ok", "healthy":
		if detail != "" { // ALIVE (suspect)
			return yellow
		}
		return green
	}
	return ""
}
