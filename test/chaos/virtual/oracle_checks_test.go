package virtual

import (
	"fmt"
	"slices"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/scheduler"
)

// Besides these checks, fleet.processStarted reports two live copies of a leased driver or a task.

const (
	sampleInterval = 250 * time.Millisecond
	// relaunchLimit is how soon a supervised driver must run again after SIGKILL of its worker.
	relaunchLimit = 10 * time.Second
)

func (o *oracle) fail(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !o.failed[text] {
		o.failed[text] = true
		o.t.Errorf("%.1f s after the fault began: %s", time.Since(o.began).Seconds(), text)
	}
}

// watchUntil checks the state repeatedly. It also plays gossip, which misses the victim during the fault.
func (o *oracle) watchUntil(end time.Time) {
	for time.Now().Before(end) {
		time.Sleep(min(sampleInterval, time.Until(end)))
		if t := o.leaderTerm(); t != nil && time.Since(o.began) < o.length {
			t.health.Hint(t.ctx, o.victim.id)
		}
		synctest.Wait()
		o.checkReports()
		o.checkRelaunch()
	}
}

// record is what the state reports about a process.
type record struct {
	ended  bool
	reason string
}

// processRecords returns the records of the present runs of drivers, and of executors, by driverProcess.run.
func processRecords(s *fsm.State) map[string]record {
	all := map[string]record{}
	for d := range s.CompletedDrivers() {
		all[d.RunID] = record{ended: true, reason: d.Exception}
	}
	for d := range s.Drivers() {
		all[d.RunID] = record{ended: d.Waiting() && d.FenceMS == 0}
	}
	for a := range s.Apps() {
		for e := range s.Executors(a) {
			all[executorName(e.Key())] = record{ended: e.State.Finished(), reason: e.Message}
		}
	}
	return all
}

// checkReports checks that nothing is reported as ended or drained while it runs, unless it was given up at the
// timeout and says so.
func (o *oracle) checkReports() {
	s := o.state()
	records := processRecords(s)
	timedOut := !o.fault.harmless && min(time.Since(o.began), o.length) > o.settings.workerTimeout-margin
	listed := int32(0) // what drain --wait waits for
	if w, ok := s.Worker(o.victim.id); ok {
		v := view.NewReader(s, scheduler.DefaultSettings(), time.Now()).Worker(w)
		listed = v.GetDrivers() + v.GetExecutors()
	}
	for _, p := range o.live() {
		r, known := records[p.run]
		// As on Spark, an executor's resources are free as soon as its own driver has released it.
		released := o.moment == beingKilled && p.driver == sparkExecutor || o.job.released(p.run)
		givenUp := r.ended && timedOut && r.reason != "" && !p.unique
		switch {
		case p.driver == commandTask, released, givenUp:
		case r.ended || !known:
			o.fail("the %s is running, but is reported as ended: %q", p.driver, r.reason)
		case p.at == o.victim.incarnation && listed == 0:
			o.fail("the %s is running, but its worker is reported as empty", p.driver)
		}
	}
}

// checkRelaunch checks that a supervised driver does not wait for the lease of a worker that was killed.
func (o *oracle) checkRelaunch() {
	wanted := o.moment != exiting && o.moment != beingKilled
	due := o.fault.name == crash && time.Since(o.began) > relaunchLimit
	if wanted && due && !slices.ContainsFunc(o.copiesOf(supervisedDriver), (*driverProcess).running) {
		o.fail("the %s has not been relaunched", supervisedDriver)
	}
}

// checkSettles checks that the state and the processes agree after the fault, and keep agreeing.
func (o *oracle) checkSettles() {
	const limit, stable = 2 * time.Minute, 3 * time.Second
	repaired, unsettledAt := time.Now(), time.Now()
	for time.Since(unsettledAt) < stable {
		o.watchUntil(time.Now().Add(sampleInterval))
		problem := o.unsettled()
		if problem == "" {
			continue
		}
		unsettledAt = time.Now()
		if time.Since(repaired) > limit {
			o.fail("not settled: %s", problem)
			return
		}
	}
	if err := o.state().Invariants(); err != nil {
		o.fail("invalid state: %v", err)
	}
}

// unsettled returns a difference between the state, the processes and what users have requested, or "".
func (o *oracle) unsettled() string {
	s, t := o.state(), o.leaderTerm()
	if t == nil {
		return "there is no leader"
	}
	for w := range s.Workers() {
		if w.State == fsm.WorkerDead || w.Health().SuspectedSince != 0 || w.Restarting() || t.excluded(w.ID) {
			return fmt.Sprintf("worker %s is unusable: %s, %+v", w.ID, w.State, w.Health())
		}
	}
	for d := range s.Drivers() {
		if d.State != fsm.DriverRunning || d.Ending() {
			return fmt.Sprintf("the %s is %s; ending: %t", d.Program, d.State, d.Ending())
		}
	}
	live := o.live()
	for run, r := range processRecords(s) {
		if runs := slices.ContainsFunc(live, func(p *driverProcess) bool { return p.run == run }); runs == r.ended {
			return fmt.Sprintf("%s has a process: %t; reported as ended: %t", run, runs, r.ended)
		}
	}
	for _, k := range workKinds {
		completed := k.driver != nil && (o.moment == exiting || o.moment == beingKilled)
		if k.replaced && !completed && !slices.ContainsFunc(o.copiesOf(k.name), (*driverProcess).running) {
			return "the " + k.name + " has not been replaced"
		}
	}
	return ""
}

// checkSurvival checks that work has the result that it has without the fault, if that was shorter than its timeout.
func (o *oracle) checkSurvival() {
	for _, k := range workKinds {
		tooLong := o.length >= k.timeout && !o.fault.harmless
		if o.fault.fatal || tooLong {
			continue
		}
		copies := o.copiesOf(k.name)
		switch {
		case len(copies) == 0:
			o.fail("the %s never started", k.name)
		case o.moment == exiting:
			o.checkResult(k, copies, fsm.DriverFinished)
		case o.moment == beingKilled:
			o.checkResult(k, copies, fsm.DriverKilled)
		case !copies[0].running():
			o.fail("the %s was stopped: %q", k.name, processRecords(o.state())[copies[0].run].reason)
		}
		if sc, ok := o.state().Schedule(fsm.ScheduleKey{Name: k.name}); ok && len(sc.Run(1).Attempts) != 1 {
			o.fail("the %s has the attempts %v, want one", k.name, sc.Run(1).Attempts)
		}
	}
}

func (o *oracle) checkResult(k workKind, copies []*driverProcess, want fsm.DriverState) {
	if k.driver == nil {
		return
	}
	d, completed := o.state().CompletedDriver(copies[0].run)
	if !completed || len(copies) != 1 {
		o.fail("the %s has started %d times, want once; completed: %t", k.name, len(copies), completed)
	} else if d.State != want {
		o.fail("the %s is %s, want %s", k.name, d.State, want)
	}
}
