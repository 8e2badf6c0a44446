package fsm

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// An executor is preempted in up to three steps:
//
//  1. PreemptExecutors sets it to DECOMMISSIONED. Its driver gives it no new tasks; it finishes the
//     running tasks, migrates its blocks and exits.
//  2. If it is still running after the grace period and its capacity is still needed, StopPreempted has its
//     worker kill it. If it is protected, the kill is deferred until it no longer is.
//  3. The worker reports that the process has exited. Only then is its capacity free, and reserved
//     for the claimant (see Reservation).
//
// The exit of a preempted executor counts against no failure limit.

// PreemptReason says why an executor is preempted. The numbers are stored.
type PreemptReason uint8

const (
	// PreemptFairShare means that its queue or user holds more than a fair share.
	PreemptFairShare PreemptReason = iota + 1
	// PreemptGuarantee means that the claimant's queue is below its guarantee.
	PreemptGuarantee
	// PreemptIdle means that its application is idle.
	PreemptIdle
	// PreemptPriority means that the claimant has a higher priority.
	PreemptPriority
	// PreemptHold means that its application is held. There is no claimant.
	PreemptHold
	// PreemptLoan means that a request needs the memory that it has borrowed. There is no claimant.
	PreemptLoan
)

// String returns the reason's name in JSON and metrics.
func (r PreemptReason) String() string { return history.PreemptReason(r).String() }

// maxRounds limits App.Preempted.
const maxRounds = 8

// Claimant is the application or the pending driver for which capacity is freed.
type Claimant struct {
	AppID    string `cbor:"1,keyasint,omitempty"`
	DriverID string `cbor:"2,keyasint,omitempty"` // set if AppID is empty
	Queue    string `cbor:"3,keyasint,omitempty"`
	User     string `cbor:"4,keyasint,omitempty"`
}

// ID returns the ID of the application or driver.
func (c Claimant) ID() string {
	if c.AppID != "" {
		return c.AppID
	}
	return c.DriverID
}

// Victim is an executor to preempt.
type Victim struct {
	AppID  string        `cbor:"1,keyasint"`
	ID     int           `cbor:"2,keyasint"`
	Reason PreemptReason `cbor:"3,keyasint"`
	// Kill skips the grace period, for an executor that has nothing to finish or migrate.
	Kill bool `cbor:"4,keyasint,omitempty"`
}

// Claim is the capacity for one executor or driver of a claimant on one worker, with the executors
// that must be preempted to free it. There may be none. Victims on other workers free capacity below the maximum
// of a queue. A claim without a claimant only preempts its victims, see PreemptHold.
type Claim struct {
	For       Claimant         `cbor:"1,keyasint"`
	WorkerID  string           `cbor:"2,keyasint"`
	Cores     int              `cbor:"3,keyasint"`
	MemoryMB  int              `cbor:"4,keyasint,omitempty"`
	Resources []ResourceAmount `cbor:"5,keyasint,omitempty"`
	Victims   []Victim         `cbor:"6,keyasint,omitempty"`
}

// Preemption records why an executor was preempted. States share it, so it is replaced, not changed.
type Preemption struct {
	Reason PreemptReason `cbor:"1,keyasint"`
	For    Claimant      `cbor:"2,keyasint"`
	At     int64         `cbor:"3,keyasint"` // ms since the epoch
	// Killed is set once its worker has to kill it.
	Killed bool `cbor:"4,keyasint,omitempty"`
	// Deferred is set once a kill was due while the executor was protected.
	Deferred bool `cbor:"420,keyasint,omitempty"`
}

// Preempting reports whether the executor was preempted and may still be running.
func (e *Executor) Preempting() bool { return e.Preemption != nil && !e.State.Finished() }

// Stopping reports whether a preempted executor is being killed. It holds its capacity until its
// worker reports the exit.
func (e *Executor) Stopping() bool { return e.Preempting() && e.Preemption.Killed }

// Reason returns why the executor is in its state, for display: its Message, or why it was preempted.
func (e *Executor) Reason() string {
	if e.Preemption != nil && !e.HostLost {
		return e.Preemption.Cause().String()
	}
	return e.Message
}

// PreemptExecutors is one round of preemption: it decommissions the victims of each claim and
// reserves the capacity for the claimant. A claim that the state has outdated is skipped whole.
type PreemptExecutors struct {
	Claims []Claim `cbor:"1,keyasint"`
	At     int64   `cbor:"2,keyasint"`
	// Observe records the events and changes nothing else.
	Observe bool `cbor:"3,keyasint,omitempty"`
}

// ExecutorsPreempted is the result of PreemptExecutors.
type ExecutorsPreempted struct {
	Executors int `cbor:"1,keyasint,omitempty"`
	Skipped   int `cbor:"2,keyasint,omitempty"` // claims
}

func (c *PreemptExecutors) apply(t *txn) (any, *Refusal) {
	var out ExecutorsPreempted
	for _, claim := range c.Claims {
		victims, ok := t.victimsOf(claim)
		if !ok {
			out.Skipped++
			continue
		}
		kind := history.PreemptionObserved
		if !c.Observe {
			kind = history.ExecutorsPreempted
			t.addReservation(claim, c.At)
		}
		for i, e := range victims {
			p := &Preemption{Reason: claim.Victims[i].Reason, For: claim.For, At: c.At, Killed: claim.Victims[i].Kill}
			t.notePreemption(kind, e, p)
			if !c.Observe {
				t.preempt(e, p)
			}
			out.Executors++
		}
	}
	return out, nil
}

// victimsOf returns the records of a claim's victims, and whether the claim is still valid.
func (t *txn) victimsOf(c Claim) (victims []*Executor, ok bool) {
	w, ok := t.worker(c.WorkerID)
	if !ok || w.State != WorkerAlive {
		return nil, false
	}
	if c.For.ID() != "" && !t.mayReserve(w, c) {
		return nil, false
	}
	for _, v := range c.Victims {
		e, ok := t.victim(w.ID, v)
		if !ok || e.State == ExecutorDecommissioned || slices.Contains(victims, e) {
			return nil, false
		}
		if a, _ := t.app(v.AppID); v.Reason == PreemptIdle && a.Activity == AppActive {
			return nil, false // it has resumed since the plan was made
		}
		killsProtected := v.Kill && e.Protected()
		if e.Loss == LossBarrier || killsProtected {
			return nil, false // it was reported after the plan was made
		}
		victims = append(victims, e)
	}
	return victims, true
}

// victim returns the record of an executor that has not finished, for a claim on a worker.
func (t *txn) victim(workerID string, v Victim) (*Executor, bool) {
	if a, ok := t.app(v.AppID); ok && t.does(ordersPreemption) {
		e, ok := t.executors.Get(execKey(a.Seq, v.ID))
		return e, ok && !e.State.Finished()
	}
	return t.executorOn(workerID, v.AppID, v.ID)
}

// Waits reports whether the claimant, which app or driver looks up, still wants capacity.
func (c Claimant) Waits(app func(id string) (*App, bool), driver func(id string) (*Driver, bool)) bool {
	if c.AppID != "" {
		a, ok := app(c.AppID)
		return ok && a.WantsExecutor()
	}
	d, ok := driver(c.DriverID)
	return ok && d.Waiting()
}

// sparesStartingCommands leaves it to the driver to release a task executor that is LAUNCHING. Its first command can
// start before the report that it is RUNNING has been committed.
const sparesStartingCommands behaviour = "native executors are not killed while they start"

// preempt decommissions an executor and counts the round against its application. A Spark executor that
// has not started has nothing to finish, and is killed at once.
func (t *txn) preempt(e *Executor, p *Preemption) {
	before := e.State
	a, _ := t.app(e.AppID)
	mayHaveCommand := a.RunsTasks() && t.does(sparesStartingCommands)
	hasNoWork := before == ExecutorLaunching && !mayHaveCommand
	p.Killed = p.Killed || hasNoWork
	e = copyExecutor(e)
	e.State, e.Changed, e.Message, e.Preemption = ExecutorDecommissioned, p.At, "", p
	t.putExecutor(e)
	a = copyApp(a)
	a.uncount(e, before)
	a.Yielded = t.does(ordersPreemption)
	disrupts := before == ExecutorRunning && p.Reason != PreemptIdle && p.Reason != PreemptHold &&
		p.Reason != PreemptLoan
	if disrupts && !slices.Contains(a.Preempted, p.At) {
		a.Preempted = append(slices.Clone(a.Preempted[max(len(a.Preempted)-maxRounds+1, 0):]), p.At)
	}
	t.putApp(a)
	t.emit(Event{Kind: ExecutorChanged, App: a, Executor: e})
	if e.Loss == LossCommand && p.For.ID() == "" { // no reservation takes its place in the shares
		t.deferKill(a, e)
	}
}

func (t *txn) notePreemption(kind history.Kind, e *Executor, p *Preemption) {
	t.history.AddExecutor(history.Event{Kind: kind, At: p.At, App: e.AppID, Executor: e.ID, Worker: e.WorkerID,
		Preemption: p.Cause()}, t.notedBefore)
}

// Cause returns the reason and the claimant as events have them. Its String method renders them.
func (p *Preemption) Cause() history.PreemptionCause {
	return history.PreemptionCause{Reason: history.PreemptReason(p.Reason), Claimant: p.For.ID(), Queue: p.For.Queue,
		User: p.For.User}
}

// StopPreempted has workers kill preempted executors, and defers the kill of those that are protected. Other executors
// are ignored.
type StopPreempted struct {
	Executors []ExecutorKey `cbor:"1,keyasint"`
	At        int64         `cbor:"2,keyasint"`
	// Abandon marks executors as LOST whose worker has not confirmed an earlier kill, which frees
	// their capacity. Only the logs of earlier versions have it, since it says that their processes have ended.
	Abandon bool `cbor:"3,keyasint,omitempty"`
}

func (c *StopPreempted) apply(t *txn) (any, *Refusal) {
	for _, v := range c.Executors {
		a, ok := t.app(v.AppID)
		if !ok {
			continue
		}
		e, ok := t.executors.Get(execKey(a.Seq, v.ID))
		switch {
		case !ok || !e.Preempting():
		case e.Protected():
			t.deferKill(a, e)
		case !e.Stopping():
			t.stopPreempted(a, e, c.At)
		case c.Abandon:
			t.endExecutor(e, ExecutorLost, e.Message, nil, c.At, false)
		}
	}
	return nil, nil
}

// stopPreempted has a preempted executor killed, unless that was requested before.
func (t *txn) stopPreempted(a *App, e *Executor, at int64) {
	if e.Stopping() {
		return
	}
	p := *e.Preemption
	p.Killed = true
	e = copyExecutor(e)
	e.Preemption, e.Changed = &p, at
	t.putExecutor(e)
	t.emit(Event{Kind: ExecutorChanged, App: a, Executor: e})
}

func (s *State) checkPreemption() (errs []error) {
	for a := range s.Apps() {
		if len(a.Preempted) > maxRounds || a.Activity > AppIdleUnobserved {
			errs = append(errs, fmt.Errorf("application %s has %d rounds of preemption and activity %d", a.ID,
				len(a.Preempted), a.Activity))
		}
		var correction Correction
		for e := range s.Executors(a) {
			if e.Preempting() && e.State != ExecutorDecommissioned {
				errs = append(errs, fmt.Errorf("executor %s is preempted and %s", e.Key(), e.State))
			}
			if !e.State.Finished() {
				correction.add(1, e.correction(e.State))
			}
		}
		if correction != a.Correction {
			errs = append(errs, fmt.Errorf("application %s: the recorded correction is %+v; its executors have %+v",
				a.ID, a.Correction, correction))
		}
	}
	for w := range s.Workers() {
		if n := w.reservationsOfCores(); n > w.Cores {
			errs = append(errs, fmt.Errorf("worker %s has %d reservations for %d cores", w.ID, n, w.Cores))
		}
		errs = append(errs, s.checkLoans(w)...)
		errs = append(errs, s.checkCoreLoans(w)...)
	}
	return errs
}
