package raftnode

import (
	"context"
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

// LeaderChange is what a node that leads knows of the leader before it.
type LeaderChange struct {
	Term uint64 // of this node's leadership
	// From is the last leader that this node has heard from, which may be this node itself; empty if
	// there was none since it started.
	From        string
	LastContact time.Time // when it last heard from it; zero if it never did
	Ready       time.Time // when this node began to accept commands
	HandedOver  bool      // From has asked this node to take the leadership over
	// Evidence is why From's process is known to have ended; empty if it is not.
	Evidence string
}

// LeaderChange returns how this node came to lead in its present or last term as the leader. known
// is the term of a leader that the caller knows of: those after it are passed over, if this node has
// heard from that one. Otherwise From is the last leader.
//
// On a busy machine a new leader may lose the leadership before it could do anything.
func (n *Node) LeaderChange(known uint64) LeaderChange { return n.trans.leaders.changeSince(known) }

// heardLeader is the leader of a term, as this node has heard it.
type heardLeader struct {
	term       uint64
	id         string
	at         time.Time // of the last contact
	handedOver bool
	evidence   string // why its process is known to have ended
}

// maxHeard is how many leaders are remembered.
const maxHeard = 8

// leaderTrace records the last contacts with leaders.
type leaderTrace struct {
	mu    sync.Mutex
	stood uint64        // the newest term for which this node has asked for votes
	heard []heardLeader // by term, the newest last

	term   uint64 // in which this node leads or last led
	ready  time.Time
	before []heardLeader // what heard was then
}

// observe takes a message of another node, before raft does.
func (l *leaderTrace) observe(message any) {
	switch m := message.(type) {
	case *raft.AppendEntriesRequest: // heartbeats too
		l.contact(string(m.ID), m.Term)
	case *raft.InstallSnapshotRequest:
		l.contact(string(m.ID), m.Term)
	case *raft.TimeoutNowRequest:
		l.mu.Lock()
		defer l.mu.Unlock()
		if last := l.last(); last != nil {
			last.handedOver, last.at = true, time.Now()
		}
	}
}

// last returns the newest leader, or nil. The caller holds mu.
func (l *leaderTrace) last() *heardLeader {
	if len(l.heard) == 0 {
		return nil
	}
	return &l.heard[len(l.heard)-1]
}

// contact records that the leader of a term is at work now. One that does not know yet that it leads
// no more does not count.
func (l *leaderTrace) contact(id string, term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.last()
	switch {
	case term < l.stood || last != nil && term < last.term:
	case last != nil && term == last.term:
		last.at = time.Now()
	default:
		l.heard = append(l.heard[max(0, len(l.heard)+1-maxHeard):], heardLeader{term: term, id: id, at: time.Now()})
	}
}

// stands records that this node asks for votes.
func (l *leaderTrace) stands(term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stood = max(l.stood, term)
}

// ended records that the process of a leader is known to have ended.
func (l *leaderTrace) ended(id, evidence string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := len(l.heard) - 1; i >= 0; i-- {
		if l.heard[i].id == id {
			l.heard[i].evidence = evidence
			return
		}
	}
}

// leads records that this node leads and accepts commands.
func (l *leaderTrace) leads(own string, term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.term == term {
		return // it has begun the term's work again
	}
	l.term, l.ready, l.before = term, time.Now(), slices.Clone(l.heard)
	l.before = slices.DeleteFunc(l.before, func(h heardLeader) bool { return h.term >= term })
	if last := l.last(); last == nil || last.term < term {
		l.heard = append(l.heard[max(0, len(l.heard)+1-maxHeard):], heardLeader{term: term, id: own, at: time.Now()})
	}
}

func (l *leaderTrace) changeSince(known uint64) LeaderChange {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := LeaderChange{Term: l.term, Ready: l.ready}
	if len(l.before) == 0 {
		return c
	}
	from := l.before[len(l.before)-1]
	if i := slices.IndexFunc(l.before, func(h heardLeader) bool { return h.term == known }); i >= 0 {
		from = l.before[i]
	}
	c.From, c.LastContact, c.HandedOver, c.Evidence = from.id, from.at, from.handedOver, from.evidence
	return c
}

// Presence is how a member's process appears to another node.
type Presence uint8

const (
	// Unreachable: its host does not answer.
	Unreachable Presence = iota
	// Gone: nothing listens at its address, or another process does.
	Gone
	// Unresponsive: its host accepts a connection, and its process does not answer.
	Unresponsive
	// Present: it answers.
	Present
)

// Probe connects to a member's Raft port and returns how its process appears, within twice
// watchDialTimeout.
func (n *Node) Probe(ctx context.Context, id string) Presence {
	if n.stream == nil {
		return Unreachable
	}
	at := n.addressesOfMember(id)
	dial, cancel := context.WithTimeout(ctx, watchDialTimeout)
	defer cancel()
	conn, err := n.stream.dialTCP(dial, plainAddress(at.recorded))
	if errors.Is(err, syscall.ECONNREFUSED) {
		return Gone
	}
	if err != nil {
		return Unreachable
	}
	_ = conn.Close()
	watch, _, err := n.dialWatch(ctx, at)
	switch {
	case err == nil:
		_ = watch.Close()
		return Present
	case errors.Is(err, ErrWrongMember), errors.Is(err, syscall.ECONNREFUSED):
		return Gone
	}
	return Unresponsive
}
