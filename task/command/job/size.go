package job

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// sizeStep is the number of bytes after which a growing size is checked again. A smaller job is not checked, because
// its transfer fails soon enough.
const sizeStep = 16 << 20

// sizeCheck adds up the inputs of a job, so that it is rejected before they are copied.
type sizeCheck struct {
	check          func(bytes int64) error // nil if there is no limit
	bytes, checked int64
}

func (c *sizeCheck) add(bytes int64) error {
	c.bytes += bytes
	if c.check == nil || c.bytes-c.checked < sizeStep {
		return nil
	}
	c.checked = c.bytes
	return c.check(c.bytes)
}

// Write counts the bytes.
func (c *sizeCheck) Write(b []byte) (int, error) { return len(b), c.add(int64(len(b))) }

// counting counts the content of a regular file at once, and that of another stream as it is read.
func (c *sizeCheck) counting(r io.Reader) (io.Reader, error) {
	if f, isFile := r.(*os.File); isFile {
		info, statErr := f.Stat()
		offset, seekErr := f.Seek(0, io.SeekCurrent)
		if statErr == nil && seekErr == nil && info.Mode().IsRegular() {
			return f, c.add(info.Size() - offset)
		}
	}
	return io.TeeReader(r, c), nil
}

// addFiles counts the regular files at and below some paths. It leaves their errors to the transfer.
func (c *sizeCheck) addFiles(paths []string) error {
	var bytes int64
	for _, path := range paths {
		root, _ := filepath.EvalSymlinks(path)
		_ = filepath.Walk(root, func(_ string, info fs.FileInfo, err error) error {
			if err == nil && info.Mode().IsRegular() {
				bytes += info.Size()
			}
			return nil
		})
	}
	return c.add(bytes)
}

// checkUploadSize counts the shared files, and those of each input if the inputs can be read twice.
func (s *LocalSource) checkUploadSize(size *sizeCheck) error {
	if size.check == nil {
		return nil
	}
	_, own := s.spec.uploads()
	if err := size.addFiles(s.shared); err != nil || len(own) == 0 || s.inputs.Total < 0 {
		return err
	}
	for item, err := range s.Items() {
		var paths []string
		if err == nil {
			paths, err = s.spec.findUploads(item, own)
		}
		if err == nil {
			err = size.addFiles(paths)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
