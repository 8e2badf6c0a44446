package virtual

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestStrandedCandidate: a master that restarts behind the others and at once stands for election
// remains a candidate despite the leader's heartbeats. It must still vote for others when that
// leader freezes (found by TestQuorums, seed 78).
func TestStrandedCandidate(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(config{size: 3, seed: 1})
		l := startLoad(c)
		for i := range shortFaults / 2 {
			c.ledger.round(i, "stranded candidate")
			strandedCandidate(t, c)
		}
		c.settle(l)
		l.stop()
		c.close()
		for _, v := range c.ledger.violations {
			t.Error(v.text)
		}
	})
}

func strandedCandidate(t *testing.T, c *cluster) {
	leader := c.awaitLeader(settleLimit)
	if leader == nil {
		t.Fatal("no leader")
	}
	var behind *master
	for _, m := range c.all() {
		if m != leader {
			behind = m
		}
	}
	behind.crash()
	handOver(&round{c: c, leader: leader}) // so that it restarts one term behind
	if leader = c.awaitLeader(settleLimit); leader == nil {
		t.Fatal("no leader of two")
	}
	time.Sleep(2 * time.Second) // virtual: raft contacts a follower that refused connections only after a while
	behind.start()
	callElection(behind)
	time.Sleep(c.random.upTo(150 * time.Millisecond))
	leader.freeze()
	if !c.replaced(leader, leaderLimit) {
		c.ledger.violate("no progress", "no new leader within %s", leaderLimit)
	}
	c.repair()
}
