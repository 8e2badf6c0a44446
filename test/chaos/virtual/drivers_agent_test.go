package virtual

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/launch"
	workerprocess "github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/uplink/session"
)

// driverAgent is one agent of a worker. It runs the worker's code for sessions, drivers and the lease,
// and carries out the commands of the leader.
type driverAgent struct {
	*driverWorker
	info    *clusterpb.Agent
	life    context.Context // ends with the agent
	exit    context.CancelFunc
	lease   *lease.Lease
	outbox  *session.Outbox
	drivers *launch.Drivers

	launched map[string]launch.DriverSpec // by run ID; guarded by the worker's mu
}

var _ session.Commands = (*driverAgent)(nil)

var errAgentEnded = errors.New("the agent has ended")

// request calls f with the supervisor's state locked, unless the agent has ended. The goroutines of
// a simulated agent outlive it, and must have no effect then.
func (a *driverAgent) request(f func()) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.life.Err() != nil {
		return false
	}
	f()
	return true
}

func (a *driverAgent) newDrivers() *launch.Drivers {
	cfg := launch.DriversConfig{
		Config: launch.Config{Logger: discard}, Lease: a.lease, Prepare: a.prepare, OnReport: a.reported,
		OnExit: a.storeExit,
	}
	if a.f.broken == lateLaunches || a.f.broken == leaseIgnored {
		cfg.Lease = lease.New(math.MaxInt64, nil)
	}
	d, err := launch.NewDrivers(cfg)
	if err != nil {
		panic(err)
	}
	return d
}

func (a *driverAgent) reported(r launch.DriverReport) {
	a.request(func() {
		switch kept := a.runs[r.RunID]; {
		case kept == nil && !r.Final():
			a.runs[r.RunID] = &keptRun{spec: a.launched[r.RunID]}
		case kept != nil && r.Final():
			kept.end = r.Proto()
		}
	})
	if r.Final() {
		a.outbox.Put(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Driver{Driver: r.Proto()}})
	}
}

func (a *driverAgent) storeExit(r launch.DriverReport) {
	exit := r.Proto()
	exit.WorkerId = a.id
	a.f.mu.Lock()
	defer a.f.mu.Unlock()
	if a.life.Err() == nil {
		a.f.exits[r.RunID] = exit
	}
}

// follow keeps a session with a leader open.
func (a *driverAgent) follow() {
	defer a.drivers.Close() // ends goroutines, which a dead agent has none of
	for refused := false; a.pause(20 * time.Millisecond); {
		if refused && len(a.drivers.Running()) == 0 {
			a.kill()
			return
		}
		refused = errors.Is(a.runSession(a.f.c.any()), session.ErrRefused) || refused
	}
}

func (a *driverAgent) pause(d time.Duration) bool {
	if rest(a.life, d+a.f.c.random.upTo(d)) != nil {
		return false
	}
	a.awake()
	return a.life.Err() == nil
}

// runSession runs a session with a master if that leads.
func (a *driverAgent) runSession(p *process) error {
	if p == nil || !a.f.links.passes(a.addr, p.addr) {
		a.pause(200 * time.Millisecond)
		return nil
	}
	t := p.leaderTerm.Load()
	if t == nil || p.dead() {
		a.pause(50 * time.Millisecond)
		return nil
	}
	s := session.Session{Log: discard, Worker: a, Terms: &a.terms, Outbox: a.outbox, Lease: a.lease}
	return s.RunWith(a.life, workersClient{a.driverWorker, t}, p.addr, func(*clusterpb.Welcome, uint64) {})
}

func (a *driverAgent) Hello() *clusterpb.Hello {
	hello := &clusterpb.Hello{
		Id: a.id, Incarnation: a.incarnation, Host: a.addr, Port: a.port, Cores: a.f.settings.cores, MemoryMb: 4096,
		Homes: []*clusterpb.SparkHome{{Build: build}}, SeenTerm: a.terms.Highest(),
		DriverLeaseMs: a.f.settings.promise().Milliseconds(), Agent: a.info,
		Protocol: rpc.Protocol, Executors: a.listExecutors(),
	}
	a.f.mu.Lock()
	for _, run := range a.earlierExits {
		if exit := a.f.exits[run]; exit != nil {
			hello.EarlierExits = append(hello.EarlierExits, exit)
		}
	}
	a.f.mu.Unlock()
	listed := map[string]bool{}
	for _, r := range a.drivers.List() {
		hello.Drivers, listed[r.RunID] = append(hello.Drivers, r.Proto()), true
	}
	a.request(func() {
		for run, kept := range a.runs {
			if kept.end != nil && !listed[run] { // it ended under an earlier agent
				hello.Drivers = append(hello.Drivers, kept.end)
			}
		}
	})
	return hello
}

func (a *driverAgent) LaunchDriver(l *clusterpb.LaunchDriver) {
	extension := a.lease.Extension(time.Duration(l.GetNextDueInMs())*time.Millisecond,
		time.Duration(l.GetLeaseExtensionMs())*time.Millisecond)
	_ = rest(a.life, a.f.c.random.upTo(2*normalLatency)) // the agent may notice the end of its lease first
	spec := launch.DriverSpec{
		ID: l.GetDriverId(), RunID: l.GetRunId(), Attempt: int(l.GetAttempt()),
		Supervise: string(l.GetDriverDescription()) == supervised, Leased: l.GetLeased(), AppName: l.GetProgram(),
		Extension: extension,
	}
	if a.request(func() { a.launched[spec.RunID] = spec }) {
		a.drivers.Start(spec)
	}
}

func (a *driverAgent) KillDriver(run string) { a.drivers.Kill(run, "asked by the master") }

func (a *driverAgent) DriverAcknowledged(run string) {
	a.drivers.Acknowledge(run)
	a.f.mu.Lock()
	delete(a.f.exits, run)
	a.f.mu.Unlock()
	a.request(func() {
		if kept := a.runs[run]; kept != nil && kept.end != nil {
			delete(a.runs, run)
		}
	})
}

func (*driverAgent) ApplicationFinished(string)               {}
func (*driverAgent) Decommission()                            {}
func (*driverAgent) Recommission()                            {}
func (*driverAgent) LearnMasters(*clusterpb.MasterList)       {}
func (*driverAgent) ExamineMachine(*clusterpb.ExamineMachine) {}

// prepare takes the time in which a worker makes the directory of a driver and fetches its jar. For a
// run with an adopted process it waits for that instead, whose exit code is the first one.
func (a *driverAgent) prepare(ctx context.Context, spec launch.DriverSpec) (func() (int, error), error) {
	a.awake()
	var kept *keptRun
	var adopted *driverProcess
	a.request(func() {
		if kept = a.runs[spec.RunID]; kept != nil {
			adopted = kept.process
		}
	})
	if kept == nil {
		return nil, errAgentEnded
	}
	if adopted == nil {
		if err := rest(ctx, prepareTime+a.f.c.random.upTo(10*prepareTime)); err != nil && a.f.c.random.oneIn(2) {
			return nil, err
		}
		return func() (int, error) { return a.runProcess(ctx, kept) }, nil
	}
	code, err := a.await(ctx, kept, adopted)
	return func() (int, error) {
		if adopted != nil {
			adopted = nil
			return code, nil
		}
		return a.runProcess(ctx, kept)
	}, err
}

// runProcess starts a process, and ends it when ctx ends, as launch does with those of a machine.
func (a *driverAgent) runProcess(ctx context.Context, kept *keptRun) (code int, err error) {
	a.awake()
	var p *driverProcess
	if !a.request(func() { p, _ = a.reaper.start(kept.spec); kept.process = p }) {
		return 0, errAgentEnded
	}
	if p == nil {
		return 0, workerprocess.ErrLeaseExpired
	}
	return a.await(ctx, kept, p)
}

func (a *driverAgent) await(ctx context.Context, kept *keptRun, p *driverProcess) (code int, err error) {
	select {
	case <-p.exited:
	case <-ctx.Done():
		a.awake()
		if !a.request(func() { kept.stopped = true; p.terminate() }) {
			return 0, errAgentEnded
		}
		<-p.exited
	}
	a.awake()
	if !a.request(func() { kept.process = nil }) {
		return 0, errAgentEnded
	}
	return p.code, nil
}
