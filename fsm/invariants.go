package fsm

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Invariants returns an error for everything that cannot be true of a consistent state: a worker
// with more placed on it than it has, usage that does not match what runs, an executor without a
// live application or worker, a resource address assigned twice, wrong counts, an index that
// disagrees with the records.
func (s *State) Invariants() error {
	errs := append(s.checkIndexes(), s.checkFormat())
	errs = append(errs, s.checkLookups()...)
	for _, kind := range recordKinds {
		for _, check := range kind.invariants {
			errs = append(errs, check(s)...)
		}
	}
	return errors.Join(errs...)
}

// usage is the sum of what executors and drivers use on a worker.
type usage struct {
	cores, memory int
	res           map[string][]string
}

func (b *usage) add(cores, memory int, res map[string][]string) {
	b.cores += cores
	b.memory += memory
	b.res = addResources(b.res, res)
}

func (s *State) checkAccess() (errs []error) {
	if n := s.tokens.Len() + s.revoked.Len(); n > 0 && s.counters.Format < 2 {
		errs = append(errs, fmt.Errorf("%d tokens and revoked certificates in format %d", n, s.counters.Format))
	}
	for k := range s.Tokens() {
		if err := k.check(); err != nil {
			errs = append(errs, fmt.Errorf("token %s: %w", k.ID, err))
		}
	}
	return errs
}

func (s *State) checkWorkers() (errs []error) {
	fail := func(format string, a ...any) { errs = append(errs, fmt.Errorf(format, a...)) }
	alive := 0
	for w := range s.Workers() {
		if w.DiedDrained && w.State != WorkerDead {
			fail("worker %s is %s and marked as drained before its death", w.ID, w.State)
		}
		if w.Recommissioned && (w.DiedDrained || w.State == WorkerDecommissioned) {
			fail("worker %s is %s, and recommissioned", w.ID, w.State)
		}
		if err := s.checkHealth(w); err != nil {
			errs = append(errs, err)
		}
		var b usage
		for e := range s.ExecutorsOn(w.ID) {
			b.add(w.CoresHeldBy(e), e.MemoryMB, e.Resources)
		}
		for d := range s.DriversOn(w.ID) {
			b.add(d.CoresHeld(), d.MemoryMB, d.Resources)
		}
		if w.CoresUsed != b.cores || w.MemoryUsedMB != b.memory {
			fail("worker %s: recorded usage is %d cores, %d MiB; actual usage is %d, %d", w.ID, w.CoresUsed,
				w.MemoryUsedMB, b.cores, b.memory)
		}
		if b.cores > w.Cores || b.memory > w.MemoryMB {
			fail("worker %s is overcommitted: %d of %d cores, %d of %d MiB", w.ID, b.cores, w.Cores, b.memory,
				w.MemoryMB)
		}
		for name, addrs := range b.res {
			slices.Sort(addrs)
			if len(slices.Compact(slices.Clone(addrs))) != len(addrs) {
				fail("worker %s: an address of %s is assigned twice: %v", w.ID, name, addrs)
			}
			used := slices.Sorted(slices.Values(w.ResourcesUsed[name]))
			if !slices.Equal(used, addrs) {
				fail("worker %s: recorded usage is %v of %s; actual usage is %v", w.ID, used, name, addrs)
			}
		}
		if len(b.res) != len(w.ResourcesUsed) {
			fail("worker %s: recorded resources are %v; actual ones are %v", w.ID,
				slices.Sorted(maps.Keys(w.ResourcesUsed)), slices.Sorted(maps.Keys(b.res)))
		}
		if w.State == WorkerDead {
			if b.cores > 0 || b.memory > 0 {
				fail("worker %s is DEAD and still runs something", w.ID)
			}
			continue
		}
		alive++
		if at, ok := s.WorkerAt(w.Host, w.Port); !ok || at.ID != w.ID {
			fail("worker %s is not found at its address", w.ID)
		}
	}
	if s.liveAddresses.Len() != alive {
		fail("%d addresses for %d workers that are not dead", s.liveAddresses.Len(), alive)
	}
	return errs
}

func (s *State) checkApps() (errs []error) {
	fail := func(format string, a ...any) { errs = append(errs, fmt.Errorf(format, a...)) }
	errs = s.checkPreemption()
	liveExecs, allExecs := 0, 0
	for a := range s.Apps() {
		cores, running := 0, 0
		live := map[int]int{}
		for e := range s.Executors(a) {
			allExecs++
			if e.AppID != a.ID {
				fail("executor %s/%d is filed under application %s", e.AppID, e.ID, a.ID)
			}
			if e.State.Finished() {
				continue
			}
			liveExecs++
			if w, ok := s.Worker(e.WorkerID); !ok || w.State == WorkerDead {
				fail("executor %s/%d is live on worker %s, which is not", e.AppID, e.ID, e.WorkerID)
			}
			if e.State == ExecutorDecommissioned {
				continue
			}
			cores += e.Cores
			live[e.Profile]++
			if e.State == ExecutorRunning {
				running++
			}
		}
		if cores != a.Cores || running != a.Running {
			fail("application %s: recorded are %d cores, %d running; its executors have %d, %d", a.ID, a.Cores,
				a.Running, cores, running)
		}
		if a.Cores > max(a.MaxCores, 0) { // Spark accepts a negative spark.cores.max
			fail("application %s has %d cores of at most %d", a.ID, a.Cores, a.MaxCores)
		}
		for _, p := range a.Profiles {
			if p.Live != live[p.ID] {
				fail("application %s, profile %d: recorded are %d executors; there are %d", a.ID, p.ID, p.Live,
					live[p.ID])
			}
		}
		if _, wanting := s.wantingApps.Get(seqKey(a.Seq)); wanting != a.WantsExecutor() {
			fail("application %s: it wants more: %v, the index says %v", a.ID, a.WantsExecutor(), wanting)
		}
		at, ok := s.AppOfDriver(a.DriverHost, a.DriverPort)
		if a.Workload() == WorkloadSpark && (!ok || at.ID != a.ID) {
			fail("application %s is not found by its driver's address", a.ID)
		}
	}
	if s.executors.Len() != allExecs || s.executorsOn.Len() != liveExecs {
		fail("%d executors filed, %d belong to live applications; %d filed on workers, %d live", s.executors.Len(),
			allExecs, s.executorsOn.Len(), liveExecs)
	}
	if s.appSeqs.Len() != s.apps.Len() || s.appsByDriver.Len() != s.apps.Len() {
		fail("%d applications, %d ids, %d driver addresses", s.apps.Len(), s.appSeqs.Len(), s.appsByDriver.Len())
	}
	return errs
}

func (s *State) checkDrivers() (errs []error) {
	waiting, placed, runs := 0, 0, 0
	for d := range s.Drivers() {
		if at, ok := s.Driver(d.RunID); !ok || at.ID != d.ID {
			errs = append(errs, fmt.Errorf("driver %s is not found by its run %s", d.ID, d.RunID))
		}
		if d.FenceMS > 0 && d.State != DriverRelaunching {
			errs = append(errs, fmt.Errorf("driver %s is held in state %s", d.ID, d.State))
		}
		if d.Unstarted > d.Attempt {
			errs = append(errs, fmt.Errorf("driver %s has %d unstarted attempts of %d", d.ID, d.Unstarted, d.Attempt))
		}
		runs += len(d.Runs)
		switch d.State {
		case DriverSubmitted, DriverRelaunching:
			waiting++
		case DriverRunning:
			placed++
			if w, ok := s.Worker(d.WorkerID); !ok || w.State == WorkerDead {
				errs = append(errs, fmt.Errorf("driver %s runs on worker %s, which is dead", d.ID, d.WorkerID))
			}
		default:
			errs = append(errs, fmt.Errorf("driver %s is live in state %s", d.ID, d.State))
		}
	}
	if waiting != s.waitingDrivers.Len() || placed != s.driversOn.Len() {
		errs = append(errs, fmt.Errorf("%d drivers wait, %d are queued; %d run, %d are filed on workers", waiting,
			s.waitingDrivers.Len(), placed, s.driversOn.Len()))
	}
	if runs != s.driverRuns.Len() {
		errs = append(errs, fmt.Errorf("%d further runs of drivers, %d are filed", runs, s.driverRuns.Len()))
	}
	if s.submissionKeys.Len() != s.keysByExpiry.Len() || s.submissionKeys.Len() > maxSubmissionKeys {
		errs = append(errs, fmt.Errorf("%d keys of submissions, %d ends of keys", s.submissionKeys.Len(),
			s.keysByExpiry.Len()))
	}
	return append(errs, s.checkServers()...)
}
