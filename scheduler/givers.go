package scheduler

import (
	"cmp"
	"iter"
	"slices"

	"github.com/firesteel/firesteel/fsm"
)

// candidate is an executor of a preemptible queue.
type candidate struct {
	*fsm.Executor
	app     *givingApp
	profile int // index in App.Profiles
	amount  fsm.Amount
	site    *site
	taken   bool // by an earlier claim of this round
}

// givers has the candidates by queue, user and application, so that a search skips at once those who
// hold too little to give anything.
type givers struct {
	idle   []*givingApp
	queues []*givingQueue

	byQueue map[*queueAccount]*givingQueue
	byUser  map[*userAccount]*givingUser
	last    *givingApp
}

type givingQueue struct {
	*queueAccount
	least fsm.Amount // no candidate has less of any resource
	users []*givingUser
}

type givingUser struct {
	*userAccount
	least fsm.Amount
	apps  []*givingApp
}

type givingApp struct {
	*appAccount
	executors []*candidate // those that have not started, then the youngest
}

// addCandidate must be called for one application after the other.
func (p *planner) addCandidate(s *site, a *fsm.App, e *fsm.Executor) {
	g := &p.givers
	c := &candidate{Executor: e, site: s,
		profile: slices.IndexFunc(a.Profiles, func(p fsm.Profile) bool { return p.ID == e.Profile })}
	if c.profile < 0 {
		return
	}
	c.amount = fsm.AmountOf(e.Cores, e.MemoryMB, a.Profiles[c.profile].Resources)
	first := g.last == nil || g.last.App != a
	if first {
		g.last = &givingApp{appAccount: p.app(a)}
	}
	c.app = g.last
	c.app.executors, s.executors = append(c.app.executors, c), append(s.executors, c)
	if a.Activity != fsm.AppActive {
		if first {
			g.idle = append(g.idle, c.app)
		}
		return
	}
	q, u := g.byQueue[c.app.user.queue], g.byUser[c.app.user]
	if q == nil {
		q = &givingQueue{queueAccount: c.app.user.queue, least: c.amount}
		g.queues = append(g.queues, q)
		put(&g.byQueue, q.queueAccount, q)
	}
	if u == nil {
		u = &givingUser{userAccount: c.app.user, least: c.amount}
		q.users = append(q.users, u)
		put(&g.byUser, u.userAccount, u)
	}
	if first {
		u.apps = append(u.apps, c.app)
	}
	q.least, u.least = q.least.Min(c.amount), u.least.Min(c.amount)
}

func (g *givers) sort() {
	for _, a := range g.idle {
		slices.SortFunc(a.executors, compareSiblings)
	}
	for _, q := range g.queues {
		for _, u := range q.users {
			for _, a := range u.apps {
				slices.SortFunc(a.executors, compareSiblings)
			}
		}
	}
}

// compareSiblings orders the executors of one application by how little is lost with them.
func compareSiblings(a, b *candidate) int {
	return cmp.Or(compareBools(a.State == fsm.ExecutorRunning, b.State == fsm.ExecutorRunning), b.ID-a.ID)
}

// compareGivingApps puts first the application with the lowest priority, then the largest, then the youngest.
func compareGivingApps(a, b *givingApp) int {
	if a.user.queue.Order == fsm.OrderFIFO {
		return cmp.Or(a.Admission.Priority-b.Admission.Priority, cmp.Compare(b.Seq, a.Seq))
	}
	return cmp.Or(a.Admission.Priority-b.Admission.Priority, b.cores-a.cores, cmp.Compare(b.Seq, a.Seq))
}

// compareCandidates orders the executors on one worker as candidates orders them.
func compareCandidates(a, b *candidate) int {
	ua, ub := a.app.user, b.app.user
	return cmp.Or(compareBools(a.app.Activity == fsm.AppActive, b.app.Activity == fsm.AppActive),
		compareShares(ub.queue.share/ub.queue.Weight, ua.queue.share/ua.queue.Weight),
		compareShares(ub.share, ua.share), compareGivingApps(a.app, b.app), compareSiblings(a, b))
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

// candidates yields the executors that a request may be entitled to: those of idle applications, then
// the others in the reverse order of placement.
func (p *planner) candidates(r *request) iter.Seq[*candidate] {
	return func(yield func(*candidate) bool) {
		each := func(apps []*givingApp) bool {
			for _, a := range apps {
				for len(a.executors) > 0 && a.executors[0].taken {
					a.executors = a.executors[1:]
				}
				for _, c := range a.executors {
					if !c.taken && !yield(c) {
						return false
					}
				}
			}
			return true
		}
		if !each(p.givers.idle) {
			return
		}
		for _, q := range p.richerQueues(r) {
			users := p.richerUsers(r, q)
			var apps []*givingApp
			for i, u := range users {
				if apps = append(apps, u.apps...); q.Order == fsm.OrderFIFO && i < len(users)-1 {
					continue // users do not matter
				}
				slices.SortFunc(apps, compareGivingApps)
				if !each(apps) {
					return
				}
				apps = apps[:0]
			}
		}
	}
}

// richerQueues returns the request's own queue and those that may have to give, the richest first.
func (p *planner) richerQueues(r *request) (out []*givingQueue) {
	own, gain := r.user.queue, r.growth(r.Cores).Used
	needy := r.isFirstOf(own.held) || own.belowGuarantee(own.held.Used, true)
	for _, q := range p.givers.queues {
		if q.queueAccount == own || needy || compareShares(q.share/q.Weight, own.share/own.Weight) > 0 &&
			p.queueYields(r, gain, q.queueAccount, q.least) != 0 {
			out = append(out, q)
		}
	}
	slices.SortStableFunc(out, func(a, b *givingQueue) int { return compareShares(b.share/b.Weight, a.share/a.Weight) })
	return out
}

// richerUsers is richerQueues for the users of a queue.
func (p *planner) richerUsers(r *request, q *givingQueue) (out []*givingUser) {
	gain := r.growth(r.Cores).Used
	after := r.user.held.Used.Plus(1, gain).Share(p.capacity)
	for _, u := range q.users {
		if q.queueAccount != r.user.queue || q.Order == fsm.OrderFIFO || u.userAccount == r.user ||
			u.share > after && (r.isFirstOf(r.user.held) || p.userYields(r, gain, u.userAccount, u.least)) {
			out = append(out, u)
		}
	}
	slices.SortStableFunc(out, func(a, b *givingUser) int { return compareShares(b.share, a.share) })
	return out
}
