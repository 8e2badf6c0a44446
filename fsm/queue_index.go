package fsm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
)

// queueIndex lets a scheduling pass find who is next without looking at those who want nothing. It
// follows from the records and is not part of snapshots. Its trees of holdings and requests are
// empty while queues are disabled.
type queueIndex struct {
	queueTotals
	holdings tree[Holdings] // by queue, and by queue and user
	requests tree[any]      // *App and *Driver, see appRequestKey and driverRequestKey
	reserved tree[*Worker]  // ALIVE workers with reservations, by id
	starting tree[int]      // by queue, see State.HasStartingWork
}

type queueTotals struct {
	config   *QueueConfig          // the one that byName is for
	byName   map[string]*QueueSpec // replaced, not changed
	capacity Amount                // of the ALIVE workers
	all      Holdings
}

// queueEdit is a queueIndex during one log entry.
type queueEdit struct {
	queueTotals
	holdings edit[Holdings]
	requests edit[any]
	reserved edit[*Worker]
	starting edit[int]
}

func newQueueIndex() queueIndex {
	return queueIndex{holdings: newTree[Holdings](), requests: newTree[any](), reserved: newTree[*Worker](),
		starting: newTree[int]()}
}

func (x *queueIndex) begin() queueEdit {
	return queueEdit{x.queueTotals, editOf(x.holdings), editOf(x.requests), editOf(x.reserved), editOf(x.starting)}
}

func (e *queueEdit) commit(settings *QueueSettings) queueIndex {
	e.follow(settings.effective())
	return queueIndex{e.queueTotals, e.holdings.commit(), e.requests.commit(), e.reserved.commit(), e.starting.commit()}
}

func (x *queueTotals) follow(c *QueueConfig) {
	if x.config == c {
		return
	}
	x.config, x.byName = c, nil
	if c != nil {
		x.byName = make(map[string]*QueueSpec, len(c.Queues))
		for i := range c.Queues {
			x.byName[c.Queues[i].Name] = &c.Queues[i]
		}
	}
}

// queue returns nil if queues are disabled or there is none with the name.
func (t *txn) queue(name string) *QueueSpec {
	t.queues.follow(t.counters.Queues.effective())
	return t.queues.byName[name]
}

// Kinds of requests below a user's key.
const (
	appRequests byte = iota
	driverRequests
)

func queuePrefix(queue string) []byte { return appendText(make([]byte, 0, 64), queue) }

func userPrefix(queue, user string) []byte { return appendText(queuePrefix(queue), user) }

// appendPriority sorts higher priorities first.
func appendPriority(key []byte, priority int) []byte {
	return binary.BigEndian.AppendUint16(key, uint16(HighestPriority-priority))
}

// appRequestKey orders the applications of a user as they are served. It is nil if the application
// wants nothing.
func appRequestKey(q *QueueSpec, a *App) []byte {
	if a == nil || q == nil || !a.WantsExecutor() {
		return nil
	}
	key := appendPriority(append(userPrefix(q.Name, a.QueueUser()), appRequests), a.Admission.Priority)
	if q.Order == OrderFair {
		key = binary.BigEndian.AppendUint32(key, uint32(a.Cores))
	}
	return binary.BigEndian.AppendUint64(key, a.Seq)
}

func driverShapePrefix(d *Driver) []byte {
	return append(append(userPrefix(d.Admission.Queue, d.QueueUser()), driverRequests), d.Shape().key()...)
}

// driverRequestKey orders the waiting drivers of a user by shape, then as they are served.
func driverRequestKey(d *Driver) []byte {
	return binary.BigEndian.AppendUint64(appendPriority(driverShapePrefix(d), d.Admission.Priority), d.Seq)
}

// indexQueuedApp updates the index for a changed application; old is nil for a new application, a for
// one that has ended.
func (t *txn) indexQueuedApp(old, a *App) {
	var oldKey, key []byte
	var oldAt, at account
	var before, after Holdings
	if old != nil && old.Admission.Queue != "" {
		oldKey, oldAt, before = appRequestKey(t.queue(old.Admission.Queue), old), appAccount(old), old.Holdings()
	}
	if a != nil && a.Admission.Queue != "" {
		key, at, after = appRequestKey(t.queue(a.Admission.Queue), a), appAccount(a), a.Holdings()
	}
	if oldKey != nil && !bytes.Equal(oldKey, key) {
		t.queues.requests.Delete(oldKey)
	}
	if key != nil {
		t.queues.requests.Insert(key, a)
	}
	if oldKey != nil && old.Cores == 0 {
		t.countStarting(oldAt.queue, -1)
	}
	if key != nil && a.Cores == 0 {
		t.countStarting(at.queue, 1)
	}
	if oldAt == at {
		t.addHoldings(at, 1, after.Plus(-1, before))
		return
	}
	t.addHoldings(oldAt, -1, before)
	t.addHoldings(at, 1, after)
}

func (t *txn) countStarting(queue string, n int) {
	key := queuePrefix(queue)
	if count, _ := t.queues.starting.Get(key); count+n == 0 {
		t.queues.starting.Delete(key)
	} else {
		t.queues.starting.Insert(key, count+n)
	}
}

// HasStartingWork reports whether a queue has a driver that may be placed, or an application that wants its first
// executor.
func (s *State) HasStartingWork(queue string) bool {
	if s.queues.starting.Len() == 0 {
		return false
	}
	_, ok := s.queues.starting.Get(queuePrefix(queue))
	return ok
}

// countDriver adds (n = 1) or removes (n = -1) what a running driver holds.
func (t *txn) countDriver(d *Driver, n int) { t.addHoldings(driverAccount(d), n, d.Holdings()) }

// requestsPlacement reports whether a waiting driver belongs into the index of requests.
func (d *Driver) requestsPlacement() bool {
	return d.Admission.Queue != "" && d.Admission.Hold == NotHeld && d.FenceMS == 0
}

func (t *txn) addHoldings(at account, n int, h Holdings) {
	if at.queue == "" || h == (Holdings{}) {
		return
	}
	t.queues.all = t.queues.all.Plus(n, h)
	for _, key := range [][]byte{queueHoldingsKey(at.queue), userHoldingsKey(at.queue, at.user)} {
		sum, _ := t.queues.holdings.Get(key)
		if sum = sum.Plus(n, h); sum == (Holdings{}) {
			t.queues.holdings.Delete(key)
		} else {
			t.queues.holdings.Insert(key, sum)
		}
	}
}

func queueHoldingsKey(queue string) []byte { return append(queuePrefix(queue), 0) }

func userHoldingsKey(queue, user string) []byte {
	return appendText(append(queuePrefix(queue), 1), user)
}

// indexQueuedWorker updates the index for a changed worker; old is nil for a new worker, w for a
// deleted one.
func (t *txn) indexQueuedWorker(old, w *Worker) {
	if old != nil && old.State == WorkerAlive {
		t.queues.capacity = t.queues.capacity.Plus(-1, old.Capacity())
		if len(old.Reservations) > 0 {
			t.queues.reserved.Delete([]byte(old.ID))
		}
	}
	if w != nil && w.State == WorkerAlive {
		t.queues.capacity = t.queues.capacity.Plus(1, w.Capacity())
		if len(w.Reservations) > 0 {
			t.queues.reserved.Insert([]byte(w.ID), w)
		}
	}
}

// Capacity returns all cores, memory and GPUs of a worker, whether they are free or allocated.
func (w *Worker) Capacity() Amount { return Amount{w.Cores, w.MemoryMB, len(w.Resources[gpu])} }

// reindexQueues builds holdings and requests anew.
func (t *txn) reindexQueues() {
	t.queues.all, t.queues.holdings, t.queues.requests = Holdings{}, editOf(newTree[Holdings]()), editOf(newTree[any]())
	t.queues.starting = editOf(newTree[int]())
	for _, a := range list(&t.apps, nil) {
		t.indexQueuedApp(nil, a)
	}
	for _, d := range list(&t.drivers, nil) {
		if !d.Waiting() {
			t.countDriver(d, 1)
		} else if d.requestsPlacement() {
			t.queues.requests.Insert(driverRequestKey(d), d)
			t.countStarting(d.Admission.Queue, 1)
		}
	}
}

// withinLimits reports whether the limits of a queue let a user's holdings grow by more.
func (t *txn) withinLimits(at account, more Holdings) bool {
	q := t.queue(at.queue)
	if q == nil {
		return true
	}
	st := Standing{Capacity: t.counters.Pools.grown(t.queues.capacity), All: t.queues.all}
	st.Queue, _ = t.queues.holdings.Get(queueHoldingsKey(at.queue))
	st.User, _ = t.queues.holdings.Get(userHoldingsKey(at.queue, at.user))
	return q.Exceeded(&st, more) == WithinLimits
}

// Queue returns the queue with a name; nil if there is none or queues are disabled.
func (s *State) Queue(name string) *QueueSpec { return s.queues.byName[name] }

// Capacity returns the resources of the ALIVE workers.
func (s *State) Capacity() Amount { return s.queues.capacity }

// AllHoldings returns what all queues hold together.
func (s *State) AllHoldings() Holdings { return s.queues.all }

// QueueHoldings returns what a queue holds.
func (s *State) QueueHoldings(queue string) Holdings {
	h, _ := s.queues.holdings.Get(queueHoldingsKey(queue))
	return h
}

// UserHoldings returns what a user holds in a queue.
func (s *State) UserHoldings(queue, user string) Holdings {
	h, _ := s.queues.holdings.Get(userHoldingsKey(queue, user))
	return h
}

// ReservedWorkers returns the ALIVE workers that have reservations, by id.
func (s *State) ReservedWorkers() iter.Seq[*Worker] { return all(s.queues.reserved) }

// RequestingQueues returns the queues in which an application wants an executor or a driver may be
// placed.
func (s *State) RequestingQueues() iter.Seq[*QueueSpec] {
	return func(yield func(*QueueSpec) bool) {
		for at := range s.requestGroups(nil, func(at account) []byte { return queuePrefix(at.queue) }) {
			if q := s.Queue(at.queue); q != nil && !yield(q) {
				return
			}
		}
	}
}

// RequestingUsers is RequestingQueues for the users of a queue.
func (s *State) RequestingUsers(queue string) iter.Seq[string] {
	return func(yield func(string) bool) {
		prefixOf := func(at account) []byte { return userPrefix(at.queue, at.user) }
		for at := range s.requestGroups(queuePrefix(queue), prefixOf) {
			if !yield(at.user) {
				return
			}
		}
	}
}

// requestGroups visits one request of each group below a prefix, and skips the others.
func (s *State) requestGroups(prefix []byte, prefixOf func(account) []byte) iter.Seq[account] {
	return func(yield func(account) bool) {
		requests := s.queues.requests.sorted()
		for key, _, ok := requests.ascending(prefix).Next(); ok && bytes.HasPrefix(key, prefix); {
			queue, rest := cutText(key) // not from the record, which would hide other requests if it were corrupt
			user, _ := cutText(rest)
			at := account{queue: string(queue), user: string(user)}
			if !yield(at) {
				return
			}
			key, _, ok = requests.from(append(prefixOf(at), lastSeq...)).Next()
		}
	}
}

// AppQueue has the applications of one user in one queue that want an executor: by descending
// priority, then by ascending cores if the queue's order is fair, then by registration.
type AppQueue struct {
	// First is the next application; nil at the end.
	First *App
	rest  cursor[*App]
}

// Next advances First.
func (q *AppQueue) Next() { _, q.First, _ = q.rest.Next() }

// RequestsOf returns what a user requests in a queue. There is one DriverQueue for each shape, by
// descending priority and then by submission.
func (s *State) RequestsOf(queue, user string) (apps AppQueue, drivers []DriverQueue) {
	root, prefix := s.queues.requests.sorted().root, slices.Clip(userPrefix(queue, user))
	apps.rest = sorted[*App]{root}.ascending(append(prefix, appRequests))
	apps.Next()
	prefix = append(prefix, driverRequests)
	waiting := sorted[*Driver]{root}
	for key, d, ok := waiting.ascending(prefix).Next(); ok && bytes.HasPrefix(key, prefix); {
		shape := driverShapePrefix(d)
		q := DriverQueue{Shape: d.Shape(), rest: waiting.ascending(shape)}
		q.Next()
		drivers = append(drivers, q)
		key, d, ok = waiting.from(append(slices.Clip(shape), lastSeq...)).Next()
	}
	return apps, drivers
}

// checkQueueIndex returns an error for work outside the configured queues, and if the index differs
// from one that is built anew.
func (s *State) checkQueueIndex() (errs []error) {
	inQueue := func(id string, a *Admission) {
		if enabled := s.QueueConfig() != nil; enabled && s.Queue(a.Queue) == nil ||
			!enabled && (a.Queue != "" || a.Hold != NotHeld) {
			errs = append(errs, fmt.Errorf("%s is in queue %q with hold %d; queues are enabled: %v", id, a.Queue,
				a.Hold, enabled))
		}
	}
	for a := range s.Apps() {
		inQueue(a.ID, &a.Admission)
	}
	for d := range s.Drivers() {
		inQueue(d.ID, &d.Admission)
	}
	if c := s.QueueConfig(); c != nil && !c.wellFormed() {
		errs = append(errs, fmt.Errorf("malformed configuration of %d queues", len(c.Queues)))
	}
	t := s.begin()
	t.queues.capacity, t.queues.reserved = Amount{}, editOf(newTree[*Worker]())
	for w := range s.Workers() {
		t.indexQueuedWorker(nil, w)
	}
	t.reindexQueues()
	got, want := s.queues, t.queues.commit(s.counters.Queues)
	if got.capacity != want.capacity || got.all != want.all || !sameTree(got.holdings, want.holdings) ||
		!sameTree(got.requests, want.requests) || !sameTree(got.reserved, want.reserved) ||
		!sameTree(got.starting, want.starting) {
		errs = append(errs, fmt.Errorf("the index of queues does not follow from the records: "+
			"capacity %+v, want %+v; holdings %+v, want %+v; %d requests, want %d", got.capacity, want.capacity,
			got.all, want.all, got.requests.Len(), want.requests.Len()))
	}
	return errs
}

func sameTree[T comparable](a, b tree[T]) bool {
	it := a.sorted().ascending(nil)
	for key, v, ok := it.Next(); ok; key, v, ok = it.Next() {
		if other, found := b.Get(key); !found || other != v {
			return false
		}
	}
	return a.Len() == b.Len()
}
