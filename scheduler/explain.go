package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/fsm"
)

const (
	maxNearest = 3 // workers in Explanation.Nearest
	maxHolders = 5 // entries of NearbyWorker.Holders
)

// Explanation is a Wait with what would end it.
type Explanation struct {
	Wait
	Shape fsm.Shape // what the driver, one executor or a job's first task needs from a worker
	// Missing is how many executors are missing; 0 if the application takes as many as there is capacity
	// for.
	Missing int
	Since   int64 // since when it waits, in milliseconds since the epoch
	Same    int   // how many other drivers, or profiles of applications, wait for the same
	// Releases are the labels of what the ALIVE workers run, if none runs the one that is needed.
	Releases []string
	// Nearest are the workers with the release that lack least, best first; at most maxNearest.
	Nearest []NearbyWorker
	// Blockers are the IDs of the other applications and drivers that Advice is about. AnonymousAdvice replaces
	// it for a reader who may not see them.
	Blockers        []string
	AnonymousAdvice string
}

// NearbyWorker is a worker on which a request almost fits.
type NearbyWorker struct {
	WorkerID string   `json:"worker"`
	Obstacle Obstacle `json:"obstacle,omitempty"`
	// Lacks is what it lacks now, LacksEmpty what it would lack if nothing ran on it.
	Lacks      Capacity `json:"lacks"`
	LacksEmpty Capacity `json:"lacksEmpty"`
	// Holders have most of what it lacks now, largest first; at most maxHolders.
	Holders []Holder `json:"holders,omitempty"`
}

// Capacity is an amount of what workers have.
type Capacity struct {
	Cores     int                  `json:"cores,omitempty"`
	MemoryMB  int                  `json:"memory,omitempty"` // MiB
	Resources []fsm.ResourceAmount `json:"resources,omitempty"`
}

// Holder is an application or a driver that uses a worker.
type Holder struct {
	AppID    string   `json:"app,omitempty"`
	DriverID string   `json:"driver,omitempty"`
	Name     string   `json:"name,omitempty"` // of the application or driver
	User     string   `json:"user,omitempty"`
	Uses     Capacity `json:"uses"`
}

// Obstacle is why a worker is given nothing new, even if it has capacity.
type Obstacle uint8

const (
	// NoObstacle: it accepts any work that fits.
	NoObstacle Obstacle = iota
	// Suspect: it does not answer.
	Suspect
	// Quarantined: it fails repeatedly.
	Quarantined
	// Drained: it is DECOMMISSIONED.
	Drained
	// Restarting: its agent is being replaced.
	Restarting
	// LowOnDisk: one of its disks is nearly full.
	LowOnDisk
)

var obstacles = [...]string{"", "SUSPECT", "QUARANTINED", "DECOMMISSIONED", "RESTARTING", "DISK_FULL"}

// String returns the obstacle's name in the HTTP and gRPC interfaces; empty for NoObstacle.
func (o Obstacle) String() string { return obstacles[o] }

// MarshalText implements encoding.TextMarshaler, for JSON.
func (o Obstacle) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (o *Obstacle) UnmarshalText(b []byte) error {
	i := slices.Index(obstacles[:], string(b))
	if i < 0 {
		return fmt.Errorf("no obstacle of a worker is called %q", b)
	}
	*o = Obstacle(i)
	return nil
}

// ObstacleOf returns why a worker that is not DEAD gets nothing new at a time.
func ObstacleOf(w *fsm.Worker, at int64) Obstacle {
	switch health := w.Health(); {
	case w.State == fsm.WorkerDecommissioned:
		return Drained
	case health.SuspectedSince != 0:
		return Suspect
	case w.Restarting():
		return Restarting
	case health.QuarantinedUntil > at:
		return Quarantined
	case w.DiskFull():
		return LowOnDisk
	}
	return NoObstacle
}

// Explain returns why a live application or driver waits: one explanation for a driver, and one for
// each resource profile of an application that lacks executors. There is none if nothing is lacking.
// ok is false if there is no live application or driver with the id.
func (x Explainer) Explain(id string) (out []Explanation, ok bool) {
	return x.inquire(true).explain(id, true)
}

// Diagnose is Explain without the advice on capacity and limits, which takes most of its time.
func (x Explainer) Diagnose(id string) (out []Explanation, ok bool) { return x.Diagnoser()(id) }

// Diagnoser returns a Diagnose for many calls, which share one trial of the scheduler's pass. The function is not safe
// for concurrent use.
func (x Explainer) Diagnoser() func(id string) (out []Explanation, ok bool) {
	q := sync.OnceValue(func() *inquiry { return x.inquire(true) })
	return func(id string) ([]Explanation, bool) { return q().explain(id, false) }
}

func (q *inquiry) explain(id string, advise bool) (out []Explanation, ok bool) {
	if !q.state.Live(id) {
		return nil, false
	}
	out, aside := ask(q, id, func(e *explainer) []Explanation {
		e.advises, e.trials = advise, trialsFor(e.state)
		return e.explanationsOf(id)
	})
	for _, w := range aside {
		out = append(out, Explanation{Wait: w})
	}
	return out, true
}

func (e *explainer) explanationsOf(id string) (out []Explanation) {
	if a, isApp := e.state.App(id); isApp {
		return e.application(a)
	}
	d, isDriver := e.state.Driver(id)
	switch {
	case !isDriver:
		return nil
	case d.Waiting():
		return []Explanation{e.explain(e.driverRequest(d), d.WaitingSince())}
	}
	for a := range e.state.AppsOfDriver(d) { // its submitter knows only the id of the driver
		out = append(out, e.application(a)...)
	}
	return out
}

// Explain is [Explainer.Explain] without the workers that have an obstacle at a time in milliseconds
// since the Unix epoch.
func Explain(s *fsm.State, set Settings, id string, at int64) (out []Explanation, ok bool) {
	return Explainer{State: s, Settings: set, At: at, Exclude: Obstructed(s, at)}.Explain(id)
}

// Obstructed returns an Explainer.Exclude that excludes the workers which have an obstacle at a time.
func Obstructed(s *fsm.State, at int64) func(workerID string) bool {
	return func(workerID string) bool {
		w, ok := s.Worker(workerID)
		return ok && ObstacleOf(w, at) != NoObstacle
	}
}

// application explains what an application lacks. One without a limit always takes more, so it lacks
// something only while it has no executor.
func (e *explainer) application(a *fsm.App) (out []Explanation) {
	if w, ok := e.unreachable(a); ok {
		out = append(out, Explanation{Wait: w, Shape: a.Shape(&a.Profiles[0]), Since: e.appSince(a, 0)})
	}
	for i := range a.Profiles {
		p, r := &a.Profiles[i], e.executorRequest(a, i)
		missing := min(r.missing(), r.coresLeft()/r.Cores)
		if r.isUnbounded() || p.Cores <= 0 {
			missing = 0
		}
		if r.lacksFirst() || missing > 0 || e.isHeldBack(r) {
			x := e.explain(r, e.appSince(a, p.ID))
			x.Missing = missing
			out = append(out, x)
		}
	}
	return out
}

// isHeldBack reports whether a crash loop delays the next executor of a profile, or a maximum keeps the profile from
// the size that it has requested.
func (e *explainer) isHeldBack(r *request) bool {
	if r.missing() <= 0 {
		return false
	}
	cause := e.blocker(r)
	atMaximum := cause == QueueMax || cause == UserMax
	return cause == CrashLoop || atMaximum && !r.isUnbounded()
}

func (e *explainer) explain(r *request, since int64) Explanation {
	x := Explanation{Wait: e.wait(r), Shape: r.Shape, Since: since}
	if x.Cause.isOwn() {
		return x
	}
	waitsForTask := x.Cause != WaitsForRoom && x.Cause != Reserved // those are about the driver itself
	if r.driver != nil && r.driver.Workload() == fsm.WorkloadDetachedJob && waitsForTask {
		x.Shape = e.admissionOf(r).needs.shapes[0]
	}
	x.Same = e.same(r)
	e.addWorkers(&x)
	switch x.Cause {
	case WaitsForRoom, QueueMax, UserMax, UserMaxApps, DriverShare, TooManyDrivers, NoRoomForExecutor:
		if e.advises {
			e.advise(r, &x)
		}
	case Reserved:
		e.adviseOnReservation(r, &x)
	case Deadlocked:
		x.Advice, x.AnonymousAdvice = e.deadlock().Advice(), deadlockAdvice
		for _, d := range e.deadlock().Stop {
			x.Blockers = append(x.Blockers, d.ID)
		}
	}
	return x
}

// same counts the other drivers, or profiles of applications, that wait for the same shape.
func (e *explainer) same(r *request) (n int) {
	if r.driver != nil {
		for other := range e.state.WaitingDrivers() {
			if other != r.driver && sameKind(other, r.driver) {
				n++
			}
		}
		return n
	}
	own := &r.app.Profiles[r.profile]
	for other := range e.state.AppsWantingExecutors() {
		for i := range other.Profiles {
			if p := &other.Profiles[i]; p != own && p.Live < p.Target && sameShape(other.Shape(p), r.app.Shape(own)) {
				n++
			}
		}
	}
	return n
}

// appSince returns since when a profile of an application lacks executors: since the last one ended,
// since the application stopped being idle, or since it registered.
func (b *accounts) appSince(a *fsm.App, profile int) int64 {
	since := a.Submitted
	if a.Activity == fsm.AppActive {
		since = max(since, a.ActivitySince)
	}
	for x := range b.state.Executors(a) {
		if x.Profile == profile && x.State.Finished() {
			since = max(since, x.Changed)
		}
	}
	return since
}

// sameKind reports whether two pending drivers need the same. The drivers of all detached jobs have one shape, and
// differ in their tasks.
func sameKind(a, b *fsm.Driver) bool {
	if !sameShape(a.Shape(), b.Shape()) {
		return false
	}
	if a.Workload() != fsm.WorkloadDetachedJob || b.Workload() != fsm.WorkloadDetachedJob {
		return true
	}
	x, y := a.Requirements()[0], b.Requirements()[0]
	return x.Cores == y.Cores && x.HeapMB == y.HeapMB && slices.Equal(x.Resources, y.Resources)
}

func sameShape(a, b fsm.Shape) bool {
	return a.Release == b.Release && a.Cores == b.Cores && a.MemoryMB == b.MemoryMB &&
		slices.Equal(a.Resources, b.Resources) && slices.Equal(a.Labels, b.Labels) && a.Owner == b.Owner
}

// addWorkers adds the workers that come nearest, or what the workers run instead.
func (e *explainer) addWorkers(x *Explanation) {
	if x.Cause == NoRelease {
		builds := map[string]bool{}
		for w := range e.state.Workers() {
			if w.State == fsm.WorkerAlive {
				for _, b := range w.Releases {
					builds[b] = true
				}
			}
		}
		x.Releases = slices.Sorted(maps.Keys(builds))
		return
	}
	var best []rankedWorker
	for w := range e.state.Workers() {
		if w.State != fsm.WorkerAlive && w.State != fsm.WorkerDecommissioned || !isFeasible(w, &x.Shape) {
			continue
		}
		free := freeOn(w)
		if x.Cause != Reserved {
			free = unreservedOn(w)
		}
		free.cores, free.memory = max(free.cores, 0), max(free.memory, 0)
		r := rankWorker(free, &x.Shape)
		r.obstacle = ObstacleOf(w, e.at)
		if i, _ := slices.BinarySearchFunc(best, r, compareRanks); i < maxNearest {
			best = slices.Insert(best, i, r)
			best = best[:min(len(best), maxNearest)]
		}
	}
	for _, r := range best {
		x.Nearest = append(x.Nearest, NearbyWorker{WorkerID: r.w.ID, Obstacle: r.obstacle, Lacks: r.now,
			LacksEmpty: r.empty, Holders: e.holders(r.w, r.now)})
	}
}

// rankedWorker is a worker on the way into Explanation.Nearest.
type rankedWorker struct {
	w                    *fsm.Worker
	obstacle             Obstacle
	now, empty           Capacity // that it lacks
	nowShare, emptyShare int      // as shares of the need
}

// rankWorker returns what a worker with some free capacity lacks for a shape.
func rankWorker(free freeCapacity, n *fsm.Shape) rankedWorker {
	w, need := free.w, Capacity{Cores: n.Cores, MemoryMB: n.MemoryMB, Resources: n.Resources}
	now := lackOf(n, free.cores, free.memory, free.free)
	empty := lackOf(n, w.Cores, w.MemoryMB, func(name string) int { return len(w.Resources[name]) })
	return rankedWorker{w: w, now: now, empty: empty, nowShare: now.shareOf(need), emptyShare: empty.shareOf(need)}
}

// compareRanks orders workers: first those that are large enough, then those that take work, then by
// what they lack now, then by id.
func compareRanks(a, b rankedWorker) int {
	return cmp.Or(cmp.Compare(a.emptyShare, b.emptyShare), cmp.Compare(a.obstacle, b.obstacle),
		cmp.Compare(a.nowShare, b.nowShare), cmp.Compare(a.w.ID, b.w.ID))
}

// lackOf returns what a worker lacks for a need.
func lackOf(n *fsm.Shape, cores, memoryMB int, addresses func(resource string) int) Capacity {
	c := Capacity{Cores: max(0, n.Cores-cores), MemoryMB: max(0, n.MemoryMB-memoryMB)}
	for _, r := range n.Resources {
		if missing := r.Amount - addresses(r.Name); missing > 0 {
			c.Resources = append(c.Resources, fsm.ResourceAmount{Name: r.Name, Amount: missing})
		}
	}
	return c
}

// amount returns the amount of a custom resource.
func (c Capacity) amount(resource string) int {
	for _, r := range c.Resources {
		if r.Name == resource {
			return r.Amount
		}
	}
	return 0
}

// shareOf returns how much of another capacity this one is, as a sum over what the other one has, in
// thousandths. More than all counts as all.
func (c Capacity) shareOf(all Capacity) int {
	share := thousandths(c.Cores, all.Cores) + thousandths(c.MemoryMB, all.MemoryMB)
	for _, r := range all.Resources {
		share += thousandths(c.amount(r.Name), r.Amount)
	}
	return share
}

func thousandths(part, all int) int {
	if all <= 0 || part <= 0 {
		return 0
	}
	return max(1, int(1000*float64(min(part, all))/float64(all)))
}

// holders returns who uses most of what a worker lacks.
func (e *explainer) holders(w *fsm.Worker, lacks Capacity) []Holder {
	var all []Holder
	byApp := map[string]int{} // place in all
	for x := range e.state.ExecutorsOn(w.ID) {
		i, ok := byApp[x.AppID]
		if !ok {
			i = len(all)
			h := Holder{AppID: x.AppID}
			if a, ok := e.state.App(x.AppID); ok {
				h.Name, h.User = a.Name, a.User
			}
			byApp[x.AppID], all = i, append(all, h)
		}
		all[i].Uses.add(w.CoresHeldBy(x), x.MemoryMB+w.LoanOf(x.Borrower()), x.Resources)
	}
	for d := range e.state.DriversOn(w.ID) {
		h := Holder{DriverID: d.ID, Name: cmp.Or(d.AppName, d.Program, d.MainClass), User: d.User}
		h.Uses.add(d.CoresHeld(), d.MemoryMB+w.LoanOf(fsm.Borrower{DriverID: d.ID}), d.Resources)
		all = append(all, h)
	}
	all = slices.DeleteFunc(all, func(h Holder) bool { return h.Uses.shareOf(lacks) == 0 })
	slices.SortStableFunc(all, func(a, b Holder) int {
		return cmp.Or(
			cmp.Compare(b.Uses.shareOf(lacks), a.Uses.shareOf(lacks)),
			cmp.Compare(b.Uses.Cores, a.Uses.Cores),
		)
	})
	return all[:min(len(all), maxHolders)]
}

func (c *Capacity) add(cores, memoryMB int, resources map[string][]string) {
	c.Cores += cores
	c.MemoryMB += memoryMB
	for _, name := range slices.Sorted(maps.Keys(resources)) {
		i := slices.IndexFunc(c.Resources, func(r fsm.ResourceAmount) bool { return r.Name == name })
		if i < 0 {
			i = len(c.Resources)
			c.Resources = append(c.Resources, fsm.ResourceAmount{Name: name})
		}
		c.Resources[i].Amount += len(resources[name])
	}
}
