package raftnode

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/hashicorp/raft"
)

// A data directory of the first release is recognized by its identity, which has no checksum. Open
// lets the machine mark every command in the log, and stores the marked commands, so that they also
// reach members that are behind or empty. All members mark the same entries: the first release has
// another Raft protocol, so entries cannot pass between the two.
//
// A later directory that is still in the first state format gets another mark, at every Open until
// its log has a command that the machine does not mark.

// legacyFile exists from the first Open of such a directory until a leader of this release appends
// to the log. Until then the first release can still use the directory, and may add entries.
const legacyFile = "legacy-log"

// LegacyMarker is a Machine that must tell commands of early versions from later ones.
type LegacyMarker interface {
	// MarkLegacy marks a command in place. It reports false if no early version can have written
	// it. Marking a command twice has no further effect.
	MarkLegacy(command []byte, firstRelease bool) bool
}

func isLegacyDir(dir string, own identity) bool {
	_, err := os.Stat(filepath.Join(dir, legacyFile))
	return own.Sum == "" || err == nil
}

// markingLog returns entries with their commands marked.
type markingLog struct {
	raft.LogStore
	marker       LegacyMarker
	firstRelease bool
}

var errNotLegacy = errors.New("the log has entries of a later release")

// GetLog implements raft.LogStore.
func (l markingLog) GetLog(index uint64, entry *raft.Log) error {
	if err := l.LogStore.GetLog(index, entry); err != nil || entry.Type != raft.LogCommand {
		return err
	}
	commands, err := decodeEntry(entry.Data)
	if err != nil {
		return errNotLegacy
	}
	for _, command := range commands {
		if !l.marker.MarkLegacy(command, l.firstRelease) {
			return errNotLegacy
		}
	}
	return nil
}

// markedView returns a view of the log with marked commands. It reports false if the machine marks
// none, or if the log has an entry that no early version can have written: an identity may
// also lack its checksum because an operator wrote it.
func markedView(dir string, own identity, logs raft.LogStore, m Machine) (raft.LogStore, bool) {
	marker, ok := m.(LegacyMarker)
	if !ok || own.Format > 1 {
		return logs, false
	}
	view := markingLog{logs, marker, isLegacyDir(dir, own)}
	if errors.Is(eachEntry(undamagedLog{view}, func(*raft.Log) error { return nil }), errNotLegacy) {
		return logs, false
	}
	return view, true
}

// undamagedLog is a log without its corrupt entries, which ReplayDir can leave out.
type undamagedLog struct{ raft.LogStore }

// GetLog implements raft.LogStore.
func (l undamagedLog) GetLog(index uint64, entry *raft.Log) error {
	err := l.LogStore.GetLog(index, entry)
	if errors.Is(err, ErrCorrupt) {
		return raft.ErrLogNotFound
	}
	return err
}

// eachEntry calls do for the entries of a log in order, until an error occurs.
func eachEntry(logs raft.LogStore, do func(*raft.Log) error) error {
	first, err := logs.FirstIndex()
	if err != nil {
		return err
	}
	last, err := logs.LastIndex()
	for index := max(first, 1); index <= last && err == nil; index++ {
		entry := new(raft.Log)
		if err = logs.GetLog(index, entry); err == nil {
			err = do(entry)
		} else if errors.Is(err, raft.ErrLogNotFound) { // a gap before the snapshot
			err = nil
		}
	}
	return err
}

// upgradeLegacyDir marks the log of an early version and adds the identity's checksum. It is
// repeated after a crash. It returns the log for Raft to use.
func upgradeLegacyDir(cfg *Config, own *identity, logs raft.LogStore) (_ raft.LogStore, err error) {
	if view, ok := markedView(cfg.DataDir, *own, logs, cfg.Machine); ok {
		err = storeChanged(view, logs)
	}
	if err == nil && !isLegacyDir(cfg.DataDir, *own) {
		return logs, nil
	}
	if err == nil {
		err = errors.Join(os.WriteFile(filepath.Join(cfg.DataDir, legacyFile), nil, 0o600),
			atomicfile.SyncDir(cfg.DataDir))
	}
	if err == nil {
		err = own.replace(cfg.DataDir, *own)
	}
	if err != nil {
		return nil, fmt.Errorf("upgrade the data directory %s: %w", cfg.DataDir, err)
	}
	cfg.Logger.Info("data directory of the first release upgraded", "dir", cfg.DataDir,
		"hint", "masters of the first release cannot form a quorum with this one")
	return &upgradedLog{LogStore: logs, dir: cfg.DataDir}, nil
}

// storeChanged stores the entries whose data differs between two views of one log.
func storeChanged(from, to raft.LogStore) error {
	const batchBytes = 1 << 20
	var batch []*raft.Log
	size := 0
	err := eachEntry(from, func(entry *raft.Log) error {
		var stored raft.Log
		if err := to.GetLog(entry.Index, &stored); err != nil || bytes.Equal(stored.Data, entry.Data) {
			return err
		}
		batch, size = append(batch, entry), size+len(entry.Data)
		if size < batchBytes {
			return nil
		}
		full := batch
		batch, size = nil, 0
		return to.StoreLogs(full)
	})
	if err != nil || len(batch) == 0 {
		return err
	}
	return to.StoreLogs(batch)
}

// upgradedLog removes legacyFile before the first new entry is stored, which must never be marked.
type upgradedLog struct {
	raft.LogStore
	dir      string
	appended atomic.Bool
}

// StoreLog implements raft.LogStore.
func (l *upgradedLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l *upgradedLog) StoreLogs(entries []*raft.Log) error {
	if !l.appended.Load() {
		if err := atomicfile.Remove(filepath.Join(l.dir, legacyFile)); err != nil {
			return fmt.Errorf("finish the upgrade of the data directory %s: %w", l.dir, err)
		}
		l.appended.Store(true)
	}
	return l.LogStore.StoreLogs(entries)
}
