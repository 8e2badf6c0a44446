package job

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/firesteel/firesteel/lib/diskspace"
)

// spoolMemory is how many bytes a Spool holds without a file.
const spoolMemory = 16 << 10

// Spool holds bytes until it is known whether they count: few in memory, more in a temporary file
// without a name, which no crash leaves behind. The zero value is empty.
type Spool struct {
	memory []byte
	file   *os.File
	size   int64
}

func (s *Spool) Write(b []byte) (int, error) {
	if s.file == nil && len(s.memory)+len(b) <= spoolMemory {
		s.memory, s.size = append(s.memory, b...), s.size+int64(len(b))
		return len(b), nil
	}
	if space, err := diskspace.Of(os.TempDir()); err == nil && space.Free < space.Reserve() {
		return 0, fmt.Errorf("disk full: no space in %s on the host of the job's driver; see TMPDIR", os.TempDir())
	}
	if s.file == nil {
		f, err := os.CreateTemp("", "firesteel-run-")
		if err != nil {
			return 0, err
		}
		_, err = f.Write(s.memory)
		if err = errors.Join(err, os.Remove(f.Name())); err != nil {
			return 0, errors.Join(err, f.Close())
		}
		s.file, s.memory = f, nil
	}
	n, err := s.file.Write(b)
	s.size += int64(n)
	return n, err
}

// Size returns the number of bytes.
func (s *Spool) Size() int64 { return s.size }

// Reader returns what has been written so far.
func (s *Spool) Reader() *io.SectionReader {
	if s.file == nil {
		return io.NewSectionReader(bytes.NewReader(s.memory), 0, s.size)
	}
	return io.NewSectionReader(s.file, 0, s.size)
}

// Reset makes it empty.
func (s *Spool) Reset() {
	if s.file != nil {
		s.file.Close()
	}
	*s = Spool{}
}
