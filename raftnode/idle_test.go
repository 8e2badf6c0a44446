package raftnode

import (
	"testing"
	"time"
)

func TestIdleLeaderRepeatsFewAppends(t *testing.T) {
	withThree(t, func(t *testing.T, m *movingSim) {
		const idle = 10 * time.Second
		leader := m.node("m1")
		term := leader.Term()
		before := leader.trans.confirmed.next()
		time.Sleep(idle)
		requests := int(leader.trans.confirmed.next() - before)
		// raft sends a heartbeat every 0.15 heartbeat timeouts on average.
		heartbeats := int(idle / (leader.cfg.Profile.Heartbeat * 15 / 100))
		if most := 2 * (heartbeats + int(idle/repeatIdleEvery)) * 11 / 10; requests > most {
			t.Errorf("%d requests to two followers in %s, want at most %d", requests, idle, most)
		}
		if !leader.IsLeader() || leader.Term() != term {
			t.Errorf("the leader of term %d was replaced", term)
		}
	})
}

func TestFollowersLearnOfACommitAfterAnIdlePeriod(t *testing.T) {
	withThree(t, func(t *testing.T, m *movingSim) {
		leader := m.node("m1")
		for range 20 {
			time.Sleep(repeatIdleEvery / 3)
			_, index, err := leader.ApplyLocal(t.Context(), []byte("change"))
			if err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			if err := m.node("m2").WaitApplied(t.Context(), index); err != nil {
				t.Fatal(err)
			}
			if took, most := time.Since(began), 2*leader.cfg.Profile.Commit; took > most {
				t.Errorf("a follower applied a commit after %s, want at most %s", took, most)
			}
		}
	})
}

func TestIdleLeaderWithoutFollowersStepsDown(t *testing.T) {
	withThree(t, func(t *testing.T, m *movingSim) {
		leader := m.node("m1")
		m.kill("m2")
		m.kill("m3")
		time.Sleep(leader.cfg.Profile.Lease * 5 / 4)
		if leader.IsLeader() {
			t.Error("the leader has renewed its lease without followers")
		}
	})
}
