package backup

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Spool buffers the stored files of a backup on disk. A backup's checksum is at its end, so nothing
// may be restored while it is read.
type Spool struct {
	Contents
	dir        string
	checkSpace func() error

	file    *os.File // has no name, so that a crash leaves nothing behind
	size    int64
	extents map[string]extent // by the name of the attachment
	err     error             // why the later attachments were not buffered
}

type extent struct {
	offset int64
	length int
}

// NewSpool returns a spool in a directory. It stops writing when checkSpace returns an error.
func NewSpool(dir string, checkSpace func() error) *Spool {
	return &Spool{dir: dir, checkSpace: checkSpace, extents: map[string]extent{}}
}

// Visit is a snapfile.Visit that never fails. Chunk reports a failed write, because a restore needs
// only the files that the masters lack.
func (s *Spool) Visit(name string, data []byte) error {
	isStoredFile := strings.HasPrefix(name, JobsDir+"/")
	if isStoredFile && s.Add(name, data) && s.err == nil {
		s.err = s.write(name, data)
	}
	return nil
}

func (s *Spool) write(name string, data []byte) error {
	if err := s.checkSpace(); err != nil {
		return err
	}
	if s.file == nil {
		file, err := os.CreateTemp(s.dir, ".spool-")
		if err != nil {
			return err
		}
		s.file = file
		if err := os.Remove(file.Name()); err != nil {
			return err
		}
	}
	if _, err := s.file.Write(data); err != nil {
		return err
	}
	s.extents[name] = extent{offset: s.size, length: len(data)}
	s.size += int64(len(data))
	return nil
}

// Chunk returns the data of a chunk.
func (s *Spool) Chunk(folder string, n *clusterpb.ChunkName) ([]byte, error) {
	name := StoredName(folder, storedfiles.ChunkFile(n))
	at, ok := s.extents[name]
	if !ok {
		return nil, cmp.Or(s.err, fmt.Errorf("%s not found in the backup", name))
	}
	file := make([]byte, at.length)
	if _, err := s.file.ReadAt(file, at.offset); err != nil {
		return nil, err
	}
	data, ok := storedfiles.ChunkData(file)
	if !ok {
		return nil, fmt.Errorf("checksum mismatch in %s", name)
	}
	return data, nil
}

// Close frees the disk space.
func (s *Spool) Close() {
	if s.file != nil {
		_ = s.file.Close() // its data is no longer needed
	}
}
