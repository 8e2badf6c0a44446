package scheduler

import (
	"cmp"

	"github.com/firesteel/firesteel/fsm"
)

// This file defines the one order of the scheduler. Placement serves the request with the earliest position.
// Preemption takes an executor only if the request to get it back would have a later position than the claimant.

// position is the place of a request in the order.
type position struct {
	owner *userAccount
	queue queueRank
	user  userRank
	app   appRank
}

// precedes compares two positions at the level at which their requests part. Age is left out: it breaks ties in
// placement, and is never worth a preemption.
func (a position) precedes(b position) bool {
	switch q := a.owner.queue; {
	case q != b.owner.queue:
		return a.queue.compare(b.queue) < 0
	case q.Order == fsm.OrderFair && a.owner != b.owner:
		return a.user.compare(b.user) < 0
	}
	return a.app.compare(b.app) < 0
}

// loss is what a queue, one of its users and one of that user's applications would give up.
type loss struct {
	queue, user fsm.Amount
	appCores    int
}

// positionOf returns the position that a request for this many cores has after a loss.
func (b *accounts) positionOf(r *request, cores int, lost loss) position {
	return position{owner: r.user, queue: b.queueRankOf(r, cores, lost), user: b.userRankOf(r, lost),
		app: r.appRank(lost)}
}

// isFirst reports whether a request is for the first executor of its user, or for the driver that precedes it. The
// users of a fifo queue count as one.
func (r *request) isFirst(lost loss) bool {
	held, lostCores := &r.user.held, lost.user.Cores
	if q := r.user.queue; q.Order == fsm.OrderFIFO {
		held, lostCores = &q.held, lost.queue.Cores
	}
	switch {
	case r.driver == nil:
		return executorCores(held) == lostCores
	case r.Cores == 0 && (held.Apps > 0 || held.Clients != fsm.Amount{}): // it would be the first again and again
		return false
	}
	return held.Used.Cores == lostCores
}

// counted returns the part of some holdings that ranks a request. Connect clients count only against other clients,
// so that a client never delays its own server.
func (r *request) counted(h *fsm.Holdings) fsm.Amount {
	if r.isClient() {
		return h.Used.Plus(1, h.Clients)
	}
	return h.Used
}

func (r *request) isClient() bool {
	return r.driver != nil && r.driver.Workload() == fsm.WorkloadConnectJob
}

func executorCores(h *fsm.Holdings) int { return h.Used.Cores - h.Drivers.Cores }

// tier is the first criterion between queues.
type tier uint8

const (
	withinGuarantee     tier = iota
	firstBelowGuarantee      // a first executor that does not fit within the rest of the guarantee
	firstExecutor            // see isFirst
	completingGuarantee      // any other executor that does not fit within the rest of the guarantee
	beyondGuarantee
)

// queueRank orders the requests of different queues.
type queueRank struct {
	tier tier
	// value is the fraction of the guarantee if the queue is below it, and otherwise the share divided by the weight.
	value float64
}

func (a queueRank) compare(b queueRank) int {
	if a.tier != b.tier {
		return cmp.Compare(a.tier, b.tier)
	}
	return compareShares(a.value, b.value)
}

func (a queueRank) isBelowGuarantee() bool {
	return a.tier != firstExecutor && a.tier != beyondGuarantee
}

func (b *accounts) queueRankOf(r *request, cores int, lost loss) queueRank {
	q, next := r.user.queue, r.counted(new(r.growth(cores)))
	before := r.counted(&q.held).Plus(-1, lost.queue)
	after, guarantee := before.Plus(1, next), q.guaranteeFor(next.GPUs > 0)
	below, first := q.belowGuarantee(before, next.GPUs > 0), r.isFirst(lost)
	switch {
	case below && after.Share(guarantee) <= 1:
		return queueRank{withinGuarantee, before.Share(guarantee)}
	case below && first:
		return queueRank{firstBelowGuarantee, before.Share(guarantee)}
	case below:
		return queueRank{completingGuarantee, before.Share(guarantee)}
	case first && executorCores(&q.held) == lost.queue.Cores:
		return queueRank{tier: firstExecutor}
	}
	// Counting half of the next executor rounds each queue to the number of executors nearest to its entitlement.
	weighted := (before.Share(b.capacity) + after.Share(b.capacity)) / 2 / q.Weight
	if first {
		return queueRank{firstExecutor, weighted}
	}
	return queueRank{beyondGuarantee, weighted}
}

// earliestRank returns a rank that no request of a queue precedes.
func (b *accounts) earliestRank(q *queueAccount) queueRank {
	switch {
	case q.belowGuarantee(q.held.Used, false), q.belowGuarantee(q.held.Used, true):
		return queueRank{withinGuarantee, q.held.Used.Share(q.guaranteeFor(false))}
	case b.state.HasStartingWork(q.Name):
		return queueRank{tier: firstExecutor}
	}
	return queueRank{beyondGuarantee, q.share / q.Weight}
}

// guaranteeFor returns the guarantee that applies to a request with or without GPUs. Holding the only GPU does not
// use up a queue's guarantee of cores.
func (q *queueAccount) guaranteeFor(gpus bool) fsm.Amount {
	g := q.guarantee
	if !gpus {
		g.GPUs = 0
	}
	return g
}

// belowGuarantee reports whether an amount is less than the queue's guarantee.
func (q *queueAccount) belowGuarantee(used fsm.Amount, gpus bool) bool {
	g := q.guaranteeFor(gpus)
	return g != fsm.Amount{} && used.Share(g) < 1
}

// userRank orders the users of a fair queue. It is the dominant share, or 0 for a first executor.
type userRank float64

func (a userRank) compare(b userRank) int { return compareShares(float64(a), float64(b)) }

func (b *accounts) userRankOf(r *request, lost loss) userRank {
	switch {
	case r.isFirst(lost):
		return 0
	case lost.user == fsm.Amount{} && !r.isClient():
		return userRank(r.user.share)
	}
	return userRank(r.counted(&r.user.held).Plus(-1, lost.user).Share(b.capacity))
}

// appRank orders the requests of a user, or of a fifo queue.
type appRank struct {
	priority int
	cores    int // that the application holds; 0 in a fifo queue
}

func (a appRank) compare(b appRank) int { return cmp.Or(b.priority-a.priority, a.cores-b.cores) }

func (r *request) appRank(lost loss) appRank {
	if r.user.queue.Order == fsm.OrderFIFO {
		return appRank{priority: r.priority}
	}
	return appRank{r.priority, r.held() - lost.appCores}
}

// compareShares ignores rounding errors, so that 0.3/3 equals 0.1.
func compareShares(a, b float64) int {
	if d := a - b; max(d, -d) <= 1e-12*max(a, b) {
		return 0
	}
	return cmp.Compare(a, b)
}

// compareBools puts false first.
func compareBools(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
