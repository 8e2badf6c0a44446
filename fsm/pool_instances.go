package fsm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// InstanceState is the state of an Instance. The numbers are stored.
type InstanceState uint8

const (
	// InstanceRequested means that no leader has called the provider yet.
	InstanceRequested InstanceState = iota
	// InstanceLaunching means that a leader has called the provider's start, or was about to.
	InstanceLaunching
	// InstanceQueued means that the provider has accepted the instance.
	InstanceQueued
	// InstanceBooting means that the provider runs it, and its worker has not registered yet.
	InstanceBooting
	// InstanceRunning means that its worker has registered.
	InstanceRunning
	// InstanceDraining means that the pool has drained its worker.
	InstanceDraining
	// InstanceStopping means that it is stopped until the provider no longer lists it.
	InstanceStopping
	// InstanceGone is never stored: it removes the record.
	InstanceGone
)

var instanceStates = [...]string{"REQUESTED", "LAUNCHING", "QUEUED", "BOOTING", "RUNNING", "DRAINING", "STOPPING",
	"GONE"}

// String returns the state's name in the HTTP and gRPC interfaces.
func (s InstanceState) String() string { return instanceStates[min(s, InstanceGone)] }

// Starting reports whether the instance's worker is expected to register.
func (s InstanceState) Starting() bool { return s < InstanceRunning }

// Instance is a batch job, pod or virtual machine that runs one worker of a pool. It is recorded before the
// provider starts it, and counts towards the pool's maximum until the provider no longer has it.
type Instance struct {
	Name   string        `cbor:"1,keyasint"` // also the ID of its worker
	PoolID uint64        `cbor:"2,keyasint"`
	State  InstanceState `cbor:"3,keyasint,omitempty"`
	Since  int64         `cbor:"4,keyasint,omitempty"` // when State was entered
	// Requested is when it was recorded, and Booted when it left the provider's queue; 0 until then.
	Requested int64  `cbor:"5,keyasint,omitempty"`
	Booted    int64  `cbor:"6,keyasint,omitempty"`
	TokenID   string `cbor:"7,keyasint,omitempty"` // of its join token; empty without authentication
	Detail    string `cbor:"8,keyasint,omitempty"` // why it has not registered, as the provider has reported it
	// KeptUntil is the time until which it counts as used, because it was started for a check of its pool.
	KeptUntil int64 `cbor:"9,keyasint,omitempty"`
}

// Instances returns the instances of all pools by name. The caller must not change them.
func (s *State) Instances() []Instance { return s.counters.Pools.orNone().Instances }

// Instance returns the instance with a name; nil if there is none.
func (s *State) Instance(name string) *Instance { return s.counters.Pools.orNone().instance(name) }

// PoolSize returns the number of instances that count towards the maximum of the pool with a name.
func (s *State) PoolSize(name string) int { return s.counters.Pools.orNone().size(name) }

func (p poolState) find(name string) (int, bool) {
	return slices.BinarySearchFunc(p.Instances, name, func(in Instance, name string) int {
		return strings.Compare(in.Name, name)
	})
}

func (p poolState) instance(name string) *Instance {
	if i, ok := p.find(name); ok {
		return &p.Instances[i]
	}
	return nil
}

func (p poolState) size(name string) (n int) {
	for i := range p.Instances {
		if p.pool(p.Instances[i].PoolID).Spec.Name == name {
			n++
		}
	}
	return n
}

// AddInstance records an instance that the leader is to start.
type AddInstance struct {
	Name   string `cbor:"1,keyasint"`
	PoolID uint64 `cbor:"2,keyasint"`
	// Found is set for an instance that the provider has although it has no record. It is adopted if its worker
	// is registered, and stopped otherwise.
	Found bool  `cbor:"3,keyasint,omitempty"`
	At    int64 `cbor:"4,keyasint"`
	// KeptUntil is Instance.KeptUntil.
	KeptUntil int64 `cbor:"5,keyasint,omitempty"`
}

func (c *AddInstance) apply(t *txn) (any, *Refusal) {
	old := t.counters.Pools.orNone()
	place, exists := old.find(c.Name)
	switch pool := old.pool(c.PoolID); {
	case pool == nil || pool.Retired && !c.Found:
		return nil, &Refusal{CodeInvalid, RefusalUnknownPool}
	case exists || c.Name == "" || len(c.Name) > maxID:
		return nil, &Refusal{CodeInvalid, RefusalInstanceChanged}
	case !c.Found && old.size(pool.Spec.Name) >= pool.Spec.Max || len(old.Instances) >= 2*MaxPoolWorkers:
		return nil, &Refusal{CodeInvalid, RefusalPoolFull}
	}
	p := t.editPools()
	p.Instances = slices.Insert(p.Instances, place, Instance{Name: c.Name, PoolID: c.PoolID, Since: c.At,
		Requested: c.At, KeptUntil: c.KeptUntil})
	name := p.pool(c.PoolID).Spec.Name
	switch w, registered := t.liveWorker(c.Name, ""); {
	case !c.Found:
		t.note(history.Event{Kind: history.WorkerRequested, At: c.At, Pool: name, Worker: c.Name})
		t.emit(Event{Kind: PoolsChanged})
	case registered:
		w = copyWorker(w)
		w.Pool = name
		t.putWorker(w)
		t.moveInstance(c.Name, InstanceRunning, c.At)
	default:
		t.moveInstance(c.Name, InstanceStopping, c.At)
	}
	return nil, nil
}

func (c *AddInstance) action(any) (action, subject string) {
	return auditAction("pools", "check"), c.Name
}

// MoveInstance changes the state of an instance, and drains or undrains its worker to match.
type MoveInstance struct {
	Name string        `cbor:"1,keyasint"`
	From InstanceState `cbor:"2,keyasint,omitempty"` // it is refused in any other state
	To   InstanceState `cbor:"3,keyasint,omitempty"`
	// Token is the join token for InstanceLaunching; nil without authentication.
	Token  *Token `cbor:"4,keyasint,omitempty"`
	Detail string `cbor:"5,keyasint,omitempty"`
	At     int64  `cbor:"6,keyasint"`
}

const detailsBoots behaviour = "updates the detail of a booting instance"

// permitted reports whether the transition exists. Only a registration ends the start.
func (c *MoveInstance) permitted(t *txn) bool {
	if c.From == InstanceBooting && c.To == InstanceBooting {
		return t.does(detailsBoots)
	}
	switch c.To {
	case InstanceLaunching, InstanceDraining, InstanceGone:
		return c.From == c.To-1
	case InstanceQueued, InstanceBooting:
		return c.From >= InstanceLaunching && c.From <= InstanceQueued
	case InstanceRunning:
		return c.From == InstanceDraining
	}
	return c.To == InstanceStopping && c.From < InstanceStopping
}

func (c *MoveInstance) apply(t *txn) (any, *Refusal) {
	if in := t.counters.Pools.orNone().instance(c.Name); in == nil || in.State != c.From || !c.permitted(t) {
		return nil, &Refusal{CodeInvalid, RefusalInstanceChanged}
	}
	w, registered := t.liveWorker(c.Name, "")
	_, connected := t.connectedWorker(c.Name)
	switch {
	case c.To == InstanceLaunching && c.Token != nil:
		if _, refusal := (&CreateToken{Token: *c.Token}).apply(t); refusal != nil {
			return nil, refusal
		}
		t.editPools().instance(c.Name).TokenID = c.Token.ID
	case c.To == InstanceGone && !connected && t.does(holdsUntilStopped): // the provider's word
		t.confirmDown(c.Name, c.Detail, c.At, keepAll)
	case !registered:
	case c.To == InstanceRunning:
		if _, refusal := (&RecommissionWorker{ID: w.ID, At: c.At}).apply(t); refusal != nil {
			return nil, refusal
		}
	case c.To == InstanceGone: // so is its worker, whether or not that was noticed
		t.loseWorker(w, c.At, c.Detail, w.DriverLeaseMS, keepAll)
	case c.To >= InstanceDraining:
		if t.inUse(w, c.To) {
			return nil, &Refusal{CodeInvalid, RefusalWorkerInUse}
		}
		t.drain(w, c.At)
	}
	if in := t.moveInstance(c.Name, c.To, c.At); in != nil {
		in.Detail = clip(c.Detail)
	}
	return nil, nil
}

// inUse reports whether a worker has work that forbids a transition. It may have been placed after the plan.
func (t *txn) inUse(w *Worker, to InstanceState) bool {
	if len(list(&t.driversOn, workerExecPrefix(w.ID))) > 0 {
		return true
	}
	return slices.ContainsFunc(list(&t.executorsOn, workerExecPrefix(w.ID)), func(e *Executor) bool {
		return to == InstanceStopping || e.State == ExecutorLaunching
	})
}

// moveInstance sets the state of an instance and returns it; nil if it is gone.
func (t *txn) moveInstance(name string, to InstanceState, at int64) *Instance {
	p := t.editPools()
	i, _ := p.find(name)
	in := &p.Instances[i]
	pool := p.pool(in.PoolID)
	if in.State == InstanceRunning {
		pool.Running--
	}
	if to == InstanceRunning {
		pool.Running++
	}
	if in.Booted == 0 && (to == InstanceBooting || to == InstanceRunning) {
		in.Booted = at
	}
	if in.State != to {
		in.State, in.Since, in.Detail = to, at, ""
	}
	if k, ok := t.tokens.Get([]byte(in.TokenID)); ok && to >= InstanceRunning && k.Check(at) == nil {
		t.revokeToken(k, at)
	}
	t.emit(Event{Kind: PoolsChanged})
	if to != InstanceGone {
		return in
	}
	pool.WorkerMS += in.WorkerMS(at)
	p.Instances = slices.Delete(p.Instances, i, i+1)
	p.dropRetired()
	return nil
}

// WorkerMS returns for how long the provider has run the instance at a time.
func (in *Instance) WorkerMS(at int64) int64 {
	if in.Booted == 0 {
		return 0
	}
	return max(at-in.Booted, 0)
}

// joinPool makes a registering worker a member of its pool, if it is that of an instance.
func (t *txn) joinPool(w *Worker) {
	in := t.counters.Pools.orNone().instance(w.ID)
	if in == nil {
		return
	}
	w.Pool = t.counters.Pools.pool(in.PoolID).Spec.Name
	if in.State > InstanceRunning {
		w.State, w.Recommissioned = WorkerDecommissioned, false
	} else if in.State.Starting() {
		in = t.moveInstance(w.ID, InstanceRunning, w.Registered)
		pool, took := t.counters.Pools.pool(in.PoolID), max(w.Registered-in.Requested, 1)
		if pool.StartMS > 0 {
			took = (3*pool.StartMS + took) / 4
		}
		pool.StartMS = took
		pool.SharedAccount = w.SharedAccount
	}
}

// ConfirmPool ends the backoff of a pool, because a new worker offers what the pool specifies, or stuck instances no
// longer fill it.
type ConfirmPool struct {
	PoolID uint64 `cbor:"1,keyasint"`
}

func (c *ConfirmPool) apply(t *txn) (any, *Refusal) {
	if t.counters.Pools.orNone().pool(c.PoolID) != nil {
		pool := t.editPools().pool(c.PoolID)
		pool.Failures, pool.RetryAt = 0, 0
		t.emit(Event{Kind: PoolsChanged})
	}
	return nil, nil
}

// Leaving reports whether a worker belongs to a pool and is drained, so that its end is expected.
func (w *Worker) Leaving() bool {
	return w.Pool != "" && (w.State == WorkerDecommissioned || w.DiedDrained)
}

// forgetStopped removes a pool's worker whose end was expected. It never returns, so a DEAD record would only
// raise alerts. The record stays while a held driver refers to it.
func (t *txn) forgetStopped(w *Worker) {
	if w.Leaving() && len(t.heldFor(w.ID)) == 0 {
		t.deleteWorker(w.ID)
	}
}

func (s *State) checkPools() (errs []error) {
	running := map[uint64]int{}
	for i, in := range s.Instances() {
		if s.Pool(in.PoolID) == nil || in.State >= InstanceGone || i > 0 && s.Instances()[i-1].Name >= in.Name {
			errs = append(errs, fmt.Errorf("instance %s has no pool, is gone, or is out of order", in.Name))
		}
		if in.State == InstanceRunning {
			running[in.PoolID]++
		}
	}
	for _, p := range s.Pools() {
		if p.Running != running[p.ID] {
			errs = append(errs, fmt.Errorf("pool %s counts %d running instances of %d", p.Spec.Name, p.Running,
				running[p.ID]))
		}
	}
	return errs
}
