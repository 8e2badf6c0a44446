package scheduler

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// maxUnplaced is the maximum number of entries in Outcome.Unplaced.
const maxUnplaced = 8

// Wait is something that waits, and why. It has either AppID and Profile, or DriverID.
type Wait struct {
	AppID    string // application of which a profile has no executor
	Profile  int
	DriverID string // waiting driver
	Cause    Cause
	Build    string // label of the Spark release that it needs
	Needs    string // other needs, as text
	Reason   string // explanation for people
}

// Cause is the type of reason why something waits.
type Cause uint8

const (
	// WaitsForRoom: all workers that are large enough are in use.
	WaitsForRoom Cause = iota
	// NoWorkers: no worker is ALIVE.
	NoWorkers
	// NoRelease: no ALIVE worker runs the needed release of Spark.
	NoRelease
	// TooLarge: no ALIVE worker with the release is large enough, even if it were empty.
	TooLarge
	// WorkersUnconfirmed: the workers that are large enough are suspected to have failed, or have
	// not reported yet what they run.
	WorkersUnconfirmed
	// TooManyDrivers: as many drivers run as spark.deploy.maxDrivers allows.
	TooManyDrivers
	// DriverUnreachable: the executors of an application cannot connect to its driver.
	DriverUnreachable
	// SetAside: the scheduler panics over the record, see Fault.
	SetAside
	// LastRunMayLive: the last run of a supervised driver may still be alive.
	LastRunMayLive
	// CoresMaxTooSmall: the application may have fewer cores than one of its executors takes.
	CoresMaxTooSmall
	// WaitsForPredecessor: a job was submitted to run after something that has not ended.
	WaitsForPredecessor
)

var causes = [...]string{
	WaitsForRoom: "WAITS_FOR_ROOM", NoWorkers: "NO_WORKERS", NoRelease: "NO_RELEASE", TooLarge: "TOO_LARGE",
	WorkersUnconfirmed: "WORKERS_UNCONFIRMED", TooManyDrivers: "TOO_MANY_DRIVERS",
	DriverUnreachable: "DRIVER_UNREACHABLE", SetAside: "SET_ASIDE", LastRunMayLive: "LAST_RUN_MAY_LIVE",
	CoresMaxTooSmall: "CORES_MAX_TOO_SMALL", WaitsForPredecessor: "WAITS_FOR_PREDECESSOR",
}

// Causes returns all causes.
func Causes() []Cause {
	all := make([]Cause, len(causes))
	for i := range all {
		all[i] = Cause(i)
	}
	return all
}

// String returns the cause's name in the HTTP and gRPC interfaces.
func (c Cause) String() string {
	if int(c) >= len(causes) {
		return fmt.Sprintf("Cause(%d)", uint8(c))
	}
	return causes[c]
}

// NeedsOtherWorkers reports whether only other workers can help, not waiting.
func (c Cause) NeedsOtherWorkers() bool { return c == NoWorkers || c == NoRelease || c == TooLarge }

// explainDriver adds a driver to Outcome.Unplaced where Master.schedule warns: always in first-fit
// mode; if drivers are spread, only if it does not fit on an idle worker.
func (p *pass) explainDriver(d *fsm.Driver, n *fsm.Shape) {
	if !p.in.Warn || len(p.out.Unplaced) >= maxUnplaced || p.settings.SpreadOutDrivers && !p.capacityByID().anyIdle() {
		return
	}
	u := Wait{DriverID: d.ID}
	u.explain(p.state, p.in.Exclude, n)
	p.out.Unplaced = append(p.out.Unplaced, u)
}

func (v *view) anyIdle() bool {
	for i := range v.slots {
		if v.slots[i].idle && v.usable(&v.slots[i]) {
			return true
		}
	}
	return false
}

// explainOnlyApp adds the only application of a cluster to Outcome.Unplaced if it has no executor
// and gets none.
func (p *pass) explainOnlyApp() {
	if p.state.AppCount() != 1 || len(p.out.Plan.Executors) > 0 {
		return
	}
	for a := range p.state.AppsWantingExecutors() {
		for i := range a.Profiles {
			if a.Profiles[i].Live > 0 {
				return
			}
		}
		for i := range a.Profiles {
			if d := demandOf(a, &a.Profiles[i], a.CoresLeft()); d.slots > 0 && d.coresLeft >= d.Cores {
				w := Wait{AppID: a.ID, Profile: a.Profiles[i].ID}
				w.explain(p.state, p.in.Exclude, &d.Shape)
				p.out.Unplaced = append(p.out.Unplaced, w)
			}
		}
	}
}

// ExplainDriver returns why a driver waits.
func ExplainDriver(s *fsm.State, set Settings, d *fsm.Driver) Wait {
	return explainDriver(s, set, nil, d)
}

func explainDriver(s *fsm.State, set Settings, exclude func(workerID string) bool, d *fsm.Driver) Wait {
	u := Wait{DriverID: d.ID}
	n := d.Shape()
	u.explain(s, exclude, &n)
	if running := s.DriverCount() - s.WaitingDriverCount(); !u.Cause.NeedsOtherWorkers() && set.MaxDrivers > 0 &&
		running >= set.MaxDrivers {
		u.explainMaxDrivers(running)
	}
	u.explainHold(s, d)
	return u
}

// explainHold sets the reason for a driver that is held until its last run or its predecessor has
// ended, which must happen before anything else.
func (u *Wait) explainHold(s *fsm.State, d *fsm.Driver) {
	if s.WaitsForPredecessor(d) {
		u.Cause, u.Reason = WaitsForPredecessor, "it runs when "+d.Job.After+" has finished"
	}
	if d.HoldMS > 0 {
		u.Cause = LastRunMayLive
		u.Reason = fmt.Sprintf(
			"its run %s may be alive on worker %s, which does not answer and ends it within %d s by itself: "+
				"it is not started again before, so that it never runs twice",
			d.RunID, d.WorkerID, (d.HoldMS+999)/1000)
	}
}

func (u *Wait) explainMaxDrivers(running int) {
	u.Cause, u.Reason = TooManyDrivers, fmt.Sprintf("%d drivers run, and spark.deploy.maxDrivers allows no more",
		running)
}

// Waiting returns every waiting driver and every profile of an application that wants executors and
// has none, with the reasons. It looks at the workers once for each kind of need. What the next
// pass will place is said to wait for room.
func Waiting(s *fsm.State, exclude func(workerID string) bool, at int64) []Wait {
	st := waitCollector{state: s, exclude: exclude, known: map[string]Wait{}}
	st.faults()
	for d := range s.WaitingDrivers() {
		st.driver(d)
	}
	st.apps()
	st.coresMax()
	st.unreachableDrivers(at)
	return st.out
}

// WaitingKinds is Waiting with only the first of the drivers with the same needs, and without
// drivers that are held or skipped. If there are very many different needs, it returns all. It is
// fast enough to be called every second.
func WaitingKinds(s *fsm.State, exclude func(workerID string) bool, at int64) []Wait {
	queues, ok := s.DriverQueues(maxShapes)
	if !ok {
		return Waiting(s, exclude, at)
	}
	st := waitCollector{state: s, exclude: exclude, known: map[string]Wait{}}
	for _, q := range queues {
		st.driver(q.First)
	}
	st.apps()
	st.coresMax()
	st.unreachableDrivers(at)
	return st.out
}

// faults adds what a pass skips.
func (st *waitCollector) faults() {
	st.skip = map[string]bool{}
	for _, f := range Plan(st.state, DefaultSettings(), Input{Exclude: st.exclude}).Faults {
		if f.WorkerID == "" {
			st.skip[f.AppID+f.DriverID] = true
			st.out = append(st.out, Wait{AppID: f.AppID, DriverID: f.DriverID, Cause: SetAside, Reason: f.Reason()})
		}
	}
}

func (st *waitCollector) driver(d *fsm.Driver) {
	if st.skip[d.ID] {
		return
	}
	n := d.Shape()
	st.add(Wait{DriverID: d.ID}, &n)
	st.out[len(st.out)-1].explainHold(st.state, d)
}

func (st *waitCollector) apps() {
	for a := range st.state.AppsWantingExecutors() {
		if st.skip[a.ID] {
			continue
		}
		for i := range a.Profiles {
			prof := &a.Profiles[i]
			if d := demandOf(a, prof, a.CoresLeft()); prof.Live == 0 && d.slots > 0 && d.coresLeft >= d.Cores {
				st.add(Wait{AppID: a.ID, Profile: prof.ID}, &d.Shape)
			}
		}
	}
}

// coresMax adds the applications that may have fewer cores than one executor takes.
func (st *waitCollector) coresMax() {
	for a := range st.state.Apps() {
		if d := demandOf(a, &a.Profiles[0], a.CoresLeft()); a.Cores == 0 && d.slots > 0 && d.coresLeft < d.Cores {
			w := Wait{AppID: a.ID}
			w.explainCoresMax(a, &d)
			st.out = append(st.out, w)
		}
	}
}

// waitCollector collects Waits and caches the reason for each kind of need.
type waitCollector struct {
	state   *fsm.State
	exclude func(string) bool
	known   map[string]Wait
	skip    map[string]bool // ids of applications and drivers that are done
	scratch view
	out     []Wait
}

func (st *waitCollector) add(u Wait, n *fsm.Shape) {
	key := st.scratch.signature(n)
	found, ok := st.known[string(key)]
	if !ok {
		found.explain(st.state, st.exclude, n)
		st.known[string(key)] = found
	}
	u.Cause, u.Build, u.Needs, u.Reason = found.Cause, found.Build, found.Needs, found.Reason
	st.out = append(st.out, u)
}

// explain sets the reason why a need does not fit on any worker.
func (u *Wait) explain(s *fsm.State, exclude func(string) bool, n *fsm.Shape) {
	u.Build, u.Needs = n.Build, needsText(n)
	alive, run, large, unconfirmed, drained := 0, 0, 0, 0, 0
	maxCores, maxMemory := 0, 0
	for w := range s.Workers() {
		if w.State == fsm.WorkerDecommissioned && w.Runs(n.Build) {
			drained++
		}
		if w.State != fsm.WorkerAlive {
			continue
		}
		alive++
		if !w.Runs(n.Build) {
			continue
		}
		run++
		maxCores, maxMemory = max(maxCores, w.Cores), max(maxMemory, w.MemoryMB)
		if w.Cores < n.Cores || w.MemoryMB < n.MemoryMB || !ownsResources(w, n.Resources) {
			continue
		}
		large++
		if exclude != nil && exclude(w.ID) {
			unconfirmed++
		}
	}
	switch {
	case alive == 0:
		u.Cause, u.Reason = NoWorkers, "no worker is ALIVE"
	case run == 0:
		u.Cause, u.Reason = NoRelease, fmt.Sprintf("no worker runs Spark build %s (%d workers are ALIVE)", n.Build,
			alive)
	case large == 0:
		u.Cause, u.Reason = TooLarge,
			fmt.Sprintf("asks for %s on one worker; no worker has that (most cores %d, most memory %d MiB)", u.Needs,
				maxCores, maxMemory)
	case unconfirmed == large:
		u.Cause, u.Reason = WorkersUnconfirmed,
			fmt.Sprintf(
				"the %d workers that are large enough are suspects, quarantined, or have not said yet what they run",
				large)
	default:
		u.Cause, u.Reason = WaitsForRoom,
			fmt.Sprintf("waits for room: asks for %s on one worker, %d of %d ALIVE workers are large enough",
				u.Needs, large, alive)
	}
	if drained > 0 {
		u.Reason += fmt.Sprintf("; %d that run it are DECOMMISSIONED", drained)
	}
}

func ownsResources(w *fsm.Worker, needs []fsm.ResourceAmount) bool {
	for _, r := range needs {
		if len(w.Resources[r.Name]) < r.Amount {
			return false
		}
	}
	return true
}

// needsText describes a need to a person.
func needsText(n *fsm.Shape) string {
	var b strings.Builder
	cores := "cores"
	if n.Cores == 1 {
		cores = "core"
	}
	fmt.Fprintf(&b, "%d %s and %d MiB", n.Cores, cores, n.MemoryMB)
	for _, r := range n.Resources {
		fmt.Fprintf(&b, ", %d of %s", r.Amount, r.Name)
	}
	return b.String()
}
