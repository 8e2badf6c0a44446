package virtual

import (
	"context"
	"errors"
	"math/rand"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/master/pools"
	"github.com/firesteel/firesteel/scheduler"
)

const poolMax = 4

// cloud is a provider that is slow, fails before and after it has acted, and accepts the same name twice. Its list
// lags, omits and lies, and its stop may have no effect. A call outlives the master that has made it.
type cloud struct {
	cluster *cluster
	ctx     context.Context
	calls   sync.WaitGroup

	mu        sync.Mutex
	reliable  bool
	broken    bool // every worker dies soon after its registration
	instances map[string]*cloudInstance
	ghosts    map[string]time.Time // until when each stopped instance is still listed
	started   map[string]bool
}

type cloudInstance struct {
	visible time.Time // when it is first listed
	omit    bool      // one list will omit it
	hidden  bool      // list and stop never find it, so only its worker can end it
	joined  bool      // its worker has registered
}

func newCloud(ctx context.Context) *cloud {
	return &cloud{ctx: ctx, instances: map[string]*cloudInstance{}, ghosts: map[string]time.Time{},
		started: map[string]bool{}}
}

func (c *cloud) locked(f func()) { c.mu.Lock(); defer c.mu.Unlock(); f() }

// misbehaves returns true once in n calls. The caller holds mu.
func (c *cloud) misbehaves(n int) bool { return !c.reliable && c.cluster.random.intn(n) == 0 }

// call runs act after a random delay, and returns after another.
func (c *cloud) call(ctx context.Context, p *process, act func()) error {
	if p.awake(); p.dead() || ctx.Err() != nil {
		return errors.New("not called")
	}
	random := c.cluster.random
	c.mu.Lock()
	failure := random.intn(20)
	if c.reliable {
		failure = -1
	}
	c.mu.Unlock()
	done := make(chan struct{})
	c.calls.Go(func() {
		defer close(done)
		if rest(c.ctx, random.upTo(3*time.Second)) == nil && failure != 0 {
			c.mu.Lock()
			act()
			c.mu.Unlock()
		}
		_ = rest(c.ctx, random.upTo(time.Second))
	})
	select {
	case <-done:
	case <-ctx.Done():
		return ctx.Err()
	}
	if failure == 0 || failure == 1 {
		return errors.New("the provider has failed")
	}
	return nil
}

// cloudOf is a cloud as one master sees it.
type cloudOf struct {
	*cloud
	p *process
}

func (c cloudOf) Start(ctx context.Context, spec *fsm.PoolSpec, name, _ string) (string, error) {
	return "", c.call(ctx, c.p, func() {
		if c.started[name] {
			c.cluster.ledger.violate("duplicate", "instance %s is started twice", name)
		}
		in := &cloudInstance{visible: time.Now().Add(c.cluster.random.upTo(10 * time.Second)), omit: c.misbehaves(2),
			hidden: c.misbehaves(10)}
		c.started[name], c.instances[name] = true, in
		known := 0 // a hidden instance whose worker has not registered cannot be known
		for _, other := range c.instances {
			if !other.hidden || other.joined {
				known++
			}
		}
		if known > poolMax {
			c.cluster.ledger.violate("maximum", "%d instances exist: %v", known, c.instances)
		}
		hangs, dies := !in.hidden && c.misbehaves(10), c.broken || c.misbehaves(10)
		if !hangs {
			c.calls.Go(func() { c.runWorker(spec.WorkerFor(name), dies) })
		}
	})
}

func (c cloudOf) List(ctx context.Context, _ *fsm.PoolSpec) (map[string]pools.Status, error) {
	listed := map[string]pools.Status{}
	if err := c.call(ctx, c.p, func() {
		for name, in := range c.instances {
			switch {
			case in.hidden || time.Now().Before(in.visible):
			case in.omit && c.misbehaves(3):
				in.omit = false
			case c.misbehaves(5):
				listed[name] = pools.Status{Phase: pools.Queued}
			default:
				listed[name] = pools.Status{Phase: pools.Running}
			}
		}
		for name, until := range c.ghosts {
			if time.Now().Before(until) {
				listed[name] = pools.Status{Phase: pools.Running}
			}
		}
	}); err != nil {
		return nil, err
	}
	return listed, nil
}

func (c cloudOf) Stop(ctx context.Context, _ *fsm.PoolSpec, name, _ string) error {
	return c.call(ctx, c.p, func() {
		if in := c.instances[name]; in != nil && !in.hidden && time.Now().After(in.visible) && !c.misbehaves(5) {
			delete(c.instances, name)
			if c.misbehaves(5) {
				c.ghosts[name] = time.Now().Add(c.cluster.random.upTo(30 * time.Second))
			}
		}
	})
}

// runWorker is the worker of an instance. It ends the instance when it is given up, or dies.
func (c *cloud) runWorker(w fsm.Worker, dies bool) {
	_ = rest(c.ctx, c.cluster.random.upTo(15*time.Second))
	var joined time.Time
	for c.exists(w.ID) && rest(c.ctx, time.Second) == nil {
		if c.isGivenUp(w.ID) || dies && !joined.IsZero() && time.Since(joined) >= 4*time.Second {
			c.locked(func() { delete(c.instances, w.ID) })
		} else if w.Registered = time.Now().UnixMilli(); joined.IsZero() &&
			c.propose(&fsm.RegisterWorker{Worker: w}, nil) == nil {
			joined = time.Now()
			c.locked(func() {
				if in := c.instances[w.ID]; in != nil {
					in.joined = true
				}
			})
		}
	}
	for rest(c.ctx, time.Second) == nil { // failure detection
		err := c.propose(&fsm.WorkerLost{ID: w.ID, At: time.Now().UnixMilli(), Reason: "exited"}, nil)
		if err == nil || fsm.RefusalCode(err) != fsm.CodeOK {
			return
		}
	}
}

// isGivenUp reports whether a leader that is up to date rejects a worker.
func (c *cloud) isGivenUp(name string) bool {
	if m := c.cluster.leader(); m != nil {
		if p := m.running(); p != nil && pools.GivenUp(p.state.State(), name) {
			return p.commit(c.ctx, &fsm.PruneWorkers{}, nil) == nil && pools.GivenUp(p.state.State(), name)
		}
	}
	return false
}

func (c *cloud) exists(name string) (ok bool) {
	c.locked(func() { ok = c.instances[name] != nil })
	return ok
}

// checkForgotten reports an instance that outlives its record. A hidden one does until its worker is rejected.
func (c *cloud) checkForgotten(name string) {
	c.locked(func() {
		if in := c.instances[name]; in != nil && !in.hidden {
			c.cluster.ledger.violate("leak", "instance %s outlives its record: %+v", name, in)
		} else if in != nil {
			in.joined = false
		}
	})
}

func (c *cloud) propose(command fsm.Command, result any) error {
	if m := c.cluster.leader(); m != nil {
		if p := m.running(); p != nil {
			return p.commit(c.ctx, command, result)
		}
	}
	return errors.New("no leader")
}

func (p *process) commit(ctx context.Context, command fsm.Command, result any) error {
	p.awake()
	answer, _, err := p.node.ApplyLocal(ctx, fsm.Encode(command, ""))
	if err != nil {
		return err
	}
	return fsm.DecodeResult(answer, result)
}

// controller returns the controller of a term.
func (c *cloud) controller(p *process, term uint64) *pools.Controller {
	return pools.New(pools.Deps{
		Log: discard, Scheduling: scheduler.DefaultSettings(), Provider: cloudOf{c, p},
		Replica: &fsmtest.Replica{OnPropose: func(ctx context.Context, command fsm.Command, result any) error {
			if move, ok := command.(*fsm.MoveInstance); ok && move.To == fsm.InstanceGone {
				c.checkForgotten(move.Name)
			}
			return p.commit(ctx, command, result)
		},
			OnState: func() *fsm.State { p.awake(); return p.state.State() }},
		ConfirmLead: func(ctx context.Context) error { return p.node.VerifyLeader(ctx, term) },
		NewToken:    func(string) (string, *fsm.Token, error) { return "", nil, nil },
	})
}

// must repeats a command until a leader has carried it out.
func (c *cloud) must(command fsm.Command) {
	for c.propose(command, nil) != nil {
		time.Sleep(100 * time.Millisecond) // virtual
	}
}

// withCloud runs a test on three masters. Afterwards the pool must shrink to zero.
func withCloud(t *testing.T, seed int64, test func(t *testing.T, c *cluster, provider *cloud)) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		provider := newCloud(ctx)
		c := newCluster(config{size: 3, seed: seed, cloud: provider})
		provider.must(&fsm.RaiseFormat{To: fsm.NewestFormat()})
		test(t, c, provider)
		provider.locked(func() { provider.reliable = true })
		provider.resize(0)
		time.Sleep(5 * time.Minute) // virtual
		s := c.awaitLeader(settleLimit).running().state.State()
		cancel()
		c.close()
		provider.calls.Wait()
		if len(provider.instances)+len(s.Instances()) > 0 || s.Invariants() != nil {
			t.Errorf("the provider has %v, and the state %+v; %v", provider.instances, s.Instances(), s.Invariants())
		}
		for _, v := range c.ledger.violations {
			t.Error(v.text)
		}
	})
}

func (c *cloud) resize(least int) {
	c.must(&fsm.ConfigurePools{Pools: []fsm.PoolSpec{{Name: "burst", Min: least, Max: poolMax,
		Worker: fsm.PoolWorker{Cores: 1, MemoryMB: 1}, IdleAfterMS: 1000, StartTimeoutMS: 30_000}}})
}

func (c *cloud) starts() (n int) {
	c.locked(func() { n = len(c.started) })
	return n
}

// TestBrokenPoolAcrossLeaderFaults checks that the backoff bounds the starts of workers that all die.
func TestBrokenPoolAcrossLeaderFaults(t *testing.T) {
	withCloud(t, number(t, "FIRESTEEL_SEED", 1), func(t *testing.T, c *cluster, provider *cloud) {
		provider.locked(func() { provider.broken = true })
		provider.resize(poolMax)
		for range 8 {
			time.Sleep(2 * time.Minute) // virtual
			c.awaitLeader(settleLimit).crash()
			c.repair()
		}
		// The first workers start together. Six failures raise the backoff to 5 minutes.
		p := c.awaitLeader(settleLimit).running().state.State().Pools()[0]
		if n := provider.starts(); n <= poolMax || n > poolMax+10 || p.Failures == 0 {
			t.Errorf("after %d starts in 16 minutes, the pool is %+v", n, p)
		}
	})
}

// TestPoolsAcrossLeaderFaults kills and freezes leaders while a pool grows and shrinks. No instance is started
// twice, exceeds the maximum, outlives its record, or remains at the end. FIRESTEEL_FAULTS is the number of kills.
func TestPoolsAcrossLeaderFaults(t *testing.T) {
	seed, kills := number(t, "FIRESTEEL_SEED", 1), int(number(t, "FIRESTEEL_FAULTS", 40))
	withCloud(t, seed, func(t *testing.T, c *cluster, provider *cloud) {
		rng := rand.New(rand.NewSource(seed))
		for killed := 0; (killed < kills || provider.starts() < kills/8 && killed < 3*kills) && !c.ledger.broken(); {
			provider.resize(rng.Intn(poolMax + 1))
			// Most faults come while providers are being called. Some terms last until all doubts have expired.
			time.Sleep(between(rng, 0, []time.Duration{300 * time.Millisecond, 5 * time.Second, 5 * time.Second,
				5 * time.Second, 2 * time.Minute}[rng.Intn(5)]))
			leader := c.awaitLeader(settleLimit)
			if rng.Intn(5) == 0 {
				leader.freeze()
			} else {
				leader.crash()
				killed++
			}
			time.Sleep(between(rng, 0, 4*time.Second))
			c.repair()
		}
		if t.Logf("seed %d: %d leader kills, %d instances", seed, kills,
			provider.starts()); provider.starts() < kills/8 {
			t.Error("too few instances to prove anything")
		}
	})
}
