package view

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
)

// The states of a pool.
const (
	PoolActive  = "ACTIVE"
	PoolBlocked = "BLOCKED"
	PoolFailing = "FAILING"
	PoolRemoved = "REMOVED"
)

// PoolList is a list of pools, in the order of the pool file.
type PoolList struct {
	Index uint64 `json:"index"`
	Pools []Pool `json:"pools"`
}

// Pool is a worker pool in JSON.
type Pool struct {
	Name     string   `json:"name"`
	Provider string   `json:"provider"`
	State    string   `json:"state"`
	Min      int32    `json:"min"`
	Max      int32    `json:"max"`
	Cores    int32    `json:"cores"` // of each worker, like MemoryMB and Spark
	MemoryMB int32    `json:"memoryMb"`
	Spark    []string `json:"spark"`
	// Starting, Running and Stopping count Workers. Stopping includes those that are draining.
	Starting    int        `json:"starting"`
	Running     int        `json:"running"`
	Stopping    int        `json:"stopping"`
	WorkerHours float64    `json:"workerHours"`
	Error       string     `json:"error"` // the last one; it remains after a recovery
	ErrorAt     Time       `json:"errorAt"`
	Workers     []Instance `json:"workers"`
}

// Instance is a worker of a pool, from its request until the provider no longer has it.
type Instance struct {
	Name   string `json:"name"`
	State  string `json:"state"`
	Since  Time   `json:"since"`
	Detail string `json:"detail"`
}

// ListPools returns all pools. The workers of an earlier configuration count for the pool of the same name.
func (r *Reader) ListPools() *clusterpb.ListPoolsReply {
	const hourMS = 3_600_000
	out, byName := &clusterpb.ListPoolsReply{Index: r.state.Index()}, map[string]*clusterpb.PoolView{}
	shown := map[string]poolError{} // by the name of the pool
	for _, p := range r.state.Pools() {
		v := byName[p.Spec.Name]
		if v == nil {
			v = poolView(&p)
			byName[p.Spec.Name], out.Pools = v, append(out.Pools, v)
		}
		v.WorkerHours += float64(p.WorkerMS) / hourMS
		for _, e := range r.errorsOf(&p) {
			if e.active {
				v.State = PoolFailing
			}
			if e.outranks(shown[v.Name]) {
				shown[v.Name] = e
				v.Error = e.text
				v.ErrorMs = e.at
			}
		}
	}
	for _, in := range r.state.Instances() {
		v, state, since := byName[r.state.Pool(in.PoolID).Spec.Name], in.State, in.Since
		if w, ok := r.state.Worker(in.Name); ok && state == fsm.InstanceRunning && w.Leaving() {
			state, since = fsm.InstanceDraining, w.Since
		}
		if v.State == PoolActive && scheduler.Overdue(r.state, &in, r.now) {
			v.State = PoolBlocked
		}
		v.WorkerHours += float64(in.WorkerMS(r.now)) / hourMS
		v.Workers = append(v.Workers, &clusterpb.InstanceView{Name: in.Name, State: state.String(), SinceMs: since,
			Detail: in.Detail})
	}
	return out
}

// poolError is a failure of a pool.
type poolError struct {
	text   string
	at     int64
	active bool // the pool has not recovered from it
}

// outranks reports whether an error is shown instead of another: an active one first, and then the later one.
func (e poolError) outranks(other poolError) bool {
	if e.active != other.active {
		return e.active
	}
	return e.at >= other.at
}

// errorsOf returns the last failed start of a pool, and the last fault of its provider. Those of a retired pool
// matter only while they last and it is stopping a worker, which costs money and can block its successor.
func (r *Reader) errorsOf(p *fsm.Pool) []poolError {
	all := []poolError{{text: p.Error, at: p.ErrorAt, active: p.Failures > 0}}
	if fault := p.ProviderFault; fault != nil {
		all = append(all, poolError{text: fault.Error, at: fault.At, active: fault.IsActive()})
	}
	if !p.Retired {
		return all
	}
	var lasting []poolError
	for _, e := range all {
		if e.active && r.isStopping(p) {
			e.text += "; to give up on a STOPPING worker, run clusterctl pools forget WORKER"
			lasting = append(lasting, e)
		}
	}
	return lasting
}

// isStopping reports whether a pool has an instance that it is stopping.
func (r *Reader) isStopping(p *fsm.Pool) bool {
	return slices.ContainsFunc(r.state.Instances(), func(in fsm.Instance) bool {
		return in.PoolID == p.ID && in.State == fsm.InstanceStopping
	})
}

func poolView(p *fsm.Pool) *clusterpb.PoolView {
	v := &clusterpb.PoolView{Name: p.Spec.Name, Provider: p.Spec.Provider, State: PoolActive, Min: int32(p.Spec.Min),
		Max: int32(p.Spec.Max), Cores: int32(p.Spec.Worker.Cores), MemoryMb: int32(p.Spec.Worker.MemoryMB),
		Spark: p.Spec.Worker.Spark}
	if p.Retired {
		v.State, v.Min, v.Max = PoolRemoved, 0, 0
	}
	return v
}

// PoolListOf converts a reply to JSON.
func PoolListOf(reply *clusterpb.ListPoolsReply) *PoolList {
	return &PoolList{Index: reply.GetIndex(), Pools: each(reply.GetPools(), poolOf)}
}

func poolOf(v *clusterpb.PoolView) Pool {
	p := Pool{Name: v.GetName(), Provider: v.GetProvider(), State: v.GetState(), Min: v.GetMin(), Max: v.GetMax(),
		Cores: v.GetCores(), MemoryMB: v.GetMemoryMb(), Spark: list(v.GetSpark()), WorkerHours: v.GetWorkerHours(),
		Error: v.GetError(), ErrorAt: Time(v.GetErrorMs())}
	p.Workers = each(v.GetWorkers(), func(in *clusterpb.InstanceView) Instance {
		switch in.GetState() {
		case fsm.InstanceRunning.String():
			p.Running++
		case fsm.InstanceDraining.String(), fsm.InstanceStopping.String():
			p.Stopping++
		default:
			p.Starting++
		}
		return Instance{Name: in.GetName(), State: in.GetState(), Since: Time(in.GetSinceMs()), Detail: in.GetDetail()}
	})
	return p
}

// PreviewPools returns what a configuration would change.
func (r *Reader) PreviewPools(specs []fsm.PoolSpec) *clusterpb.ApplyPoolsReply {
	out, next := &clusterpb.ApplyPoolsReply{}, r.state.Assume(&fsm.ConfigurePools{Pools: specs})
	old := slices.DeleteFunc(slices.Clone(r.state.Pools()), func(p fsm.Pool) bool { return p.Retired })
	for _, p := range next.Pools() {
		if p.Retired {
			continue
		}
		action := "added"
		if i := slices.IndexFunc(old, func(o fsm.Pool) bool { return o.Spec.Name == p.Spec.Name }); i >= 0 {
			switch was := old[i]; {
			case was.ID != p.ID:
				action = "replaced"
			case was.Spec.HasSameLimits(&p.Spec):
				action = "unchanged"
			default:
				action = "changed"
			}
			old = slices.Delete(old, i, i+1)
		}
		out.Changes = append(out.Changes, &clusterpb.PoolChange{Pool: p.Spec.Name, Action: action})
	}
	for _, p := range old {
		out.Changes = append(out.Changes, &clusterpb.PoolChange{Pool: p.Spec.Name, Action: "removed"})
	}
	return out
}

// PoolsApplied returns the results of applying a pool file.
func PoolsApplied(reply *clusterpb.ApplyPoolsReply, dryRun bool) *Results {
	return ResultsOf(each(reply.GetChanges(), func(c *clusterpb.PoolChange) Result {
		result := Result{ID: c.GetPool(), Done: c.GetAction()}
		if dryRun {
			result.Note = "dry run: nothing was changed"
		} else if c.GetAction() == "replaced" || c.GetAction() == "removed" {
			result.Note = "any workers that it has get no new work, and stop when they are empty"
		}
		return result
	})...)
}

// PoolFile is the configuration of the pools.
type PoolFile struct {
	File string `json:"file"`
}
