package project

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/job/fileattrs"
)

// write writes the archive into a directory, and names it after its content.
func (l *fileList) write(dir string) (name, path string, err error) {
	out, err := os.CreateTemp(dir, NamePrefix)
	if err != nil {
		return "", "", err
	}
	defer os.Remove(out.Name())
	digest := sha256.New()
	compressed := gzip.NewWriter(io.MultiWriter(out, digest))
	archive := tar.NewWriter(compressed)
	for _, f := range l.files {
		if err = f.writeTo(archive); err != nil {
			err = fmt.Errorf("pack %s: %w", f.path, err)
			break
		}
	}
	if err := cmp.Or(err, archive.Close(), compressed.Close(), out.Close()); err != nil {
		return "", "", err
	}
	name = fmt.Sprintf("%s%.8x", NamePrefix, digest.Sum(nil))
	path = filepath.Join(dir, name+".tar.gz")
	return name, path, os.Rename(out.Name(), path)
}

// writeTo reads the file again, because an editor may have saved it since it was listed.
func (f file) writeTo(archive *tar.Writer) error {
	modified := fileattrs.Placeholder
	if f.info.IsDir() {
		return archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: f.name + "/", Mode: 0o700,
			ModTime: modified})
	}
	content, err := os.ReadFile(f.path)
	if err != nil {
		return err
	}
	if err := archive.WriteHeader(&tar.Header{Name: f.name, Size: int64(len(content)),
		Mode: 0o600 | int64(f.info.Mode()&0o100), ModTime: modified}); err != nil {
		return err
	}
	_, err = archive.Write(content)
	return err
}
