package oracle

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	// firstExecutorWithin is the stated time: twice the sum of preemption.after and preemption.grace, since a round
	// may be in progress.
	firstExecutorWithin = 46
	// guaranteeWithin adds preemption.quiet.
	guaranteeWithin = firstExecutorWithin + 30
	// maxCalmRounds is more rounds than any of the workloads needs to settle.
	maxCalmRounds = 20
)

// checks is what the oracle remembers during a simulation.
type checks struct {
	violation, details string // the first one

	demandChanged int
	commandEnded  int             // when a deferred executor last exited; more rounds may follow
	keptFor       string          // see scheduler.Outcome
	rounds        []int           // the times of all rounds of preemption
	kills         []kill          // whose capacity no other job has used yet
	deserving     map[deserts]int // since when
	lastKills     []kill          // of the present step, unless the victim has a claim on the same worker
	advice        map[*run]*advised
}

type kill struct {
	*fsm.Executor
	at int
}

// deserts says that a guarantee entitles a user or a queue, which holds some cores, to one more executor.
type deserts struct {
	guarantee, who string
	cores, within  int
}

func (c *cluster) violate(guarantee, format string, args ...any) {
	if c.violation == "" {
		c.violation, c.details = guarantee, fmt.Sprintf("at %d s: ", c.now)+fmt.Sprintf(format, args...)
	}
}

// preempted checks stability, and that no Spark application has more rounds than its stages can bear.
func (c *cluster) preempted() {
	c.rounds = append(c.rounds, c.now)
	if n := len(c.rounds); n > maxCalmRounds && c.rounds[n-maxCalmRounds] > max(c.demandChanged, c.commandEnded) {
		c.violate("stability", "%d rounds without a change of demand", maxCalmRounds)
	}
	for a := range c.state().Apps() {
		if n := c.recentRounds(a); n > fsm.DefaultPreemption().MaxRounds {
			c.violate("rounds", "%s has had %d", a.ID, n)
		}
	}
}

func (c *cluster) recentRounds(a *fsm.App) (n int) {
	for _, at := range a.Preempted {
		if !a.RunsTasks() && c.at()-at < fsm.DefaultPreemption().WindowMS {
			n++
		}
	}
	return n
}

func (c *cluster) checkStability() {
	if c.now >= horizon && c.now-c.commandEnded > hour {
		c.violate("stability", "the state still changes after a day")
	}
	if err := c.state().Invariants(); err != nil {
		c.violate("invariants", "%v", err)
	}
}

// killed records a kill in a state. Another job must then use the capacity, on the worker or below a maximum.
func (c *cluster) killed(s *fsm.State, e *fsm.Executor) {
	a, _ := s.App(e.AppID)
	claimant := e.Preemption.For
	sharesQueue := !c.withoutQueues && claimant.Queue == a.Admission.Queue
	usesLimit := sharesQueue && isLimited(s.Queue(claimant.Queue)) && s.Live(claimant.ID())
	// The exception for borrowers, which are killed even if the request has left meanwhile.
	hasLostItsCause := e.Preemption.Reason == fsm.PreemptLoan && c.demandChanged > int(e.Preemption.At/1000)
	// The exception for a claimant whose queue is back at its maximum, because another victim is deferred.
	awaitsLimit := claimant.ID() != "" && isLimited(s.Queue(claimant.Queue)) && hasDeferredExecutor(s, claimant.Queue)
	if usesLimit || hasLostItsCause || awaitsLimit {
		return
	}
	c.kills = append(c.kills, kill{e, c.now})
	w, _ := s.Worker(e.WorkerID)
	if !slices.ContainsFunc(w.Reservations, func(r fsm.Reservation) bool { return r.For.AppID == a.ID }) {
		c.lastKills = append(c.lastKills, kill{e, c.now})
	}
}

func hasDeferredExecutor(s *fsm.State, queue string) bool {
	for a := range s.Apps() {
		if a.Admission.Queue == queue && slices.ContainsFunc(slices.Collect(s.Executors(a)), (*fsm.Executor).Deferred) {
			return true
		}
	}
	return false
}

func isLimited(q *fsm.QueueSpec) bool { return q.Max.Percent+q.MaxPerUser.Percent > 0 }

// used records a placement.
func (c *cluster) used(workerID, id string) {
	c.kills = slices.DeleteFunc(c.kills, func(k kill) bool { return k.WorkerID == workerID && k.AppID != id })
}

// checkClaimants checks that no kill is wasted, that no user starves, and that queues reach their guarantees.
func (c *cluster) checkClaimants() {
	c.kills = slices.DeleteFunc(c.kills, func(k kill) bool { return c.demandChanged > k.at })
	if len(c.kills) > 0 && c.reached(c.kills[0].at+firstExecutorWithin) {
		c.violate("waste", "nobody has used the capacity of %s", c.kills[0].Key())
	}
	if c.withoutQueues {
		return
	}
	before := c.deserving
	c.deserving = map[deserts]int{}
	for _, r := range c.requests() {
		if c.keptFor != "" && c.keptFor != r.id { // the exception for overdue requests
			continue
		}
		for _, d := range c.desertsOf(r) {
			since, ok := before[d]
			if !ok {
				since = c.now
			}
			c.deserving[d] = since
			if c.reached(max(since, c.demandChanged) + d.within + c.waitForPools() + 1) {
				c.violate(d.guarantee, "%s could have been served since %d s", r.id, since)
			}
		}
	}
}

// request is the smallest executor that an application wants, or a driver.
type request struct {
	id          string
	queue, user string
	amount      fsm.Amount
	labels      []string
	headroom    bool // it must leave cores free
}

// requests leaves out the drivers that their admission may delay.
func (c *cluster) requests() (out []request) {
	s := c.state()
	for a := range s.AppsWantingExecutors() {
		p := a.Profiles[0]
		out = append(out, request{id: a.ID, queue: a.Admission.Queue, user: a.QueueUser(),
			amount: fsm.AmountOf(max(p.Cores, 1), p.MemoryMB, p.Resources), labels: a.Admission.Labels,
			headroom: a.Cores > 0 && c.recentRounds(a) > 0})
	}
	for d := range s.WaitingDrivers() {
		if s.DriverCount() == 1 && d.Client == nil && d.Requires[0].Amount() == d.Holdings().Used {
			out = append(out, request{id: d.ID, queue: d.Admission.Queue, user: d.QueueUser(),
				amount: d.Holdings().Used, labels: d.Admission.Labels})
		}
	}
	return out
}

// party returns who is entitled to a first executor: a user, or a fifo queue.
func (c *cluster) party(queue, user string) string {
	if c.state().Queue(queue).Order == fsm.OrderFIFO {
		return queue
	}
	return queue + "/" + user
}

func (c *cluster) desertsOf(r request) (out []deserts) {
	s, party, executors := c.state(), c.party(r.queue, r.user), map[string]int{}
	for a := range s.Apps() {
		executors[c.party(a.Admission.Queue, a.QueueUser())] += a.Profiles[0].Live
	}
	for _, e := range c.executors() {
		if a, _ := s.App(e.AppID); e.LendsCores && !e.Preempting() {
			executors[c.party(a.Admission.Queue, a.QueueUser())]--
		}
	}
	eachKeepsOne := func(removed []group) bool {
		lost := map[string]int{}
		for _, g := range removed {
			victim := c.party(g.queue, g.user)
			lost[victim] += g.count
			if lost[victim] >= executors[victim] {
				return false
			}
		}
		return true
	}
	used, hasExecutor := s.QueueHoldings(r.queue).Used, executors[party] > 0
	for _, e := range c.executors() {
		if a, _ := s.App(e.AppID); e.Preempting() && a.Admission.Queue == r.queue { // it is still running its task
			used = used.Plus(1, fsm.AmountOf(e.Cores, e.MemoryMB, a.Profiles[0].Resources))
			hasExecutor = hasExecutor || c.party(r.queue, a.QueueUser()) == party
		}
	}
	if !hasExecutor && c.canClear(r, eachKeepsOne) {
		out = append(out, deserts{guarantee: "starvation", who: party, within: firstExecutorWithin})
	}
	ofOtherQueues := func(removed []group) bool {
		if a, ok := s.App(r.id); ok && len(a.Preempted) > 0 && !eachKeepsOne(removed) {
			return false // the exception for an application that has been preempted
		}
		return !slices.ContainsFunc(removed, func(g group) bool { return g.queue == r.queue })
	}
	if !r.headroom && c.isGuaranteed(r.queue, used, r.amount) && c.canClear(r, ofOtherQueues) &&
		!c.isWithinOneExecutor(r.queue, used) {
		out = append(out, deserts{guarantee: "guarantee", who: r.queue, cores: used.Cores, within: guaranteeWithin})
	}
	return out
}

// isWithinOneExecutor reports whether a queue has executors, and lacks less of its guarantee than the largest.
func (c *cluster) isWithinOneExecutor(queue string, used fsm.Amount) bool {
	const largestSlice = 4
	for a := range c.state().Apps() {
		p := a.Profiles[0]
		if a.Admission.Queue != queue || p.Live == 0 {
			continue
		}
		cores := cmp.Or(p.Cores, max(largestSlice, a.Cores/p.Live))
		if !c.isGuaranteed(queue, used, fsm.Amount{Cores: cores, MemoryMB: p.MemoryMB}) {
			return true
		}
	}
	return false
}

// isGuaranteed reports whether a queue can grow within its guarantee. Only the resources that grow matter.
func (c *cluster) isGuaranteed(queue string, used, more fsm.Amount) bool {
	g, amount := c.state().Queue(queue).Guaranteed, used.Plus(1, more)
	if more.GPUs == 0 {
		amount.GPUs = 0
	}
	return g.Percent > 0 && within(amount, g.Of(c.state().Capacity()))
}

func within(a, limit fsm.Amount) bool { return a.Min(limit) == a }

// group is a number of equal executors.
type group struct {
	worker, queue, user string
	amount              fsm.Amount
	count               int
}

// canClear reports whether a request fits on some worker after the removal of executors that a rule allows.
func (c *cluster) canClear(r request, allows func(removed []group) bool) bool {
	for w := range c.state().Workers() {
		awaitsProtectedWork := len(scheduler.StalledReservations(c.state(), w)) > 0 // an exception
		if !c.accepts(w, r.labels) || awaitsProtectedWork {
			continue
		}
		var try func(removed, rest []group) bool
		try = func(removed, rest []group) bool {
			if !allows(removed) || c.breaksGuarantee(r, removed) {
				return false
			}
			for i, g := range rest {
				for ; g.count > 0; g.count-- {
					if try(append(slices.Clip(removed), g), rest[i+1:]) {
						return true
					}
				}
			}
			return c.fits(r, w, removed)
		}
		if all := c.removable(r, w); c.fits(r, w, all) && try(nil, all) {
			return true
		}
	}
	return false
}

// accepts reports whether a worker gets new work with these labels.
func (c *cluster) accepts(w *fsm.Worker, labels []string) bool {
	return w.State == fsm.WorkerAlive && !c.excluded()(w.ID) && w.CanStart(build) && w.HasLabels(labels)
}

// removable returns the executors that could be in the way of a request, without those that an exception protects.
func (c *cluster) removable(r request, w *fsm.Worker) (out []group) {
	s := c.state()
	for _, e := range c.executors() {
		a, _ := s.App(e.AppID)
		q := s.Queue(a.Admission.Queue)
		protected := e.Protected() || !q.Preemptible || c.recentRounds(a) >= fsm.DefaultPreemption().MaxRounds
		sharesLimit := q.Name == r.queue && isLimited(q)
		inTheWay := e.WorkerID == w.ID || sharesLimit
		if protected || e.Preempting() || !inTheWay {
			continue
		}
		next := group{worker: e.WorkerID, queue: q.Name, user: a.QueueUser(),
			amount: fsm.AmountOf(e.Cores, e.MemoryMB, a.Profiles[0].Resources)}
		i := slices.IndexFunc(out, func(g group) bool {
			g.count = 0
			return g == next
		})
		if i < 0 {
			i, out = len(out), append(out, next)
		}
		out[i].count++
	}
	return out
}

func sum(groups []group, counts func(group) bool) (total fsm.Amount) {
	for _, g := range groups {
		if counts(g) {
			total = total.Plus(g.count, g.amount)
		}
	}
	return total
}

// breaksGuarantee reports whether another queue would have room for a removed executor within its guarantee.
func (c *cluster) breaksGuarantee(r request, removed []group) bool {
	return slices.ContainsFunc(removed, func(g group) bool {
		lost := sum(removed, func(o group) bool { return o.queue == g.queue })
		kept := c.state().QueueHoldings(g.queue).Used.Plus(-1, lost)
		return g.queue != r.queue && c.isGuaranteed(g.queue, kept, g.amount)
	})
}

func (c *cluster) fits(r request, w *fsm.Worker, removed []group) bool {
	s := c.state()
	free := fsm.Amount{Cores: w.CoresFree(), MemoryMB: w.MemoryAvailableMB(), GPUs: w.ResourcesFree("gpu")}
	onWorker := sum(removed, func(g group) bool { return g.worker == w.ID })
	ofQueue := sum(removed, func(g group) bool { return g.queue == r.queue })
	ofUser := sum(removed, func(g group) bool { return g.queue == r.queue && g.user == r.user })
	q := s.Queue(r.queue)
	return within(r.amount, free.Plus(1, onWorker)) &&
		within(s.QueueHoldings(q.Name).Used.Plus(-1, ofQueue).Plus(1, r.amount), q.Max.Of(s.MaxCapacity())) &&
		within(s.UserHoldings(q.Name, r.user).Used.Plus(-1, ofUser).Plus(1, r.amount),
			q.MaxPerUser.Of(s.MaxCapacity()))
}

// checkProgress checks that all jobs have completed if each is finite and can run alone. A job beside a supply of
// others must complete before the supply ends.
func (c *cluster) checkProgress(w workload) {
	supplyEnds := 0
	for _, j := range w.jobs {
		if j.work == 0 || j.undeclared || !canRunAlone(w, j) {
			return
		}
		if w.withoutQueues && (j.kind == batch || j.kind == notebook) { // placed as by stock Spark
			return
		}
		supplyEnds = max(supplyEnds, j.repeats)
	}
	for i, r := range c.runs {
		if !r.ended {
			c.violate("progress", "job %d has not completed", i)
		} else if supplyEnds > 0 && r.repeats == 0 && r.completed >= supplyEnds {
			c.violate("starvation", "job %d has waited for the end of the supply", i)
		}
	}
}

// canRunAlone reports whether the processes of a job fit into the empty cluster, and within its limits.
func canRunAlone(w workload, j job) bool {
	driver, counted := fsm.Amount{Cores: 1, MemoryMB: 1024}, j.executor.amount()
	processes := []fsm.Amount{counted}
	if j.kind == detached {
		driver = fsm.Amount{MemoryMB: detachedDriverMB}
	}
	if j.kind != array && j.kind != client {
		processes, counted = append(processes, driver), counted.Plus(1, driver)
	}
	if j.kind == connectJob {
		processes = append(processes, fsm.Amount{MemoryMB: scriptMB})
	}
	var capacity fsm.Amount
	var suitable []fsm.Amount
	for _, s := range w.workers {
		capacity = capacity.Plus(1, s.amount())
		if s.has(j.executor.label) {
			suitable = append(suitable, s.amount())
		}
	}
	for _, p := range w.pools {
		capacity = capacity.Plus(p.max, p.amount())
		if p.delivers() && p.has(j.executor.label) {
			suitable = append(suitable, slices.Repeat([]fsm.Amount{p.amount()}, min(p.max, len(processes)))...)
		}
	}
	for _, q := range w.queues {
		if q.Name == j.queue && !within(counted, q.Max.Of(capacity).Min(q.MaxPerUser.Of(capacity))) {
			return false
		}
	}
	return fitTogether(processes, suitable)
}

func (s size) has(label string) bool { return label == "" || label == s.label }

// fitTogether tries every distribution of processes over workers.
func fitTogether(processes, workers []fsm.Amount) bool {
	for i, w := range workers {
		if len(processes) > 0 && within(processes[0], w) {
			rest := slices.Clone(workers)
			rest[i] = w.Plus(-1, processes[0])
			if fitTogether(processes[1:], rest) {
				return true
			}
		}
	}
	return len(processes) == 0
}
