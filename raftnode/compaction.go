package raftnode

import (
	"errors"
	"sync/atomic"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/hashicorp/raft"
)

// raft compacts its log by the number of entries, whose sizes range from bytes to megabytes. So the node also
// takes a snapshot whenever it has applied a number of bytes, and then retains only those entries.

const (
	defaultSnapshotThreshold = 8192
	defaultTrailingLogs      = 20_000
	defaultCompactionBytes   = 32 << 20
	// minTrailingLogs is twice raft's largest append. A follower must retain the entries that the leader
	// does not know it has, or it could be sent a snapshot that is older than its own.
	minTrailingLogs = 128
)

// logGrowth counts what was applied since the last compaction by size.
type logGrowth struct {
	entries, bytes, limit atomic.Int64
	due                   chan struct{} // capacity 1
}

// newLogGrowth returns nil if the configuration asks for a longer log than the default.
func newLogGrowth(cfg *Config) *logGrowth {
	if cfg.SnapshotThreshold > defaultSnapshotThreshold || cfg.TrailingLogs > defaultTrailingLogs {
		return nil
	}
	g := &logGrowth{due: make(chan struct{}, 1)}
	g.limit.Store(cfg.compactionBytes)
	return g
}

func (g *logGrowth) add(entry *raft.Log) {
	if g == nil {
		return
	}
	g.entries.Add(1)
	if g.bytes.Add(int64(len(entry.Data))) >= g.limit.Load() {
		mailbox.Signal(g.due)
	}
}

// compactBySize compacts the log whenever that is due, until Close.
func (n *Node) compactBySize(g *logGrowth) {
	for {
		select {
		case <-g.due:
		case <-n.ctx.Done():
			return
		}
		entries, bytes, limit := g.entries.Load(), g.bytes.Load(), g.limit.Load()
		if bytes < limit {
			continue
		}
		// The log may have grown far beyond the limit while snapshots were slow or failing.
		if err := n.compact(uint64(entries * limit / bytes)); err != nil {
			if n.ctx.Err() == nil {
				n.log.Warn("log not compacted, retrying", "error", err)
			}
			delay.For(n.ctx, n.cfg.SnapshotInterval)
			continue
		}
		g.entries.Add(-entries)
		g.bytes.Add(-bytes)
		// A large state is not written more often than as many bytes of log.
		if all, err := n.disk.Snapshots.List(); err == nil && len(all) > 0 {
			g.limit.Store(max(n.cfg.compactionBytes, all[0].Size))
		}
	}
}

// compact takes a snapshot, and retains a number of entries.
func (n *Node) compact(trailing uint64) error {
	usual := n.raft.ReloadableConfig()
	shorter := usual
	shorter.TrailingLogs = min(usual.TrailingLogs, max(trailing, minTrailingLogs))
	if err := n.raft.ReloadConfig(shorter); err != nil {
		return err
	}
	err := n.futures.await(n.ctx, func() raft.Future { return n.raft.Snapshot() })
	return errors.Join(err, n.raft.ReloadConfig(usual))
}
