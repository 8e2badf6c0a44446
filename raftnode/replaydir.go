package raftnode

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/raftnode/storage"
)

// Offline describes what ReplayDir has read.
type Offline struct {
	NodeID string
	// LeftOut describes, in sentences, what was not read and why.
	LeftOut []string
}

// EntryError names the log entry at which a replay failed.
type EntryError struct {
	Index, Last uint64 // Last is the newest entry of the log
	Err         error
}

// Error implements error.
func (e *EntryError) Error() string {
	return fmt.Sprintf("log entry %d of %d: %v", e.Index, e.Last, e.Err)
}

// Unwrap returns Err.
func (e *EntryError) Unwrap() error { return e.Err }

// ReplayDir is Node.Replay for a node that does not run. It reads the data directory and changes
// nothing there. Entries in without are left out, and so is the last one where it is damaged.
// ErrDataDirInUse means that the node runs, an *EntryError that another entry cannot be read.
func ReplayDir(ctx context.Context, dir string, without []uint64, m Machine) (*Offline, error) {
	own, err := readIdentity(dir)
	if err != nil {
		return nil, err
	}
	out := &Offline{NodeID: own.NodeID}
	if own.Discard {
		return nil, fmt.Errorf("%w: the state in %s diverged from the other masters: use another master's directory",
			ErrDataDir, dir)
	}
	if own.Joining {
		out.leave("entries that %s had not received yet: it was catching up, so the other masters' directories have "+
			"more", own.NodeID)
	}
	store, err := storage.OpenReadOnly(dir)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	if store.Damaged {
		out.leave("entries missing from %s, which is corrupt: another master's directory may be intact",
			filepath.Join(dir, storage.LogFile))
	}
	r := replay{id: own.NodeID, logs: store.Logs, snaps: store.Snapshots, without: without, offline: out}
	r.logs, _ = markedView(dir, own, store.Logs, m)
	return out, r.into(ctx, m)
}

// leave adds to LeftOut.
func (o *Offline) leave(format string, args ...any) {
	o.LeftOut = append(o.LeftOut, fmt.Sprintf(format, args...))
}

func readIdentity(dir string) (own identity, err error) {
	path := filepath.Join(dir, identityFile)
	data, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(data, &own)
	}
	if err != nil {
		return own, fmt.Errorf("%w: %s is not the data directory of a master: %w", ErrDataDir, dir, err)
	}
	return own, nil
}
