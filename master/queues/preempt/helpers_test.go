package preempt

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/master/apps/activity"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
)

// world is a state machine with the default queue configuration, the real scheduler, and the worker "w",
// whose 8 cores the application giver holds with one executor each. Time is virtual.
type world struct {
	*fsmtest.Machine
	t       *testing.T
	giver   *fsm.App
	endTerm func()

	mu       sync.Mutex
	activity *activity.Observer
	shows    func(e *fsm.Executor) *clusterpb.ExecutorActivity // what the worker reports
	jobs     func() (bool, error)                              // what drivers respond
	failing  bool                                              // nothing can be committed
	counted  map[Action]int
	servers  map[string]bool // whether the worker reports each as idle
	commits  int
	loss     clusterpb.ExecutorLoss // what the worker reports; by default that of executors that cannot tell
	silent   bool                   // the worker sends no measurements
	loans    *LoanRecorder
	borrowed map[fsm.ExecutorKey]int64 // what the worker reports, in bytes
}

var defaults = settingsOf(fsm.New(fsm.Config{}).State())

func inWorld(t *testing.T, f func(w *world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{Machine: fsmtest.New(t), t: t, endTerm: func() {}, shows: busy, jobs: noJobs,
			counted: map[Action]int{}}
		w.Worker("w")
		w.configure(func(*fsm.QueueConfig) {})
		w.giver = w.submit("ana")
		w.failOver()
		defer func() { w.endTerm() }()
		w.pass(time.Second)
		f(w)
		if err := w.State().Invariants(); err != nil {
			t.Error(err)
		}
	})
}

func busy(*fsm.Executor) *clusterpb.ExecutorActivity {
	return &clusterpb.ExecutorActivity{Busy: true, Used: true}
}

func idle(*fsm.Executor) *clusterpb.ExecutorActivity {
	return &clusterpb.ExecutorActivity{Used: true, IdleMs: time.Hour.Milliseconds()}
}

func noJobs() (bool, error)      { return false, nil }
func runningJob() (bool, error)  { return true, nil }
func unreachable() (bool, error) { return false, errors.New("no web UI") }

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) configure(change func(*fsm.QueueConfig)) {
	c := fsm.DefaultQueueConfig()
	change(&c)
	w.Do(&fsm.ConfigureQueues{Config: c}, nil)
}

// submit registers an application of a user, which requests all cores.
func (w *world) submit(user string) *fsm.App {
	r := w.AppRequest(1000 + w.State().AppCount())
	r.App.User = user
	var done fsm.AppRegistered
	w.Do(r, &done)
	a, _ := w.State().App(done.AppID)
	return a
}

// failOver ends the term, if there is one, and begins another with nothing in memory.
func (w *world) failOver() {
	w.endTerm()
	w.activity = activity.New(activity.Deps{Log: fsmtest.Logger(), State: w.State,
		Load: func(context.Context, *fsm.App) (load scheduler.Load, err error) {
			var running bool
			if w.locked(func() { running, err = w.jobs() }); running {
				load.Tasks = 1
			}
			return load, err
		}})
	deps := Deps{Log: fsmtest.Logger(), Replica: &fsmtest.Replica{OnState: w.State,
		OnPropose: func(_ context.Context, c fsm.Command, result any) (err error) {
			w.locked(func() {
				if err = errors.New("no quorum"); !w.failing {
					err = w.Try(c, result)
					w.commits++
				}
			})
			return err
		}}, Activity: w.activity, Reschedule: func() {},
		Plan: func(s *fsm.State, at int64, since func(string) int64) []fsm.Claim {
			return scheduler.Preempt(s, scheduler.Settings{}, scheduler.PreemptInput{At: at, Since: since,
				Exclude: scheduler.Obstructed(s, at)})
		},
		ServersToStop: func(s *fsm.State, at int64) []*fsm.Driver {
			return scheduler.ServersToStop(s, scheduler.Settings{}, scheduler.PreemptInput{At: at})
		},
		BlockedByStranded: func(s *fsm.State, at int64) []*fsm.App {
			return scheduler.BlockedByStranded(s, scheduler.Settings{}, scheduler.PreemptInput{At: at})
		},
		Responds: func(w *fsm.Worker) bool { return w.Health().SuspectedSince == 0 },
		Count:    func(a Action, _ fsm.PreemptReason) { w.locked(func() { w.counted[a]++ }) },
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	var parts sync.WaitGroup
	parts.Go(func() { deps.Activity.Run(ctx) })
	parts.Go(func() { NewController(deps).Run(ctx) })
	parts.Go(func() { NewIdleDetector(deps).Run(ctx) })
	parts.Go(func() { NewServerWatcher(deps).Run(ctx) })
	parts.Go(func() { RunWaivers(ctx, deps) })
	parts.Go(func() { RunLossRecorder(ctx, deps) })
	parts.Go(func() { RunUnblocker(ctx, deps) })
	w.loans = NewLoanRecorder(deps)
	parts.Go(func() { w.loans.Run(ctx) })
	w.endTerm = func() {
		cancel()
		parts.Wait()
	}
}

// pass lets virtual time pass, in which executors are placed and start, and the worker sends reports.
func (w *world) pass(d time.Duration) {
	const step = 250 * time.Millisecond
	for ; d > 0; d -= step {
		plan := scheduler.Plan(w.State(), scheduler.Settings{}, scheduler.Input{At: time.Now().UnixMilli()}).Plan
		w.Do(&plan, nil)
		usage := &clusterpb.WorkerUsage{}
		for e := range w.State().ExecutorsOn("w") {
			if e.State == fsm.ExecutorLaunching {
				w.Report(&fsm.App{ID: e.AppID}, e.ID, fsm.ExecutorRunning)
			}
			usage.Executors = append(usage.Executors,
				&clusterpb.ExecutorUsage{AppId: e.AppID, ExecutorId: int32(e.ID), Activity: w.shows(e),
					Loss: w.loss, Usage: &clusterpb.ProcessUsage{BorrowedBytes: w.borrowed[e.Key()]}})
		}
		for id, idle := range w.servers {
			usage.Drivers = append(usage.Drivers,
				&clusterpb.DriverUsage{RunId: id, Activity: &clusterpb.ServerActivity{Idle: idle}})
		}
		if !w.silent {
			w.activity.Put("w", usage)
			w.loans.Put("w", usage)
		}
		time.Sleep(step) // virtual
		synctest.Wait()
	}
}

// exit reports the exit of all preempted executors.
func (w *world) exit() {
	for e := range w.State().ExecutorsOn("w") {
		if e.Preempting() {
			w.Report(&fsm.App{ID: e.AppID}, e.ID, fsm.ExecutorExited, 143)
		}
	}
}

func (w *world) current(a *fsm.App) *fsm.App {
	a, _ = w.State().App(a.ID)
	return a
}

// expect compares the numbers of an application's executors.
func (w *world) expect(when string, a *fsm.App, running, decommissioned, beingKilled int) {
	w.t.Helper()
	var got [3]int
	for e := range w.State().Executors(a) {
		switch {
		case e.Stopping():
			got[2]++
		case e.Preempting():
			got[1]++
		case !e.State.Finished():
			got[0]++
		}
	}
	if want := [3]int{running, decommissioned, beingKilled}; got != want {
		w.t.Fatalf("%s: executors of %s that are running, decommissioned and being killed: %v, want %v", when,
			a.User, got, want)
	}
}

func (w *world) expectActivity(when string, want fsm.Activity) {
	w.t.Helper()
	if got := w.current(w.giver).Activity; got != want {
		w.t.Fatalf("%s: activity %d, want %d", when, got, want)
	}
}

func (w *world) expectCounts(want map[Action]int) {
	w.t.Helper()
	w.locked(func() {
		if fmt.Sprint(w.counted) != fmt.Sprint(want) {
			w.t.Errorf("counted %v, want %v", w.counted, want)
		}
	})
}

func (w *world) reservations() []fsm.Reservation {
	worker, _ := w.State().Worker("w")
	return slices.Clone(worker.Reservations)
}
