package preempt

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/apps/activity"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// loseExecutors removes all executors of the application giver.
func (w *world) loseExecutors() {
	for e := range w.State().Executors(w.giver) {
		if !e.State.Finished() {
			w.Report(w.giver, e.ID, fsm.ExecutorLost)
		}
	}
}

func TestIdleApplicationResumesWithItsNextJob(t *testing.T) {
	inWorld(t, func(w *world) {
		w.shows = idle
		w.pass(2 * time.Second)
		w.expectActivity("without tasks and jobs", fsm.AppIdle)
		w.loseExecutors()
		w.failOver()
		w.pass(time.Minute)
		w.expect("while idle", w.giver, 0, 0, 0)
		w.locked(func() { w.jobs = runningJob })
		w.pass(2 * time.Second)
		w.expectActivity("with a job", fsm.AppActive)
		w.expect("with a job", w.giver, 8, 0, 0)
	})
}

func TestIdleApplicationResumesWithItsNextTask(t *testing.T) {
	inWorld(t, func(w *world) {
		w.shows = idle
		w.pass(2 * time.Second)
		w.shows = busy
		w.pass(time.Second)
		w.expectActivity("with a task", fsm.AppActive)
	})
}

func TestApplicationsThatAreNotIdle(t *testing.T) {
	except := func(a *clusterpb.ExecutorActivity) func(*fsm.Executor) *clusterpb.ExecutorActivity {
		return func(e *fsm.Executor) *clusterpb.ExecutorActivity {
			if e.ID == 3 {
				return a
			}
			return idle(e)
		}
	}
	for name, change := range map[string]func(w *world){
		"one executor is busy":       func(w *world) { w.shows = except(busy(nil)) },
		"one executor shows nothing": func(w *world) { w.shows = except(nil) },
		"one task was recent":        func(w *world) { w.shows = except(&clusterpb.ExecutorActivity{IdleMs: 1000}) },
		"the driver has a job":       func(w *world) { w.shows, w.jobs = idle, runningJob },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.locked(func() { change(w) })
				w.pass(3 * defaults.idleAfter)
				w.expectActivity("later", fsm.AppActive)
			})
		})
	}
}

func TestUnobservableApplicationIsEntitledToOneExecutor(t *testing.T) {
	inWorld(t, func(w *world) {
		w.shows = idle
		w.pass(2 * time.Second)
		w.loseExecutors()
		w.locked(func() { w.jobs = unreachable })
		w.pass(askIntervalWithExecutors + 4*askInterval)
		w.expectActivity("without responses", fsm.AppIdleUnobserved)
		w.expect("without responses", w.giver, 1, 0, 0)
	})
}

func TestDisablingQueuesEndsIdleness(t *testing.T) {
	inWorld(t, func(w *world) {
		for range 2 {
			w.configure(func(*fsm.QueueConfig) {})
			w.shows = idle
			w.pass(2 * time.Second)
			w.expectActivity("with queues", fsm.AppIdle)
			w.Do(&fsm.ConfigureQueues{Disable: true}, nil)
			w.pass(2 * time.Second)
			w.expectActivity("without queues", fsm.AppActive)
		}
	})
}

func TestWaitForATurnDoubles(t *testing.T) {
	inWorld(t, func(w *world) {
		starved := *w.current(w.giver)
		starved.Activity, starved.Cores = fsm.AppIdleUnobserved, 0
		var app tracked
		for _, want := range []time.Duration{1, 2, 4} {
			began := time.Now()
			for !app.hasTurn(&starved, activity.Summary{}, defaults) {
				time.Sleep(time.Second) // virtual
			}
			if got := time.Since(began); got != want*defaults.idleAfter {
				t.Errorf("waited %v, want %v", got, want*defaults.idleAfter)
			}
			app.hasTurn(&starved, activity.Summary{Executors: 1}, defaults)
		}
	})
}
