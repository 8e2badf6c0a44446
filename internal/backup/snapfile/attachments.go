package snapfile

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
)

// maxAttachment limits one attachment, in bytes.
const maxAttachment = 64 << 20

// Visit receives one attachment. Its name is a relative path with slashes.
type Visit = func(name string, data []byte) error

// Attachments calls add for each file that is stored beside the state, and stops at its first error.
type Attachments = func(add Visit) error

func checkAttachment(name string, size int64) error {
	if !fs.ValidPath(name) || size > maxAttachment {
		return fmt.Errorf("attachment %.200q has an invalid name or more than %d bytes", name, maxAttachment)
	}
	return nil
}

func writeAttachments(w io.Writer, files Attachments) error {
	if files == nil {
		return nil
	}
	z := gzip.NewWriter(w)
	archive := tar.NewWriter(z)
	err := files(func(name string, data []byte) error {
		header := &tar.Header{Name: name, Size: int64(len(data)), Mode: 0o600}
		if err := checkAttachment(name, header.Size); err != nil {
			return err
		}
		if err := archive.WriteHeader(header); err != nil {
			return err
		}
		_, err := archive.Write(data)
		return err
	})
	if err != nil {
		return err
	}
	return errors.Join(archive.Close(), z.Close())
}

func readAttachments(r *bufio.Reader, visit Visit) error {
	z, err := gzip.NewReader(r)
	if err == io.EOF {
		return nil // there are none
	}
	if err != nil {
		return err
	}
	for archive := tar.NewReader(z); ; {
		header, err := archive.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if err := checkAttachment(header.Name, header.Size); err != nil {
			return err
		}
		data, err := io.ReadAll(archive)
		if err != nil {
			return err
		}
		if err := visit(header.Name, data); err != nil {
			return err
		}
	}
}
