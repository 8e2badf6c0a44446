package virtual

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/worker/launch"
)

// driverProcess is the process of a driver, an executor or a task.
type driverProcess struct {
	f           *fleet
	driver, run string // driver has the name of the work in the oracle
	unique      bool   // no other process of the same driver may run at the same time
	fenced      bool   // its reaper kills it after the lease
	extension   lease.Extension
	at          string // incarnation of its worker

	killed    context.Context // ends with SIGKILL
	kill      context.CancelFunc
	termed    context.Context // ends with SIGTERM or SIGKILL
	terminate context.CancelFunc
	done      context.Context // ends when its work is complete, or with a signal
	finish    context.CancelFunc
	exited    chan struct{} // closed when code is set
	code      int
}

// newProcess returns a process that has not started yet, and is killed when parent ends.
func (f *fleet) newProcess(parent context.Context, driver, run, at string) *driverProcess {
	p := &driverProcess{f: f, driver: driver, run: run, at: at, exited: make(chan struct{})}
	p.killed, p.kill = context.WithCancel(parent)
	p.termed, p.terminate = context.WithCancel(p.killed)
	p.done, p.finish = context.WithCancel(p.termed)
	return p
}

func (p *driverProcess) running() bool { return !delay.Closed(p.exited) }

// main is what the process does.
func (p *driverProcess) main() {
	defer close(p.exited)
	p.f.processStarted(p)
	defer p.f.processEnded(p)
	runTime := p.f.runTime
	if runTime == 0 {
		runTime = 2*time.Second + p.f.c.random.upTo(90*time.Second)
		if p.f.c.random.oneIn(8) {
			p.code = 1 // a supervised driver is restarted by its worker
		}
	}
	if _ = rest(p.done, runTime); p.termed.Err() == nil {
		return
	}
	p.code = 143
	if rest(p.killed, p.f.c.random.upTo(killGrace)) != nil {
		p.code = 137
	}
}

// reaper is what the worker's supervisor and its reaper do together, and is never frozen. It kills
// supervised drivers some time after the end of the lease, and all drivers if the worker dies.
type reaper struct {
	k         *driverWorker
	powerLost atomic.Bool // it has died together with the worker
	farewell  atomic.Bool // it responds to probes

	mu        sync.Mutex
	processes map[*driverProcess]bool
	until     time.Time     // when it kills supervised drivers
	renewed   chan struct{} // capacity 1
}

func newReaper(k *driverWorker) *reaper {
	return &reaper{k: k, processes: map[*driverProcess]bool{}, renewed: make(chan struct{}, 1),
		until: time.Now().Add(k.f.settings.lease + killGrace)}
}

// renew extends the lease to d from now.
func (r *reaper) renew(d time.Duration) {
	r.mu.Lock()
	r.until = time.Now().Add(d)
	r.mu.Unlock()
	select {
	case r.renewed <- struct{}{}:
	default:
	}
}

// start starts a process. It refuses supervised ones after the end of the lease, and all of a dead
// worker.
func (r *reaper) start(spec launch.DriverSpec) (*driverProcess, bool) {
	f := r.k.f
	r.mu.Lock()
	defer r.mu.Unlock()
	fenced := spec.Supervise || spec.Leased
	late := fenced && !time.Now().Before(r.until) && f.broken != lateLaunches && f.broken != leaseIgnored
	if late || r.k.ended() {
		return nil, false
	}
	p := f.newProcess(f.ctx, cmp.Or(spec.AppName, spec.ID), spec.RunID, r.k.incarnation)
	p.fenced, p.unique, p.extension = fenced, fenced, spec.Extension
	r.processes[p] = true
	f.tasks.Go(func() {
		p.main()
		p.kill()
		r.mu.Lock()
		delete(r.processes, p)
		r.mu.Unlock()
	})
	return p, true
}

func (r *reaper) all() []*driverProcess {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.processes))
}

// run works until the worker and all of its drivers are dead.
func (r *reaper) run() {
	for !r.k.ended() {
		r.mu.Lock()
		left := time.Until(r.until)
		r.mu.Unlock()
		var due <-chan time.Time
		switch {
		case r.k.f.broken == leaseIgnored:
		case left > 0:
			due = time.After(left)
		default:
			for _, p := range r.all() {
				extended := -left < p.extension.Max && time.Since(p.extension.Until) < killGrace
				if p.fenced && !extended {
					p.kill()
				}
			}
			if r.k.f.broken != lateLaunches {
				due = time.After(killTime) // for those that are started now
			}
		}
		select {
		case <-due:
		case <-r.renewed:
		case <-r.k.ctx.Done():
		}
	}
	_ = rest(r.k.f.ctx, r.k.f.c.random.upTo(killTime))
	for _, p := range r.all() {
		p.kill()
	}
	r.farewell.Store(!r.powerLost.Load())
	_ = rest(r.k.f.ctx, announceFor)
	r.farewell.Store(false)
}

// announceFor is how long a reaper responds to probes after it has killed everything.
const announceFor = 5 * time.Second
