package raftnode

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/hashicorp/raft"
)

// A data directory may be set back, by a backup or by the snapshot of a virtual machine. Its node
// then lacks entries that it acknowledged and votes that it cast, and could help to elect a leader
// that lacks committed entries, or vote twice in one term. It cannot detect that from its own data,
// so the members keep each other's progress: the leader asks every member for its position once a
// second and sends the result to the others (Progress). A node that starts with a log takes no part
// in elections until enough others have answered how far they saw it. If that is more than it has,
// it is treated like a node that lost its disk (see joining.go). If too many voters were set back,
// they agree on a leader by another rule (recovery.go).

const (
	progressFile = "progress.json"
	// progressSaveInterval is the least time between two writes of progressFile. A backup is older
	// than that.
	progressSaveInterval = 10 * time.Second
	// progressTimeout bounds one request to another member, and progressPause is the time between two
	// rounds of requests.
	progressTimeout = 500 * time.Millisecond
	progressPause   = 100 * time.Millisecond
)

// Progress is how far a member was last seen to be.
type Progress struct {
	Term  uint64 `json:"term"`  // it was in this term, or a later one
	Index uint64 `json:"index"` // it held all committed entries up to this one
}

// newer reports whether p was recorded later than o. Leaders record progress after the barrier of
// their term, so in a later term a member holds no less, unless a recovery election has started
// another history in between: then only the later record counts.
func (p Progress) newer(o Progress) bool { return LogEnd(p).newer(LogEnd(o)) }

// exceeds reports whether p is further than a member in the given term whose log ends at end. A log
// that ends in a later term than p has all that was committed before that term.
func (p Progress) exceeds(term uint64, end LogEnd) bool {
	return p.Term > term || p.Term >= end.Term && p.Index > end.Index
}

// memberProgress is the last known progress of all members, with a copy on the disk.
type memberProgress struct {
	dir string // "": kept in memory only
	log *slog.Logger

	mu    sync.Mutex
	all   map[string]Progress // by member id
	dirty bool
	saved time.Time
}

// openMemberProgress reads what an earlier process saved. A file that cannot be read is treated as
// missing.
func openMemberProgress(dir string, log *slog.Logger) *memberProgress {
	m := &memberProgress{dir: dir, log: log, all: map[string]Progress{}}
	if dir == "" {
		return m
	}
	data, err := os.ReadFile(filepath.Join(dir, progressFile))
	if err == nil {
		err = json.Unmarshal(data, &m.all)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("progress of the other masters not read", "file", progressFile, "error", err)
	}
	if m.all == nil {
		m.all = map[string]Progress{}
	}
	return m
}

// record adds what was seen, and removes nodes that are not members any more.
func (m *memberProgress) record(seen map[string]Progress, isMember func(id string) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, p := range seen {
		if p.newer(m.all[id]) {
			m.all[id], m.dirty = p, true
		}
	}
	maps.DeleteFunc(m.all, func(id string, _ Progress) bool { return !isMember(id) })
	if m.dirty && time.Since(m.saved) >= progressSaveInterval {
		m.save()
	}
}

// save writes the file. The caller holds mu.
func (m *memberProgress) save() {
	m.saved, m.dirty = time.Now(), false
	if m.dir == "" {
		return
	}
	data, err := json.Marshal(m.all)
	if err == nil {
		err = atomicfile.Write(filepath.Join(m.dir, progressFile), data, 0o600)
	}
	if err != nil {
		m.log.Debug("progress of members not saved", "error", err)
	}
}

func (m *memberProgress) flush() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dirty {
		m.save()
	}
}

// newest returns the progress that was recorded last, of any member.
func (m *memberProgress) newest() (newest Progress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, p := range m.all {
		if p.newer(newest) {
			newest = p
		}
	}
	return newest
}

func (m *memberProgress) copy() map[string]Progress {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.all)
}

// Progress returns the last known progress of all members. The leader sends it to the others
// (RecordProgress there).
func (n *Node) Progress() map[string]Progress { return n.progress.copy() }

// ProgressOf returns the last known progress of a member that has started again and asks for it. An
// error means that this node was itself set back or has lost its disk.
func (n *Node) ProgressOf(id string) (Progress, error) {
	if n.Joining() {
		return Progress{}, fmt.Errorf("%s: %w", n.cfg.ID, errJoining)
	}
	return n.progress.copy()[id], nil
}

// RecordProgress stores the progress that the leader has seen of the members. If this node has less
// than the leader saw, its data directory was set back: it takes no part in elections until it has
// caught up.
func (n *Node) RecordProgress(seen map[string]Progress) {
	members := map[string]bool{}
	for _, s := range n.Servers() {
		members[s.ID] = true
	}
	if len(members) == 0 {
		return
	}
	n.progress.record(seen, func(id string) bool { return members[id] })
	if own, ok := seen[n.cfg.ID]; ok {
		n.checkSetBack(own)
	}
}

// recordPosition records a member's position as its progress, on the leader. Only a log that ends
// in the leader's own term is certain to agree with the leader's, and of that log only what is
// committed cannot be overwritten.
func (n *Node) recordPosition(id string, p Position) {
	if term := n.raft.CurrentTerm(); n.IsLeader() && p.LastTerm == term {
		n.RecordProgress(map[string]Progress{id: {Term: term, Index: min(p.LastIndex, n.raft.CommitIndex())}})
	}
}

// checkSetBack compares the progress that another member saw of this node with what it has.
func (n *Node) checkSetBack(seen Progress) {
	term, end := n.raft.CurrentTerm(), n.logEnd()
	if n.Joining() || !seen.exceeds(term, end) {
		return
	}
	n.log.Warn("data directory was set back, no votes until caught up",
		"dir", n.cfg.DataDir, "term", term, "index", end.Index,
		"seen_term", seen.Term, "seen_index", seen.Index)
	n.identityMu.Lock()
	defer n.identityMu.Unlock()
	n.joining.Store(true)
	if err := n.identity.setJoining(n.cfg.DataDir, true, true); err != nil {
		n.log.Error("joining state not recorded", "error", err)
	}
}

// askProgress asks the other voters for this node's progress. As many must answer as an election needs
// besides this node, so waiting for them delays no election that could have succeeded. Masters that
// became voters after the moment to which this node was set back are asked too, if gossip shows
// them.
func (n *Node) askProgress() {
	for ; n.askingProgress.Load(); delay.For(n.ctx, progressPause) {
		voters := n.voters()
		var answered atomic.Int64 // voters
		var asked sync.WaitGroup
		for _, s := range append(n.seen(), voters...) {
			if s.ID == n.cfg.ID {
				continue
			}
			asked.Go(func() {
				ctx, cancel := context.WithTimeout(n.ctx, progressTimeout)
				defer cancel()
				progress, err := n.cfg.AskProgress(ctx, n.ClusterID(), s)
				if err != nil {
					return
				}
				n.checkSetBack(progress)
				if s.Voter {
					answered.Add(1)
				}
			})
		}
		asked.Wait()
		if n.ctx.Err() != nil {
			return
		}
		if n.Joining() || int(answered.Load()) >= len(voters)/2 {
			n.askingProgress.Store(false)
		}
	}
}

// seen returns the masters of this cluster that gossip shows and that are not in this node's
// configuration.
func (n *Node) seen() []Server {
	if n.cfg.Seen == nil {
		return nil
	}
	members := n.Servers()
	return slices.DeleteFunc(n.cfg.Seen(), func(s Server) bool {
		return slices.ContainsFunc(members, func(m Server) bool { return m.ID == s.ID })
	})
}

// votesDisabled reports whether this node takes no part in elections, except for a recovery
// election.
func (n *Node) votesDisabled() bool { return n.joining.Load() || n.askingProgress.Load() }

// truncationLog reports committed entries that raft removes from the end of a node's log, to follow
// a leader that lacks them. That happens if a majority was set back to one moment, which cannot be
// detected before a node that did not take part in the election joins them.
type truncationLog struct {
	raft.LogStore
	node *Node
}

// DeleteRange implements raft.LogStore.
func (l truncationLog) DeleteRange(first, last uint64) error {
	var entry raft.Log
	seen := l.node.progress.copy()[l.node.cfg.ID]
	// Compaction removes the beginning of the log, never its end.
	if end, err := l.LastIndex(); err == nil && last == end && first <= seen.Index &&
		l.GetLog(first, &entry) == nil && entry.Term <= seen.Term {
		l.node.log.Error("acknowledged commands are lost",
			"reason", "the other masters were restored from an older backup and elected a leader without this one",
			"dir", l.node.cfg.DataDir, "first_index", first, "last_index", min(last, seen.Index))
	}
	return l.LogStore.DeleteRange(first, last)
}
