package raftnode

import (
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// leaderView is the current leader as this node knows it, with a channel that closes on each
// change.
type leaderView struct {
	mu       sync.Mutex
	id, addr string
	changed  chan struct{}
}

func newLeaderView() *leaderView { return &leaderView{changed: make(chan struct{})} }

func (v *leaderView) set(id, addr string) (changed bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.id == id && v.addr == addr {
		return false
	}
	v.id, v.addr = id, addr
	v.notify()
	return true
}

// signal wakes the watchers without a new leader: this node, which leads, has become ready.
func (v *leaderView) signal() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.notify()
}

// notify wakes the watchers. The caller holds mu.
func (v *leaderView) notify() {
	close(v.changed)
	v.changed = make(chan struct{})
}

func (v *leaderView) get() (id, addr string, changed <-chan struct{}) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.id, v.addr, v.changed
}

// followLeader keeps the view current.
func (n *Node) followLeader() {
	signals := make(chan raft.Observation, 1) // one waiting signal is enough: the loop reads the current state
	observer := raft.NewObserver(signals, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.LeaderObservation, raft.RaftState:
			return true
		}
		return false
	})
	n.raft.RegisterObserver(observer)
	defer n.raft.DeregisterObserver(observer)
	tick := time.NewTicker(n.cfg.Profile.Election)
	defer tick.Stop()
	var stranded strandedCandidate
	for {
		addr, id := n.raft.LeaderWithID()
		if string(id) == n.cfg.ID && n.raft.State() != raft.Leader {
			// Raft clears the leader a moment after this node has stepped down, without an
			// observation.
			addr, id = "", ""
		}
		if n.view.set(string(id), string(addr)) {
			if id != "" {
				n.leaderChanges.Add(1)
			}
			n.log.Info("leader changed", "leader", string(id), "address", string(addr), "term", n.raft.CurrentTerm())
		}
		if n.raft.State() == raft.Shutdown && n.ctx.Err() == nil {
			n.cfg.Fatal(fmt.Errorf("%w: %s is no longer an active member; restart it", ErrRaftEnded, n.cfg.ID))
		}
		select {
		case <-signals:
		case <-tick.C:
			if stranded.check(n.raft.State(), string(id), n.cfg.ID) {
				n.restartCandidacy(string(id))
			}
		case <-n.ctx.Done():
			return
		}
	}
}

// Leader returns the id and the Raft address of the leader, both empty while none is known.
func (n *Node) Leader() (id, addr string) {
	id, addr, _ = n.view.get()
	return id, addr
}

// LeaderID returns the id of the leader, empty while none is known.
func (n *Node) LeaderID() string {
	id, _ := n.Leader()
	return id
}

// IsLeader reports whether this node leads, as far as it knows: see VerifyLeader for certainty.
func (n *Node) IsLeader() bool { return n.raft.State() == raft.Leader }

// Watch returns a channel that closes when the leader next changes, or becomes ready on this node.
// Take it before asking for the leader.
func (n *Node) Watch() <-chan struct{} {
	_, _, changed := n.view.get()
	return changed
}
