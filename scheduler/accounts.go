package scheduler

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// accounts is what queues, users and applications hold: the state's figures, loaded on first use, plus
// the reservations and whatever the present pass has planned.
type accounts struct {
	capacityView
	stage
	settings Settings
	capacity fsm.Amount
	grown    fsm.Amount // the capacity that limits refer to, see fsm.State.MaxCapacity
	all      fsm.Holdings
	drivers  int // see countedDrivers

	queues   map[string]*queueAccount
	apps     map[uint64]*appAccount // by App.Seq
	started  map[string]bool        // waiting drivers that are served
	promises []promise

	driverPlaces
}

// driverPlaces is the part of accounts that the admission of drivers needs.
type driverPlaces struct {
	assigned   map[*fsm.Driver]string   // the workers of the waiting drivers that are served or have a reservation
	assignedTo map[string][]*fsm.Driver // the reverse of assigned, with outdated entries
	completed  map[*fsm.Driver]bool     // running drivers that an outlook leaves out

	feasible map[string]*feasibleWorkers // by the signature of a shape
	pooled   *fsm.Standing               // see pooledPart
	keys     signatures

	admissions map[admissionKey]*admission
	admitting  struct { // the last of them that was used
		request   *request
		admission *admission
	}
}

type queueAccount struct {
	*fsm.QueueSpec
	held  fsm.Holdings
	share float64 // dominant
	// guarantee is 0 for the resources that QueueSpec.Guaranteed does not cover.
	guarantee fsm.Amount
	users     map[string]*userAccount
}

// userAccount is the part of a queue that one user holds.
type userAccount struct {
	name  string
	queue *queueAccount
	held  fsm.Holdings
	share float64 // dominant
}

type appAccount struct {
	*fsm.App
	user     *userAccount // nil without queues
	cores    int
	promised int // the part of cores that is only reserved
	profiles []profileAccount
	leaving  int // running executors that this round of preemption takes
}

// profileAccount counts the executors of one element of App.Profiles.
type profileAccount struct {
	live     int
	promised int // the part of live that is only reserved
}

// promise is a reservation whose claimant still wants it.
type promise struct {
	*request
	worker *fsm.Worker
	cores  int
	// stalled is set if it does not count for its claimant, see StalledReservations.
	stalled bool
}

func newAccounts(s *fsm.State, set Settings, in Input) accounts {
	return accounts{capacityView: newCapacityView(s, in.At, in.Exclude), settings: set, capacity: s.Capacity(),
		grown: s.MaxCapacity(), all: s.AllHoldings(), drivers: countedDrivers(s, set)}
}

// queue returns nil while queues are disabled.
func (b *accounts) queue(name string) *queueAccount {
	q, ok := b.queues[name]
	if ok {
		return q
	}
	spec := b.state.Queue(name)
	if spec == nil {
		return nil
	}
	q = &queueAccount{QueueSpec: spec, held: b.state.QueueHoldings(name)}
	q.share = q.held.Used.Share(b.capacity)
	g := spec.Guaranteed.Of(b.capacity)
	q.guarantee = fsm.Amount{Cores: g.Cores % fsm.NoLimit, MemoryMB: g.MemoryMB % fsm.NoLimit,
		GPUs: g.GPUs % fsm.NoLimit}
	put(&b.queues, name, q)
	return q
}

// user returns nil while queues are disabled.
func (b *accounts) user(queue, name string) *userAccount {
	q := b.queue(queue)
	if q == nil {
		return nil
	}
	u, ok := q.users[name]
	if !ok {
		u = &userAccount{name: name, queue: q, held: b.state.UserHoldings(queue, name)}
		u.share = u.held.Used.Share(b.capacity)
		put(&q.users, name, u)
	}
	return u
}

func (b *accounts) app(a *fsm.App) *appAccount {
	account, ok := b.apps[a.Seq]
	if !ok {
		account = &appAccount{App: a, user: b.user(a.Admission.Queue, a.QueueUser()), cores: a.Cores,
			profiles: make([]profileAccount, len(a.Profiles))}
		for i := range a.Profiles {
			account.profiles[i].live = a.Profiles[i].Live
		}
		put(&b.apps, a.Seq, account)
	}
	return account
}

// put stores a value in a map that is made on first use.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

// charge adds (n = 1) or removes (n = -1) the driver or one executor of a request.
func (b *accounts) charge(r *request, cores, n int) {
	if r.driver != nil {
		b.drivers += n
		b.add(r.user, n, r.driver.Holdings())
		return
	}
	a, h := r.app, fsm.Holdings{Used: fsm.AmountOf(cores, r.MemoryMB, r.Resources)}
	if a.DriverID == "" && (a.cores == 0 || a.cores+n*cores == 0) {
		h.Apps = 1
	}
	a.cores += n * cores
	a.profiles[r.profile].live += n
	b.add(a.user, n, h)
}

func (b *accounts) add(u *userAccount, n int, h fsm.Holdings) {
	q := u.queue
	b.all, q.held, u.held = b.all.Plus(n, h), q.held.Plus(n, h), u.held.Plus(n, h)
	q.share, u.share = q.held.Used.Share(b.capacity), u.held.Used.Share(b.capacity)
}

// serve charges a request that is placed or gets a reservation.
func (b *accounts) serve(r *request, w *fsm.Worker, cores int) {
	b.charge(r, cores, 1)
	if r.driver != nil {
		b.assign(r.driver, w)
		put(&b.started, r.driver.ID, true)
	}
}

// loadPromises charges the reservations to their claimants. Otherwise a preempted application could take
// back the capacity that it has just left below the maximum of its queue.
func (b *accounts) loadPromises() {
	for w := range b.state.ReservedWorkers() {
		stalled := StalledReservations(b.state, w)
		for i := range w.Reservations {
			if r := b.claimantOf(&w.Reservations[i]); r != nil && r.user != nil {
				p := promise{request: r, worker: w, cores: w.Reservations[i].Cores}
				p.stalled = slices.Contains(stalled, i)
				b.promises = append(b.promises, p)
				b.chargePromise(p, 1)
			}
		}
	}
}

func (b *accounts) chargePromise(p promise, n int) {
	if p.stalled {
		return
	}
	b.charge(p.request, p.cores, n)
	if p.app != nil {
		p.app.promised += n * p.cores
		p.app.profiles[p.profile].promised += n
	} else {
		b.assign(p.driver, p.worker)
	}
}

// claimantOf returns the request that a reservation was made for; nil if it no longer exists.
func (b *accounts) claimantOf(reserved *fsm.Reservation) *request {
	if d, ok := b.state.Driver(reserved.For.DriverID); ok && d.Waiting() {
		return b.driverRequest(d)
	}
	a, ok := b.state.App(reserved.For.AppID)
	if !ok || !a.WantsExecutor() {
		return nil
	}
	for i := range a.Profiles {
		p := &a.Profiles[i]
		if p.Live < p.Target && (p.Cores == 0 || p.Cores == reserved.Cores) && p.MemoryMB == reserved.MemoryMB &&
			slices.Equal(p.Resources, reserved.Resources) {
			return b.executorRequest(a, i)
		}
	}
	return nil
}
