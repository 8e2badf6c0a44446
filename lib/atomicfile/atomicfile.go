// Package atomicfile replaces files so that readers, and the disk after a crash, have either the old
// content or the new content.
//
// The content is written to a temporary file in the same directory, which is then renamed. Several
// processes may replace one file at the same time; the last rename wins.
//
// A file is durable only if the names of its directories are too. MkdirAll and SyncName see to that.
//
// On Windows, which has no mode bits, every file is private to its owner.
package atomicfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

const temporaryPrefix = ".partial-"

// Write replaces the file at path. The new content is durable when it returns. The umask does not
// apply to perm.
func Write(path string, content []byte, perm fs.FileMode) error {
	return write(path, content, perm, (*File).Commit)
}

// WriteUnsynced is Write for content that may be lost. After a power failure, the file may be empty.
func WriteUnsynced(path string, content []byte, perm fs.FileMode) error {
	return write(path, content, perm, (*File).CommitUnsynced)
}

func write(path string, content []byte, perm fs.FileMode, commit func(*File) error) error {
	f, err := Create(path, perm)
	if err != nil {
		return err
	}
	defer f.Discard()
	if _, err := f.Write(content); err != nil {
		return err
	}
	return commit(f)
}

// File is the temporary file that replaces another one when it is committed.
type File struct {
	*os.File
	path string
	perm fs.FileMode
}

// Create opens a File that will replace path. Only its owner can read it until it is committed. The
// caller must call Discard, usually with defer.
func Create(path string, perm fs.FileMode) (*File, error) {
	f, err := createTemporary(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	return &File{File: f, path: path, perm: perm}, nil
}

// Commit closes the file and renames it. Its content and its name are durable when Commit returns.
func (f *File) Commit() error {
	if err := errors.Join(f.Chmod(f.perm), f.Sync()); err != nil {
		return err
	}
	if err := f.rename(); err != nil {
		return err
	}
	return SyncDir(filepath.Dir(f.path))
}

// CommitUnsynced is Commit for content that may be lost in a power failure.
func (f *File) CommitUnsynced() error {
	if err := f.Chmod(f.perm); err != nil {
		return err
	}
	return f.rename()
}

func (f *File) rename() error {
	if err := f.Close(); err != nil {
		return err
	}
	return replace(f.Name(), f.path)
}

// Discard closes and removes the temporary file. It does nothing after a successful commit.
func (f *File) Discard() {
	_ = f.Close()
	_ = os.Remove(f.Name())
}

// IsTemporary reports whether a file name is that of an uncommitted File, such as a killed process
// leaves behind.
func IsTemporary(name string) bool { return strings.HasPrefix(filepath.Base(name), temporaryPrefix) }
