package submit

import (
	"fmt"
	"io"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/util/units"
)

// The intervals of progress reports. A terminal has one line that is rewritten.
const (
	terminalInterval = 200 * time.Millisecond
	logInterval      = 10 * time.Second
)

// meter shows the progress of one upload.
type meter struct {
	w        io.Writer
	name     string
	size     int64
	terminal bool
	shown    time.Time
	sending  bool // the masters did not have the file
}

func newMeter(w io.Writer, name string, size int64) *meter {
	return &meter{w: w, name: name, size: size, terminal: output.IsTerminal(w), shown: time.Now()}
}

func (m *meter) update(sent int64) {
	m.sending = true
	format, interval := "%s\n", logInterval
	if m.terminal {
		format, interval = "\r%s\x1b[K", terminalInterval
	}
	if time.Since(m.shown) >= interval {
		m.shown = time.Now()
		fmt.Fprintf(m.w, format, fmt.Sprintf("uploading %s: %s of %s (%d%%)", m.name, units.Bytes(sent),
			units.Bytes(m.size), 100*sent/max(m.size, 1)))
	}
}

func (m *meter) finish(err error) {
	if m.terminal {
		fmt.Fprint(m.w, "\r\x1b[K")
	}
	switch {
	case err != nil:
		fmt.Fprintf(m.w, "%s (%s) not uploaded\n", m.name, units.Bytes(m.size))
	case m.sending:
		fmt.Fprintf(m.w, "uploaded %s (%s)\n", m.name, units.Bytes(m.size))
	default:
		fmt.Fprintf(m.w, "%s (%s) is already uploaded\n", m.name, units.Bytes(m.size))
	}
}
