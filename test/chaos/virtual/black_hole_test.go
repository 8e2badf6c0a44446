package virtual

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/hashicorp/raft"
)

// mtu is the size of the largest entry that passes a black hole.
const mtu = 9000

// swallows reports whether an append is lost in an MTU black hole.
func (n *network) swallows(from, to string, entries []*raft.Log) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return (slices.Contains(n.blackHoles, from) || slices.Contains(n.blackHoles, to)) &&
		slices.ContainsFunc(entries, func(e *raft.Log) bool { return len(e.Data) > mtu })
}

func (c *cluster) dropLargePackets(at ...*master) {
	for _, m := range at {
		c.net.change(func() { c.net.blackHoles = append(c.net.blackHoles, m.id) })
	}
}

// proposeLarge submits a command that does not pass a black hole.
func (m *master) proposeLarge() error {
	_, _, err := m.running().node.Propose(context.Background(),
		fsm.Encode(&fsm.StageRestore{ID: "large", Data: make([]byte, mtu)}, ""))
	return err
}

// inQuorums runs a test with three and with five masters.
func inQuorums(t *testing.T, test func(t *testing.T, c *cluster, leader *master, followers []*master)) {
	t.Parallel()
	for _, size := range []int{3, 5} {
		t.Run(fmt.Sprint(size, " masters"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(config{size: size, seed: 1})
				defer c.close()
				leader := c.awaitLeader(settleLimit)
				time.Sleep(time.Second)
				followers := slices.DeleteFunc(slices.Clone(c.all()), func(m *master) bool { return m == leader })
				test(t, c, leader, followers)
				c.repair()
				time.Sleep(settleLimit)
				if err := leader.proposeLarge(); err != nil || leader.running().node.Stats().NoProgress != "" {
					t.Errorf("after the repair: %v, %+v", err, leader.running().node.Stats())
				}
				for _, v := range c.ledger.violations {
					t.Error(v.text)
				}
			})
		})
	}
}

// electionsUnderLoad submits large commands for a time, and returns the number of new terms.
func electionsUnderLoad(m *master, d time.Duration) uint64 {
	before := m.running().node.Term()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		_ = m.proposeLarge() // fails during some faults
	}
	return m.running().node.Term() - before
}

func TestLeaderBehindABlackHoleIsReplaced(t *testing.T) {
	inQuorums(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		c.dropLargePackets(leader)
		began := time.Now()
		if err := followers[0].proposeLarge(); err != nil || c.leader() == leader {
			t.Errorf("the leader was not replaced: %v", err)
		}
		t.Logf("committed after %s", time.Since(began))
		if n := electionsUnderLoad(followers[0], 20*time.Second); n > 0 {
			t.Errorf("%d elections because of a follower's black hole", n)
		}
	})
}

func TestRecurringBlackHoleReplacesTheLeaderAgain(t *testing.T) {
	inQuorums(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		for round := range 2 {
			c.dropLargePackets(leader)
			if err := followers[0].proposeLarge(); err != nil || c.leader() == leader {
				t.Fatalf("round %d: the leader was not replaced: %v", round, err)
			}
			c.repair()
			time.Sleep(15 * time.Second)
			if err := c.leader().running().node.TransferLeadershipTo(t.Context(), leader.id); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
	})
}

func TestReplicationResumesWhenABlackHoleEnds(t *testing.T) {
	inQuorums(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		c.dropLargePackets(followers[0])
		electionsUnderLoad(leader, 40*time.Second)
		c.net.change(func() { c.net.blackHoles = nil })
		for _, m := range followers[1:][:len(followers)/2] {
			m.crash()
		}
		began := time.Now()
		// The append that is under way may still have to time out.
		if err := leader.proposeLarge(); err != nil || time.Since(began) > 3*time.Second {
			t.Errorf("committed after %s: %v", time.Since(began), err)
		}
	})
}

func TestStalledLeaderStaysIfTheOthersCannotElect(t *testing.T) {
	inQuorums(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		for _, m := range followers[:len(followers)/2] {
			m.crash()
		}
		c.dropLargePackets(leader)
		n := electionsUnderLoad(leader, 20*time.Second)
		if s := leader.running().node.Stats(); n > 0 || !strings.Contains(s.NoProgress, "MTU") {
			t.Errorf("%d elections; %+v", n, s)
		}
	})
}

func TestBlackHolesEverywhereCauseNoElectionStorm(t *testing.T) {
	inQuorums(t, func(t *testing.T, c *cluster, leader *master, _ []*master) {
		c.dropLargePackets(c.all()...)
		electionsUnderLoad(leader, 45*time.Second)
		c.ledger.mu.Lock()
		defer c.ledger.mu.Unlock()
		if n := len(c.ledger.leaders) - 1; n > len(c.all()) {
			t.Errorf("%d leaders within a minute", n)
		}
	})
}

func TestOverloadedFollowersCauseNoElection(t *testing.T) {
	inQuorums(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		c.net.change(func() { c.net.slowest = 80 * time.Millisecond })
		for _, m := range followers {
			m.running().files.setSlowest(6 * time.Second)
		}
		if n := electionsUnderLoad(leader, time.Minute); n > 0 {
			t.Errorf("%d elections", n)
		}
	})
}
