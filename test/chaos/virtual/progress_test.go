package virtual

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/quorum/progress"
)

// grayHost is a master's progress check, with a simulated host, loops and workers around it.
type grayHost struct {
	*progress.Checker
	fault      atomic.Pointer[grayFault]
	overloaded atomic.Bool               // each step waits for a processor most of the time
	starved    atomic.Bool               // two threads wait for a processor all the time
	pauses     atomic.Bool               // each call back pauses it for a little longer than that may take
	paused     atomic.Pointer[time.Time] // until then, it serves no request of a progress check
	connected  atomic.Uint64             // the last term in which workers connected
}

// awaitProcessor returns when the host is no longer paused.
func (h *grayHost) awaitProcessor(ctx context.Context) error {
	if until := h.paused.Load(); until != nil && !delay.For(ctx, max(time.Until(*until), 0)) {
		return ctx.Err()
	}
	return nil
}

type grayFault struct {
	cause progress.Cause
	since time.Time
	// ofLeader limits the fault to the time in which the master leads, as if the workload caused it.
	ofLeader bool
}

var grayCauses = []progress.Cause{
	progress.Apply, progress.Schedule, progress.Dispatch, progress.Descriptors, progress.Workers, progress.Sessions,
	progress.Inbound,
}

func (m *master) host() *grayHost { return m.running().host.Load() }

func (m *master) suffer(cause progress.Cause) {
	m.host().fault.Store(&grayFault{cause: cause, since: time.Now()})
}

func (p *process) suffers(cause progress.Cause) bool {
	h := p.host.Load()
	if h == nil || p.dead() {
		return false
	}
	f := h.fault.Load()
	return f != nil && f.cause == cause && (!f.ofLeader || p.node.IsLeader())
}

func (p *process) hangWhile(cause progress.Cause) {
	for p.suffers(cause) {
		time.Sleep(100 * time.Millisecond)
	}
}

func (p *process) unfit() error {
	if h := p.host.Load(); h != nil {
		return h.Unfit()
	}
	return nil
}

// checkProgress starts the progress check of a process, and steps its loops while it leads.
func (p *process) checkProgress(ctx context.Context, tasks *sync.WaitGroup) {
	h, net, began := new(grayHost), p.master.cluster.net, time.Now()
	var schedule, dispatch progress.Loop
	h.Checker = progress.New(progress.Deps{
		Log: logger(p.addr), Node: p.node, Schedule: &schedule, Dispatch: &dispatch, Term: new(progress.Loop),
		Clock:            func() error { return nil },
		OutOfDescriptors: func() bool { return p.suffers(progress.Descriptors) },
		SampleWorkers:    func(n int) []string { return make([]string, n) },
		CPUWait: func() time.Duration {
			if h.starved.Load() {
				return 2 * time.Since(began)
			}
			if h.overloaded.Load() {
				return time.Since(began) * 9 / 10
			}
			return 0
		},
		Ask: func(ctx context.Context, id string) (progress.Report, error) {
			other, err := net.travel(ctx, p, id)
			if err == nil {
				err = other.host.Load().awaitProcessor(ctx)
			}
			if err != nil {
				return progress.Report{}, err
			}
			return other.host.Load().Report(), nil
		},
		CallBack: func(ctx context.Context, id string) (bool, bool) {
			other, err := net.travel(ctx, p, id)
			if err == nil && other.host.Load().pauses.Load() {
				other.host.Load().paused.Store(new(time.Now().Add(750 * time.Millisecond)))
				err = other.host.Load().awaitProcessor(ctx)
			}
			if err == nil {
				_, err = net.travel(ctx, other, p.addr)
			}
			return err == nil && !p.suffers(progress.Inbound), true
		},
		Isolated: func() bool {
			f := h.fault.Load()
			return f != nil && f.cause == progress.Workers && time.Since(f.since) >= 1400*time.Millisecond
		},
		LockedOut: func() (bool, bool) {
			if !p.suffers(progress.Sessions) {
				h.connected.Store(p.node.Term())
			}
			return p.suffers(progress.Sessions), h.connected.Load() == p.node.Term()
		},
		Reach: func(ctx context.Context, id string, workers []string, timeout time.Duration) int {
			if other, err := net.travel(ctx, p, id); err == nil && !other.suffers(progress.Workers) {
				return len(workers)
			}
			delay.For(ctx, timeout)
			return 0
		},
	})
	p.host.Store(h)
	tasks.Go(func() { h.Run(ctx) })
	tasks.Go(func() {
		for delay.For(ctx, 200*time.Millisecond) {
			if !p.node.IsLeader() {
				continue
			}
			dispatch.Do(func() { p.hangWhile(progress.Dispatch) })
			schedule.Do(func() {
				if p.hangWhile(progress.Schedule); h.overloaded.Load() {
					delay.For(ctx, 15*time.Second)
				}
			})
			_, _, _ = p.node.Propose(ctx, fsm.Encode(&fsm.StageRestore{}, "")) // fails during some faults
		}
	})
}

// withProgressChecks is inQuorums with a progress check on every master.
func withProgressChecks(t *testing.T, test func(t *testing.T, c *cluster, leader *master, followers []*master)) {
	inQuorums(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		ctx, cancel := context.WithCancel(t.Context())
		var tasks sync.WaitGroup
		defer tasks.Wait()
		defer cancel()
		for _, m := range c.all() {
			p := m.running()
			p.checkProgress(ctx, &tasks)
			defer p.host.Store(nil)
		}
		test(t, c, leader, followers)
	})
}

func electionsWithin(m *master, d time.Duration) uint64 {
	before := m.running().node.Term()
	time.Sleep(d)
	return m.running().node.Term() - before
}

func TestGrayLeaderIsReplacedByTheOnlyHealthyFollower(t *testing.T) {
	t.Parallel()
	for _, cause := range grayCauses {
		t.Run(string(cause), func(t *testing.T) {
			withProgressChecks(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
				healthy := followers[len(followers)-1]
				for i, m := range followers[:len(followers)-1] {
					m.suffer([]progress.Cause{progress.Workers, progress.Descriptors, progress.Apply}[i])
				}
				time.Sleep(4 * time.Second)
				leader.suffer(cause)
				began := time.Now()
				if !c.replaced(leader, 4*time.Second) || c.leader() != healthy {
					t.Fatalf("%s leads, want %s", healthy.running().node.LeaderID(), healthy.id)
				}
				t.Logf("replaced after %s", time.Since(began))
				if healthy.running().node.TransferLeadershipTo(t.Context(), leader.id) == nil {
					t.Error("the former leader took the leadership back")
				}
				if n := electionsWithin(healthy, 12*time.Second); n > 0 || leader.host().Transfers() != 1 {
					t.Errorf("%d more elections, %d transfers", n, leader.host().Transfers())
				}
				leader.host().fault.Store(nil)
				if time.Sleep(time.Second); cause == progress.Inbound {
					time.Sleep(settleLimit) // dropped requests have to time out
				}
				if err := healthy.running().node.TransferLeadershipTo(t.Context(), leader.id); err != nil {
					t.Errorf("after the repair: %v", err)
				}
			})
		})
	}
}

func TestFaultOfAllMastersCausesNoElection(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, c *cluster, leader *master, _ []*master) {
		for _, cause := range []progress.Cause{progress.Workers, progress.Descriptors, progress.Apply} {
			for _, m := range c.all() {
				m.suffer(cause)
			}
			n, f := electionsWithin(leader, 15*time.Second), leader.host().Fault()
			if n > 0 || (f == nil) != (cause == progress.Workers) || f != nil && f.Cause != cause {
				t.Errorf("%s: %d elections, fault %v", cause, n, f)
			}
		}
	})
}

func TestFaultThatFollowsTheLeadershipCausesOneElection(t *testing.T) {
	t.Parallel()
	for _, cause := range []progress.Cause{progress.Schedule, progress.Descriptors} {
		t.Run(string(cause), func(t *testing.T) {
			withProgressChecks(t, func(t *testing.T, c *cluster, leader *master, _ []*master) {
				for _, m := range c.all() {
					m.host().fault.Store(&grayFault{cause: cause, ofLeader: true})
				}
				if n := electionsWithin(leader, 50*time.Second); n != 1 {
					t.Errorf("%d elections", n)
				}
			})
		})
	}
}

func TestLockoutFromAllMastersTriesEachOnce(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		for _, m := range c.all() {
			m.suffer(progress.Sessions)
		}
		if n := electionsWithin(leader, 100*time.Second); n != uint64(len(followers)) {
			t.Errorf("%d elections", n)
		}
		for _, m := range c.all() {
			m.host().fault.Store(nil)
		}
		time.Sleep(2 * time.Second)
		last := c.leader()
		if last.suffer(progress.Sessions); !c.replaced(last, 4*time.Second) {
			t.Error("the leader stays after a new lockout")
		}
	})
}

func TestInheritedFaultIsForgotten(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, c *cluster, _ *master, _ []*master) {
		for _, m := range c.all() {
			m.host().fault.Store(&grayFault{cause: progress.Descriptors, ofLeader: true})
		}
		time.Sleep(15 * time.Second)
		for _, m := range c.all() {
			m.host().fault.Store(nil)
		}
		time.Sleep(65 * time.Second)
		heir := c.leader()
		if heir.suffer(progress.Descriptors); !c.replaced(heir, 4*time.Second) {
			t.Error("the leader stays after a new fault")
		}
	})
}

func TestInboundFaultOfEveryLeaderTriesEachOnce(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		for _, m := range c.all() {
			m.host().fault.Store(&grayFault{cause: progress.Inbound, ofLeader: true})
		}
		if n := electionsWithin(leader, 100*time.Second); n != uint64(len(followers)) {
			t.Errorf("%d elections", n)
		}
		for _, m := range c.all() {
			m.host().fault.Store(nil)
		}
		time.Sleep(2 * time.Second)
		last := c.leader()
		if last.suffer(progress.Inbound); !c.replaced(last, 4*time.Second) {
			t.Error("the leader stays after a new fault")
		}
		time.Sleep(15 * time.Second)
		if f := last.host().Fault(); f == nil || f.Cause != progress.Inbound {
			t.Errorf("the former leader reports %v", f)
		}
	})
}

func TestUnreachableLeaderStaysIfTheOthersCannotElect(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, c *cluster, leader *master, followers []*master) {
		for _, m := range followers[:len(followers)/2] {
			c.net.setCut(leader.id, m.id, true)
			c.net.setCut(m.id, leader.id, true)
		}
		leader.suffer(progress.Inbound)
		if n := electionsWithin(leader, 15*time.Second); n > 0 {
			t.Errorf("%d elections", n)
		}
	})
}

func TestOverloadAndDelayCauseNoElection(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, c *cluster, leader *master, _ []*master) {
		c.net.change(func() { c.net.slowest = 80 * time.Millisecond })
		for _, m := range c.all() {
			m.host().overloaded.Store(true)
		}
		n := electionsWithin(leader, overloadMinutes*time.Minute)
		if n > 0 || slices.ContainsFunc(c.all(), func(m *master) bool { return m.host().Fault() != nil }) {
			t.Errorf("%d elections, fault %v", n, leader.host().Fault())
		}
	})
}

func TestPausedFollowersAreNotTakenForAFirewall(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, _ *cluster, leader *master, followers []*master) {
		for _, m := range followers {
			m.host().pauses.Store(true)
		}
		if n := electionsWithin(leader, 15*time.Second); n > 0 || leader.host().Fault() != nil {
			t.Errorf("%d elections, fault %v", n, leader.host().Fault())
		}
	})
}

func TestStarvedLeaderHandsOverOnlyAfterALongPartition(t *testing.T) {
	withProgressChecks(t, func(t *testing.T, _ *cluster, leader *master, _ []*master) {
		leader.host().starved.Store(true)
		for range 3 {
			leader.suffer(progress.Workers)
			during := electionsWithin(leader, 5500*time.Millisecond)
			leader.host().fault.Store(nil)
			if n := during + electionsWithin(leader, 5*time.Second); n > 0 {
				t.Fatalf("%d elections after a short partition from the workers, want none", n)
			}
		}
		leader.suffer(progress.Workers)
		if n := electionsWithin(leader, 15*time.Second); n == 0 {
			t.Error("the leader stays, although only the other masters have reached the workers for 15 s")
		}
	})
}
