package raftnode

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hashicorp/raft"
)

// replayTries is more than one because the log may be truncated or overwritten while it is read.
const replayTries = 3

// KnowsCommitted reports whether this process has learned the commit index, from a leader or as the
// leader. Until then its machine holds the newest snapshot only, and nothing of the log.
func (n *Node) KnowsCommitted() bool { return n.raft.CommitIndex() > 0 }

// Replay restores all that this node has on its disk into a new machine, without a leader. The
// newest committed commands may be missing, and at the end there may be commands that were never
// committed: their callers were told that the outcome is unknown. Of several members, the one with
// the highest term, then index, has most. The node's own machine does not change.
func (n *Node) Replay(ctx context.Context, newMachine func() Machine) error {
	r := replay{id: n.cfg.ID, logs: n.disk.Logs, snaps: n.disk.Snapshots}
	var err error
	for range replayTries {
		if err = r.into(ctx, newMachine()); err == nil || ctx.Err() != nil {
			return err
		}
	}
	return err
}

// replay reads what a node has on its disk.
type replay struct {
	id    string
	logs  raft.LogStore
	snaps interface {
		List() ([]*raft.SnapshotMeta, error)
		Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error)
	}
	without []uint64 // entries to leave out
	offline *Offline // nil: the node runs, and everything must be readable
}

// into restores the newest snapshot into a new machine, then applies the log to its end.
func (r *replay) into(ctx context.Context, m Machine) error {
	var broken error
	target := &fsm{machine: m, applied: &appliedIndex{}, fatal: func(err error) { broken = err }}
	snapshot, err := r.restoreNewest(target)
	if err != nil {
		return err
	}
	first, err := r.logs.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the log of %s: %w", r.id, err)
	}
	last, err := r.logs.LastIndex()
	if err != nil {
		return fmt.Errorf("read the log of %s: %w", r.id, err)
	}
	if first > snapshot+1 {
		return fmt.Errorf("%w: the log of %s begins with entry %d, the snapshot that can be read ends with %d; "+
			"use another master's data directory, or a backup", ErrCorrupt, r.id, first, snapshot)
	}
	for index := snapshot + 1; index <= last; index++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		if slices.Contains(r.without, index) {
			r.offline.leave("log entry %d, as requested", index)
			continue
		}
		var entry raft.Log
		err := r.logs.GetLog(index, &entry)
		if r.offline != nil && errors.Is(err, ErrCorrupt) {
			if index == last {
				r.offline.leave("log entry %d, the last one, which is corrupt", index)
				return nil
			}
			err = ErrCorrupt // without the advice to a node that starts
		}
		if err == nil && entry.Type == raft.LogCommand {
			target.Apply(&entry)
			err = broken
		}
		if err != nil {
			return fmt.Errorf("replay the log of %s: %w", r.id, &EntryError{Index: index, Last: last, Err: err})
		}
	}
	return nil
}

// restoreNewest restores the newest snapshot that can be read, and returns its index; 0 if there is
// none.
func (r *replay) restoreNewest(target *fsm) (index uint64, err error) {
	snapshots, err := r.snaps.List()
	if err != nil {
		return 0, fmt.Errorf("list the snapshots of %s: %w", r.id, err)
	}
	slices.SortStableFunc(snapshots, func(x, y *raft.SnapshotMeta) int { return int(int64(y.Index) - int64(x.Index)) })
	var failed error
	for _, s := range snapshots {
		_, content, err := r.snaps.Open(s.ID)
		if err == nil {
			err = target.Restore(content)
		}
		if err == nil {
			return s.Index, nil
		}
		if errors.Is(err, ErrOldRelease) {
			return 0, fmt.Errorf("read snapshot %s of %s: %w", s.ID, r.id, err)
		}
		failed = errors.Join(failed, fmt.Errorf("read snapshot %s of %s: %w", s.ID, r.id, err))
	}
	return 0, failed
}
