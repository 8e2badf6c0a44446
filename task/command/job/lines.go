package job

import (
	"bufio"
	"bytes"
	"errors"
	"io"
)

// byteOrderMark begins a line where files were concatenated.
const byteOrderMark = "\ufeff"

// bufferSize is the number of bytes that are read from a list or a job log at once.
const bufferSize = 64 << 10

// lineReader splits text into lines.
type lineReader struct {
	r *bufio.Reader
	// ends has the bytes that end a line. CR LF is one end.
	ends  string
	limit int // of a line, in bytes
	// number is that of the last line. ended reports whether it had an end.
	number  int
	ended   bool
	afterCR bool
	buffer  []byte
}

var errLongLine = errors.New("line too long")

// next returns a line without its end, or io.EOF.
func (l *lineReader) next() (string, error) {
	l.number++
	l.buffer, l.ended = l.buffer[:0], false
	for !l.ended {
		if _, err := l.r.Peek(1); errors.Is(err, io.EOF) && len(l.buffer) > 0 {
			break
		} else if err != nil {
			return "", err
		}
		data, _ := l.r.Peek(l.r.Buffered())
		size := bytes.IndexAny(data, l.ends)
		switch {
		case l.afterCR && data[0] == '\n':
			l.afterCR, size = false, 1
		case size < 0:
			l.buffer, l.afterCR, size = append(l.buffer, data...), false, len(data)
		default:
			l.buffer, l.afterCR, l.ended = append(l.buffer, data[:size]...), data[size] == '\r', true
			size++
		}
		_, _ = l.r.Discard(size) // it is buffered
		if len(l.buffer) > l.limit {
			return "", errLongLine
		}
	}
	return string(l.buffer), nil
}
