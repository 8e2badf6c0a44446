package job

import (
	"bytes"
	"cmp"
	"io"

	"github.com/firesteel/firesteel/task/command"
)

// maxLine is how much of a tagged line waits for its end, in bytes.
const maxLine = 64 << 10

// frameWriter prints the frames of one attempt.
type frameWriter struct {
	console        *Console
	frames         command.FrameReader
	tag            string
	stdout, stderr taggedLines
}

// frames returns a writer that prints a tag before each line, unless that is empty.
func (c *Console) frames(tag string) io.WriteCloser { return &frameWriter{console: c, tag: tag} }

func (w *frameWriter) Write(piece []byte) (_ int, err error) {
	w.frames.Read(piece, func(stderr bool, data []byte) {
		switch {
		case w.tag == "":
		case stderr:
			data = w.stderr.add(w.tag, data)
		default:
			data = w.stdout.add(w.tag, data)
		}
		err = cmp.Or(err, w.console.write(stderr, data))
	})
	return len(piece), err
}

// Close ends tagged lines that have no end, so that the next tag begins a line.
func (w *frameWriter) Close() error {
	return cmp.Or(w.console.write(false, w.stdout.end()), w.console.write(true, w.stderr.end()))
}

// taggedLines holds a line back until it is whole, since other tasks may print at the same time.
type taggedLines struct {
	held   []byte
	inLine bool
}

// add returns what can be printed.
func (t *taggedLines) add(tag string, data []byte) (ready []byte) {
	for line := range bytes.Lines(data) {
		if !t.inLine {
			t.held = append(t.held, tag...)
		}
		t.held, t.inLine = append(t.held, line...), line[len(line)-1] != '\n'
		if !t.inLine || len(t.held) > maxLine {
			ready, t.held = append(ready, t.held...), t.held[:0]
		}
	}
	return ready
}

func (t *taggedLines) end() []byte {
	if !t.inLine {
		return nil
	}
	return t.add("", []byte("\n"))
}
