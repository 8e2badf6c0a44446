package raftnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/hashicorp/raft"
)

// TransferLeadership hands leadership to the most up-to-date follower that accepts it. It returns
// nil once this node has stepped down.
func (n *Node) TransferLeadership(ctx context.Context) error {
	term, successors := n.Term(), n.respondingVoters()
	if len(successors) == 0 {
		successors = slices.DeleteFunc(n.voters(), func(s Server) bool { return s.ID == n.cfg.ID })
	}
	if len(successors) == 0 {
		return n.change(ctx, "hand leadership over", n.raft.LeadershipTransfer) // for raft's error
	}
	matched := func(s Server) uint64 { return n.trans.followers.get(raft.ServerID(s.ID), term).matched }
	slices.SortStableFunc(successors, func(a, b Server) int { return cmp.Compare(matched(b), matched(a)) })
	var err error
	for _, s := range successors {
		if err = n.TransferLeadershipTo(ctx, s.ID); err == nil || ctx.Err() != nil || !n.replicatesTo(s.ID, term) {
			break
		}
	}
	return err
}

// TransferLeadershipTo hands leadership to the given member.
func (n *Node) TransferLeadershipTo(ctx context.Context, id string) error {
	servers, term := n.Servers(), n.Term()
	i := slices.IndexFunc(servers, func(s Server) bool { return s.ID == id })
	if i < 0 {
		return fmt.Errorf("hand leadership to %s: it is not a member", id)
	}
	if err := n.awaitSuccessor(ctx, id, term); err != nil {
		return fmt.Errorf("hand leadership to %s: %w", id, err)
	}
	return n.change(ctx, "hand leadership to "+id, func() raft.Future {
		err := n.raft.LeadershipTransferToServer(raft.ServerID(id), recordedAddress(id, servers[i].Addr)).Error()
		if err != nil {
			n.trans.followers.update(raft.ServerID(id), term, func(f *follower) { f.releases = transferReleases })
			delay.For(n.ctx, holdCheck) // raft responds before it accepts the next request
		}
		return answered{err}
	})
}

// awaitSuccessor waits up to an election timeout for replication to a member to work. Unlike during
// a transfer, raft accepts commands meanwhile.
func (n *Node) awaitSuccessor(ctx context.Context, id string, term uint64) error {
	for began := time.Now(); n.replicatesTo(id, term); {
		switch f := n.trans.followers.get(raft.ServerID(id), term); {
		case !f.down && !f.losesEntries:
			return nil
		case time.Since(began) >= n.cfg.Profile.Election:
			return errors.New("log entries do not reach it")
		case !delay.For(ctx, holdCheck):
			return context.Cause(ctx)
		}
	}
	return nil // raft reports that this node does not lead
}

// unfit returns why this node leaves the leadership to others, apart from its disk, or nil.
func (t *transport) unfit() error {
	if t.resigned.abstains() {
		return errResigned
	}
	if n := t.node.Load(); n != nil && n.cfg.Unfit != nil {
		return n.cfg.Unfit()
	}
	return nil
}

// leadershipRefusal returns why this node rejects transfers and defers its elections, or nil.
func (t *transport) leadershipRefusal() error { return cmp.Or(t.space.Probe(), t.unfit()) }
