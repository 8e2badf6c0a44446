package virtual

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// TestThawedLeaderReads: a leader that was frozen during the election of another must not answer a
// linearizable read. Answers to its earlier heartbeats may have waited for it, and raft's
// VerifyLeader counts those for later reads (found by TestQuorums, seed 123).
func TestThawedLeaderReads(t *testing.T) {
	t.Parallel()
	rounds := int(number(t, "FIRESTEEL_FAULTS", 100))
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(config{size: 3, seed: 1})
		l := &load{c: c, apps: map[string]string{}, drives: map[string]string{}}
		l.ctx, l.cancel = context.WithCancel(context.Background())
		for range rounds {
			thawedLeader(t, c, l)
		}
		l.stop()
		c.close()
		for _, v := range c.ledger.violations {
			t.Error(v.text)
		}
		t.Logf("%d reads, %d terms", c.ledger.reads, len(c.ledger.leaders))
	})
}

func thawedLeader(t *testing.T, c *cluster, l *load) {
	leader := c.awaitLeader(settleLimit)
	if leader == nil {
		t.Fatal("no leader")
	}
	c.net.change(func() { c.net.slowest = 40 * time.Millisecond }) // so that heartbeats are always under way
	time.Sleep(100*time.Millisecond + c.random.upTo(100*time.Millisecond))
	leader.freeze()
	if !c.replaced(leader, leaderLimit) {
		t.Fatalf("no new leader within %s", leaderLimit)
	}
	frozen := leader.running()
	for acked := false; !acked; {
		acked, _ = l.commit(&fsm.SetCluster{ID: "c"}, nil)
	}
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
			defer cancel()
			frozen.awake()
			c.read(ctx, frozen)
		})
	}
	time.Sleep(time.Second)
	leader.thaw()
	c.net.heal()
	readers.Wait()
}
