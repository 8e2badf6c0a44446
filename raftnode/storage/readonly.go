package storage

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// ReadOnly is the data directory of a node that does not run.
type ReadOnly struct {
	Logs      raft.LogStore
	Snapshots SnapshotFiles
	Damaged   bool // the log file is: some of its entries may not be found

	log *checkedLog
}

// OpenReadOnly opens a data directory and changes nothing there. A damaged log file is read as far
// as possible. ErrInUse means that the node runs.
func OpenReadOnly(dir string) (*ReadOnly, error) {
	store, err := openIntactLog(dir)
	damaged := errors.Is(err, ErrCorrupt)
	if damaged {
		store, err = openCorruptLog(dir)
	}
	if err != nil {
		return nil, err
	}
	log := &checkedLog{store: store, dir: dir}
	return &ReadOnly{Logs: log, Snapshots: SnapshotFiles{dir}, Damaged: damaged, log: log}, nil
}

// openIntactLog opens the log file for reading. It returns ErrCorrupt if the structure of the file
// is damaged; the checksums of its records are verified when they are read.
func openIntactLog(dir string) (boltStore, error) {
	path := filepath.Join(dir, LogFile)
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDir, err)
	}
	_, err = checkLogFile(dir, f)
	_ = f.Close() // it was only read
	if err != nil {
		return nil, err
	}
	bolt, err := openBolt(path, bbolt.Options{Timeout: lockTimeout, ReadOnly: true})
	if err != nil {
		return nil, err
	}
	if err := recoverFaults(func() error { return checkEnds(bolt) }); err != nil {
		return nil, errors.Join(Corruptf(dir, "%s: %v", LogFile, err), bolt.Close())
	}
	return bolt, nil
}

// checkEnds checks that the first and the last key are the indexes of their entries. Readers visit
// every index between the two, and a corrupt key can be any number.
func checkEnds(logs raft.LogStore) error {
	first, err := logs.FirstIndex()
	if err != nil {
		return err
	}
	last, err := logs.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	for _, index := range []uint64{first, last} {
		var entry raft.Log
		if err := logs.GetLog(index, &entry); err != nil {
			return err
		}
		if entry.Index != index {
			return fmt.Errorf("entry %d has the key %d", entry.Index, index)
		}
	}
	return nil
}

func openCorruptLog(dir string) (boltStore, error) {
	path := filepath.Join(dir, LogFile)
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDir, err)
	}
	store, err := salvageLog(file)
	if err != nil {
		return nil, fmt.Errorf("%w: open %s: %w", ErrDataDir, path, err)
	}
	return store, nil
}

// Close implements io.Closer.
func (r *ReadOnly) Close() error { return r.log.Close() }

// Vote returns the node's term, and for whom it has voted last and in which term. What is not there is
// zero.
func (r *ReadOnly) Vote() (term, votedTerm uint64, votedFor string) {
	term, _ = r.log.GetUint64([]byte("CurrentTerm"))
	votedTerm, _ = r.log.GetUint64([]byte("LastVoteTerm"))
	candidate, _ := r.log.Get([]byte("LastVoteCand"))
	return term, votedTerm, string(candidate)
}

// SnapshotFiles reads snapshots. Raft's own store writes to the directory when it is opened.
type SnapshotFiles struct{ dir string }

// List returns the finished snapshots.
func (s SnapshotFiles) List() ([]*raft.SnapshotMeta, error) {
	entries, err := os.ReadDir(filepath.Join(s.dir, snapshotsDir))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	var all []*raft.SnapshotMeta
	for _, e := range entries {
		if name, ok := parseSnapshotName(e.Name()); ok {
			all = append(all, &raft.SnapshotMeta{ID: name.name, Index: name.index, Term: name.term})
		}
	}
	return all, nil
}

// Open opens a snapshot after checking its checksums.
func (s SnapshotFiles) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	dir := filepath.Join(s.dir, snapshotsDir, id)
	name, _ := parseSnapshotName(id)
	if err := checkSnapshot(dir, name); err != nil {
		return nil, nil, err
	}
	f, err := os.Open(filepath.Join(dir, snapshotState))
	if err != nil {
		return nil, nil, err
	}
	return &raft.SnapshotMeta{ID: id, Index: name.index, Term: name.term}, bufferedFile{bufio.NewReader(f), f}, nil
}

// Members returns the configuration that a snapshot holds, and its log index, after checking the
// snapshot's checksums.
func (s SnapshotFiles) Members(id string) (raft.Configuration, uint64, error) {
	dir := filepath.Join(s.dir, snapshotsDir, id)
	name, _ := parseSnapshotName(id)
	if err := checkSnapshot(dir, name); err != nil {
		return raft.Configuration{}, 0, err
	}
	data, err := os.ReadFile(filepath.Join(dir, snapshotMeta))
	if err != nil {
		return raft.Configuration{}, 0, err
	}
	var meta raft.SnapshotMeta
	if err := json.Unmarshal(data, &meta); err != nil {
		return raft.Configuration{}, 0, fmt.Errorf("%s of snapshot %s: %w", snapshotMeta, id, err)
	}
	return meta.Configuration, meta.ConfigurationIndex, nil
}

type bufferedFile struct {
	io.Reader
	io.Closer
}
