// Package textfile reads the text that users supply. It is UTF-8, or UTF-16 with a byte order mark.
// Other encodings cannot be told apart reliably, so they are reported and never guessed.
package textfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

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

// Read is Decode for a file of at most MaxSize bytes. Its errors have the path.
func Read(path string) ([]byte, error) { return read(path, Decode) }

// ReadLenient is DecodeLenient for a file of at most MaxSize bytes. Its errors have the path.
func ReadLenient(path string) ([]byte, error) { return read(path, DecodeLenient) }

func read(path string, decode func([]byte) ([]byte, error)) ([]byte, error) {
	raw, err := ReadRaw(path)
	if err != nil {
		return nil, err
	}
	text, err := decode(raw)
	if err != nil {
		return text, fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}
