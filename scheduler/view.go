package scheduler

import (
	"iter"
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/fsm"
)

// slot is a worker with free capacity and what is left of it in this pass.
type slot struct {
	freeCapacity
	key int // sort key of the policy, see view.less

	asked, excluded bool // excluded is valid once asked is set

	// Which builds the worker runs, looked up on demand: bit i stands for view.builds[i].
	known, runs uint64
}

// view is the free capacity of the cluster during one pass. It only shrinks, which the caches rely
// on.
//
// If the state already has the workers in the policy's order, they are drawn from there when
// needed: a pass that places one executor then looks at one worker, however large the cluster is.
type view struct {
	policy  Policy
	exclude func(*fsm.Worker) bool
	slots   []slot  // only ALIVE workers with something free; by worker id unless they are drawn
	order   []int32 // slots that still have something free, in the policy's order; valid if sorted
	sorted  bool

	source *fsm.FreeWorkers // workers that are not drawn yet, in the policy's order; nil where all are in slots
	head   *fsm.Worker      // the next of source; nil where there is none

	failures int // searches that found nothing

	releases []string
	// maxFreeMemory is the largest free memory of the workers with a release and a number of free
	// cores. Needs for more fail without a search.
	maxFreeMemory map[coresOfRelease]int
	// lastFailed is the entry of maxFreeMemory that was used last. Successive applications often
	// have the same needs, and comparing identical strings does not read them.
	lastFailed struct {
		coresOfRelease
		memory int
	}
	// failed has the needs with custom resources or labels that did not fit.
	failed map[string]struct{}
	// firstFit is where the search for a driver of a shape continues in first-fit mode.
	firstFit map[shape]int

	candidates []int32 // scratch of assign, see findCandidates
	lastResort []int32
	granted    []grant
	signatures
}

type coresOfRelease struct {
	release string
	cores   int
}

type shape struct {
	coresOfRelease
	memory int
	owner  string
}

// views are reused, since a new one for thousands of workers takes half a megabyte.
var views = sync.Pool{New: func() any {
	return &view{maxFreeMemory: map[coresOfRelease]int{}, failed: map[string]struct{}{}, firstFit: map[shape]int{}}
}}

// load prepares a view for a pass. All workers with free capacity are loaded at once, by id, if
// byID is set or the state does not have the policy's order. withoutCores then adds those that have only
// memory. release must be called afterwards.
func (v *view) load(s *fsm.State, policy Policy, exclude func(*fsm.Worker) bool, byID, withoutCores bool) {
	v.policy, v.exclude = policy, exclude
	if policy.byCores() && !byID {
		v.source = s.FreeWorkersByCores(policy.descending())
		for w := range s.ReservedWorkers() { // their place in the state's order is not theirs here
			v.add(w)
		}
		v.sort()
		v.nextHead()
		return
	}
	v.slots = slices.Grow(v.slots, s.FreeWorkerCount())
	if s.FreeWorkerCount() < s.WorkerCount()/8 && !withoutCores {
		for w := range freeWorkers(s) {
			v.add(w)
		}
		slices.SortFunc(v.slots, func(a, b slot) int { return strings.Compare(a.w.ID, b.w.ID) })
		return
	}
	for w := range s.Workers() {
		if w.State == fsm.WorkerAlive && (w.CoresFree() > 0 || withoutCores) && w.MemoryFreeMB() > 0 {
			v.add(w)
		}
	}
}

// freeWorkers yields the workers that have a free core.
func freeWorkers(s *fsm.State) iter.Seq[*fsm.Worker] {
	return func(yield func(*fsm.Worker) bool) {
		free := s.FreeWorkersByCores(true)
		for w, ok := free.Next(); ok && yield(w); {
			w, ok = free.Next()
		}
	}
}

func (v *view) add(w *fsm.Worker) {
	v.slots = append(v.slots, slot{freeCapacity: unreservedOn(w)})
}

// accepts reports whether a worker is not excluded. Exclude is called only for workers that are
// about to be used, because it costs more than everything else that a pass does with a worker.
func (v *view) accepts(s *slot) bool {
	if !s.asked {
		s.asked, s.excluded = true, v.exclude(s.w)
	}
	return !s.excluded
}

// nextHead advances to the next usable worker of the source.
func (v *view) nextHead() {
	for {
		w, ok := v.source.Next()
		if !ok {
			v.head = nil
			return
		}
		if len(w.Reservations) == 0 && !v.exclude(w) {
			v.head = w
			return
		}
	}
}

// at returns the slot at a place of the order; ok is false behind the last one.
func (v *view) at(place int) (i int32, ok bool) {
	for v.head != nil && (place >= len(v.order) || v.headBefore(v.order[place])) {
		i := int32(len(v.slots))
		v.slots = append(v.slots, slot{freeCapacity: freeOn(v.head), asked: true})
		v.slots[i].key = v.policy.key(v.slots[i].cores, v.slots[i].memory)
		v.order = slices.Insert(v.order, v.find(i), i)
		v.nextHead()
	}
	if place >= len(v.order) {
		return 0, false
	}
	return v.order[place], true
}

// slotOf returns the slot of a worker, if that still has free capacity.
func (v *view) slotOf(w *fsm.Worker) (i int32, ok bool) {
	if v.source == nil {
		i := slices.IndexFunc(v.slots, func(s slot) bool { return s.w.ID == w.ID })
		return int32(i), i >= 0
	}
	for place := 0; ; place++ {
		if i, ok = v.at(place); !ok || v.slots[i].w.ID == w.ID {
			return i, ok
		}
	}
}

// headBefore reports whether the next worker of the source precedes a slot in the policy's order.
func (v *view) headBefore(i int32) bool {
	if d := v.policy.key(v.head.CoresFree(), v.head.MemoryFreeMB()) - v.slots[i].key; d != 0 {
		return d < 0
	}
	return v.policy.byID(v.head.ID, v.slots[i].w.ID) < 0
}

// empty reports whether there is no free capacity left.
func (v *view) empty() bool { return v.head == nil && len(v.order) == 0 }

func (v *view) release() {
	clear(v.slots) // no worker record is kept alive by the pool
	clear(v.releases)
	clear(v.maxFreeMemory)
	clear(v.failed)
	clear(v.firstFit)
	v.slots, v.order, v.releases, v.sorted = v.slots[:0], v.order[:0], v.releases[:0], false
	v.source, v.head, v.exclude, v.failures = nil, nil, nil, 0
	v.lastFailed.coresOfRelease = coresOfRelease{}
	views.Put(v)
}

// less compares two slots by the policy's order. If the slots are sorted by id, their indexes stand
// for the ids.
func (v *view) less(a, b int32) int {
	if d := v.slots[a].key - v.slots[b].key; d != 0 {
		return d
	}
	if v.source != nil {
		return v.policy.byID(v.slots[a].w.ID, v.slots[b].w.ID)
	}
	if v.policy.descending() {
		return int(b - a)
	}
	return int(a - b)
}

// sort orders the workers by the policy. It works once; take keeps the order afterwards.
func (v *view) sort() {
	if v.sorted {
		return
	}
	v.sorted = true
	v.order = slices.Grow(v.order[:0], len(v.slots))
	for i := range v.slots {
		sl := &v.slots[i]
		if sl.cores > 0 && sl.memory > 0 {
			sl.key = v.policy.key(sl.cores, sl.memory)
			v.order = append(v.order, int32(i))
		}
	}
	if v.policy != WorkerID {
		slices.SortFunc(v.order, v.less)
	}
}

// releaseBit returns the bit of a release, or 0 if there are more than 64 releases.
func (v *view) releaseBit(build string) uint64 {
	for i, b := range v.releases {
		if b == build {
			return 1 << i
		}
	}
	if len(v.releases) == 64 {
		return 0
	}
	v.releases = append(v.releases, build)
	return 1 << (len(v.releases) - 1)
}

func (s *slot) runsRelease(build string, bit uint64) bool {
	if bit == 0 {
		return s.w.CanStart(build)
	}
	if s.known&bit == 0 {
		s.known |= bit
		if s.w.CanStart(build) {
			s.runs |= bit
		}
	}
	return s.runs&bit != 0
}

// cannotFit reports whether earlier searches of this pass show that a need fits on no worker.
func (v *view) cannotFit(n *fsm.Shape) bool {
	key := coresOfRelease{n.Release, n.Cores}
	if key == v.lastFailed.coresOfRelease && n.MemoryMB > v.lastFailed.memory {
		return true
	}
	if most, ok := v.maxFreeMemory[key]; ok && n.MemoryMB > most {
		v.lastFailed.coresOfRelease, v.lastFailed.memory = key, most
		return true
	}
	if isPlain(n) || len(v.failed) == 0 {
		return false
	}
	_, ok := v.failed[string(v.signature(n))]
	return ok
}

// isPlain reports whether a need has neither custom resources nor labels.
func isPlain(n *fsm.Shape) bool { return len(n.Resources)+len(n.Labels) == 0 }

// signatures computes the keys of shapes without allocating.
type signatures struct{ scratch []byte }

// signature returns a key for a shape, which is valid until the next call.
func (s *signatures) signature(n *fsm.Shape) []byte {
	s.scratch = n.AppendKey(s.scratch[:0])
	return s.scratch
}

// search looks for a worker. If none fits, it knows what that means for later needs.
type search struct {
	v         *view
	n         *fsm.Shape
	bit       uint64
	maxMemory int // the most free memory on a worker with the release and the cores
}

func (v *view) search(n *fsm.Shape) search {
	return search{v: v, n: n, bit: v.releaseBit(n.Release), maxMemory: -1}
}

func (q *search) fits(s *slot) bool {
	isKnownTooSmall := s.memory < q.n.MemoryMB && s.memory <= q.maxMemory
	if s.cores < q.n.Cores || isKnownTooSmall || !s.runsRelease(q.n.Release, q.bit) || !q.v.accepts(s) {
		return false
	}
	q.maxMemory = max(q.maxMemory, s.memory)
	return s.memory >= q.n.MemoryMB && s.hasResources(q.n.Resources, 1) && s.w.Accepts(q.n)
}

// recordFailure records a search that has looked at all workers without success.
func (v *view) recordFailure(q *search) {
	v.failures++
	v.maxFreeMemory[coresOfRelease{q.n.Release, q.n.Cores}] = q.maxMemory
	if !isPlain(q.n) {
		v.failed[string(v.signature(q.n))] = struct{}{}
	}
}

// take subtracts a placement from a slot and keeps the order.
func (v *view) take(i int32, cores, memory int, res []fsm.ResourceAmount, times int) {
	if isOrdered := v.sorted && v.slots[i].cores > 0 && v.slots[i].memory > 0; !isOrdered {
		v.slots[i].subtract(cores, memory, res, times)
		return
	}
	at := v.find(i)
	v.slots[i].subtract(cores, memory, res, times)
	v.move(at, i)
}

// find returns the place of a slot in the order.
func (v *view) find(i int32) int {
	return sort.Search(len(v.order), func(j int) bool { return v.less(v.order[j], i) >= 0 })
}

// move puts the slot at a place of the order where it belongs now, or removes it if it has nothing
// left.
func (v *view) move(at int, i int32) {
	s := &v.slots[i]
	v.order = slices.Delete(v.order, at, at+1)
	if s.cores <= 0 || s.memory <= 0 {
		return
	}
	s.key = v.policy.key(s.cores, s.memory)
	v.order = slices.Insert(v.order, v.find(i), i)
}

// takeMany subtracts many grants and restores the order once.
func (v *view) takeMany(grants []grant, memory int, res []fsm.ResourceAmount) {
	if len(grants) < len(v.order)/16 || len(grants) < 8 {
		for _, g := range grants {
			v.take(g.slot, g.cores, g.executors*memory, res, g.executors)
		}
		return
	}
	for _, g := range grants {
		v.slots[g.slot].subtract(g.cores, g.executors*memory, res, g.executors)
	}
	v.sorted = false
	v.sort()
}
