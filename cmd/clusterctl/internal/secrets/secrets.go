// Package secrets reads the value of a secret, and renders lists of secrets.
package secrets

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/textfile"
	"golang.org/x/term"
)

// ReadValue reads a value from a file, or from in if path is "" or "-". On a terminal it writes a
// prompt, and reads one line without echo.
func ReadValue(ctx context.Context, path string, in io.Reader, prompt io.Writer) (value []byte, err error) {
	if path != "" && path != "-" {
		value, err = textfile.ReadRaw(path)
	} else if f, ok := in.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		value, err = readHidden(ctx, f, prompt)
	} else {
		value, err = textfile.ReadAll(in)
	}
	if errors.Is(err, textfile.ErrTooLarge) {
		err = fmt.Errorf("value too large: the limit is %d KiB", fsm.MaxSecretValue>>10)
	}
	if err == nil {
		value, err = textfile.DecodeLenient(value)
	}
	if err != nil {
		return nil, fmt.Errorf("read the secret value: %w", err)
	}
	return trimSingleLine(value), nil
}

// trimSingleLine removes the line ending that echo and editors add to a single line. Several lines, as in
// a PEM key, keep their line endings.
func trimSingleLine(raw []byte) []byte {
	if line, rest, found := bytes.Cut(raw, []byte("\n")); found && len(rest) == 0 {
		return bytes.TrimSuffix(line, []byte("\r"))
	}
	return raw
}

// Table renders a list of secrets.
func Table(t *output.Table, list *view.SecretList) {
	if len(list.Secrets) == 0 {
		t.Line("No secrets. Add one with: clusterctl secrets set NAME")
		return
	}
	var rows [][]string
	for _, s := range list.Secrets {
		note := ""
		if s.KeyMissing {
			note = "encryption key missing: set it again"
		}
		rows = append(rows, []string{s.Reference, t.Clock(s.Updated), s.UpdatedBy, note})
	}
	t.Rows([]string{"SECRET", "UPDATED", "BY", "NOTE"}, rows)
}
