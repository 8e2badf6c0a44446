package secrets

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"
	"unicode/utf8"

	"github.com/firesteel/firesteel/lib/textfile"
	"golang.org/x/term"
)

// pastePause is how long a terminal must be silent after Enter, so that the rest of a paste has arrived.
const pastePause = 300 * time.Millisecond

// The keys that a terminal in raw mode leaves to the program.
const (
	interruptKey = 3
	endKey       = 4
	eraseLineKey = 21
	deleteKey    = 127
)

// readHidden reads a line from a terminal, without echo. It uses raw mode, because the terminal's own editing cuts a
// long line. Further lines are consumed, so that the shell does not run them.
func readHidden(ctx context.Context, in *os.File, prompt io.Writer) ([]byte, error) {
	state, err := term.MakeRaw(int(in.Fd()))
	if err != nil {
		return nil, err
	}
	_, _ = fmt.Fprint(prompt, "Value (one line, not shown): ")
	typed, err := readPaste(ctx, in)
	err = errors.Join(err, term.Restore(int(in.Fd()), state))
	_, _ = fmt.Fprintln(prompt)
	if err != nil {
		return nil, err
	}
	return editLine(typed)
}

// readPaste returns the input up to the first pause after Enter.
func readPaste(ctx context.Context, in io.Reader) (typed []byte, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	chunks := make(chan []byte)
	go func() { // a read from a terminal cannot be cancelled
		defer close(chunks)
		for {
			chunk := make([]byte, 4096)
			n, err := in.Read(chunk)
			if err != nil {
				return
			}
			select {
			case chunks <- chunk[:n]:
			case <-ctx.Done():
				return
			}
		}
	}()
	var pause <-chan time.Time
	for {
		select {
		case chunk, open := <-chunks:
			typed = append(typed, chunk...)
			switch {
			case !open:
				return nil, io.ErrUnexpectedEOF
			case bytes.IndexByte(chunk, interruptKey) >= 0:
				return nil, context.Canceled
			case len(typed) > textfile.MaxSize:
				return nil, textfile.ErrTooLarge
			case pause != nil || bytes.ContainsAny(chunk, "\r\n"+string(rune(endKey))):
				pause = time.After(pastePause)
			}
		case <-pause:
			return typed, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// editLine returns the line that some keys leave.
func editLine(typed []byte) (line []byte, err error) {
	for _, key := range bytes.TrimRight(typed, "\r\n"+string(rune(endKey))) {
		switch {
		case key == '\r' || key == '\n':
			return nil, errors.New("the value has several lines, and nothing was stored: use --from-file")
		case key == deleteKey || key == '\b':
			_, size := utf8.DecodeLastRune(line)
			line = line[:len(line)-size]
		case key == eraseLineKey:
			line = nil
		case key < ' ' && key != '\t':
			return nil, errors.New("the value has a control key, such as an arrow, and nothing was stored: enter it " +
				"again, or use --from-file")
		default:
			line = append(line, key)
		}
	}
	return line, nil
}
