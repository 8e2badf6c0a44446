package virtual

import (
	"context"
	"fmt"
	"maps"
	"math/rand"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// fleet is workers that run drivers, and clients that submit them, on a quorum under faults. Only
// the drivers' processes and the reapers are simulated.
type fleet struct {
	c        *cluster
	links    *network // between workers and masters
	ctx      context.Context
	cancel   context.CancelFunc
	tasks    sync.WaitGroup
	broken   string        // what is deliberately broken
	runTime  time.Duration // of every run; 0 means random
	settings fleetSettings
	// impatient gives the next leaders a spark.worker.timeout of a second.
	impatient atomic.Bool

	mu      sync.Mutex
	workers map[string][]*driverWorker // by worker id, the oldest incarnation first
	alive   map[string]*driverProcess  // running processes that must be unique
	asked   map[string]string          // tag of a submission -> driver id, "" until it is answered
	started int
	moved   map[string]bool // drivers with a second run
	keys    int

	processes []*driverProcess                   // all that have started, including executors and tasks
	exits     map[string]*clusterpb.DriverReport // on the workers' disks, by run ID
	wires     []*wire
	// executorStarted is called for the process of each executor; may be nil.
	executorStarted func(fsm.ExecutorKey, *driverProcess)
}

// fleetSettings are the same for all masters and workers of a fleet.
type fleetSettings struct {
	workerTimeout, lease time.Duration
	cores                int32
}

// hasty gives up silent workers long before their lease expires, which is the worst case for fencing.
var hasty = fleetSettings{workerTimeout: 3 * time.Second, lease: 12 * time.Second, cores: 3}

// promise returns the time without a leader after which a worker has stopped its supervised drivers.
func (s fleetSettings) promise() time.Duration { return s.lease + killGrace + time.Second }

// Parts that can be broken.
const (
	noHold              = "the leader does not wait for the lease"
	leaseIgnored        = "the worker ignores its lease"
	lateLaunches        = "launches after the end of the lease are accepted"
	holdsMixed          = "one hold is mistaken for another"
	acksUnconfirmed     = "heartbeats are acknowledged without confirming the leader"
	newIncarnationFrees = "a new incarnation of a worker frees the drivers of the old one"
	keysForgotten       = "submissions have no keys"
	earlyFarewell       = "the reaper announces the worker's death between two agents"
	noGreeting          = "the supervisor does not answer probes between two agents"
	leaseRestarted      = "a new agent begins with a full lease"
)

const fleetSize = 4

// processStarted and processEnded check that no two processes of a supervised driver run at the same
// time.
func (f *fleet) processStarted(p *driverProcess) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.started++
	f.processes = append(f.processes, p)
	if !p.unique {
		return
	}
	if other := f.alive[p.driver]; other != nil {
		f.c.ledger.violate("two runs", "run %s of %s starts on %s while %s runs on %s", p.run, p.driver, p.at,
			other.run, other.at)
	}
	f.alive[p.driver] = p
	if p.run != p.driver {
		f.moved[p.driver] = true
	}
}

func (f *fleet) processEnded(p *driverProcess) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.alive[p.driver] == p {
		delete(f.alive, p.driver)
	}
}

func (f *fleet) find(id, incarnation string) *driverWorker {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, k := range f.workers[id] {
		if k.incarnation == incarnation {
			return k
		}
	}
	return nil
}

// present returns the newest incarnation of a worker.
func (f *fleet) present(id string) *driverWorker {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := f.workers[id]
	return all[len(all)-1]
}

func (f *fleet) next(id string) *driverWorker {
	f.mu.Lock()
	n := len(f.workers[id]) + 1
	f.mu.Unlock()
	return f.startWorker(id, n, "")
}

// submit submits a driver under an idempotency key to random masters, each time as a new request,
// until one answers or ctx ends. Some drivers are killed later.
func (f *fleet) submit(ctx context.Context) {
	f.mu.Lock()
	f.keys++
	tag := fmt.Sprintf("driver-of-key-%d", f.keys)
	f.asked[tag] = ""
	f.mu.Unlock()
	cmd := &fsm.SubmitDriver{
		ID: fsm.IDPattern{Prefix: "driver-", Width: 4}, Key: tag, KeepMS: (24 * time.Hour).Milliseconds(),
		Driver: driverOf(tag, !f.c.random.oneIn(5)),
	}
	if f.broken == keysForgotten {
		cmd.Key = ""
	}
	for try := 0; ctx.Err() == nil; try++ {
		if p := f.c.any(); p != nil {
			out, ok := f.ask(ctx, p, cmd, fmt.Sprintf("%s-%d", tag, try))
			if ok && !f.c.random.oneIn(20) { // the answer may be lost on its way
				f.mu.Lock()
				f.asked[tag] = out.DriverID
				f.mu.Unlock()
				if f.c.random.oneIn(4) {
					_ = rest(ctx, f.c.random.upTo(40*time.Second))
					f.killDriver(ctx, out.DriverID)
				}
				return
			}
		}
		_ = rest(ctx, f.c.random.upTo(100*time.Millisecond))
	}
}

func driverOf(tag string, supervise bool) fsm.Driver {
	d := fsm.Driver{Cores: 1, MemoryMB: 128, Release: build, MainClass: tag, Supervise: supervise, Submitted: now()}
	if supervise {
		d.Description = []byte(supervised)
	}
	return d
}

func (f *fleet) ask(ctx context.Context, p *process, cmd fsm.Command, request string) (out fsm.DriverSubmittedResult,
	ok bool) {
	ctx, cancel := context.WithTimeout(ctx, 50*time.Millisecond+f.c.random.upTo(3*time.Second))
	defer cancel()
	_ = rest(ctx, f.c.random.upTo(normalLatency))
	if p.awakeWithin(ctx) != nil {
		return out, false
	}
	result, _, err := p.node.Propose(ctx, fsm.Encode(cmd, request))
	if err != nil || p.dead() || p.awakeWithin(ctx) != nil {
		return out, false
	}
	if err := fsm.DecodeResult(result, &out); err != nil {
		f.c.ledger.violate("lost", "submission %s is refused: %v", request, err)
	}
	return out, true
}

func (f *fleet) killDriver(ctx context.Context, id string) {
	for ctx.Err() == nil {
		if p := f.c.any(); p != nil && p.awakeWithin(ctx) == nil {
			one, cancel := context.WithTimeout(ctx, 3*time.Second)
			_, _, err := p.node.Propose(one, fsm.Encode(&fsm.KillDriver{ID: id, At: now(), Retained: keepAll}, ""))
			cancel()
			if err == nil {
				return
			}
		}
		_ = rest(ctx, f.c.random.upTo(200*time.Millisecond))
	}
}

// workerFaults are the faults of workers.
var workerFaults = []struct {
	name string
	make func(f *fleet, rng *rand.Rand, k *driverWorker)
}{
	{"cut off for a while", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		f.cut(k.addr, true, f.c.all()...)
		f.sleep(rng, 0, 35*time.Second)
		f.cut(k.addr, false, f.c.all()...)
	}},
	{"cut off repeatedly", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		for range 2 + rng.Intn(3) {
			f.cut(k.addr, true, f.c.all()...)
			f.sleep(rng, 3*time.Second, 9*time.Second)
			f.cut(k.addr, false, f.c.all()...)
			f.sleep(rng, 200*time.Millisecond, 4*time.Second)
		}
		f.cut(k.addr, true, f.c.all()...)
		f.sleep(rng, 10*time.Second, 35*time.Second)
		f.cut(k.addr, false, f.c.all()...)
	}},
	{"frozen", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		f.links.change(func() { f.links.frozen[k.addr] = true })
		f.sleep(rng, 0, 35*time.Second)
		f.links.change(func() { delete(f.links.frozen, k.addr) })
	}},
	{"killed", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		k.kill()
		f.sleep(rng, 200*time.Millisecond, 10*time.Second)
		f.next(k.id)
	}},
	{"cut off, and started elsewhere", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		f.cut(k.addr, true, f.c.all()...)
		f.sleep(rng, 0, 12*time.Second)
		f.next(k.id)
		f.sleep(rng, 0, 30*time.Second)
		f.cut(k.addr, false, f.c.all()...)
	}},
	{"agent crashes", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		for range 1 + rng.Intn(5) {
			k.crashAgent(between(rng, 0, 3*time.Second))
			f.sleep(rng, 0, 2*time.Second)
		}
	}},
	{"reloaded", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		for range 1 + rng.Intn(3) {
			k.reload(between(rng, 0, time.Second))
			f.sleep(rng, 0, 2*time.Second)
		}
	}},
	{"agent stays away", func(_ *fleet, rng *rand.Rand, k *driverWorker) {
		k.crashAgent(between(rng, 5*time.Second, 80*time.Second)) // beyond the lease, and the worker timeout
	}},
	{"cut off while its agent crashes", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		f.cut(k.addr, true, f.c.all()...)
		for range 2 + rng.Intn(4) {
			f.sleep(rng, 0, 10*time.Second)
			k.crashAgent(between(rng, 0, 3*time.Second))
		}
		f.cut(k.addr, false, f.c.all()...)
	}},
	{"reaches only a leader that is frozen", func(f *fleet, rng *rand.Rand, k *driverWorker) {
		leader := f.c.leader()
		if leader == nil {
			return
		}
		for _, m := range f.c.all() {
			if m != leader {
				f.cut(k.addr, true, m)
			}
		}
		leader.freeze()
		f.sleep(rng, 8*time.Second, 12500*time.Millisecond)
		leader.thaw()
		f.sleep(rng, 15*time.Second, 30*time.Second)
		f.cut(k.addr, false, f.c.all()...)
	}},
}

func (f *fleet) cut(addr string, cut bool, masters ...*master) {
	f.links.change(func() {
		for _, m := range masters {
			f.links.cut[[2]string{addr, m.id}], f.links.cut[[2]string{m.id, addr}] = cut, cut
		}
	})
}

func (f *fleet) sleep(rng *rand.Rand, from, to time.Duration) {
	_ = rest(f.ctx, between(rng, from, to)) // virtual
}

func between(rng *rand.Rand, from, to time.Duration) time.Duration {
	return from + time.Duration(rng.Int63n(int64(to-from)+1))
}

// driverReport is the outcome of a run of a fleet.
type driverReport struct {
	violations             []violation
	submitted, runs, moved int
	workerFaults           map[string]int
	masterFaults           int
	virtual, wall          time.Duration
}

func (r *driverReport) String() string {
	return fmt.Sprintf("%d submissions, %d runs, %d supervised drivers moved, %d faults of masters, "+
		"of workers %v; %s of virtual and %s of wall time",
		r.submitted, r.runs, r.moved, r.masterFaults, r.workerFaults, r.virtual.Round(time.Second), r.wall.Round(
			time.Millisecond))
}

type driverPlan struct {
	seed   int64
	rounds int
	only   string // name of a worker fault; "" means all
	broken string
}

func runFleet(t *testing.T, plan driverPlan) *driverReport {
	out := &driverReport{workerFaults: map[string]int{}}
	begin := time.Now()
	synctest.Test(t, func(*testing.T) { runPlan(plan, out) })
	out.wall = time.Since(begin)
	return out
}

func runPlan(plan driverPlan, out *driverReport) {
	begin := time.Now()
	f := newFleet(plan.seed, plan.broken, fleetSize, hasty)
	load, stop := context.WithCancel(f.ctx)
	f.tasks.Go(func() {
		for load.Err() == nil {
			if rest(load, f.c.random.upTo(4*time.Second)) == nil {
				f.tasks.Go(func() { f.submit(load) })
			}
		}
	})
	for i := 0; i < plan.rounds && !f.c.ledger.broken(); i++ {
		f.round(i, plan, out)
	}
	stop()
	f.endAll()
	f.check(out)
	out.virtual = time.Since(begin)
	f.close()
	out.violations = f.c.ledger.violations
}

func newFleet(seed int64, broken string, workers int, settings fleetSettings) *fleet {
	f := &fleet{broken: broken, workers: map[string][]*driverWorker{}, alive: map[string]*driverProcess{},
		asked: map[string]string{}, moved: map[string]bool{}, exits: map[string]*clusterpb.DriverReport{},
		settings: settings}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	f.c = newCluster(config{size: 3, seed: seed, fleet: f})
	f.links = newNetwork(f.c.random)
	for i := range workers {
		f.startWorker(fmt.Sprintf("w%d", i+1), 1, "")
	}
	return f
}

func (f *fleet) close() {
	f.cancel()
	f.c.close()
	f.tasks.Wait()
}

// round injects faults of one or two workers, and sometimes of masters at the same time.
func (f *fleet) round(i int, plan driverPlan, out *driverReport) {
	rng := rand.New(rand.NewSource(plan.seed<<20 + int64(i)))
	var pair sync.WaitGroup
	workers := slices.Sorted(maps.Keys(f.workers))
	rng.Shuffle(len(workers), func(a, b int) { workers[a], workers[b] = workers[b], workers[a] })
	for _, id := range workers[:1+rng.Intn(2)] {
		x := workerFaults[rng.Intn(len(workerFaults))]
		for plan.only != "" && x.name != plan.only {
			x = workerFaults[rng.Intn(len(workerFaults))]
		}
		out.workerFaults[x.name]++
		f.c.ledger.round(i, x.name)
		own := rand.New(rand.NewSource(rng.Int63()))
		pair.Go(func() { x.make(f, own, f.present(id)) })
	}
	if rng.Intn(2) == 0 && plan.only == "" {
		f.sleep(rng, 0, 10*time.Second)
		if leader := f.c.awaitLeader(settleLimit); leader != nil {
			r := &round{c: f.c, rng: rng, leader: leader}
			for _, m := range f.c.all() {
				if m != leader {
					r.others = append(r.others, m)
				}
			}
			x := draw(rng, "")
			// only three masters have connections to workers
			for x.name == "master is replaced" || x.name == "master leaves the quorum and returns" {
				x = draw(rng, "")
			}
			out.masterFaults++
			x.make(r)
			f.sleep(rng, 0, 3*time.Second)
		}
	}
	pair.Wait()
	f.c.repair()
	f.sleep(rng, 0, 5*time.Second)
}

// endAll repairs everything, kills all drivers and waits for their end.
func (f *fleet) endAll() {
	f.c.repair()
	f.links.change(func() { clear(f.links.cut); clear(f.links.frozen) })
	const limit = 5 * time.Minute
	ctx, cancel := context.WithTimeout(f.ctx, limit)
	defer cancel()
	var left []string
	for {
		p := f.c.any()
		if p == nil {
			f.c.repair()
			continue
		}
		if s := f.c.read(ctx, p); s != nil {
			left = nil
			for d := range s.Drivers() {
				left = append(left, fmt.Sprintf("%+v", *d))
				if !d.KillRequested {
					f.killDriver(ctx, d.ID)
				}
			}
			f.mu.Lock()
			alive := len(f.alive)
			f.mu.Unlock()
			if len(left) == 0 && alive == 0 {
				return
			}
		}
		if ctx.Err() != nil {
			f.c.ledger.violate("no progress",
				"%s after the last repair killed drivers are still active: %v; %d processes", limit, left, len(f.alive))
			return
		}
		_ = rest(ctx, 500*time.Millisecond)
	}
}

// check checks that every submission became exactly one driver, and fills the report.
func (f *fleet) check(out *driverReport) {
	m := f.c.awaitLeader(settleLimit)
	if m == nil {
		f.c.ledger.violate("no progress", "no leader in the end")
		return
	}
	p := m.running()
	ctx, cancel := context.WithTimeout(f.ctx, settleLimit)
	defer cancel()
	s := f.c.read(ctx, p)
	if s == nil {
		f.c.ledger.violate("no progress", "no read in the end")
		return
	}
	if err := s.Invariants(); err != nil {
		f.c.ledger.violate("invariants", "%v", err)
	}
	present := records(s)[1]
	f.mu.Lock()
	defer f.mu.Unlock()
	for tag, id := range f.asked {
		got := present[tag]
		switch {
		case len(got) > 1:
			f.c.ledger.violate("applied twice", "submission %s became %v", tag, got)
		case id != "" && (len(got) == 0 || got[0] != id):
			f.c.ledger.violate("lost", "%s was accepted as %s; the masters have %v", tag, id, got)
		}
	}
	out.submitted, out.runs, out.moved = len(f.asked), f.started, len(f.moved)
}

// TestDriverRuns injects faults into workers with supervised drivers and into masters. No two
// processes of a driver run at the same time, every accepted submission is exactly one driver, and
// every driver ends.
func TestDriverRuns(t *testing.T) {
	t.Parallel()
	seed := number(t, "FIRESTEEL_SEED", 1)
	for s := range number(t, "FIRESTEEL_SEEDS", 1) {
		plan := driverPlan{seed: seed + s, rounds: int(number(t, "FIRESTEEL_FAULTS", shortFleet))}
		r := runFleet(t, plan)
		t.Logf("seed %d: %s", plan.seed, r)
		for _, v := range r.violations {
			t.Errorf("seed %d: %s", plan.seed, v.text)
		}
		if len(r.violations) == 0 && plan.rounds >= 20 && (r.submitted < 4*plan.rounds || r.moved < plan.rounds/3) {
			t.Errorf("too little to prove anything: %s", r)
		}
	}
}

// TestDriverSabotage breaks one part at a time, which a check must detect.
func TestDriverSabotage(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	for broken, x := range map[string]struct{ caught, only string }{
		noHold:              {"two runs", ""},
		leaseIgnored:        {"two runs", ""},
		holdsMixed:          {"two runs", "cut off repeatedly"},
		newIncarnationFrees: {"two runs", "cut off, and started elsewhere"},
		keysForgotten:       {"applied twice", ""},
		earlyFarewell:       {"two runs", "agent crashes"},
		leaseRestarted:      {"two runs", "cut off while its agent crashes"},
	} {
		t.Run(broken, func(t *testing.T) {
			t.Parallel()
			for seed := int64(1); seed <= 10; seed++ {
				r := runFleet(t, driverPlan{seed: seed, rounds: 40, only: x.only, broken: broken})
				if i := slices.IndexFunc(r.violations, func(v violation) bool { return v.kind == x.caught }); i >= 0 {
					t.Logf("seed %d: %s", seed, r.violations[i].text)
					return
				}
			}
			t.Error("not caught in 10 seeds")
		})
	}
}
