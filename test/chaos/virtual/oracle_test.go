package virtual

import (
	"fmt"
	"math/rand"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// The oracle runs one of each kind of work on one worker, injects one fault at one moment, and compares the
// replicated state with the simulated processes. Its timeouts are shorter than the defaults, in the same order.
var oracleSettings = fleetSettings{workerTimeout: 20 * time.Second, lease: 40 * time.Second, cores: 12}

const (
	taskTimeout = 30 * time.Second
	retryDelay  = 15 * time.Second
	nextDue     = 90 * time.Second // from the submission of a scheduled run
	// margin is the distance of a fault's duration from a timeout. It covers a heartbeat and a reconnection.
	margin = 3 * time.Second
)

// durations returns the lengths of faults: on each side of the suspicion, and of every timeout.
func durations() []time.Duration {
	s, hold := oracleSettings, lease.Fence(oracleSettings.promise())
	all := []time.Duration{500 * time.Millisecond, 3 * time.Second}
	for _, timeout := range []time.Duration{
		keepalive, s.workerTimeout, taskTimeout, s.lease, s.lease + retryDelay, s.workerTimeout + hold, nextDue,
		nextDue + hold,
	} {
		all = append(all, timeout-margin, timeout+margin)
	}
	return all
}

// scenario is one cell of the enumeration.
type scenario struct {
	fault    hostFault
	failover bool
	moment   moment
	length   time.Duration
}

func (s scenario) String() string {
	return fmt.Sprintf("%s/%s/%.1fs/failover=%t", s.fault.name, s.moment, s.length.Seconds(), s.failover)
}

func scenarios() (all []scenario) {
	for _, fault := range hostFaults {
		for _, moment := range []moment{launching, running, exiting, beingKilled, draining, reloading} {
			for _, length := range durations() {
				all = append(all, scenario{fault: fault, moment: moment, length: length},
					scenario{fault: fault, moment: moment, length: length, failover: true})
			}
		}
	}
	return all
}

// TestOracle runs a seeded sample of the scenarios. FIRESTEEL_SCENARIOS is its size; 0 selects all.
func TestOracle(t *testing.T) {
	t.Parallel()
	all, seed := scenarios(), number(t, "FIRESTEEL_SEED", 1)
	rand.New(rand.NewSource(seed)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	if size := int(number(t, "FIRESTEEL_SCENARIOS", oracleSample)); size > 0 {
		all = all[:min(size, len(all))]
	}
	runScenarios(t, testtool.Part(t, all), seed)
}

// TestOracleOnKnownFaults runs the scenarios in which version 0.6.0 lost or repeated work.
func TestOracleOnKnownFaults(t *testing.T) {
	t.Parallel()
	known := []string{
		"rejected/running/16.0s/failover=false", "reset/running/10.0s/failover=false",
		"dropped/launching/27.0s/failover=false", "dropped/draining/27.0s/failover=false",
		"dropped/being killed/37.0s/failover=false", "dropped/running/37.0s/failover=false",
		"no quorum/running/52.0s/failover=false",
	}
	all := slices.DeleteFunc(scenarios(), func(s scenario) bool { return !slices.Contains(known, s.String()) })
	if len(all) != len(known) {
		t.Fatalf("found the scenarios %v, want %v", all, known)
	}
	runScenarios(t, all, 1)
}

func runScenarios(t *testing.T, all []scenario, seed int64) {
	for _, s := range all {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				o := &oracle{t: t, scenario: s, fleet: newFleet(seed, "", 0, oracleSettings), failed: map[string]bool{}}
				defer o.close()
				o.run()
				for _, v := range o.c.ledger.violations {
					t.Errorf("%s: %s", v.kind, v.text)
				}
			})
		})
	}
}

// oracle is one run of a scenario.
type oracle struct {
	*fleet
	scenario
	t      *testing.T
	victim *driverWorker
	began  time.Time       // when the fault began
	failed map[string]bool // messages of failed checks, which are reported once

	requests atomic.Int64
	job      taskJob

	reading sync.Mutex
	newest  *fsm.State
}

func (o *oracle) run() {
	o.runTime, o.executorStarted = 24*time.Hour, o.serveTasks
	o.newest = o.c.any().state.State()
	o.victim = o.startWorker("w1", 1, "")
	o.await("the worker", func(s *fsm.State) bool { return s.WorkerCount() == 1 && s.Format() == fsm.NewestFormat() })
	time.Sleep(8 * time.Second) // virtual, like all sleeps here; a new leader is more patient
	defer o.openTaskJob()()
	repair := o.strike()
	o.tasks.Go(o.retryRuns)
	untilFailover := min(o.length/2, 2*time.Second)
	o.watchUntil(o.began.Add(untilFailover))
	if leader := o.c.leader(); o.failover && leader != nil {
		leader.crash()
		leader.start()
	}
	o.watchUntil(o.began.Add(o.length))
	repair()
	o.checkSettles()
	o.checkSurvival()
}

// moment is what the work on the victim is doing when the fault begins.
type moment string

const (
	launching   moment = "launching"
	running     moment = "running"
	exiting     moment = "exiting"
	beingKilled moment = "being killed"
	draining    moment = "draining"
	reloading   moment = "reloading"
)

// strike places the work on the victim, starts two more workers, and injects the fault at its moment.
func (o *oracle) strike() (repair func()) {
	// While the leader's messages are held back, launches and kills are committed but do not arrive.
	o.cutInbound(o.moment == launching)
	o.submitWork()
	o.startWorker("w2", 1, "")
	o.startWorker("w3", 1, "")
	if o.moment != launching {
		o.await("the processes", func(*fsm.State) bool { return len(o.live()) == len(workKinds) })
	}
	switch o.moment {
	case draining:
		o.commit(&fsm.DecommissionWorker{ID: o.victim.id, At: now()}, nil)
	case beingKilled:
		o.cutInbound(true)
		for d := range o.state().Drivers() {
			o.commit(&fsm.KillDriver{ID: d.ID, At: now(), Retained: keepAll}, nil)
		}
		for e := range o.state().ExecutorsOn(o.victim.id) {
			if e.AppID != o.job.ID() { // a task's driver releases only idle executors
				o.commit(&fsm.KillExecutors{AppID: e.AppID, IDs: []int{e.ID}, At: now()}, nil)
			}
		}
	case reloading:
		o.tasks.Go(func() { o.victim.reload(time.Second) })
		time.Sleep(100 * time.Millisecond)
	}
	o.began = time.Now()
	repair = o.fault.inject(o)
	if !o.fault.dropsInbound {
		o.cutInbound(false)
	}
	if o.moment == exiting {
		for _, p := range o.live() {
			p.finish()
		}
	}
	return repair
}

// state returns the newest state that a master has had. One that has just started has an older one.
func (o *oracle) state() *fsm.State {
	o.reading.Lock()
	defer o.reading.Unlock()
	for _, m := range o.c.all() {
		if p := m.running(); p != nil && p.state.State().Index() > o.newest.Index() {
			o.newest = p.state.State()
		}
	}
	return o.newest
}

// commit repeats a request until a leader has applied it, and reports whether the command was accepted.
func (o *oracle) commit(c fsm.Command, out any) bool {
	encoded := fsm.Encode(c, fmt.Sprint("oracle-", o.requests.Add(1)))
	for o.ctx.Err() == nil {
		if t := o.leaderTerm(); t != nil {
			if result, _, err := t.p.node.ApplyLocal(t.ctx, encoded); err == nil {
				return fsm.DecodeResult(result, out) == nil
			}
		}
		_ = rest(o.ctx, 100*time.Millisecond)
	}
	return false
}

func (o *oracle) leaderTerm() *leaderTerm {
	if m := o.c.leader(); m != nil {
		if p := m.running(); p != nil {
			return p.leaderTerm.Load()
		}
	}
	return nil
}
