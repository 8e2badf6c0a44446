package scheduler

import (
	"cmp"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// The order alone does not end preemption: if a small executor replaces a large one within a user, that user falls
// behind others, and executors can move in a circle. An application that has yielded therefore makes only claims
// that improve the balance of the whole cluster. docs/internals/scheduling.md, "Termination", has the proof.

// level is how well off a queue, a user or an application is. No placement lowers a level.
type level struct {
	value float64
	cores int // breaks ties, since an executor need not raise a dominant share
}

func (a level) compare(b level) int { return cmp.Or(compareShares(a.value, b.value), a.cores-b.cores) }

// shift is the levels of one kind that a proposal changes.
type shift struct{ before, after []level }

func (s *shift) add(before, after level) {
	s.before, s.after = append(s.before, before), append(s.after, after)
}

// direction is positive if the lowest level that differs is higher afterwards.
func (s *shift) direction() int {
	slices.SortFunc(s.before, level.compare)
	slices.SortFunc(s.after, level.compare)
	return slices.CompareFunc(s.after, s.before, level.compare)
}

// balanced reports whether a proposal improves the balance. If necessary, it adds as many executors of the claimant as
// make up for a larger victim.
func (p *planner) balanced(x *proposal) bool {
	for n := 1; ; n++ {
		scaled, all := *x.request, *x
		scaled.MemoryMB, scaled.Resources = n*x.MemoryMB, slices.Clone(x.Resources)
		for i := range scaled.Resources {
			scaled.Resources[i].Amount *= n
		}
		all.request, all.cores = &scaled, n*x.cores
		if n > x.missing() || all.cores > x.coresLeft() || !p.suffices(&all) {
			return false
		}
		if p.improvesBalance(&all) {
			x.further = n - 1
			return true
		}
		if len(x.victims) == 0 {
			return false
		}
	}
}

// improvesBalance reports whether the cluster is fairer after a proposal for an executor. The first of these that
// changes decides: the number of users with an executor, and the lowest levels of guarantees, queues, users and
// applications. Idle applications do not take back what they lose, so their losses are left out.
func (p *planner) improvesBalance(x *proposal) bool {
	queues, users, apps := map[*queueAccount]fsm.Amount{}, map[*userAccount]fsm.Amount{}, map[*appAccount]int{}
	change := func(r *request, n, cores int) {
		amount := r.growth(cores).Used
		queues[r.user.queue], users[r.user] = queues[r.user.queue].Plus(n, amount), users[r.user].Plus(n, amount)
		apps[r.app] += n * cores
	}
	change(x.request, 1, x.cores)
	if r := x.replacement; r != nil {
		change(r, 1, r.Cores)
	}
	for _, v := range x.victims {
		if !v.isIdle() {
			change(v.request, -1, v.cores)
		}
	}
	var served, guarantees, ofQueues, ofUsers, ofApps shift
	countServed := func(held *fsm.Holdings, by fsm.Amount) {
		served.add(level{cores: min(executorCores(held), 1)}, level{cores: min(executorCores(held)+by.Cores, 1)})
	}
	severalQueues, severalUsers := p.contenders()
	for q, by := range queues {
		before, after := q.held.Used, q.held.Used.Plus(1, by)
		if q.Order == fsm.OrderFIFO {
			countServed(&q.held, by)
		}
		if severalQueues {
			for _, gpus := range []bool{false, true} {
				guarantees.add(q.guaranteeLevel(before, gpus), q.guaranteeLevel(after, gpus))
			}
			ofQueues.add(p.shareLevel(before, q.Weight), p.shareLevel(after, q.Weight))
		}
	}
	for u, by := range users {
		if u.queue.Order == fsm.OrderFair && severalUsers {
			countServed(&u.held, by)
			ofUsers.add(p.shareLevel(u.held.Used, 1), p.shareLevel(u.held.Used.Plus(1, by), 1))
		}
	}
	for a, by := range apps {
		patience := float64(fsm.HighestPriority - a.Admission.Priority)
		ofApps.add(level{patience, a.cores}, level{patience, a.cores + by})
	}
	return cmp.Or(served.direction(), guarantees.direction(), ofQueues.direction(), ofUsers.direction(),
		ofApps.direction()) > 0
}

func (b *accounts) shareLevel(used fsm.Amount, weight float64) level {
	return level{used.Share(b.capacity) / weight, used.Cores}
}

// guaranteeLevel is the same for all queues that are not below a guarantee.
func (q *queueAccount) guaranteeLevel(used fsm.Amount, gpus bool) level {
	if !q.belowGuarantee(used, gpus) {
		return level{value: 1}
	}
	l := level{value: used.Share(q.guaranteeFor(gpus))}
	if !gpus {
		l.cores = used.Cores
	}
	return l
}

// contenders reports whether the applications belong to several queues, and to several users. The level of the only
// queue or user says nothing about fairness.
func contenders(s *fsm.State) (severalQueues, severalUsers bool) {
	var first *fsm.App
	for a := range s.Apps() {
		first = cmp.Or(first, a)
		if a.Admission.Queue != first.Admission.Queue {
			return true, true
		}
		severalUsers = severalUsers || a.QueueUser() != first.QueueUser()
	}
	return false, severalUsers
}
