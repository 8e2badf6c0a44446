package virtual

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/pools"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/scheduler"
)

// config configures a run, and what is deliberately broken in it.
type config struct {
	size   int   // masters
	seed   int64 // of the faults
	faults int   // how many
	only   string

	sabotage         func(id string, m raftnode.Machine) raftnode.Machine
	earlyAcks        bool          // writes are acknowledged before they are durable
	unconfirmedReads bool          // reads do not confirm the leader
	stallLimit       time.Duration // 0 means the default

	fleet *fleet // workers that run drivers, see drivers_test.go; may be nil
	cloud *cloud // the provider of a pool, see pools_test.go; may be nil
}

// trailingLogs returns how many entries are kept after a snapshot: few, so that followers need
// snapshots. But a frozen follower receives entries of which the leader does not know, and must
// have kept as many: else hashicorp/raft installs a snapshot that is older than the follower's own,
// and entries are missing. The faults of a fleet last longer. raftnode keeps thousands.
func (c config) trailingLogs() uint64 {
	if c.fleet != nil || c.cloud != nil {
		return 500
	}
	return 20
}

// cluster is a quorum of masters.
type cluster struct {
	cfg     config
	random  *random // for network, disks and clients
	net     *network
	ledger  *ledger
	closing sync.WaitGroup // closes crashed processes

	mu      sync.Mutex
	masters []*master
	made    int // number of masters so far, for ids
}

func newCluster(cfg config) *cluster {
	d := newRandom(cfg.seed)
	c := &cluster{cfg: cfg, random: d, net: newNetwork(d), ledger: newLedger()}
	if cfg.cloud != nil {
		cfg.cloud.cluster = c
	}
	var servers []raftnode.Server
	for range cfg.size {
		m := c.make()
		servers = append(servers, raftnode.Server{ID: m.id, Addr: m.id, Voter: true})
	}
	for _, m := range c.all() {
		m.start()
	}
	if err := c.all()[0].running().node.Bootstrap("c1", servers); err != nil {
		c.ledger.violate("start", "bootstrap: %v", err)
	}
	return c
}

// make adds a master with an empty disk and a new id. It does not run yet.
func (c *cluster) make() *master {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.made++
	m := &master{id: fmt.Sprintf("m%d", c.made), cluster: c, ledger: c.ledger, disk: newDisk()}
	c.masters = append(c.masters, m)
	return m
}

// drop removes a master permanently, with its disk.
func (c *cluster) drop(m *master) {
	m.crash()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.masters = slices.DeleteFunc(slices.Clone(c.masters), func(x *master) bool { return x == m })
}

func (c *cluster) all() []*master {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.masters
}

// any returns the process of a random master, or nil if that is down.
func (c *cluster) any() *process {
	all := c.all()
	return all[c.random.intn(len(all))].running()
}

// leader returns the leader of the newest term that is ready, or nil. A deposed leader may not know
// of a newer term yet.
func (c *cluster) leader() (leader *master) {
	var newest uint64
	for _, m := range c.all() {
		p := m.running()
		if p == nil {
			continue
		}
		if at := p.node.Stats(); at.Ready && at.State == "leader" && at.Term > newest {
			leader, newest = m, at.Term
		}
	}
	return leader
}

// awaitLeader waits until there is a leader that is ready. It returns nil after limit.
func (c *cluster) awaitLeader(limit time.Duration) *master {
	for deadline := time.Now().Add(limit); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) { // virtual
		if m := c.leader(); m != nil {
			return m
		}
	}
	return nil
}

// replaced waits until another master than victim is a ready leader. It reports false after limit.
func (c *cluster) replaced(victim *master, limit time.Duration) bool {
	deadline := time.NewTimer(limit)
	defer deadline.Stop()
	for {
		led := c.ledger.watch()
		if m := c.leader(); m != nil && m != victim {
			return true
		}
		select {
		case <-led:
		case <-deadline.C:
			return false
		}
	}
}

// repair undoes all faults.
func (c *cluster) repair() {
	c.net.heal()
	for _, m := range c.all() {
		m.thaw()
		if p := m.running(); p != nil {
			p.files.setSlowest(normalWrite)
			p.files.unhang()
		} else {
			m.start()
		}
	}
}

// settleLimit is the virtual time after which all masters of a repaired cluster must answer. raft
// contacts a follower that was away for long only after up to 10 s.
const settleLimit = 30 * time.Second

// settle waits until every master answers a linearizable read, and checks the states.
func (c *cluster) settle(l *load) {
	audit := l.audit()
	ctx, cancel := context.WithTimeout(context.Background(), settleLimit)
	defer cancel()
	for _, m := range c.all() {
		for {
			p := m.running()
			if p == nil {
				if m.start(); m.running() == nil {
					break // its disk is damaged, which start recorded
				}
				continue // it had just ended because of its disk
			}
			if s := c.read(ctx, p); s != nil {
				if err := s.Invariants(); err != nil {
					c.ledger.violate("invariants", "%s at index %d: %v", m.id, s.Index(), err)
				}
				audit(m.id, s)
				break
			}
			if ctx.Err() != nil {
				c.ledger.violate("no progress", "%s does not answer within %s of the last repair: %+v", m.id,
					settleLimit, p.node.Stats())
				return
			}
		}
	}
}

// read makes a linearizable read and checks it. It returns nil if the read failed.
func (c *cluster) read(ctx context.Context, p *process) *fsm.State {
	floor := c.ledger.beginRead()
	if !c.cfg.unconfirmedReads {
		if _, err := p.node.ReadBarrier(ctx); err != nil {
			return nil
		}
	}
	p.awake()
	s := p.state.State()
	if p.dead() {
		return nil
	}
	c.ledger.endRead(p.addr, floor, s)
	return s
}

// close stops everything, since no goroutine may remain in the synctest bubble.
func (c *cluster) close() {
	c.net.heal()
	for _, m := range c.all() {
		m.thaw()
		m.crash()
	}
	c.closing.Wait()
	time.Sleep(time.Minute) // virtual: until calls of crashed processes time out
}

// lead is what a leader does in its term: it runs the scheduler after every change.
func (p *process) lead(ctx context.Context, term uint64) error {
	p.master.ledger.leads(p.addr, term)
	s, events := p.state.Subscribe()
	defer events.Close()
	var d *leaderTerm
	if f := p.master.cluster.cfg.fleet; f != nil {
		d = f.startTerm(ctx, p, term, s)
		defer d.end()
	}
	var controller *pools.Controller
	if provider := p.master.cluster.cfg.cloud; provider != nil {
		controller = provider.controller(p, term)
		var running sync.WaitGroup
		running.Go(func() { controller.Run(ctx) })
		defer running.Wait()
	}
	for {
		in := scheduler.Input{At: time.Now().UnixMilli(), Seed: term}
		pass, wake := context.WithCancel(ctx)
		if d != nil {
			d.wake.Store(&wake)
			in.Exclude = d.excluded
		}
		out := scheduler.Plan(p.state.State(), scheduler.DefaultSettings(), in)
		if !out.Empty() {
			if _, _, err := p.node.ApplyLocal(ctx, fsm.Encode(&out.Plan, "")); err != nil && ctx.Err() == nil {
				_ = rest(ctx, 250*time.Millisecond) // as the master does
				wake()
			}
		}
		_, happened, _ := events.Next(pass) // none if the scheduler was woken
		wake()
		if ctx.Err() != nil {
			return nil
		}
		if d != nil {
			d.handle(happened)
		}
		for i := 0; controller != nil && i < len(happened); i++ {
			controller.Handle(happened[i])
		}
	}
}
