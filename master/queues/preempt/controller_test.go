package preempt

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// claimWait is longer than a claimant waits for busy executors.
var claimWait = time.Duration(fsm.DefaultPreemption().AfterMS)*time.Millisecond + time.Second

// contest has a second user claim half of the worker.
func (w *world) contest() *fsm.App {
	w.t.Helper()
	claimant := w.submit("ben")
	w.pass(claimWait)
	w.expect("after the claim", w.giver, 4, 4, 0)
	return claimant
}

func TestBusyExecutorsAreDecommissionedAndThenKilled(t *testing.T) {
	inWorld(t, func(w *world) {
		claimant := w.submit("ben")
		w.pass(claimWait - 2*time.Second)
		w.expect("before the claim is due", w.giver, 8, 0, 0)
		w.pass(defaults.grace)
		w.expect("within the grace period", w.giver, 4, 4, 0)
		w.pass(3 * time.Second)
		w.expect("after the grace period", w.giver, 4, 0, 4)
		w.expect("before the exit", claimant, 0, 0, 0)
		w.exit()
		w.pass(10 * time.Minute)
		w.expect("with steady demand", w.giver, 4, 0, 0)
		w.expect("with steady demand", claimant, 4, 0, 0)
		w.expectCounts(map[Action]int{Preempted: 4, Killed: 4})
		if failures := w.current(w.giver).Failures; failures != 0 {
			t.Errorf("%d failures were counted", failures)
		}
	})
}

func TestFailoversNeitherRepeatNorPostponePreemption(t *testing.T) {
	inWorld(t, func(w *world) {
		claimant := w.contest()
		for range defaults.grace/claimWait + 1 {
			w.failOver()
			w.pass(claimWait)
		}
		w.expect("after the grace period", w.giver, 4, 0, 4)
		w.failOver()
		w.exit()
		w.pass(time.Second)
		w.expect("after the exit", claimant, 4, 0, 0)
		w.expectCounts(map[Action]int{Preempted: 4, Killed: 4})
	})
}

func TestNewLeaderTellsTheDriverBeforeItKills(t *testing.T) {
	inWorld(t, func(w *world) {
		w.contest()
		w.endTerm()
		w.pass(2 * defaults.grace)
		w.failOver()
		w.pass(takeoverGrace - time.Second)
		w.expect("at the start of the term", w.giver, 4, 4, 0)
		w.pass(2 * time.Second)
		w.expect("later", w.giver, 4, 0, 4)
	})
}

func TestStepsAreRepeatedUntilTheyAreCommitted(t *testing.T) {
	inWorld(t, func(w *world) {
		w.submit("ben")
		for _, want := range [][2]int{{4, 0}, {0, 4}} {
			w.locked(func() { w.failing = true })
			w.pass(2 * defaults.grace)
			w.locked(func() { w.failing = false })
			w.pass(time.Second)
			w.expect("with a quorum", w.giver, 4, want[0], want[1])
		}
		w.expectCounts(map[Action]int{Preempted: 4, Killed: 4})
	})
}

func TestUnconfirmedKillFreesTheCapacity(t *testing.T) {
	inWorld(t, func(w *world) {
		claimant := w.contest()
		w.pass(defaults.grace + killTimeout + 2*time.Second)
		w.expect("after the timeout", claimant, 4, 0, 0)
		for e := range w.State().Executors(w.giver) {
			if e.State.Finished() && !e.MayStillRun {
				t.Errorf("executor %d counts as stopped, so its tasks could run twice at once", e.ID)
			}
		}
	})
}

func TestSilentWorkerIsLeftToFailureDetection(t *testing.T) {
	inWorld(t, func(w *world) {
		w.contest()
		w.pass(defaults.grace)
		worker, _ := w.State().Worker("w")
		w.Do(&fsm.SuspectWorker{ID: "w", Incarnation: worker.Incarnation, Since: 1, At: 1}, nil)
		w.pass(10 * killTimeout)
		w.expect("while it is silent", w.giver, 4, 0, 4)
		if left := w.reservations(); len(left) > 0 {
			t.Errorf("the claimant still waits for the silent worker: %+v", left)
		}
		w.Do(&fsm.SuspectWorker{ID: "w", Incarnation: worker.Incarnation, At: 2}, nil)
		w.pass(killTimeout / 2)
		for e := range w.State().Executors(w.giver) {
			if e.State.Finished() {
				t.Errorf("executor %d is %s while the kill is on its way", e.ID, e.State)
			}
		}
	})
}

func TestSparedExecutorsAreKilledForAReason(t *testing.T) {
	for name, c := range map[string]struct {
		change                  func(w *world)
		running, decommissioned int
	}{
		"another claimant":  {change: func(w *world) { w.submit("cy") }, running: 4},
		"hold":              {change: func(w *world) { w.Do(&fsm.HoldWork{ID: w.giver.ID}, nil) }, decommissioned: 4},
		"busy for too long": {change: func(w *world) { w.pass(maxSparing - time.Minute) }, running: 4},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.Finish(w.contest(), fsm.AppFinished)
				w.pass(time.Minute - time.Second)
				w.expect("without a claimant", w.giver, 4, 4, 0)
				c.change(w)
				w.pass(claimWait)
				w.expect("after the change", w.giver, c.running, c.decommissioned, 4)
			})
		})
	}
}

func TestReservationsAreReleased(t *testing.T) {
	for name, change := range map[string]func(w *world, claimant *fsm.App){
		"claimant finished": func(w *world, a *fsm.App) { w.Finish(a, fsm.AppFinished) },
		"claimant held":     func(w *world, a *fsm.App) { w.Do(&fsm.HoldWork{ID: a.ID}, nil) },
		"queues disabled":   func(w *world, _ *fsm.App) { w.Do(&fsm.ConfigureQueues{Disable: true}, nil) },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				change(w, w.contest())
				w.pass(time.Second)
				if left := w.reservations(); len(left) > 0 {
					t.Errorf("still reserved: %+v", left)
				}
				w.failOver()
				w.pass(10 * defaults.grace)
				w.expect("after the grace period", w.giver, 4, 4, 0)
				w.shows = func(e *fsm.Executor) *clusterpb.ExecutorActivity {
					return &clusterpb.ExecutorActivity{Used: true, Busy: !e.Preempting()}
				}
				w.pass(time.Second)
				w.expect("after their tasks", w.giver, 4, 0, 4) // a driver cannot undo decommissioning
				w.exit()
				w.pass(time.Second)
				w.expect("after the exit", w.giver, 8, 0, 0)
			})
		})
	}
}

func TestRoundsAgainstABusyApplicationAreBounded(t *testing.T) {
	inWorld(t, func(w *world) {
		for range 2 * fsm.DefaultPreemption().MaxRounds {
			claimant := w.submit("ben")
			w.pass(claimWait)
			w.exit()
			w.pass(time.Minute)
			w.Finish(claimant, fsm.AppFinished)
			w.failOver()
			w.pass(time.Second)
		}
		if got, want := len(w.current(w.giver).Preempted), fsm.DefaultPreemption().MaxRounds; got != want {
			t.Errorf("%d rounds, want %d", got, want)
		}
	})
}

func TestModesAndQueuesThatPreemptNothing(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*fsm.QueueConfig)
		counts map[Action]int
	}{
		"observe": {func(c *fsm.QueueConfig) { c.Preemption.Mode = fsm.PreemptionObserve },
			map[Action]int{Observed: 4}},
		"none": {change: func(c *fsm.QueueConfig) { c.Preemption.Mode = fsm.PreemptionNone }},
		"not preemptible": {change: func(c *fsm.QueueConfig) {
			c.Queues[0].Preemptible, c.Queues[0].Max = false, fsm.Quota{Percent: 100}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.configure(c.change)
				w.submit("ben")
				w.pass(time.Minute)
				w.expect("after a minute", w.giver, 8, 0, 0)
				w.expectCounts(c.counts)
				if left := w.reservations(); len(left) > 0 && c.counts != nil {
					t.Errorf("reserved: %+v", left)
				}
			})
		})
	}
}

func TestHoldReleasesExecutorsInEveryMode(t *testing.T) {
	for _, mode := range []fsm.PreemptionMode{fsm.PreemptionEnforce, fsm.PreemptionObserve, fsm.PreemptionNone} {
		t.Run(mode.String(), func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.configure(func(c *fsm.QueueConfig) { c.Preemption.Mode = mode })
				w.pass(reportLag) // until the executors have been measured
				w.Do(&fsm.HoldWork{ID: w.giver.ID}, nil)
				w.pass(time.Second)
				w.expect("held", w.giver, 0, 8, 0)
				w.exit()
				w.pass(time.Minute)
				w.expect("held", w.giver, 0, 0, 0)
				w.Do(&fsm.HoldWork{ID: w.giver.ID, Resume: true}, nil)
				w.pass(time.Second)
				w.expect("resumed", w.giver, 8, 0, 0)
			})
		})
	}
}

func TestIdleExecutorsGetAGracePeriodOnlyToMigrate(t *testing.T) {
	for name, c := range map[string]struct {
		used                   bool
		decommissioned, killed int
	}{"with data": {true, 2, 0}, "never used": {false, 0, 2}} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.shows = func(e *fsm.Executor) *clusterpb.ExecutorActivity {
					a := idle(e)
					a.Used = c.used
					return a
				}
				w.pass(2 * time.Second)
				r := w.AppRequest(1)
				r.App.User, r.App.MaxCores = "ben", 2
				w.Do(r, nil)
				w.pass(time.Second)
				w.expect("at once", w.giver, 6, c.decommissioned, c.killed)
			})
		})
	}
}
