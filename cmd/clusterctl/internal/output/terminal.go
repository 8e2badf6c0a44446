package output

import (
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// IsTerminal reports whether a user sees what is written to w.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	_, err := unix.IoctlGetTermios(int(f.Fd()), unix.TCGETS)
	return err == nil
}

// TerminalSize returns the lines and columns of a terminal, 0 if they are not known.
func TerminalSize(w io.Writer) unix.Winsize {
	if f, ok := w.(*os.File); ok {
		if size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ); err == nil {
			return *size
		}
	}
	return unix.Winsize{}
}

// Keys returns the keys that a person presses at a terminal, without waiting for the end of a line.
// restore must be called before the command ends. Without a terminal there are no keys.
func Keys(f *os.File) (pressed <-chan byte, restore func()) {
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

// WantsColour reports whether a terminal is to be written to in colour (https://no-color.org).
func WantsColour(w io.Writer) bool {
	return IsTerminal(w) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

// Colour is the escape sequence of a text colour.
type Colour string

// The colours of states.
const Red, Green, Yellow Colour = "\x1b[31m", "\x1b[32m", "\x1b[33m"

const plain = "\x1b[0m"

// colouredColumns are the headings of columns with a state.
var colouredColumns = map[string]bool{"STATE": true, "RESULT": true, "HEALTH": true}

// colourOf returns the colour of a state, "" for one without.
func colourOf(state string) Colour {
	word, detail, _ := strings.Cut(state, " ")
	switch word {
	case "DEAD", "FAILED", "ERROR", "LOST", "KILLED", "PROBLEM", "UNKNOWN":
		return Red
	case "WAITING", "SUBMITTED", "RELAUNCHING", "DECOMMISSIONED", "warning", "unreachable":
		return Yellow
	case "ALIVE", "RUNNING", "FINISHED", "ok", "healthy":
		if detail != "" { // ALIVE (suspect)
			return Yellow
		}
		return Green
	}
	return ""
}
