package virtual

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/uplink/session"
)

// driverWorker is one incarnation of a worker: a simulated supervisor, which keeps the processes of
// drivers (drivers_process_test.go) while its agents come and go (drivers_agent_test.go).
type driverWorker struct {
	f               *fleet
	id, incarnation string
	addr            string // of its host
	port            int32
	ctx             context.Context // ends with the process
	kill            context.CancelFunc
	terms           session.Terms
	reaper          *reaper

	mu    sync.Mutex
	agent *driverAgent        // the latest one; it may have ended
	runs  map[string]*keptRun // by run ID, until a leader has acknowledged their end

	executors    map[fsm.ExecutorKey]*driverProcess // until a leader has acknowledged their end
	earlierExits []string                           // the run IDs that were on its disk at its start
}

// keptRun is what the supervisor keeps of a run for the next agent.
type keptRun struct {
	spec    launch.DriverSpec
	process *driverProcess // nil once an agent has taken its exit code
	stopped bool           // an agent has begun to stop it
	end     *clusterpb.DriverReport
}

// supervised is the description of supervised drivers, by which workers know them.
const supervised = "supervised"

// Times of all workers.
const (
	killGrace = time.Second
	killTime  = 20 * time.Millisecond // longest time between SIGKILL and the end of a process
	// prepareTime is the shortest time between a launch and the start of the process.
	prepareTime = killTime
	// keepalive is the time without a message after which a session ends.
	keepalive = 13 * time.Second
)

// startWorker starts the n-th incarnation of a worker on a host, or on a new one if host is empty.
func (f *fleet) startWorker(id string, n int, host string) *driverWorker {
	k := &driverWorker{f: f, id: id, port: 7000 + int32(n),
		incarnation: fmt.Sprintf("%s.%d", id, n), runs: map[string]*keptRun{}}
	k.addr, k.executors = cmp.Or(host, k.incarnation), map[fsm.ExecutorKey]*driverProcess{}
	f.mu.Lock()
	for run, exit := range f.exits {
		if host != "" && exit.GetWorkerId() == id {
			k.earlierExits = append(k.earlierExits, run)
		}
	}
	f.mu.Unlock()
	k.ctx, k.kill = context.WithCancel(f.ctx)
	k.reaper = newReaper(k)
	k.startAgent(clusterpb.AgentStart_AGENT_START_FIRST)
	f.mu.Lock()
	f.workers[id] = append(f.workers[id], k)
	f.mu.Unlock()
	f.tasks.Go(k.reaper.run)
	return k
}

func (k *driverWorker) ended() bool { return k.ctx.Err() != nil }

// awake returns when the worker is not frozen, or dead.
func (k *driverWorker) awake() { _ = k.f.links.thawed(k.ctx, k.addr) }

func (k *driverWorker) latestAgent() *driverAgent {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.agent
}

// startAgent starts the next agent, which adopts the runs of the previous one before its session.
func (k *driverWorker) startAgent(why clusterpb.AgentStart) {
	a := &driverAgent{driverWorker: k, info: &clusterpb.Agent{Generation: 1, Start: why},
		outbox: session.NewOutbox(), launched: map[string]launch.DriverSpec{}}
	a.life, a.exit = context.WithCancel(k.ctx)
	renew := func(left time.Duration) { k.reaper.renew(left + killGrace) }
	leaseTerm := k.f.settings.lease
	left := leaseTerm
	if old := k.latestAgent(); old != nil {
		a.info.Generation, left = old.info.GetGeneration()+1, old.lease.Left()
	}
	if k.f.broken == leaseRestarted {
		left = leaseTerm
		renew(left)
	}
	a.lease = lease.Resume(leaseTerm, left, renew)
	a.drivers = a.newDrivers()
	var adopted []keptRun
	k.mu.Lock()
	k.agent = a
	for _, r := range k.runs {
		if r.end == nil {
			adopted = append(adopted, *r)
		}
	}
	k.mu.Unlock()
	for _, r := range adopted {
		if a.drivers.Adopt(r.spec); r.stopped {
			a.drivers.Kill(r.spec.RunID, "stopped by an earlier agent")
		}
	}
	k.f.tasks.Go(a.follow)
	if k.f.broken != leaseIgnored {
		k.f.tasks.Go(func() { a.lease.Watch(a.life, func() { k.awake(); a.drivers.ExpireLease() }) })
	}
}

// killAgent ends the agent between two of its requests to the supervisor.
func (k *driverWorker) killAgent() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.agent.exit()
}

// crashAgent kills the agent, and starts the next one after a gap.
func (k *driverWorker) crashAgent(gap time.Duration) {
	k.killAgent()
	_ = rest(k.ctx, gap)
	k.startAgent(clusterpb.AgentStart_AGENT_START_CRASHED)
}

// reload is crashAgent after an announcement, which may not arrive.
func (k *driverWorker) reload(gap time.Duration) {
	k.latestAgent().outbox.Put(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Restarting{
		Restarting: &clusterpb.Restarting{}}})
	_ = rest(k.ctx, k.f.c.random.upTo(4*normalLatency))
	k.killAgent()
	_ = rest(k.ctx, gap)
	k.startAgent(clusterpb.AgentStart_AGENT_START_RELOADED)
}
