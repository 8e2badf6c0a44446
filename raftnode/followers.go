package raftnode

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// raft doubles its pause after each failed append, up to 10 s, and heartbeats do not shorten it. So the
// transport withholds the failure, and repeats the append whenever the follower has responded to a
// heartbeat. No pause remains when the fault ends.

// holdCheck is how often a withheld failure is checked.
const holdCheck = 20 * time.Millisecond

// transferReleases is the number of failures that raft sees at once after a failed leadership
// transfer. The transfer may still wait for the member's replication goroutine, which has at most
// one other trigger pending, and raft accepts no command meanwhile.
const transferReleases = 3

// follower is what the leader's transport has seen of one member in a term.
type follower struct {
	term       uint64
	heartbeats uint64 // that it has responded to
	matched    uint64 // index of the last entry that it has accepted
	down       bool   // its last heartbeat failed
	releases   int    // failures that are not withheld: see transferReleases
	// losesEntries is set while small messages reach the member and entries do not: see blackhole.go.
	losesEntries bool
	idle         idleAppend // the last append, if it had no entries
	responded    time.Time  // when it has last accepted an append or a heartbeat
}

// followers has the records of all members, by ID.
type followers struct {
	mu   sync.Mutex
	byID map[raft.ServerID]follower
}

func (f *followers) get(id raft.ServerID, term uint64) follower {
	f.mu.Lock()
	defer f.mu.Unlock()
	if known := f.byID[id]; known.term == term {
		return known
	}
	return follower{}
}

// update changes a record, unless a later term has begun.
func (f *followers) update(id raft.ServerID, term uint64, change func(*follower)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	known := f.byID[id]
	if known.term > term {
		return
	}
	if known.term < term {
		known = follower{term: term}
	}
	change(&known)
	if f.byID == nil {
		f.byID = map[raft.ServerID]follower{}
	}
	f.byID[id] = known
}

// isHeartbeat recognizes a heartbeat as raft's network transport does.
func isHeartbeat(a *raft.AppendEntriesRequest) bool {
	return a.PrevLogEntry == 0 && a.PrevLogTerm == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0
}

// record notes the outcome of an append or a heartbeat.
func (f *followers) record(
	id raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, err error,
) {
	f.update(id, args.Term, func(f *follower) {
		f.noteIdle(args, resp, err)
		if err == nil && resp.Success {
			f.matched = max(f.matched, args.PrevLogEntry+uint64(len(args.Entries)))
		}
		if !isHeartbeat(args) {
			f.losesEntries = f.losesEntries && err != nil
		} else if f.down = err != nil; !f.down {
			f.heartbeats++
		}
	})
}

// appendPersistently sends an append until it gets a response, or raft has to know of the failure.
func (t *transport) appendPersistently(
	id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	for attempt := 1; ; attempt++ {
		began := time.Now()
		err := t.appendPart(id, target, args, resp)
		t.followers.record(id, args, resp, err)
		if err == nil || isHeartbeat(args) {
			return err
		}
		t.checkLink(id, target, args, time.Since(began))
		if !t.awaitFollower(id, args.Term) {
			return err
		}
		n := t.node.Load()
		if attempt == 2 {
			n.log.Warn("replication failing although heartbeats succeed", "id", id, "error", err)
		}
		for _, s := range n.Servers() {
			if s.ID == string(id) {
				target = recordedAddress(s.ID, s.Addr) // it may have moved
			}
		}
	}
}

// awaitFollower returns true when a member has responded to a heartbeat, or false when raft has another
// use for the goroutine that replicates to it.
func (t *transport) awaitFollower(id raft.ServerID, term uint64) (responded bool) {
	n, before := t.node.Load(), t.followers.get(id, term).heartbeats
	tick := time.NewTicker(holdCheck)
	defer tick.Stop()
	for n != nil && n.replicatesTo(string(id), term) {
		f := t.followers.get(id, term)
		if f.heartbeats != before {
			return true
		}
		if f.releases > 0 {
			t.followers.update(id, term, func(f *follower) { f.releases-- })
			return false
		}
		select {
		case <-tick.C:
		case <-t.stop:
			return false
		}
	}
	return false
}

func (n *Node) replicatesTo(id string, term uint64) bool {
	return n.IsLeader() && n.Term() == term &&
		slices.ContainsFunc(n.Servers(), func(s Server) bool { return s.ID == id })
}

// respondingVoters returns the other voters whose last heartbeat has not failed.
func (n *Node) respondingVoters() []Server {
	return slices.DeleteFunc(n.voters(), func(s Server) bool {
		return s.ID == n.cfg.ID || n.trans.followers.get(raft.ServerID(s.ID), n.Term()).down
	})
}
