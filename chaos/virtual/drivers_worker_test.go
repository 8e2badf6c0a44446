package virtual

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/util/lease"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/launch"
	workerprocess "github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/session"
)

// driverWorker is one incarnation of a worker. It runs the worker's code for sessions, drivers and
// the lease. The processes of drivers are simulated (drivers_process_test.go).
type driverWorker struct {
	f               *fleet
	id, incarnation string
	addr            string
	ctx             context.Context // ends with the process
	kill            context.CancelFunc
	lease           *lease.Lease
	terms           session.Terms
	outbox          *session.Outbox
	drivers         *launch.Drivers
	reaper          *reaper

	mu      sync.Mutex
	refused bool
}

// supervised is the description of supervised drivers, by which workers know them.
const supervised = "supervised"

// Times of all workers.
const (
	leaseTerm = 12 * time.Second
	killGrace = time.Second
	killTime  = 20 * time.Millisecond // longest time between SIGKILL and the end of a process
	// prepareTime is the shortest time between a launch and the start of the process.
	prepareTime = killTime
	leasePledge = leaseTerm + killGrace + time.Second
	// keepalive is the time without a message after which a session ends.
	keepalive = 13 * time.Second
)

func (f *fleet) startWorker(id string, n int) *driverWorker {
	k := &driverWorker{f: f, id: id, incarnation: fmt.Sprintf("%s.%d", id, n), outbox: session.NewOutbox()}
	k.addr = k.incarnation
	k.ctx, k.kill = context.WithCancel(f.ctx)
	k.reaper = newReaper(k)
	k.lease = lease.New(leaseTerm, func(left time.Duration) { k.reaper.renew(left + killGrace) })
	k.drivers = k.newDrivers()
	f.mu.Lock()
	f.workers[id] = append(f.workers[id], k)
	f.mu.Unlock()
	f.tasks.Go(k.follow)
	f.tasks.Go(k.reaper.run)
	if f.broken != leaseIgnored {
		f.tasks.Go(func() { k.lease.Watch(k.ctx, func() { k.awake(); k.drivers.ExpireLease() }) })
	}
	return k
}

func (k *driverWorker) newDrivers() *launch.Drivers {
	cfg := launch.DriversConfig{
		Config: launch.Config{Logger: discard}, Lease: k.lease, Prepare: k.prepare,
		OnReport: func(r launch.DriverReport) {
			if r.Final() {
				k.outbox.Put(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Driver{Driver: r.Proto()}})
			}
		},
	}
	if k.f.broken == lateLaunches || k.f.broken == leaseIgnored {
		cfg.Lease = lease.New(math.MaxInt64, nil)
	}
	d, err := launch.NewDrivers(cfg)
	if err != nil {
		panic(err)
	}
	return d
}

func (k *driverWorker) ended() bool { return k.ctx.Err() != nil }

// awake returns when the worker is not frozen, or dead.
func (k *driverWorker) awake() { _ = k.f.links.thawed(k.ctx, k.addr) }

// follow keeps a session with a leader open.
func (k *driverWorker) follow() {
	for k.pause(20 * time.Millisecond) {
		k.mu.Lock()
		refused := k.refused
		k.mu.Unlock()
		if refused && len(k.drivers.Running()) == 0 {
			k.kill()
			return
		}
		k.runSession(k.f.c.any())
	}
}

func (k *driverWorker) pause(d time.Duration) bool {
	if rest(k.ctx, d+k.f.c.random.upTo(d)) != nil {
		return false
	}
	k.awake()
	return k.ctx.Err() == nil
}

// runSession runs a session with a master if that leads.
func (k *driverWorker) runSession(p *process) {
	if p == nil || !k.f.links.passes(k.addr, p.addr) {
		k.pause(200 * time.Millisecond)
		return
	}
	t := p.leaderTerm.Load()
	if t == nil || p.dead() {
		k.pause(50 * time.Millisecond)
		return
	}
	s := session.Session{Log: discard, Worker: workerCommands{k}, Terms: &k.terms, Outbox: k.outbox, Lease: k.lease}
	err := s.RunWith(k.ctx, workersClient{k, t}, p.addr, func(*clusterpb.Welcome, uint64) {})
	k.mu.Lock()
	k.refused = k.refused || errors.Is(err, session.ErrRefused)
	k.mu.Unlock()
}

// workerCommands carries out the commands of the leader. These workers run drivers only.
type workerCommands struct{ *driverWorker }

var _ session.Commands = workerCommands{}

func (k workerCommands) Hello() *clusterpb.Hello {
	hello := &clusterpb.Hello{
		Id: k.id, Incarnation: k.incarnation, Host: k.addr, Port: 7000, Cores: 3, MemoryMb: 4096,
		Homes: []*clusterpb.SparkHome{{Build: build}}, SeenTerm: k.terms.Highest(),
		DriverLeaseMs: leasePledge.Milliseconds(),
	}
	for _, r := range k.drivers.List() {
		hello.Drivers = append(hello.Drivers, r.Proto())
	}
	return hello
}

func (k workerCommands) LaunchDriver(l *clusterpb.LaunchDriver) {
	_ = rest(k.ctx, k.f.c.random.upTo(2*normalLatency)) // the worker may notice the end of its lease first
	k.drivers.Start(launch.DriverSpec{
		ID: l.GetDriverId(), RunID: l.GetRunId(), Attempt: int(l.GetAttempt()),
		Supervise: string(l.GetDriverDescription()) == supervised,
	})
}

func (k workerCommands) KillDriver(run string)         { k.drivers.Kill(run, "asked by the master") }
func (k workerCommands) DriverAcknowledged(run string) { k.drivers.Acknowledge(run) }

func (workerCommands) LaunchExecutor(*clusterpb.LaunchExecutor)    {}
func (workerCommands) KillExecutor(*clusterpb.KillExecutor)        {}
func (workerCommands) ExecutorAcknowledged(*clusterpb.ExecutorAck) {}
func (workerCommands) ApplicationFinished(string)                  {}
func (workerCommands) Decommission()                               {}
func (workerCommands) Recommission()                               {}
func (workerCommands) LearnMasters(*clusterpb.MasterList)          {}
func (workerCommands) ExamineMachine(*clusterpb.ExamineMachine)    {}

// prepare takes the time in which a worker makes the directory of a driver and fetches its jar.
func (k *driverWorker) prepare(ctx context.Context, spec launch.DriverSpec) (func() (int, error), error) {
	k.awake()
	if err := rest(ctx, prepareTime+k.f.c.random.upTo(10*prepareTime)); err != nil && k.f.c.random.oneIn(2) {
		return nil, err
	}
	return func() (int, error) { return k.runProcess(ctx, spec) }, nil
}

// runProcess starts a process, and ends it when ctx ends, as launch does with those of a machine.
func (k *driverWorker) runProcess(ctx context.Context, spec launch.DriverSpec) (code int, err error) {
	k.awake()
	p, ok := k.reaper.start(spec)
	if !ok {
		return 0, workerprocess.ErrLeaseExpired
	}
	select {
	case <-p.exited:
	case <-ctx.Done():
		k.awake()
		if !k.ended() {
			p.terminate()
		}
		<-p.exited
	}
	k.awake()
	return p.code, nil
}
