// Package snapshot saves, inspects and restores backups of the cluster state.
package snapshot

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/internal/location"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/lib/atomicfile"
)

func rewind(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	return err
}

// create opens the temporary file for a backup, which only its owner can read.
func create(path string) (*atomicfile.File, error) {
	file, err := atomicfile.Create(path, 0o600)
	if err != nil {
		return nil, fmt.Errorf("write a snapshot: %w", err)
	}
	return file, nil
}

// verify reads back a backup that was just written.
func verify(file *os.File) (*backup.File, error) {
	if err := rewind(file); err != nil {
		return nil, err
	}
	f, err := backup.Read(file)
	if err != nil {
		return nil, cmp.Or(tooOld(err), fmt.Errorf("incomplete snapshot: %w", err))
	}
	return f, nil
}

// commit verifies a backup and makes it durable under its final name.
func commit(file *atomicfile.File, path string) (*Summary, error) {
	f, err := verify(file.File)
	if err != nil {
		return nil, err
	}
	if err := file.Commit(); err != nil {
		return nil, fmt.Errorf("write %s: %w", path, err)
	}
	return Inspect(path, f), nil
}

// Without copies a backup to a new file, and omits one record with everything that belongs to it.
func Without(from *location.File, to string, record fsm.RecordID) (*Summary, error) {
	f, err := Read(from)
	if err != nil {
		return nil, err
	}
	state, err := f.State.WithoutRecord(record)
	if errors.Is(err, fsm.ErrNoRecord) {
		return nil, exit.Errorf(exit.NotFound, "record %s not found in %s", record.App+record.Driver+record.Worker,
			from.Name)
	}
	if err != nil {
		return nil, err
	}
	return writeSnapshot(to, f.Meta, state, attachmentsOf(from.Path))
}

// Read reads and verifies a backup.
func Read(source *location.File) (*backup.File, error) {
	in, err := os.Open(source.Path)
	if err != nil {
		return nil, fmt.Errorf("read a snapshot: %w", err)
	}
	defer in.Close()
	f, err := backup.Read(in)
	if err != nil {
		return nil, cmp.Or(tooOld(err), fmt.Errorf("%s: %w", source.Name, err))
	}
	return f, nil
}

// tooOld explains a snapshot of a newer release than this program; nil for any other error.
func tooOld(err error) error {
	if errors.Is(err, snapfile.ErrNewer) {
		return err
	}
	newer, ok := errors.AsType[*fsm.NewerFormatError](err)
	if !ok {
		return nil
	}
	return fmt.Errorf("this clusterctl (%s) is older than the cluster: use the version that the masters run. The "+
		"snapshot has state format %d, and this version supports "+
		"formats up to %d", version.String(), newer.Format, fsm.NewestFormat())
}

// attachmentsOf returns the attachments of the backup in a file.
func attachmentsOf(path string) snapfile.Attachments {
	return func(add snapfile.Visit) error {
		in, err := os.Open(path)
		if err != nil {
			return err
		}
		defer in.Close()
		_, err = snapfile.ReadWith(in, add)
		return err
	}
}

// writeSnapshot writes a state to a file that only its owner can read.
func writeSnapshot(path string, meta snapfile.Meta, state *fsm.State, files snapfile.Attachments) (*Summary, error) {
	temp, err := create(path)
	if err != nil {
		return nil, err
	}
	defer temp.Discard()
	w := bufio.NewWriter(temp)
	if err := errors.Join(snapfile.WriteWith(w, meta, state, files), w.Flush()); err != nil {
		return nil, err
	}
	return commit(temp, path)
}
