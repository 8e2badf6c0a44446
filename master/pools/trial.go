package pools

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/releases"
)

// A worker is on trial from its registration until it has completed some work, has run work for provingWork, or
// has been available for provingIdle. A fault during the trial is a failure of its pool: the next worker would
// probably have it too. Only the end of a trial ends the pool's backoff.
//
// Trials are in the leader's memory. The next leader repeats those of the workers that are younger than
// provingIdle, which at worst counts one failure too many.
const provingWork, provingIdle = 30 * time.Second, scheduler.MaxTrialMS * time.Millisecond

// watchTrials ends the trials that are decided. It runs before a plan, which would otherwise replace a broken
// worker without a backoff.
func (c *Controller) watchTrials(ctx context.Context, s *fsm.State) {
	for i := range s.Instances() {
		in := &s.Instances()[i]
		t := c.track(in)
		if t.tried || in.State != fsm.InstanceRunning || isAdopted(in) {
			continue
		}
		p := s.Pool(in.PoolID)
		w, registered := s.Worker(in.Name)
		switch err := faultOf(s, p, in); {
		case err != nil:
			if t.tried = c.fail(ctx, p.ID, in.Name, err); t.tried && registered && w.State == fsm.WorkerAlive {
				t.tried = c.commit(ctx, &fsm.DecommissionWorker{ID: w.ID, At: now()})
			}
		case !registered || w.State != fsm.WorkerAlive:
			t.tried = true
			if t.completedWork { // an operator has drained it, as a check of the pool does
				c.passTrial(ctx, p, in)
			}
		case scheduler.ObstacleOf(w, now()) == scheduler.NoObstacle &&
			(t.completedWork || hasLastingWork(s, w) || age(in) >= provingIdle):
			t.tried = c.passTrial(ctx, p, in)
		}
	}
}

// settleTrial decides the trial of a worker that a change of a plan would stop, and reports whether the change may
// be committed. The worker may have failed just before the plan; otherwise it was merely not needed.
func (c *Controller) settleTrial(ctx context.Context, s *fsm.State, change fsm.Command) bool {
	move, ok := change.(*fsm.MoveInstance)
	if !ok || move.From != fsm.InstanceRunning {
		return true
	}
	in := s.Instance(move.Name)
	if c.track(in).tried || isAdopted(in) {
		return true
	}
	p := s.Pool(in.PoolID)
	if err := faultOf(s, p, in); err != nil {
		return c.fail(ctx, p.ID, in.Name, err)
	}
	return c.passTrial(ctx, p, in)
}

// isAdopted reports whether an instance was running before it had a record. It may have older settings.
func isAdopted(in *fsm.Instance) bool { return in.Requested == in.Booted }

// workerThatCompleted returns the worker on which an event shows work to have ended without a crash; "" for none.
func workerThatCompleted(ev fsm.Event) string {
	switch e := ev.Executor; {
	case ev.Kind == fsm.ExecutorKillRequested && ev.App.State != fsm.AppFailed,
		ev.Kind == fsm.ExecutorChanged && e.State == fsm.ExecutorExited && e.ExitStatus != nil && *e.ExitStatus == 0:
		return e.WorkerID
	case ev.Kind == fsm.DriverChanged && ev.Driver.State == fsm.DriverFinished:
		return ev.Driver.WorkerID
	}
	return ""
}

// hasLastingWork reports whether an executor or a driver has been running on a worker for provingWork.
func hasLastingWork(s *fsm.State, w *fsm.Worker) bool {
	before := now() - provingWork.Milliseconds()
	for e := range s.ExecutorsOn(w.ID) {
		if e.State == fsm.ExecutorRunning && e.Changed <= before {
			return true
		}
	}
	for d := range s.DriversOn(w.ID) {
		if d.Started <= before && d.RestartsInRun() == 0 {
			return true
		}
	}
	return false
}

// age returns for how long an instance has been in its state.
func age(in *fsm.Instance) time.Duration { return time.Duration(now()-in.Since) * time.Millisecond }

// passTrial ends the backoff of a pool, if the instance is newer than its last failure. It reports whether nothing
// is left to commit.
func (c *Controller) passTrial(ctx context.Context, p *fsm.Pool, in *fsm.Instance) bool {
	return p.Failures == 0 || in.Requested <= p.ErrorAt || c.commit(ctx, &fsm.ConfirmPool{PoolID: p.ID})
}

// faultOf returns what is wrong with the worker of an instance on trial; nil if nothing is.
func faultOf(s *fsm.State, p *fsm.Pool, in *fsm.Instance) error {
	w, registered := s.Worker(in.Name)
	if registered && w.State == fsm.WorkerAlive {
		if err := checkOffer(w, &p.Spec); err != nil {
			return fmt.Errorf("worker %s does not match the pool file: %w", in.Name, err)
		}
	}
	var fault string
	switch {
	case age(in) >= provingIdle:
		return nil
	case !registered || w.Leaving():
		if drainedByOperator(s, in) {
			return nil
		}
		fault = "it was stopped or drained on its host, for example by a time limit or a spot notice"
	case w.State == fsm.WorkerDead:
		fault = "it was lost: " + w.Reason
	case w.Broken.Since != 0 && w.MemoryUsedMB == 0:
		fault = "it has a broken installation: " + w.Broken.Reason
	case w.DiskFull() && w.MemoryUsedMB == 0:
		fault = "it is low on disk space: " + w.Disk.Reason
	case scheduler.ObstacleOf(w, now()) == scheduler.Quarantined:
		fault = "it is quarantined, since it fails to start processes or keeps restarting"
	default:
		return nil
	}
	return fmt.Errorf("worker %s failed soon after its start: %s", in.Name, fault)
}

func drainedByOperator(s *fsm.State, in *fsm.Instance) bool {
	drains := s.History().Events(history.EventFilter{Kinds: []history.Kind{history.WorkerDrained},
		Objects: []string{in.Name}, Limit: 1})
	return len(drains) > 0 && drains[0].Origin != nil
}

// checkOffer returns an error if a worker offers less than its pool specifies, since the work that it was started
// for may not fit.
func checkOffer(w *fsm.Worker, spec *fsm.PoolSpec) error {
	want := spec.WorkerFor(w.ID)
	switch {
	case w.Cores < want.Cores || w.MemoryMB < want.MemoryMB:
		return fmt.Errorf("it has %s and %s", units.Plural(w.Cores, "core"), units.MiB(w.MemoryMB))
	case len(w.Resources["gpu"]) < spec.Worker.GPUs:
		return fmt.Errorf("it has %s", units.Plural(len(w.Resources["gpu"]), "GPU"))
	case !w.HasLabels(want.Labels):
		return errors.New("it was not started with the provider's labels")
	}
	for _, version := range spec.Worker.Spark {
		if !releases.HasVersion(w.Releases, version) {
			return fmt.Errorf("it does not have Spark %s", version)
		}
	}
	return nil
}
