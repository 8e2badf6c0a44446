package fsm

import (
	"maps"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/fsm/history"
)

// Limits of worker pools.
const (
	MaxPools = 64
	// MaxPoolWorkers limits the sum of PoolSpec.Max.
	MaxPoolWorkers = 2000
	maxPoolSize    = 64 << 10 // bytes of one PoolSpec
)

// Reason codes in Refusal.Message. Callers render them.
const (
	RefusalInvalidPools    = "invalid_pools"
	RefusalUnknownPool     = "unknown_pool"
	RefusalPoolFull        = "pool_full"
	RefusalInstanceChanged = "instance_changed" // it does not exist, or is in another state
	RefusalWorkerInUse     = "worker_in_use"
)

// PoolSpec is the configuration of a worker pool.
type PoolSpec struct {
	Name     string            `cbor:"1,keyasint"`
	Provider string            `cbor:"2,keyasint"`
	Options  map[string]string `cbor:"3,keyasint,omitempty"` // for the provider
	Worker   PoolWorker        `cbor:"4,keyasint"`
	Min      int               `cbor:"5,keyasint,omitempty"`
	Max      int               `cbor:"6,keyasint,omitempty"`
	// IdleAfterMS is how long an unused worker is retained, and DataAfterMS one with the only copy of an idle
	// application's data. StartTimeoutMS limits the time from the boot to the registration.
	IdleAfterMS    int64 `cbor:"7,keyasint,omitempty"`
	DataAfterMS    int64 `cbor:"8,keyasint,omitempty"`
	StartTimeoutMS int64 `cbor:"9,keyasint,omitempty"`
	// QueueTimeoutMS is how long an instance may wait in the provider's queue before other pools are tried; 0
	// for DefaultQueueTimeoutMS.
	QueueTimeoutMS int64 `cbor:"10,keyasint,omitempty"`
}

// DefaultQueueTimeoutMS applies to a pool without PoolSpec.QueueTimeoutMS.
const DefaultQueueTimeoutMS = 10 * 60_000

// PoolWorker is what each worker of a pool offers.
type PoolWorker struct {
	Cores    int      `cbor:"1,keyasint"`
	MemoryMB int      `cbor:"2,keyasint"`
	GPUs     int      `cbor:"3,keyasint,omitempty"`
	Labels   []string `cbor:"4,keyasint,omitempty"` // sorted
	Spark    []string `cbor:"5,keyasint,omitempty"` // versions; sorted
	Scala    string   `cbor:"6,keyasint,omitempty"` // empty for Spark's default
	Releases []string `cbor:"7,keyasint,omitempty"` // the labels of these versions, as in Worker
}

// WorkerFor returns the record with which an instance of the pool is expected to register.
func (p *PoolSpec) WorkerFor(instance string) Worker {
	w := Worker{ID: instance, Host: instance, Port: 1, Kind: WorkerFiresteel, Cores: p.Worker.Cores,
		MemoryMB: p.Worker.MemoryMB, Releases: p.Worker.Releases,
		Labels: sortedSet(append([]string{"pool=" + p.Name, InstanceLabel(instance)}, p.Worker.Labels...))}
	if p.Worker.GPUs > 0 {
		w.Resources = map[string][]string{}
		for i := range p.Worker.GPUs {
			w.Resources[gpu] = append(w.Resources[gpu], strconv.Itoa(i))
		}
	}
	return w
}

// InstanceLabel returns the label that only the worker of one instance has.
func InstanceLabel(instance string) string { return "instance=" + instance }

// startsSameWorkers reports whether the instances of one configuration are valid for another.
func (p *PoolSpec) startsSameWorkers(o *PoolSpec) bool {
	a, b := &p.Worker, &o.Worker
	return p.Provider == o.Provider && maps.Equal(p.Options, o.Options) && a.Cores == b.Cores &&
		a.MemoryMB == b.MemoryMB && a.GPUs == b.GPUs && a.Scala == b.Scala && slices.Equal(a.Labels, b.Labels) &&
		slices.Equal(a.Spark, b.Spark)
}

// HasSameLimits reports whether two configurations have the same sizes and times.
func (p *PoolSpec) HasSameLimits(o *PoolSpec) bool {
	return p.Min == o.Min && p.Max == o.Max && p.IdleAfterMS == o.IdleAfterMS && p.DataAfterMS == o.DataAfterMS &&
		p.StartTimeoutMS == o.StartTimeoutMS && p.QueueTimeoutMS == o.QueueTimeoutMS
}

// Pool is a worker pool with what has been observed of it.
type Pool struct {
	Spec PoolSpec `cbor:"1,keyasint"`
	// ID is unique among all pools that have existed. Names are not, see Retired.
	ID uint64 `cbor:"2,keyasint"`
	// Retired is set if the pool was removed, or its provider, options or workers were changed. It starts
	// nothing, and remains until its last instance has been stopped with the options that started it.
	Retired bool `cbor:"3,keyasint,omitempty"`
	Running int  `cbor:"4,keyasint,omitempty"` // instances in InstanceRunning
	// Failures counts the failures since a worker was last confirmed. Nothing is started before RetryAt.
	Failures int   `cbor:"5,keyasint,omitempty"`
	RetryAt  int64 `cbor:"6,keyasint,omitempty"`
	// Error is the last failure, at ErrorAt. It remains after a recovery.
	Error   string `cbor:"7,keyasint,omitempty"`
	ErrorAt int64  `cbor:"8,keyasint,omitempty"`
	// WorkerMS is the total time of the instances that have ended, without their time in a queue.
	WorkerMS int64 `cbor:"9,keyasint,omitempty"`
	// StartMS is a moving average of the time from a request to the registration; 0 before the first.
	StartMS int64 `cbor:"10,keyasint,omitempty"`
	// ProviderFault is the last one; nil if there has been none. States share it, so it is replaced, not changed.
	ProviderFault *ProviderFault `cbor:"470,keyasint,omitempty"`
	// SharedAccount is that of the last worker that has registered, and is expected of the next.
	SharedAccount string `cbor:"500,keyasint,omitempty"`
}

// ProviderFault is a failure of a pool's provider to list or stop instances. It delays no start.
type ProviderFault struct {
	Error string `cbor:"1,keyasint"`
	At    int64  `cbor:"2,keyasint"`
	Ended bool   `cbor:"3,keyasint,omitempty"`
}

// IsActive reports whether there is a fault that has not ended.
func (f *ProviderFault) IsActive() bool { return f != nil && !f.Ended }

// poolState is the state of all pools. States share it, so it is replaced, not changed.
type poolState struct {
	Pools     []Pool     `cbor:"1,keyasint,omitempty"` // in the order of the file, then the retired ones
	Instances []Instance `cbor:"2,keyasint,omitempty"` // by name
	LastID    uint64     `cbor:"3,keyasint,omitempty"`
}

// Pools returns the pools in the order of the pool file, followed by the retired ones. The caller must not
// change them.
func (s *State) Pools() []Pool { return s.counters.Pools.orNone().Pools }

// PoolSpecs returns the configuration that was applied last.
func (s *State) PoolSpecs() (specs []PoolSpec) {
	for _, p := range s.Pools() {
		if !p.Retired {
			specs = append(specs, p.Spec)
		}
	}
	return specs
}

// Pool returns the pool with an ID; nil if there is none.
func (s *State) Pool(id uint64) *Pool { return s.counters.Pools.orNone().pool(id) }

func (p *poolState) orNone() poolState {
	if p == nil {
		return poolState{}
	}
	return *p
}

func (p poolState) pool(id uint64) *Pool {
	for i := range p.Pools {
		if p.Pools[i].ID == id {
			return &p.Pools[i]
		}
	}
	return nil
}

// editPools returns the state of the pools for changes. A transaction copies it once, since State.Assume may
// register thousands of instances in one.
func (t *txn) editPools() *poolState {
	if t.ownPools == nil || t.ownPools != t.counters.Pools {
		p := t.counters.Pools.orNone()
		p.Pools, p.Instances = slices.Clone(p.Pools), slices.Clone(p.Instances)
		t.counters.Pools, t.ownPools = &p, &p
	}
	return t.ownPools
}

// dropRetired removes the retired pools without instances. A pool of the same name inherits their time.
func (p *poolState) dropRetired() {
	for i := len(p.Pools) - 1; i >= 0; i-- {
		old := p.Pools[i]
		if !old.Retired || slices.ContainsFunc(p.Instances, func(in Instance) bool { return in.PoolID == old.ID }) {
			continue
		}
		p.Pools = slices.Delete(p.Pools, i, i+1)
		if heir := slices.IndexFunc(p.Pools, func(x Pool) bool { return x.Spec.Name == old.Spec.Name }); heir >= 0 {
			p.Pools[heir].WorkerMS += old.WorkerMS
		}
	}
}

// MaxCapacity returns the capacity that the cluster has when all pools are at their maximum. The percentage
// limits of queues refer to it, since any percentage of an empty cluster would permit nothing.
func (s *State) MaxCapacity() Amount { return s.counters.Pools.grown(s.Capacity()) }

func (p *poolState) grown(capacity Amount) Amount {
	for _, pool := range p.orNone().Pools {
		if w := &pool.Spec.Worker; !pool.Retired {
			capacity = capacity.Plus(max(pool.Spec.Max-pool.Running, 0), Amount{w.Cores, w.MemoryMB, w.GPUs})
		}
	}
	return capacity
}

// ConfigurePools replaces the configuration of all pools, and ends their backoff.
type ConfigurePools struct {
	Pools []PoolSpec `cbor:"1,keyasint,omitempty"`
	At    int64      `cbor:"2,keyasint"`
}

// wellFormed checks what Apply relies on. Package poolfile checks the rest.
func (c *ConfigurePools) wellFormed() bool {
	names, workers := map[string]bool{}, 0
	for i := range c.Pools {
		p := &c.Pools[i]
		if p.Name == "" || names[p.Name] || p.Min < 0 || p.Max < p.Min || p.Max > MaxPoolWorkers ||
			p.Worker.Cores <= 0 || p.Worker.MemoryMB <= 0 || p.Worker.GPUs < 0 || p.Worker.GPUs > MaxPoolWorkers ||
			len(marshal(p)) > maxPoolSize {
			return false
		}
		names[p.Name], workers = true, workers+p.Max
	}
	return len(c.Pools) <= MaxPools && workers <= MaxPoolWorkers
}

func (c *ConfigurePools) apply(t *txn) (any, *Refusal) {
	if !c.wellFormed() {
		return nil, &Refusal{CodeInvalid, RefusalInvalidPools}
	}
	t.setPools(c.Pools)
	t.note(history.Event{Kind: history.PoolsConfigured, At: c.At})
	return nil, nil
}

func (t *txn) setPools(specs []PoolSpec) {
	p := t.editPools()
	old := p.Pools
	p.Pools = nil
	for _, spec := range specs {
		var pool Pool
		if i := slices.IndexFunc(old, func(x Pool) bool {
			return x.Spec.Name == spec.Name && x.Spec.startsSameWorkers(&spec)
		}); i >= 0 {
			pool = old[i]
			old = slices.Delete(old, i, i+1)
		} else {
			p.LastID++
			pool.ID = p.LastID
		}
		pool.Spec, pool.Retired, pool.Failures, pool.RetryAt = spec, false, 0, 0
		p.Pools = append(p.Pools, pool)
	}
	for _, pool := range old {
		pool.Retired = true
		p.Pools = append(p.Pools, pool)
	}
	p.dropRetired()
	t.emit(Event{Kind: PoolsChanged})
}

func (c *ConfigurePools) action(any) (action, subject string) {
	return auditAction("pools", "apply"), ""
}

// restorePools takes the configuration of the snapshot if the cluster has never had one. Instances are not
// restored: the leader adopts those whose workers register.
func (r *restorer) restorePools() {
	if r.txn.counters.Pools == nil && r.from.counters.Pools != nil {
		r.setPools(r.from.PoolSpecs())
	}
}

// The backoff of a pool doubles with each failure.
const firstPoolBackoffMS, maxPoolBackoffMS = 5_000, 300_000

// FailPool records that a pool has failed to deliver a sound worker, or is full of stuck instances, and makes it back
// off. Failures during a backoff count as one.
type FailPool struct {
	PoolID   uint64 `cbor:"1,keyasint"`
	Instance string `cbor:"2,keyasint,omitempty"`
	Error    string `cbor:"3,keyasint"`
	At       int64  `cbor:"4,keyasint"`
}

func (c *FailPool) apply(t *txn) (any, *Refusal) {
	if old := t.counters.Pools.orNone().pool(c.PoolID); old == nil || c.At < old.RetryAt {
		return nil, nil
	}
	pool := t.editPools().pool(c.PoolID)
	pool.RetryAt = c.At + min(int64(firstPoolBackoffMS)<<min(pool.Failures, 16), maxPoolBackoffMS)
	pool.Failures++
	pool.Error, pool.ErrorAt = clip(c.Error), c.At
	t.note(history.Event{Kind: history.PoolFailed, At: c.At, Pool: pool.Spec.Name, Worker: clipTo(c.Instance, maxID),
		Reason: pool.Error})
	t.emit(Event{Kind: PoolsChanged})
	return nil, nil
}

// SetProviderFault records the ProviderFault of a pool, or its end.
type SetProviderFault struct {
	PoolID   uint64 `cbor:"1,keyasint"`
	Instance string `cbor:"2,keyasint,omitempty"` // empty if the fault concerns the whole pool
	Error    string `cbor:"3,keyasint,omitempty"` // empty if the fault has ended
	At       int64  `cbor:"4,keyasint"`
}

func (c *SetProviderFault) apply(t *txn) (any, *Refusal) {
	old := t.counters.Pools.orNone().pool(c.PoolID)
	if old == nil {
		return nil, nil
	}
	var fault ProviderFault
	switch {
	case c.Error != "":
		fault = ProviderFault{Error: clip(c.Error), At: c.At}
		t.note(history.Event{Kind: history.PoolFailed, At: c.At, Pool: old.Spec.Name,
			Worker: clipTo(c.Instance, maxID), Reason: fault.Error})
	case old.ProviderFault.IsActive():
		fault = *old.ProviderFault
		fault.Ended = true
	default:
		return nil, nil
	}
	t.editPools().pool(c.PoolID).ProviderFault = &fault
	t.emit(Event{Kind: PoolsChanged})
	return nil, nil
}
