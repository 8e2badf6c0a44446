package pools

import (
	"errors"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/scheduler"
)

// All sleeps in this file are in virtual time.

// resize changes the limits of the pool. Like every application of a pool file, it ends a backoff.
func (r *rig) resize(least, most int) {
	spec := r.State().Pools()[0].Spec
	spec.Min = least
	spec.Max = most
	r.Do(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{spec}}, nil)
}

// addStuck gives the provider some instances that no stop removes, and waits until they are overdue.
func (r *rig) addStuck(count int) (names []string) {
	r.locked(func() {
		r.stopless = true
		for range count {
			name := NewName(r.State(), &r.State().Pools()[0])
			names = append(names, name)
			r.instances[name] = Status{Phase: Running}
		}
	})
	time.Sleep(2 * stopTimeout)
	return names
}

// submit adds drivers that each need a whole worker.
func (r *rig) submit(count int) {
	for range count {
		driver := fsm.Driver{Cores: 2, MemoryMB: 1024, Release: fsmtest.Release, Submitted: now()}
		r.Do(&fsm.SubmitDriver{Driver: driver, ID: fsm.IDPattern{Prefix: "driver-"}}, nil)
	}
}

// wantStartsAtOnce checks how often the provider has been asked to start an instance after two more passes.
func (r *rig) wantStartsAtOnce(want int) {
	r.t.Helper()
	time.Sleep(2 * (minPassInterval + maxPassInterval))
	r.locked(func() {
		if r.starts != want {
			r.t.Errorf("starts = %d, want %d", r.starts, want)
		}
	})
}

func TestProviderFaultsDelayNoStart(t *testing.T) {
	const free = 5
	for _, tc := range []struct {
		name   string
		stuck  int
		inject func(*rig)
		want   string
	}{
		{name: "an instance stays listed", stuck: 1, inject: func(*rig) {}, want: "the provider still lists worker"},
		{name: "stop fails", stuck: 1, inject: func(r *rig) { r.stopErr = errors.New("denied") }, want: "denied"},
		{name: "stops hang", stuck: 4 * maxCalls, inject: func(r *rig) { r.stopHangs = true }, want: "deadline"},
		{name: "list fails", inject: func(r *rig) { r.listErr = errors.New("throttled") }, want: "throttled"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			withRig(t, 0, func(r *rig) {
				r.resize(0, tc.stuck+free)
				r.locked(func() { tc.inject(r) })
				r.addStuck(tc.stuck)
				r.wantFault(tc.want)
				r.submit(free + 1)
				r.wantStartsAtOnce(free) // the stuck instances count towards the maximum
			})
		})
	}
}

func TestStuckInstanceDoesNotVoidATrial(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		r.resize(1, 3)
		r.Do(&fsm.FailPool{PoolID: 1, Error: "bad image", At: now()}, nil)
		onTrial := r.only(10*time.Second, fsm.InstanceQueued)
		r.addStuck(1)
		r.register(onTrial.Name, func(*fsm.Worker) {})
		time.Sleep(provingIdle + time.Second)
		r.wantFault("the provider still lists worker")
	})
}

func TestLastingProviderFaultIsOneEvent(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		stuck := r.addStuck(1)
		time.Sleep(time.Hour)
		events := r.State().History().Events(history.EventFilter{Kinds: []history.Kind{history.PoolFailed}, Limit: 10})
		if len(events) != 1 || events[0].Worker != stuck[0] {
			r.t.Errorf("events = %+v, want one about %s", events, stuck[0])
		}
	})
}

func TestPoolFailsOnlyWhileStuckInstancesFillIt(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		stuck := r.addStuck(2)
		r.submit(2)
		r.wantStartsAtOnce(0)
		r.wantError(exhaustedPrefix)
		if wait := scheduler.Waiting(r.State(), nil, now())[0]; wait.Cause != scheduler.PoolFailing {
			r.t.Errorf("pending reason = %s (%s), want POOL_FAILING", wait.Cause, wait.Reason)
		}

		r.locked(func() { clear(r.instances) })
		for _, name := range stuck {
			r.Do(&fsm.MoveInstance{Name: name, From: fsm.InstanceStopping, To: fsm.InstanceGone, At: now()}, nil)
		}
		r.wantStartsAtOnce(2)
	})
}

func TestStuckInstancesDoNotEndTheBackoffOfFailedStarts(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		r.Do(&fsm.FailPool{PoolID: 1, Error: "bad image", At: now()}, nil)
		r.addStuck(2)
		r.locked(func() { r.stopless = false })
		time.Sleep(stopTimeout)
		r.wantError("bad image")
	})
}
