package submit

import (
	"fmt"
	"io"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/lib/units"
)

// meter shows the progress of one upload.
type meter struct {
	w       io.Writer
	name    string
	size    int64
	line    *output.ProgressLine
	sending bool // the masters did not have the file
}

func newMeter(w io.Writer, name string, size int64) *meter {
	return &meter{w: w, name: name, size: size, line: output.NewProgressLine(w)}
}

func (m *meter) update(sent int64) {
	m.sending = true
	m.line.Update(fmt.Sprintf("uploading %s: %s of %s (%d%%)", m.name, units.Bytes(sent), units.Bytes(m.size),
		100*sent/max(m.size, 1)))
}

func (m *meter) finish(err error) {
	m.line.Clear()
	switch {
	case err != nil:
		fmt.Fprintf(m.w, "%s (%s) not uploaded\n", m.name, units.Bytes(m.size))
	case m.sending:
		fmt.Fprintf(m.w, "uploaded %s (%s)\n", m.name, units.Bytes(m.size))
	default:
		fmt.Fprintf(m.w, "%s (%s) is already uploaded\n", m.name, units.Bytes(m.size))
	}
}
