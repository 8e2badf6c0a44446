package scheduler

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// lot is the executors of one application that are interchangeable in the order.
type lot struct {
	lotKey
	// request is the request to get one of them back.
	request *request
	amount  fsm.Amount
	// position is that of the request after the loss of one executor, see planner.rerank.
	position position
	// executors has the oldest first. It is set by planner.load.
	executors []*fsm.Executor
}

type lotKey struct {
	appSeq         uint64
	profile, cores int
	spared         bool // see Spared
	protected      bool
}

func (l *lot) isIdle() bool { return l.request.app.Activity != fsm.AppActive }

// candidate is an executor that may be preempted.
type candidate struct {
	*fsm.Executor
	*lot
}

// queueLots has the lots of the active applications of a queue, so that a search skips at once a queue that holds too
// little to yield anything.
type queueLots struct {
	*queueAccount
	lots   []*lot
	latest queueRank // of its lots
	stale  bool      // its holdings have changed since the lots were ordered
}

// candidateWorker is a usable worker, with the executors that may be preempted there.
type candidateWorker struct {
	// freeCapacity is the capacity that is free once the preempted executors have exited.
	freeCapacity
	candidates []candidate
	vacating   bool
	// hasDeferred is set if a part of the capacity is free only after a deferred executor has exited.
	hasDeferred bool
	tried       int // the last search that has looked at it
}

// isLive reports whether an executor counts for its application.
func isLive(e *fsm.Executor) bool {
	return e.State == fsm.ExecutorLaunching || e.State == fsm.ExecutorRunning
}

// fateOf reports whether an executor is about to exit, or else whether it may be preempted.
func (p *planner) fateOf(a *appAccount, e *fsm.Executor) (exits, isCandidate bool) {
	preemptible := a.user.queue.Preemptible && p.preempts
	switch {
	case p.taken[e]:
		return true, false
	case isStuck(e):
		return false, false
	case isLive(e) && a.Admission.Hold != fsm.NotHeld:
		return a.user.queue.Preemptible && !e.Protected(), false
	case isLive(e), p.spared(e):
		return false, preemptible && canYield(e)
	}
	return e.Preempting(), false
}

func keyOf(e *fsm.Executor) lotKey {
	return lotKey{appSeq: e.AppSeq, profile: e.Profile, cores: e.CoresCounted(), spared: e.Preempting(),
		protected: e.Protected()}
}

func (p *planner) lotOf(a *appAccount, e *fsm.Executor) *lot {
	key := keyOf(e)
	l, ok := p.lots[key]
	if !ok {
		profile := slices.IndexFunc(a.Profiles, func(p fsm.Profile) bool { return p.ID == e.Profile })
		r := p.executorRequest(a.App, profile)
		l = &lot{lotKey: key, request: r, amount: r.growth(key.cores).Used}
		p.hasProtected = p.hasProtected || key.protected
		p.rerank(l)
		put(&p.lots, key, l)
	}
	return l
}

func (p *planner) rerank(l *lot) {
	l.position = p.positionOf(l.request, l.cores, loss{queue: l.amount, user: l.amount, appCores: l.cores})
}

// candidateWorker returns nil for a worker that gets no work.
func (p *planner) candidateWorker(workerID string) *candidateWorker {
	s, known := p.workers[workerID]
	if known {
		return s
	}
	if w, ok := p.state.Worker(workerID); ok && p.getsWork(w) {
		s = &candidateWorker{freeCapacity: unreservedOn(w)}
		for e := range p.state.ExecutorsOn(workerID) {
			record, live := p.state.AppWithSeq(e.AppSeq)
			if !live {
				continue
			}
			a := p.app(record)
			if exits, isCandidate := p.fateOf(a, e); exits {
				p.vacate(s, e)
			} else if isCandidate {
				s.candidates = append(s.candidates, candidate{e, p.lotOf(a, e)})
			}
		}
	}
	put(&p.workers, workerID, s)
	return s
}

func (p *planner) vacate(s *candidateWorker, e *fsm.Executor) {
	s.vacate(e, 1)
	s.hasDeferred = s.hasDeferred || e.Deferred()
	if !s.vacating {
		s.vacating, p.vacating = true, append(p.vacating, s)
	}
}

// load reads the executors of an application into lots.
func (p *planner) load(record *fsm.App) {
	a := p.app(record)
	var l *lot
	for e := range p.state.Executors(record) {
		if e.State.Finished() {
			continue
		}
		exits, isCandidate := p.fateOf(a, e)
		if exits {
			p.candidateWorker(e.WorkerID) // it becomes one of planner.vacating
		}
		if !isCandidate {
			continue
		}
		if l == nil || l.lotKey != keyOf(e) {
			l = p.lotOf(a, e)
		}
		if len(l.executors) == 0 {
			p.list(l)
		}
		l.executors = append(l.executors, e)
		// The state no longer counts it, but its application must not claim a second one for it.
		if l.spared && !e.Preemption.Deferred {
			p.charge(l.request, l.cores, 1)
		}
	}
}

func (p *planner) list(l *lot) {
	if l.isIdle() {
		p.idle = append(p.idle, l)
		return
	}
	account := l.request.user.queue
	q, ok := p.lotsOf[account]
	if !ok {
		q = &queueLots{queueAccount: account}
		put(&p.lotsOf, account, q)
		p.busy = append(p.busy, q)
	}
	q.lots = append(q.lots, l)
	p.changed(account)
}

// changed notes that the holdings of a queue have changed.
func (p *planner) changed(account *queueAccount) {
	if q, ok := p.lotsOf[account]; ok {
		q.stale, p.stale = true, true
	}
}

// sortLots restores the reverse order of placement.
func (p *planner) sortLots() {
	if !p.stale {
		return
	}
	for _, q := range p.busy {
		if !q.stale {
			continue
		}
		q.stale, q.latest = false, queueRank{}
		for _, l := range q.lots {
			p.rerank(l)
			if l.position.queue.compare(q.latest) > 0 {
				q.latest = l.position.queue
			}
		}
		slices.SortFunc(q.lots, compareLots)
	}
	slices.SortStableFunc(p.busy, func(a, b *queueLots) int { return b.latest.compare(a.latest) })
	p.stale = false
}

// compareLots orders the lots of one queue. The first to yield are those of the richest user, and of that user's
// application with the lowest priority, then the largest, then the youngest.
func compareLots(a, b *lot) int {
	x, y := &a.position, &b.position
	if x.owner != y.owner && x.owner.queue.Order == fsm.OrderFair {
		if c := cmp.Or(compareBools(x.user == 0, y.user == 0), compareShares(y.owner.share, x.owner.share)); c != 0 {
			return c
		}
		return strings.Compare(x.owner.name, y.owner.name)
	}
	return cmp.Or(y.app.compare(x.app), cmp.Compare(b.appSeq, a.appSeq), b.profile-a.profile,
		compareBools(b.spared, a.spared))
}

// compareCandidates puts idle executors first and protected executors last, and the others in the reverse order of
// placement.
func compareCandidates(a, b candidate) int {
	if c := cmp.Or(compareBools(b.isIdle(), a.isIdle()), compareBools(a.protected, b.protected)); c != 0 {
		return c
	}
	if x, y := a.request.user.queue, b.request.user.queue; x != y {
		return cmp.Or(cmp.Compare(b.position.queue.tier, a.position.queue.tier),
			compareShares(y.share/y.Weight, x.share/x.Weight), strings.Compare(x.Name, y.Name))
	}
	return cmp.Or(compareLots(a.lot, b.lot), b.ID-a.ID)
}

// candidates yields the executors of idle applications, and then those that a proposal's position precedes, in the
// reverse order of placement.
func (p *planner) candidates(x *proposal) iter.Seq[candidate] {
	claimant := x.position
	return func(yield func(candidate) bool) {
		each := func(l *lot) bool {
			for n := len(l.executors); n > 0 && p.taken[l.executors[n-1]]; n-- {
				l.executors = l.executors[:n-1]
			}
			for _, e := range slices.Backward(l.executors) {
				if c := (candidate{e, l}); p.mayTake(x, c) && !yield(c) {
					return false
				}
			}
			return true
		}
		for _, l := range p.idle {
			if !each(l) {
				return
			}
		}
		for _, q := range p.busy {
			mayYield := x.how.replace || q.queueAccount == x.user.queue || claimant.queue.compare(q.latest) < 0
			if !mayYield || x.how.idle {
				continue
			}
			for _, l := range q.lots {
				isLater := claimant.precedes(l.position) || x.mayReplace(l)
				if isLater && !each(l) {
					return
				}
			}
		}
	}
}
