package scheduler

import (
	"slices"
	"sync"

	"github.com/firesteel/firesteel/fsm"
)

// Wait is something that waits, and why. It has either AppID and Profile, or DriverID.
type Wait struct {
	AppID    string // application of which a profile has no executor
	Profile  int
	DriverID string // waiting driver
	Cause    Cause
	Release  string // label of the Spark release that it needs
	Needs    string // other needs, as text
	Reason   string // explanation for people
	// Advice is the next step if the scheduler knows it. For capacity and limits, only Explain sets it.
	Advice string
}

// ReasonNotPlacedYet is the Wait.Reason of a request that a worker has free capacity for.
const ReasonNotPlacedYet = "a worker has free capacity, but the leader has not assigned it yet"

// Explainer says why drivers and applications wait. It asks the rules that Plan places by, so it needs
// the same arguments. What the next pass will place is said to wait for capacity.
type Explainer struct {
	State    *fsm.State
	Settings Settings
	Exclude  func(workerID string) bool // see Input.Exclude
	At       int64                      // the present time in milliseconds since the Unix epoch
}

// explainer is an Explainer for one state without corrupt records.
type explainer struct {
	accounts
	reserved map[string]*fsm.Worker // by claimant
	known    map[string]fit         // by the signature of a shape
	advises  bool
	trials   int // how many forecasts are left

	borrowers []*fsm.Driver // see driverLoans
	deadlock  func() *Deadlock
	kept      func() *keeping // see pass.kept
}

func (x Explainer) input() Input { return Input{At: x.At, Exclude: x.Exclude} }

func (x Explainer) begin() *explainer {
	e := &explainer{accounts: newAccounts(x.State, x.Settings, x.input())}
	e.deadlock = sync.OnceValue(func() *Deadlock { return findDeadlock(x.State) })
	e.kept = sync.OnceValue(func() *keeping { return plan(x.State, x.Settings, x.input(), stage{}).kept })
	e.loadPromises()
	for _, p := range e.promises {
		put(&e.reserved, p.id(), p.worker)
	}
	return e
}

// inquiry is a series of questions to an Explainer, which sets aside the records over which it panics.
type inquiry struct {
	Explainer
	isolator
	last *explainer
}

// inquire begins an inquiry. If findsFaults is set, it first sets aside what a pass does.
func (x Explainer) inquire(findsFaults bool) *inquiry {
	q := &inquiry{Explainer: x, isolator: isolator{state: x.State}}
	if findsFaults {
		isolate(&q.isolator, func(s *fsm.State) Outcome { return planAll(s, x.Settings, x.input()) })
	}
	return q
}

// ask returns the answer to a question, and the records that are set aside: all, or that with an ID.
func ask[T any](q *inquiry, id string, question func(*explainer) []T) (answer []T, aside []Wait) {
	answer, isAnswered := isolate(&q.isolator, func(s *fsm.State) []T {
		if q.last == nil || q.last.state != s {
			q.State = s
			q.last = q.begin()
		}
		return question(q.last)
	})
	if !isAnswered {
		return nil, []Wait{{Cause: SetAside, Reason: q.faults[len(q.faults)-1].Reason()}}
	}
	for _, f := range q.faults {
		own := f.AppID + f.DriverID
		isSelected := id == "" || id == own
		if own != "" && isSelected {
			aside = append(aside, Wait{AppID: f.AppID, DriverID: f.DriverID, Cause: SetAside, Reason: f.Reason()})
		}
	}
	return answer, aside
}

// waits is ask for a list in which the records that are set aside come first.
func (q *inquiry) waits(id string, question func(*explainer) []Wait) []Wait {
	answer, aside := ask(q, id, question)
	return append(aside, answer...)
}

// Waiting returns every waiting driver, and every profile of an application that wants executors and has
// none. It looks at the workers once for each kind of need.
func (x Explainer) Waiting() []Wait { return x.inquire(true).waits("", (*explainer).waiting) }

func (e *explainer) waiting() (out []Wait) {
	for d := range e.state.WaitingDrivers() {
		out = append(out, e.wait(e.driverRequest(d)))
	}
	return e.appendApps(out)
}

// WaitingByID returns a function that returns the entries of Waiting for one application or driver, without
// computing the others. The function is not safe for concurrent use.
func (x Explainer) WaitingByID() func(id string) []Wait {
	q := x.inquire(true)
	return func(id string) []Wait { return q.waits(id, func(e *explainer) []Wait { return e.waitsOf(id) }) }
}

func (e *explainer) waitsOf(id string) (out []Wait) {
	if d, ok := e.state.Driver(id); ok && d.ID == id && d.Waiting() {
		out = append(out, e.wait(e.driverRequest(d)))
	}
	if a, ok := e.state.App(id); ok {
		out = e.appendProfiles(out, a)
		if w, ok := e.unreachable(a); ok {
			out = append(out, w)
		}
	}
	return out
}

// WaitingKinds is Waiting with only the first of the drivers with the same needs, and without
// drivers that are held or skipped. If there are very many different needs, it returns all. It is
// fast enough to be called every second.
func (x Explainer) WaitingKinds() []Wait {
	return x.inquire(false).waits("", func(e *explainer) (out []Wait) {
		queues, ok := e.state.DriverQueues(maxShapes)
		if !ok {
			return e.waiting()
		}
		for _, q := range queues {
			for _, d := range e.kindsBehind(q.First) {
				out = append(out, e.wait(e.driverRequest(d)))
			}
		}
		return e.appendApps(out)
	})
}

// kindsBehind returns the first driver of a shape, and the first of each other kind that has this shape.
func (e *explainer) kindsBehind(first *fsm.Driver) []*fsm.Driver {
	kinds := []*fsm.Driver{first}
	if first.Workload() != fsm.WorkloadDetachedJob {
		return kinds
	}
	for d := range e.state.WaitingDrivers() {
		if d.Workload() != fsm.WorkloadDetachedJob || d.FenceMS > 0 || len(kinds) == maxShapes ||
			!sameShape(d.Shape(), first.Shape()) {
			continue
		}
		if !slices.ContainsFunc(kinds, func(known *fsm.Driver) bool { return sameKind(known, d) }) {
			kinds = append(kinds, d)
		}
	}
	return kinds
}

// Driver returns why a waiting driver waits.
func (x Explainer) Driver(d *fsm.Driver) Wait {
	return x.inquire(false).waits(d.ID, func(e *explainer) []Wait {
		if _, isSound := e.state.Driver(d.ID); !isSound && e.state != x.State {
			return nil
		}
		return []Wait{e.wait(e.driverRequest(d))}
	})[0]
}

// Waiting is [Explainer.Waiting] with the default settings.
func Waiting(s *fsm.State, exclude func(workerID string) bool, at int64) []Wait {
	return Explainer{s, DefaultSettings(), exclude, at}.Waiting()
}

// WaitingKinds is [Explainer.WaitingKinds] with the default settings.
func WaitingKinds(s *fsm.State, exclude func(workerID string) bool, at int64) []Wait {
	return Explainer{s, DefaultSettings(), exclude, at}.WaitingKinds()
}

// ExplainDriver is [Explainer.Driver] with no worker excluded.
func ExplainDriver(s *fsm.State, set Settings, d *fsm.Driver) Wait {
	return Explainer{State: s, Settings: set}.Driver(d)
}

func (e *explainer) appendApps(out []Wait) []Wait {
	var unreachable []Wait
	for a := range e.state.Apps() {
		out = e.appendProfiles(out, a)
		if w, ok := e.unreachable(a); ok {
			unreachable = append(unreachable, w)
		}
	}
	return append(out, unreachable...)
}

// appendProfiles appends the profiles of an application that want executors and have none.
func (e *explainer) appendProfiles(out []Wait, a *fsm.App) []Wait {
	for i := range a.Profiles {
		idle := a.Resting() || e.idleWithPools(a)
		needsNone := idle && a.Admission.Hold == fsm.NotHeld
		if a.Profiles[i].Live > 0 || needsNone {
			continue
		}
		if r := e.executorRequest(a, i); r.lacksFirst() {
			out = append(out, e.wait(r))
		}
	}
	return out
}

// lacksFirst reports whether a profile wants executors and has none, unless that is because the other
// profiles have all the cores that the application may have.
func (r *request) lacksFirst() bool {
	wantsFirst := r.app.Profiles[r.profile].Live == 0 && r.missing() > 0
	if !wantsFirst {
		return false
	}
	return r.coresLeft() >= r.Cores || r.app.Cores == 0
}

func (e *explainer) unreachable(a *fsm.App) (Wait, bool) {
	reason := UnreachableDriver(e.state, a, e.at)
	return Wait{AppID: a.ID, Release: a.Release, Cause: DriverUnreachable, Reason: reason}, reason != ""
}

// offerFor returns what the registered workers offer to a shape.
func (e *explainer) offerFor(n *fsm.Shape) fit {
	key := string(e.keys.signature(n))
	if _, ok := e.known[key]; !ok {
		put(&e.known, key, e.workersFor(n))
	}
	return e.known[key]
}

// capacityWait returns why no worker takes a request, whatever its limits are. fits is set if one does.
func (e *explainer) capacityWait(r *request) (w Wait, fits bool) {
	offered := e.offerFor(&r.Shape)
	if offered.free && !e.isRefused(r) {
		return offered.Wait, true
	}
	w = offered.Wait
	if offered.free && e.exceedsStaticShare(r) {
		w.Cause, w.Reason = DriverShare, e.describeLimit(r, DriverShare)
	} else if offered.free {
		w.Cause, w.Reason = NoRoomForExecutor, e.describeRefusal(r)
	}
	// A detached job waits for a worker that can run its task.
	if r.driver != nil && r.driver.Workload() == fsm.WorkloadDetachedJob {
		if task := e.offerFor(&e.admissionOf(r).needs.shapes[0]); task.Cause.NeedsOtherWorkers() {
			w = task.Wait
		}
	}
	return e.withPools(w, r), false
}

// wait returns why a request is not served. A limit that time will lift is not the cause if no worker
// could run the request anyway.
func (e *explainer) wait(r *request) Wait {
	w, fits := e.capacityWait(r)
	if r.driver != nil {
		w.DriverID = r.driver.ID
	} else {
		w.AppID, w.Profile = r.app.ID, r.app.Profiles[r.profile].ID
	}
	cause := e.blocker(r)
	if cause == permitted && r.app != nil && e.idleWithPools(r.app.App) {
		cause = Idle
	}
	if !cause.isOwn() && e.reserved[r.id()] != nil {
		cause = Reserved
	}
	blockedOnSuitableWorkers := cause != permitted && !w.Cause.NeedsOtherWorkers()
	switch {
	case !cause.isOwn() && e.isDeadlocked(r):
		w.Cause, w.Reason, w.Advice = Deadlocked, e.describeDeadlock(r), ""
	case cause.isOwn() || blockedOnSuitableWorkers:
		w.Cause = cause
		w.Reason, w.Advice = e.describe(r, cause)
	case !fits:
	case r.user != nil && e.kept() != nil && e.kept().id() != r.id():
		w.Reason = e.kept().describe()
	case r.hasFailedToStart():
		w.Reason = "retrying after a failed start"
	default:
		w.Reason = ReasonNotPlacedYet
		return w
	}
	w.Reason += r.nonHeapNote(w.Cause)
	return w
}

// hasFailedToStart reports whether the last start of a request failed. It reads no text of the record, which
// may be private or the cause of a Fault.
func (r *request) hasFailedToStart() bool {
	if r.driver != nil {
		return len(r.driver.FailedOn) > 0
	}
	return len(r.app.FailedOn) > 0
}
