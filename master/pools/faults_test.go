package pools

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// registered returns the only instance, after its worker has registered.
func (r *rig) registered() fsm.Instance {
	r.t.Helper()
	r.register(r.only(time.Second, fsm.InstanceQueued).Name, func(*fsm.Worker) {})
	return r.only(time.Second, fsm.InstanceRunning)
}

func TestBrokenWorkersMakeThePoolBackOff(t *testing.T) {
	for want, fault := range map[string]func(id string) fsm.Command{
		"it was lost: killed": func(id string) fsm.Command { return &fsm.WorkerLost{ID: id, Reason: "killed"} },
		"by a time limit":     func(id string) fsm.Command { return &fsm.DecommissionWorker{ID: id} },
		"disk space: 1 MiB free": func(id string) fsm.Command {
			return &fsm.SetDiskPressure{ID: id, Reason: "1 MiB free", At: 1}
		},
	} {
		t.Run(want, func(t *testing.T) {
			withRig(t, 1, func(r *rig) {
				r.App(1)
				for range 3600 {
					time.Sleep(time.Second) // virtual
					for _, in := range r.State().Instances() {
						if in.State == fsm.InstanceQueued {
							r.register(in.Name, func(*fsm.Worker) {})
						} else if in.State == fsm.InstanceRunning && age(&in) >= 4*time.Second {
							_ = r.Try(fault(in.Name), nil)
						} else if in.State == fsm.InstanceStopping {
							_ = r.Try(&fsm.WorkerLost{ID: in.Name}, nil)
						}
					}
				}
				r.wantError(want)
				// The backoff reaches its maximum of 5 minutes with the seventh failure.
				r.locked(func() {
					if r.starts < 10 || r.starts > 20 {
						r.t.Errorf("%d starts in an hour", r.starts)
					}
				})
			})
		})
	}
}

func TestLossOfAWorkerThatHasWorkedIsNoFailure(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		r.Do(&fsm.FailPool{PoolID: 1, Error: "bad image", At: now() - 5000}, nil)
		in, a := r.registered(), r.App(1)
		r.Place(a, in.Name)
		time.Sleep(time.Second) // virtual
		r.wantError("bad image")
		r.Finish(a, fsm.AppFinished)
		r.deliverEvents()
		time.Sleep(time.Second) // virtual
		r.Do(&fsm.WorkerLost{ID: in.Name, At: now()}, nil)
		if r.only(20*time.Second, fsm.InstanceQueued); r.State().Pools()[0].Failures != 0 {
			r.t.Errorf("the pool is %+v", r.State().Pools()[0])
		}
	})
}

func TestCrashedExecutorProvesNothing(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		in, a := r.registered(), r.App(1)
		r.Place(a, in.Name)
		r.Report(a, 0, fsm.ExecutorRunning)
		r.Report(a, 0, fsm.ExecutorExited, 137)
		r.deliverEvents()
		time.Sleep(provingWork) // virtual
		r.Do(&fsm.WorkerLost{ID: in.Name, Reason: "killed", At: now()}, nil)
		time.Sleep(time.Second) // virtual
		r.wantError("failed soon after its start")
	})
}

func TestPoolRecoversWithItsProvider(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		r.Do(&fsm.AddInstance{Name: NewName(r.State(), &r.State().Pools()[0]), PoolID: 1, At: now()}, nil)
		r.registered()
		r.locked(func() { r.listErr, r.stopless = errors.New("controller down"), true })
		time.Sleep(6 * time.Minute) // virtual
		r.locked(func() { r.listErr, r.stopless = nil, false })
		time.Sleep(5 * time.Minute) // virtual
		if left := r.State().Instances(); len(left) > 0 {
			r.t.Errorf("instances = %+v, want none", left)
		}
		r.wantRecovered()
	})
}

func TestWorkerThatTheProviderHidesIsToldToExit(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		in := r.registered()
		time.Sleep(provingIdle) // virtual
		r.locked(func() { clear(r.instances) })
		r.Do(&fsm.DecommissionWorker{ID: in.Name, At: now()}, nil)
		time.Sleep(stopGrace - time.Second) // virtual
		if s := r.State(); s.Instance(in.Name) == nil || GivenUp(s, in.Name) {
			r.t.Fatalf("a connected worker was given up early: %+v", s.Instances())
		}
		time.Sleep(2 * time.Second) // virtual
		r.wantFault("was still running 2m0s after it was to stop")
		for range 2 { // with its record, and without
			if _, listed := r.State().Worker(in.Name); listed || !GivenUp(r.State(), in.Name) {
				r.t.Errorf("the worker is still accepted: %+v", r.State().Instances())
			}
			time.Sleep(time.Minute) // virtual
		}
		r.locked(func() {
			if r.State().Instance(in.Name) != nil || !slices.Contains(r.stops, "i-"+in.Name) {
				r.t.Errorf("the instances are %+v after the stops %q", r.State().Instances(), r.stops)
			}
		})
	})
}

func TestStopWithoutEffectIsReportedUntilTheInstanceIsGone(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		name := NewName(r.State(), &r.State().Pools()[0])
		r.locked(func() { r.instances[name], r.stopless = Status{Phase: Running}, true })
		r.only(stopTimeout+time.Minute, fsm.InstanceStopping)
		r.wantFault("the provider still lists worker " + name)
		r.locked(func() { r.stopless = false })
		time.Sleep(2 * time.Minute) // virtual
		if left := r.State().Instances(); len(left) > 0 {
			r.t.Errorf("instances = %+v, want none", left)
		}
		r.wantRecovered()
	})
}

func TestOneOmissionIsNotTheEndOfAnInstance(t *testing.T) {
	withRig(t, 1, func(r *rig) {
		in := r.only(time.Hour, fsm.InstanceQueued)
		r.locked(func() { clear(r.instances) })
		time.Sleep(maxListInterval) // virtual
		r.locked(func() { r.instances[in.Name] = Status{Failed, "PartitionTimeLimit"} })
		time.Sleep(maxListInterval + time.Second) // virtual
		r.wantError("cannot start: PartitionTimeLimit")
	})
}

func TestRecoveredListDoesNotEndTheBackoffOfBrokenWorkers(t *testing.T) {
	withRig(t, 0, func(r *rig) {
		r.Do(&fsm.FailPool{PoolID: 1, Error: "bad image", At: now()}, nil)
		r.locked(func() { r.listErr = errors.New("throttled") })
		time.Sleep(time.Minute) // virtual
		r.locked(func() { r.listErr = nil })
		time.Sleep(time.Minute) // virtual
		r.wantError("bad image")
	})
}
