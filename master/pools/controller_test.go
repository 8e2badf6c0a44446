package pools

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/scheduler"
)

// rig is a controller in virtual time, with a provider and a driver in memory.
type rig struct {
	*fsmtest.Machine
	t          *testing.T
	controller *Controller

	mu        sync.Mutex
	instances map[string]Status
	listErr   error
	load      scheduler.Load
	tasksIdle bool // what workers report of executors
	starts    int
	stops     []string // the IDs in the calls of stop
	stopless  bool     // stop has no effect
	stopErr   error    // stop fails with it
	stopHangs bool     // stop times out
	revoked   []string
}

func (r *rig) locked(f func()) { r.mu.Lock(); defer r.mu.Unlock(); f() }

func (r *rig) Load(*fsm.App, time.Duration) (load scheduler.Load, requested time.Time) {
	r.locked(func() { load = r.load })
	return load, time.Now()
}

func (r *rig) RanTasks(*fsm.State, *fsm.App, time.Duration) bool { return false }

func (r *rig) ExecutorsIdle(*fsm.State, *fsm.App, time.Duration) (idle bool) {
	r.locked(func() { idle = r.tasksIdle })
	return idle
}

func (r *rig) Start(_ context.Context, _ *fsm.PoolSpec, name, _ string) (string, error) {
	r.locked(func() { r.instances[name] = Status{Queued, "Resources"}; r.starts++ })
	return "i-" + name, nil
}

func (r *rig) List(context.Context, *fsm.PoolSpec) (listed map[string]Status, err error) {
	r.locked(func() { listed, err = maps.Clone(r.instances), r.listErr })
	return listed, err
}

func (r *rig) Stop(ctx context.Context, _ *fsm.PoolSpec, name, id string) (err error) {
	var hangs bool
	r.locked(func() {
		r.stops = append(r.stops, id)
		hangs = r.stopHangs
		err = r.stopErr
		if !r.stopless {
			delete(r.instances, name)
		}
	})
	if hangs {
		<-ctx.Done()
		return ctx.Err()
	}
	return err
}

func withRig(t *testing.T, least int, test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &rig{Machine: fsmtest.New(t), t: t, instances: map[string]Status{}}
		r.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "burst", Min: least, Max: 2, IdleAfterMS: 120_000,
			DataAfterMS: 1_800_000, StartTimeoutMS: 60_000,
			Worker: fsm.PoolWorker{Cores: 2, MemoryMB: 1024, Releases: []string{fsmtest.Release}}}}}, nil)
		r.controller = New(Deps{Log: fsmtest.Logger(), Scheduling: scheduler.DefaultSettings(),
			Replica: &fsmtest.Replica{OnState: r.State,
				OnPropose: func(_ context.Context, c fsm.Command, result any) error { return r.Try(c, result) }},
			Provider:    r,
			ConfirmLead: func(context.Context) error { return nil },
			NewToken: func(string) (string, *fsm.Token, error) {
				text, record, err := token.New(token.Spec{Role: fsm.RoleWorker, Fingerprint: strings.Repeat("ab", 32),
					At: time.Now(), Uses: 1})
				return text, &record, err
			},
			Activity: r,
			Revoke: func(_ context.Context, name string) error {
				r.locked(func() { r.revoked = append(r.revoked, name) })
				return nil
			},
		})
		go r.controller.Run(t.Context())
		test(r)
	})
}

// deliverEvents passes on what the commands so far have caused, as the leader does.
func (r *rig) deliverEvents() {
	for _, ev := range r.Events() {
		r.controller.Handle(ev)
	}
}

// only returns the only instance, after some virtual time.
func (r *rig) only(after time.Duration, want fsm.InstanceState) fsm.Instance {
	r.t.Helper()
	time.Sleep(after)
	all := r.State().Instances()
	if len(all) != 1 || all[0].State != want {
		r.t.Fatalf("the instances are %+v, want one that is %s", all, want)
	}
	return all[0]
}

func (r *rig) wantError(text string) {
	r.t.Helper()
	if p := r.State().Pools()[0]; p.Failures == 0 || !strings.Contains(p.Error, text) {
		r.t.Errorf("the pool has %d failures and the error %q, want %q", p.Failures, p.Error, text)
	}
}

// wantFault checks that the provider has a fault with a text, and that the pool does not back off.
func (r *rig) wantFault(text string) {
	r.t.Helper()
	p := r.State().Pools()[0]
	if !p.ProviderFault.IsActive() || !strings.Contains(p.ProviderFault.Error, text) {
		r.t.Errorf("provider fault = %+v, want an active one with %q", p.ProviderFault, text)
	}
	if p.Failures != 0 {
		r.t.Errorf("the pool backs off after %q", p.Error)
	}
}

// wantRecovered checks that the pool has neither a backoff nor a fault of its provider.
func (r *rig) wantRecovered() {
	r.t.Helper()
	if p := r.State().Pools()[0]; p.Failures != 0 || p.ProviderFault.IsActive() {
		r.t.Errorf("the pool has %d failures and the provider fault %+v, want neither", p.Failures, p.ProviderFault)
	}
}

func (r *rig) register(name string, change func(*fsm.Worker)) {
	w := r.State().Pools()[0].Spec.WorkerFor(name)
	w.Registered = now()
	change(&w)
	r.Do(&fsm.RegisterWorker{Worker: w}, nil)
}

// exitWhenStopped does what a worker does at its provider's stop.
func (r *rig) exitWhenStopped(name string) {
	r.t.Helper()
	r.only(2*time.Second, fsm.InstanceStopping)
	r.Do(&fsm.WorkerLost{ID: name, At: now()}, nil)
}

func TestStartTimeoutExcludesTheQueueAndRevokesTheToken(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		first := r.only(10*time.Minute, fsm.InstanceQueued)
		r.locked(func() { r.instances[first.Name] = Status{Phase: Running} })
		r.only(maxListInterval+time.Second, fsm.InstanceBooting)
		r.locked(func() { r.instances[first.Name] = Status{Running, "ImagePullBackOff"} })
		second := r.only(80*time.Second, fsm.InstanceQueued)
		r.wantError("did not register within 1m0s (startTimeout): ImagePullBackOff")
		if k, _ := r.State().Token(first.TokenID); first.Detail != "Resources" || k.Revoked == 0 || k.Uses != 1 {
			r.t.Errorf("the instance was %+v, and its token is %+v", first, k)
		}
		r.register(second.Name, func(*fsm.Worker) {})
		r.only(provingIdle-time.Second, fsm.InstanceRunning)
		r.wantError("did not register")
		if r.only(2*time.Second, fsm.InstanceRunning); r.State().Pools()[0].Failures != 0 {
			r.t.Error("a worker that stays has not ended the backoff")
		}
	})
}

func TestWorkerThatOffersTooLittleIsReplaced(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		first := r.only(time.Second, fsm.InstanceQueued)
		r.register(first.Name, func(w *fsm.Worker) { w.Cores = 1 })
		r.exitWhenStopped(first.Name)
		if r.only(30*time.Second, fsm.InstanceQueued).Name == first.Name {
			r.t.Error("the worker is still there")
		}
		r.wantError("does not match the pool file: it has 1 core")
	})
}

func TestFailedListStopsNothing(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		r.only(time.Second, fsm.InstanceQueued)
		r.locked(func() { r.listErr, r.instances = errors.New("controller down"), nil })
		r.only(10*time.Minute, fsm.InstanceQueued)
		r.wantFault("controller down")
		name := r.State().Instances()[0].Name
		r.locked(func() { r.listErr, r.instances = nil, map[string]Status{name: {Phase: Queued}} })
		r.only(maxListInterval, fsm.InstanceQueued)
		r.wantRecovered()
	})
}

func TestMasterWithoutDescriptorsDoesNotFailThePool(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		r.only(time.Second, fsm.InstanceQueued)
		r.locked(func() { r.listErr = syscall.EMFILE })
		r.only(time.Minute, fsm.InstanceQueued)
		r.wantRecovered()
	})
}

func TestInstancesWithoutRecordsAreAdoptedOrStopped(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		const restored, foreign = "burst-000000-aaaaaaaa", "burst-000000-bbbbbbbb"
		r.register(restored, func(*fsm.Worker) {})
		own := NewName(r.State(), &r.State().Pools()[0])
		r.locked(func() {
			for _, name := range []string{own, restored, foreign, "burst-other", "other-" + own} {
				r.instances[name] = Status{Phase: Running}
			}
		})
		in := r.only(2*time.Minute, fsm.InstanceRunning)
		r.locked(func() {
			if _, kept := r.instances[own]; kept || len(r.instances) != 4 || in.Name != restored {
				r.t.Errorf("adopted %s, and left %v", in.Name, r.instances)
			}
		})
		r.Do(&fsm.WorkerLost{ID: restored, At: now()}, nil)
		time.Sleep(time.Minute) // virtual
		r.locked(func() {
			if !slices.Equal(r.revoked, []string{restored}) {
				r.t.Errorf("revoked %q", r.revoked)
			}
		})
	})
}

func TestDemandFollowsTheDriver(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		id, noUI := r.App(1).ID, scheduler.Load{Unobservable: true}
		tasks := func(n int) scheduler.Load { return scheduler.Load{Tasks: n} }
		for _, step := range []struct {
			load      scheduler.Load
			tasksIdle bool
			wait      time.Duration
			wantTasks int
			wantIdle  bool
		}{
			{tasks(100), false, time.Second, 100, false}, {tasks(60), false, time.Second, 100, false},
			{tasks(40), true, time.Second, 40, false}, {tasks(0), true, time.Minute, 0, false},
			{tasks(0), true, 70 * time.Second, 0, true}, {tasks(1), true, time.Second, 1, false},
			{noUI, false, 10 * time.Minute, 0, false}, {noUI, true, time.Second, 0, true},
			{noUI, false, time.Second, 0, false},
		} {
			r.locked(func() { r.load, r.tasksIdle = step.load, step.tasksIdle })
			time.Sleep(step.wait) // virtual
			a, _ := r.State().App(id)
			if a.Demand.Tasks != step.wantTasks || (a.Demand.IdleSince != 0) != step.wantIdle {
				r.t.Fatalf("after %+v the demand is %+v", step, a.Demand)
			}
		}
	})
}

func TestCorrectedPoolIsNotBlockedByItsFailedStarts(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		old := r.only(time.Second, fsm.InstanceQueued)
		r.locked(func() { r.listErr = errors.New("no such region") })
		r.Do(&fsm.ConfigurePools{}, nil)
		time.Sleep(2 * time.Minute) // virtual
		if s := r.State(); s.Instance(old.Name) != nil || len(s.Pools()) > 0 {
			r.t.Errorf("the pools are %+v, with %+v", s.Pools(), s.Instances())
		}
	})
}
