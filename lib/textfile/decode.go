package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ErrEncoding is returned for text that is neither UTF-8, nor UTF-16 with a byte order mark.
var ErrEncoding = errors.New("invalid text encoding: convert the text to UTF-8")

// LineError is ErrEncoding with the line in which it was found.
type LineError struct {
	Line int // from 1
	Err  error
}

// Error implements error.
func (e *LineError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the cause.
func (e *LineError) Unwrap() error { return e.Err }

// Reader removes a byte order mark from a stream, and converts the UTF-16 that it announces to UTF-8.
// All other bytes are unchanged, so callers check what they read with Check or CheckLenient.
type Reader struct {
	*bufio.Reader
	isUTF16 bool
}

// NewReader returns a Reader for r. It waits for the first byte.
func NewReader(r io.Reader) *Reader {
	raw := bufio.NewReader(r)
	first, _ := raw.Peek(1) // the next read returns the error
	// BOMOverride waits for three bytes, which would delay a short first line. No mark begins with ASCII.
	if len(first) == 0 || first[0] < utf8.RuneSelf {
		return &Reader{Reader: raw}
	}
	decoded := transform.NewReader(raw, unicode.BOMOverride(transform.Nop))
	return &Reader{Reader: bufio.NewReader(decoded), isUTF16: first[0] >= 0xfe}
}

// IsCorrupt reports whether a line that was read had invalid UTF-16, which the library replaces by U+FFFD.
func (r *Reader) IsCorrupt(line string) bool {
	return r.isUTF16 && strings.ContainsRune(line, utf8.RuneError)
}

// CheckLenient returns ErrEncoding if a line that was read is corrupt, or has a NUL byte.
func (r *Reader) CheckLenient(line string) error {
	if strings.Contains(line, "\x00") {
		return fmt.Errorf("%w (it has a NUL byte, like binary data or UTF-16 without a byte order mark)", ErrEncoding)
	}
	if r.IsCorrupt(line) {
		return ErrEncoding
	}
	return nil
}

// Check is CheckLenient, and also returns ErrEncoding if the line is not UTF-8.
func (r *Reader) Check(line string) error {
	if !utf8.ValidString(line) {
		return ErrEncoding
	}
	return r.CheckLenient(line)
}

// Decode returns the text as UTF-8 without a byte order mark. Line endings are unchanged. The error
// is a *LineError.
func Decode(raw []byte) ([]byte, error) { return decode(raw, (*Reader).Check) }

// DecodeLenient is Decode for a format that allows other bytes than UTF-8, such as a script. It leaves
// them unchanged. It returns the text even with an error.
func DecodeLenient(raw []byte) ([]byte, error) { return decode(raw, (*Reader).CheckLenient) }

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

func decode(raw []byte, check func(*Reader, string) error) ([]byte, error) {
	r := NewReader(bytes.NewReader(raw))
	text, _ := io.ReadAll(r) // neither memory nor the decoder fails
	number := 0
	for line := range strings.Lines(lineEnds.Replace(string(text))) {
		number++
		if err := check(r, line); err != nil {
			return text, &LineError{Line: number, Err: err}
		}
	}
	return text, nil
}
