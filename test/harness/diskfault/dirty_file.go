package diskfault

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"time"
)

// sector is the number of bytes that a disk writes atomically.
const sector = 512

// dirtyFile is a regular file that has changed since its last sync.
type dirtyFile struct {
	*os.File
	synced  os.FileInfo // its mode and time then
	changes []change    // oldest first
}

// change is a write, or a truncation at off.
type change struct {
	truncation bool
	off        int64
	old, new   []byte
	oldSize    int64
}

// changeFile calls do before or for a change of the file at path. It ignores other kinds of entries.
func (j *journal) changeFile(path string, do func(*dirtyFile) error) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() {
		return err
	}
	if j.files[inode(info)] == nil {
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if err != nil {
			return err
		}
		j.files[inode(info)] = &dirtyFile{File: f, synced: info}
	}
	return do(j.files[inode(info)])
}

// apply makes a change, and records the data that it replaces.
func (f *dirtyFile) apply(c change) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	c.oldSize = info.Size()
	replaced := max(0, c.oldSize-c.off)
	if !c.truncation {
		replaced = min(replaced, int64(len(c.new)))
	}
	if c.old, err = io.ReadAll(io.NewSectionReader(f, c.off, replaced)); err != nil {
		return err
	}
	f.changes = append(f.changes, c)
	if c.truncation {
		return f.Truncate(c.off)
	}
	_, err = f.WriteAt(c.new, c.off)
	return err
}

func (j *journal) write(path string, data []byte, off int64) error {
	return j.changeFile(path, func(f *dirtyFile) error { return f.apply(change{off: off, new: slices.Clone(data)}) })
}

func (j *journal) truncate(path string, size int64) error {
	return j.changeFile(path, func(f *dirtyFile) error { return f.apply(change{off: size, truncation: true}) })
}

// revert gives the file the content, the mode and the time of its last sync.
func (f *dirtyFile) revert() error {
	var errs []error
	for _, c := range slices.Backward(f.changes) {
		_, err := f.WriteAt(c.old, c.off)
		errs = append(errs, err, f.Truncate(c.oldSize))
	}
	return errors.Join(append(errs, f.Chmod(f.synced.Mode()),
		os.Chtimes(pin{f.File}.path(), time.Time{}, f.synced.ModTime()))...)
}

// keepSome repeats the changes for a random half of the sectors.
func (f *dirtyFile) keepSome(rng *rand.Rand) error {
	var errs []error
	for _, c := range f.changes {
		if c.truncation && rng.IntN(2) == 1 {
			errs = append(errs, f.Truncate(c.off))
		}
		for at := int64(0); at < int64(len(c.new)); {
			end := min(int64(len(c.new)), (c.off+at)/sector*sector+sector-c.off)
			if rng.IntN(2) == 1 {
				_, err := f.WriteAt(c.new[at:end], c.off+at)
				errs = append(errs, err)
			}
			at = end
		}
	}
	return errors.Join(errs...)
}
