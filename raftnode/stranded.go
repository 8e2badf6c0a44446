package raftnode

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
)

// strandedTimeouts is the number of election timeouts for which a candidate may have a leader
// before it counts as stranded. A candidacy that a leadership transfer starts is not ended by a
// leader's heartbeats, and lasts at most two.
const strandedTimeouts = 3

// strandedCandidate detects a candidate that cannot become a follower, because raft keeps an old
// leader for it.
//
// A node that was told to become a candidate at once (by a leadership transfer or callElection) is
// not stopped by the heartbeats of another node that won the same term, and raft records their
// sender as its leader nevertheless. If that leader falls silent before the candidacy has ended,
// raft never clears it, since only followers do: the candidate refuses every request for its vote,
// because it "has a leader", and if it lacks entries, no node can be elected without that leader
// (found in virtual time, test/chaos/virtual, seed 78).
type strandedCandidate struct {
	leader string
	checks int
}

// check is called once in an election timeout, and reports whether this node is a stranded
// candidate.
func (s *strandedCandidate) check(state raft.RaftState, leader, self string) bool {
	if state != raft.Candidate || leader == "" || leader == self {
		*s = strandedCandidate{}
		return false
	}
	if leader != s.leader {
		*s = strandedCandidate{leader: leader}
	}
	s.checks++
	if s.checks < strandedTimeouts {
		return false
	}
	*s = strandedCandidate{}
	return true
}

// restartCandidacy makes raft clear the leader, by the only message that does.
func (n *Node) restartCandidacy(leader string) {
	n.log.Warn("stranded candidate, election restarted", "leader", leader)
	ctx, cancel := context.WithTimeout(n.ctx, time.Second)
	defer cancel()
	if err := n.trans.requestTimeoutNow(ctx); err != nil {
		n.log.Debug("election not restarted", "error", err)
	}
}
