package fsm

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

// usePool takes an instance from its request to its end, and applies its pool again meanwhile.
func (h *harness) usePool() {
	pools := &ConfigurePools{Pools: []PoolSpec{{Name: "burst", Max: 1, Worker: PoolWorker{Cores: 1, MemoryMB: 128}}}}
	h.do(pools, nil)
	h.do(&AddInstance{Name: "pooled", PoolID: 1, At: 1000}, nil)
	h.do(&MoveInstance{Name: "pooled", To: InstanceLaunching, At: 1000}, nil)
	h.do(&MoveInstance{Name: "pooled", From: InstanceLaunching, To: InstanceBooting, At: 2000}, nil)
	h.do(pools, nil)
	w := pools.Pools[0].WorkerFor("pooled")
	w.Registered = 5000
	h.do(&RegisterWorker{Worker: w}, nil)
	h.do(&MoveInstance{Name: "pooled", From: InstanceRunning, To: InstanceStopping, At: 8000}, nil)
	h.do(&MoveInstance{Name: "pooled", From: InstanceStopping, To: InstanceGone, At: 9000}, nil)
}

func TestPoolKeepsItsTimesAndForgetsItsWorker(t *testing.T) {
	t.Parallel()
	h := firstFormat(t)
	h.do(&RaiseFormat{NewestFormat()}, nil)
	h.usePool()
	s := restoredFrom(t, h.m.State())
	if p := s.Pools(); len(p) != 1 || p[0].ID != 1 || p[0].WorkerMS != 7000 || p[0].StartMS != 4000 ||
		len(s.Instances())+s.WorkerCount() > 0 {
		t.Errorf("the pools are %+v, with %d workers", p, s.WorkerCount())
	}
}

func testPool(change ...func(*PoolSpec)) PoolSpec {
	p := PoolSpec{Name: "burst", Max: 2, Worker: PoolWorker{Cores: 4, MemoryMB: 1024, Releases: []string{testBuild}}}
	for _, f := range change {
		f(&p)
	}
	return p
}

func poolsOf(specs ...PoolSpec) *ConfigurePools { return &ConfigurePools{Pools: specs} }

// withInstance returns a cluster whose pool 1 has the instance w, after its way to a state.
func withInstance(t *testing.T, state InstanceState) *harness {
	h, pool := newHarness(t), testPool()
	h.do(poolsOf(pool), nil)
	h.do(&AddInstance{Name: "w", PoolID: 1}, nil)
	for from := range state {
		if from+1 == InstanceRunning {
			h.do(&RegisterWorker{Worker: pool.WorkerFor("w")}, nil)
		} else {
			h.do(&MoveInstance{Name: "w", From: from, To: from + 1, At: 100}, nil)
		}
	}
	return h
}

func TestPoolConfigurationIsValidated(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	for _, change := range []func(*PoolSpec){
		func(p *PoolSpec) { p.Name = "" },
		func(p *PoolSpec) { p.Min = -1 },
		func(p *PoolSpec) { p.Min = p.Max + 1 },
		func(p *PoolSpec) { p.Worker.Cores = 0 },
		func(p *PoolSpec) { p.Worker.MemoryMB = 0 },
		func(p *PoolSpec) { p.Worker.GPUs = -1 },
		func(p *PoolSpec) { p.Worker.GPUs = MaxPoolWorkers + 1 },
		func(p *PoolSpec) { p.Provider = textOf(maxPoolSize) },
	} {
		h.refusedFor(RefusalInvalidPools, poolsOf(testPool(change)))
	}
	largest := testPool(func(p *PoolSpec) { p.Name, p.Min, p.Max = "large", MaxPoolWorkers, MaxPoolWorkers })
	h.refusedFor(RefusalInvalidPools, poolsOf(testPool(), testPool()))
	h.refusedFor(RefusalInvalidPools, poolsOf(testPool(), largest))
	h.emits(poolsOf(largest), PoolsChanged)
	var many []PoolSpec
	for i := range MaxPools + 1 {
		many = append(many, testPool(func(p *PoolSpec) { p.Name = fmt.Sprint(i) }))
	}
	h.refusedFor(RefusalInvalidPools, poolsOf(many...))
	h.notes(poolsOf(many[1:]...), history.PoolsConfigured)
}

func TestPoolWithOtherWorkersIsRetiredUntilItIsEmpty(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*PoolSpec){
		"provider": func(p *PoolSpec) { p.Provider = "slurm" },
		"options":  func(p *PoolSpec) { p.Options = map[string]string{"partition": "gpu"} },
		"cores":    func(p *PoolSpec) { p.Worker.Cores++ },
		"memory":   func(p *PoolSpec) { p.Worker.MemoryMB++ },
		"GPUs":     func(p *PoolSpec) { p.Worker.GPUs++ },
		"Scala":    func(p *PoolSpec) { p.Worker.Scala = "2.13" },
		"labels":   func(p *PoolSpec) { p.Worker.Labels = []string{"ssd"} },
		"Spark":    func(p *PoolSpec) { p.Worker.Spark = []string{"4.0"} },
	} {
		h, next := withInstance(t, InstanceStopping), testPool(change)
		h.do(poolsOf(next), nil)
		h.refusedFor(RefusalUnknownPool, &AddInstance{Name: "v", PoolID: 1})
		equal(t, name+": configuration", h.state().PoolSpecs(), []PoolSpec{next})
		equal(t, name+": size", h.state().PoolSize("burst"), 1)
		equal(t, name+": maximum cores", h.state().MaxCapacity().Cores, 2*next.Worker.Cores)
		h.do(&MoveInstance{Name: "w", From: InstanceStopping, To: InstanceGone, At: 400}, nil)
		equal(t, name+": pools", h.state().Pools(), []Pool{{Spec: next, ID: 2, WorkerMS: 300}})
	}
}

func TestPoolsHaveTheSameLimitsOnlyIfAllAreEqual(t *testing.T) {
	t.Parallel()
	var zero PoolSpec
	equal(t, "same limits with another name", zero.HasSameLimits(&PoolSpec{Name: "other"}), true)
	for _, p := range []PoolSpec{{Min: 1}, {Max: 1}, {IdleAfterMS: 1}, {DataAfterMS: 1}, {StartTimeoutMS: 1},
		{QueueTimeoutMS: 1}} {
		equal(t, fmt.Sprintf("same limits as %+v", p), zero.HasSameLimits(&p), false)
	}
}

func TestPoolWorkerHasAnAddressForEachGPU(t *testing.T) {
	t.Parallel()
	none, two := testPool(), testPool(func(p *PoolSpec) { p.Worker.GPUs = 2 })
	equal(t, "resources without GPUs", none.WorkerFor("w").Resources, nil)
	equal(t, "resources", two.WorkerFor("w").Resources, map[string][]string{"gpu": {"0", "1"}})
}

func TestBackoffOfAPoolDoublesUntilAWorkerIsConfirmed(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.do(poolsOf(testPool()), nil)
	h.ignored(&FailPool{PoolID: 2})
	h.ignored(&ConfirmPool{PoolID: 2})
	h.emits(&FailPool{PoolID: 1, Error: "first"}, PoolsChanged)
	h.ignored(&FailPool{PoolID: 1, At: 4999})
	h.notes(&FailPool{PoolID: 1, Error: "quota", At: 5000}, history.PoolFailed)
	want := Pool{Spec: testPool(), ID: 1, Failures: 2, RetryAt: 15_000, Error: "quota", ErrorAt: 5000}
	equal(t, "pool", *h.state().Pool(1), want)
	h.emits(&ConfirmPool{PoolID: 1}, PoolsChanged)
	want.Failures, want.RetryAt = 0, 0
	equal(t, "confirmed pool", *h.state().Pool(1), want)
}

func TestProviderFaultCausesNoBackoff(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.do(poolsOf(testPool()), nil)
	h.ignored(&SetProviderFault{PoolID: 2, Error: "denied"})
	h.ignored(&SetProviderFault{PoolID: 1})
	h.notes(&SetProviderFault{PoolID: 1, Error: "denied", At: 5000}, history.PoolFailed)
	failing := h.state()
	h.emits(&SetProviderFault{PoolID: 1, At: 6000}, PoolsChanged)
	h.ignored(&SetProviderFault{PoolID: 1, At: 7000})

	want := Pool{Spec: testPool(), ID: 1, ProviderFault: &ProviderFault{Error: "denied", At: 5000}}
	equal(t, "failing pool", *failing.Pool(1), want)
	want.ProviderFault.Ended = true
	equal(t, "recovered pool", *h.state().Pool(1), want)
}

func TestInstanceTransitions(t *testing.T) {
	t.Parallel()
	for from, want := range map[InstanceState][]InstanceState{
		InstanceRequested: {InstanceLaunching, InstanceStopping},
		InstanceLaunching: {InstanceQueued, InstanceBooting, InstanceStopping},
		InstanceQueued:    {InstanceQueued, InstanceBooting, InstanceStopping},
		InstanceBooting:   {InstanceBooting, InstanceStopping},
		InstanceRunning:   {InstanceDraining, InstanceStopping},
		InstanceDraining:  {InstanceRunning, InstanceStopping},
		InstanceStopping:  {InstanceGone},
	} {
		var got []InstanceState
		for to := range InstanceGone + 1 {
			if withInstance(t, from).try(&MoveInstance{Name: "w", From: from, To: to}) == nil {
				got = append(got, to)
			}
		}
		equal(t, "states after "+from.String(), got, want)
	}
	h := withInstance(t, InstanceQueued)
	h.refusedFor(RefusalInstanceChanged, &MoveInstance{Name: "w", From: InstanceRequested, To: InstanceStopping})
	h.emits(&MoveInstance{Name: "w", From: InstanceQueued, To: InstanceQueued, Detail: "no node", At: 900},
		PoolsChanged)
	equal(t, "instance", *h.state().Instance("w"),
		Instance{Name: "w", PoolID: 1, State: InstanceQueued, Since: 100, Detail: "no node"})
	equal(t, "time of a queued instance", h.state().Instance("w").WorkerMS(900), 0)
}

func TestOnlyFoundInstancesExceedThePoolsMaximum(t *testing.T) {
	t.Parallel()
	h := withInstance(t, InstanceRequested)
	for _, name := range []string{"w", "", textOf(maxID + 1)} {
		h.refusedFor(RefusalInstanceChanged, &AddInstance{Name: name, PoolID: 1})
	}
	h.notes(&AddInstance{Name: textOf(maxID), PoolID: 1}, history.WorkerRequested)
	h.refusedFor(RefusalPoolFull, &AddInstance{Name: "third", PoolID: 1})
	h.do(poolsOf(), nil)
	h.worker("registered")
	for name, want := range map[string]InstanceState{"registered": InstanceRunning, "stray": InstanceStopping} {
		h.do(&AddInstance{Name: name, PoolID: 1, Found: true}, nil)
		equal(t, "state of "+name, h.state().Instance(name).State, want)
	}
	equal(t, "pool of the adopted worker", h.getWorker("registered").Pool, "burst")
	equal(t, "state of a worker that is too late", h.worker("stray").State, WorkerDecommissioned)
}

func TestJoinTokenOfAnInstanceEndsWithItsRegistration(t *testing.T) {
	t.Parallel()
	h := withInstance(t, InstanceRequested)
	h.refused(CodeInvalid, &MoveInstance{Name: "w", To: InstanceLaunching, Token: &Token{}})
	token := testToken("t1", joins(0))
	h.do(&MoveInstance{Name: "w", To: InstanceLaunching, Token: &token}, nil)
	h.do(&MoveInstance{Name: "w", From: InstanceLaunching, To: InstanceBooting, Token: &token}, nil)
	h.wantGrants(map[string]string{"t1": "worker []"})
	h.worker("w", func(w *Worker) { w.Registered = 40 })
	h.wantGrants(map[string]string{"t1": ErrTokenRevoked.Error()})

	h.emits(&AddInstance{Name: "v", PoolID: 1, At: 100}, PoolsChanged)
	h.worker("v", func(w *Worker) { w.Registered = 180 })
	equal(t, "average time of a start", h.state().Pool(1).StartMS, 50)
	equal(t, "boot time", h.state().Instance("v").Booted, 180)
}

func TestInstanceIsNotStoppedWhileItsWorkerIsInUse(t *testing.T) {
	t.Parallel()
	h := withInstance(t, InstanceRunning)
	drain := &MoveInstance{Name: "w", From: InstanceRunning, To: InstanceDraining}
	id := h.driver()
	h.placeDriver(id, "w")
	h.refusedFor(RefusalWorkerInUse, drain)
	h.do(&DriverStateChanged{ID: id, State: DriverFinished}, nil)
	a := h.app(1)
	executor := h.place(a, "w")[0]
	h.refusedFor(RefusalWorkerInUse, drain)
	h.report(a, executor, ExecutorRunning)
	h.do(drain, nil)
	equal(t, "worker state", h.getWorker("w").State, WorkerDecommissioned)
	h.refusedFor(RefusalWorkerInUse, &MoveInstance{Name: "w", From: InstanceDraining, To: InstanceStopping})
	h.do(&MoveInstance{Name: "w", From: InstanceDraining, To: InstanceRunning}, nil)
	equal(t, "worker state after the drain has ended", h.getWorker("w").State, WorkerAlive)
}

func TestDemandAndCoreLimitsOfApplications(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	large, small := h.app(1), h.app(2, func(a *App) { a.MaxCores = 1 })
	demand := &SetDemand{AppID: large.ID, Demand: AppDemand{Tasks: 3}}
	h.emits(demand, PoolsChanged)
	h.emits(demand)
	equal(t, "demand", h.getApp(large.ID).Demand, demand.Demand)
	h.place(large, "w", "w", "w")
	limited := h.state().WithCoreLimits(func(*App) int { return 2 })
	for id, want := range map[string]int{large.ID: 3, small.ID: 1} {
		a, _ := limited.App(id)
		equal(t, "limit of "+id, a.MaxCores, want)
	}
	equal(t, "limit in the real state", h.getApp(large.ID).MaxCores, Unlimited)
}

func TestRetiredPoolLeavesItsTimeToItsOwnSuccessor(t *testing.T) {
	t.Parallel()
	h := withInstance(t, InstanceStopping)
	other, next := testPool(func(p *PoolSpec) { p.Name = "other" }), testPool(func(p *PoolSpec) { p.Worker.Cores++ })
	h.do(poolsOf(other, next), nil)
	h.do(&AddInstance{Name: "v", PoolID: 2}, nil)
	h.do(&MoveInstance{Name: "w", From: InstanceStopping, To: InstanceGone, At: 400}, nil)
	equal(t, "pools", h.state().Pools(), []Pool{{Spec: other, ID: 2}, {Spec: next, ID: 3, WorkerMS: 300}})
}
