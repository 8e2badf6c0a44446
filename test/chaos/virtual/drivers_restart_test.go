package virtual

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
)

// TestAgentRestartsLoseNothing: crashes and reloads of an agent, also across failovers, start no process
// again and count as no failure. Without the greeting of the supervisor they do.
func TestAgentRestartsLoseNothing(t *testing.T) {
	t.Parallel()
	x, settings := exact{steps: restartOften}, hasty
	settings.workerTimeout = time.Minute
	for seed := int64(1); seed <= 3; seed++ {
		if v := x.run(t, seed, "", settings); len(v) > 0 {
			t.Errorf("seed %d: %v", seed, v)
		}
	}
	if v := x.run(t, 1, noGreeting, settings); len(v) == 0 {
		t.Errorf("not caught: %s", noGreeting)
	}
}

func restartOften(f *fleet) {
	k := f.placed()
	time.Sleep(10 * time.Second) // a new leader marks no worker lost
	hasAgent := func(s *fsm.State) bool {
		w, ok := s.Worker(k.id)
		return ok && !w.Restarting() && w.Agent.Generation == k.latestAgent().info.GetGeneration()
	}
	for i := range 8 {
		gap := time.Duration(i) * time.Second
		if i%2 == 0 {
			k.reload(gap)
		} else {
			k.crashAgent(gap)
		}
		f.await("the next agent", hasAgent)
		time.Sleep(time.Second)
	}
	f.tasks.Go(func() { k.crashAgent(8 * time.Second) })
	f.await("it is restarting", func(s *fsm.State) bool { w, ok := s.Worker(k.id); return ok && w.Restarting() })
	leader := f.c.leader()
	leader.freeze()
	time.Sleep(9 * time.Second)
	leader.thaw()
	f.await("the agent after the failover", hasAgent)
	f.await("no failure", func(s *fsm.State) bool {
		w, _ := s.Worker(k.id)
		lost := s.History().Events(history.EventFilter{Kinds: []history.Kind{history.WorkerLost}})
		return len(lost) == 0 && w.Health().Flaps == 0
	})
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.started != 3 || len(f.alive) != 3 {
		f.c.ledger.violate("lost", "%d processes were started for 3 drivers, and %d run", f.started, len(f.alive))
	}
}
