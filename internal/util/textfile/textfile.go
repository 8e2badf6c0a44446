// Package textfile reads and decodes text files in the encodings that editors save them in.
package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Unmark removes a byte order mark, and converts UTF-16 to UTF-8. All other bytes are unchanged.
// UTF-16 without a mark is recognized if its first character is ASCII.
func Unmark(raw []byte) []byte {
	var order binary.ByteOrder
	switch {
	case len(raw) < 2:
		return raw
	case raw[0] == 0xff && raw[1] == 0xfe, raw[0] != 0 && raw[1] == 0:
		order = binary.LittleEndian
	case raw[0] == 0xfe && raw[1] == 0xff, raw[0] == 0 && raw[1] != 0:
		order = binary.BigEndian
	}
	if order != nil {
		units := make([]uint16, len(raw)/2)
		for i := range units {
			units[i] = order.Uint16(raw[2*i:])
		}
		raw = []byte(string(utf16.Decode(units)))
	}
	return bytes.TrimPrefix(raw, []byte("\ufeff"))
}

// Decode returns the text as valid UTF-8 without a byte order mark. A line that is neither UTF-8 nor
// UTF-16 is read as Latin-1. Line endings are unchanged.
func Decode(raw []byte) string {
	var text strings.Builder
	for line := range bytes.Lines(Unmark(raw)) {
		if utf8.Valid(line) {
			text.Write(line)
			continue
		}
		for _, b := range line {
			text.WriteRune(rune(b))
		}
	}
	return text.String()
}

// ErrNotUnicode is returned for text that is neither UTF-8 nor UTF-16.
var ErrNotUnicode = errors.New("invalid text encoding: convert the text to UTF-8")

// Unicode is Unmark for a format that requires Unicode, such as JSON, whose decoder would silently replace
// other bytes.
func Unicode(raw []byte) ([]byte, error) {
	text := Unmark(raw)
	if !utf8.Valid(text) {
		return nil, ErrNotUnicode
	}
	return text, nil
}

// MaxSize is the limit in bytes for a file that has no lower limit of its own.
const MaxSize = 16 << 20

// ErrTooLarge is returned for input of more than MaxSize bytes.
var ErrTooLarge = errors.New("file too large: the limit is 16 MiB")

// ReadAll is io.ReadAll for at most MaxSize bytes, so that it returns for endless input such as /dev/zero.
func ReadAll(r io.Reader) ([]byte, error) {
	raw, err := io.ReadAll(io.LimitReader(r, MaxSize+1))
	if len(raw) > MaxSize {
		return nil, ErrTooLarge
	}
	return raw, err
}

// ReadRaw is os.ReadFile for at most MaxSize bytes. The file may be a pipe.
func ReadRaw(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	raw, err := ReadAll(f)
	if errors.Is(err, ErrTooLarge) {
		err = &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return raw, err
}

// Read returns the result of Unmark for a file of at most MaxSize bytes.
func Read(path string) ([]byte, error) {
	raw, err := ReadRaw(path)
	return Unmark(raw), err
}
