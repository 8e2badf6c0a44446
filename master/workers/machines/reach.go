package machines

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	"google.golang.org/grpc/status"
)

const (
	// maxDialers is how many workers try to connect to a driver.
	maxDialers = 3
	// reachFor is how long their answers count.
	reachFor = 5 * time.Second
	// reachTimeout is longer than a worker tries to connect, see package internal/machine.
	reachTimeout = 5 * time.Second
)

// Drivers finds out which workers can connect to the drivers of applications.
type Drivers struct {
	deps  DriverDeps
	ctx   context.Context
	tasks *goroutines.Group

	mu    sync.Mutex
	known map[string]*reach // by application
}

// DriverDeps is what Drivers needs of its master.
type DriverDeps struct {
	State   func() *fsm.State
	Examine func(context.Context, *clusterpb.ExamineMachineRequest) (*clusterpb.MachineReport, error)
	Log     *slog.Logger
}

// NewDrivers returns Drivers that work until the context ends. Wait for them with Wait.
func NewDrivers(ctx context.Context, d DriverDeps) *Drivers {
	return &Drivers{deps: d, ctx: ctx, tasks: goroutines.NewGroup(d.Log), known: map[string]*reach{}}
}

// Wait waits for the attempts that go on. There are no more afterwards.
func (d *Drivers) Wait() { d.tasks.Wait() }

// reach is what is known of one driver.
type reach struct {
	last   *view.DriverReach // nil: nothing yet
	at     time.Time         // of last
	trying chan struct{}     // closed after the present attempt; nil without one
}

// Reach returns which workers can connect to the driver of an application: an answer that is newer
// than reachFor, or what is known when the context ends. The workers go on trying then.
func (d *Drivers) Reach(ctx context.Context, a *fsm.App) *view.DriverReach {
	d.mu.Lock()
	r := d.known[a.ID]
	if r == nil {
		r = &reach{}
		d.forget()
		d.known[a.ID] = r
	}
	if r.last != nil && time.Since(r.at) < reachFor {
		defer d.mu.Unlock()
		return r.last
	}
	if r.trying == nil {
		r.trying = make(chan struct{})
		if !d.tasks.Go(func() { d.try(a, r) }) {
			close(r.trying)
		}
	}
	trying := r.trying
	d.mu.Unlock()
	select {
	case <-trying:
	case <-ctx.Done():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if r.last == nil {
		return &view.DriverReach{
			Address:  driverAddress(a),
			Tried:    []view.DriverDial{},
			NotTried: "workers are still trying",
		}
	}
	return r.last
}

// forget removes what is no longer asked for. The caller holds mu.
func (d *Drivers) forget() {
	for id, r := range d.known {
		if r.trying == nil && time.Since(r.at) > reachFor {
			delete(d.known, id)
		}
	}
}

func driverAddress(a *fsm.App) string {
	return net.JoinHostPort(a.DriverHost, strconv.Itoa(a.DriverPort))
}

func (d *Drivers) try(a *fsm.App, r *reach) {
	ctx, cancel := context.WithTimeout(d.ctx, reachTimeout)
	defer cancel()
	out := &view.DriverReach{Address: driverAddress(a), Tried: []view.DriverDial{}}
	workers := dialers(d.deps.State(), a, time.Now().UnixMilli())
	if len(workers) == 0 {
		out.NotTried = "no worker is available to test it"
	}
	reports, errs := make([]*clusterpb.MachineReport, len(workers)), make([]error, len(workers))
	var all sync.WaitGroup
	for i, id := range workers {
		all.Go(func() {
			reports[i], errs[i] = d.deps.Examine(ctx, &clusterpb.ExamineMachineRequest{WorkerId: id,
				Examine: &clusterpb.ExamineMachine{Dial: []string{out.Address}, DialOnly: true}})
		})
	}
	all.Wait()
	for i, id := range workers {
		if errs[i] != nil { // it says nothing about the driver
			out.NotTried = status.Convert(errs[i]).Message()
			continue
		}
		for _, dialed := range reports[i].GetDialed() {
			out.Tried = append(out.Tried, view.DriverDial{Worker: id, Problem: dialed.GetProblem()})
		}
	}
	if len(out.Tried) > 0 {
		out.NotTried = ""
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	r.last, r.at = out, time.Now()
	close(r.trying)
	r.trying = nil
}

// dialers returns the workers that try to connect to a driver: the one that last failed to, and
// others from all over the cluster. Those with the application's release come first.
func dialers(s *fsm.State, a *fsm.App, at int64) []string {
	var able, others []string
	for w := range s.Workers() {
		if w.State != fsm.WorkerAlive || w.Kind != fsm.WorkerFiresteel || w.Restarting() ||
			scheduler.ObstacleOf(w, at) == scheduler.Suspect {
			continue
		}
		if w.Runs(a.Release) {
			able = append(able, w.ID)
		} else {
			others = append(others, w.ID)
		}
	}
	if len(able) == 0 {
		able = others
	}
	var out []string
	if failed := a.DriverUnreachableFrom; failed > 0 {
		if e, ok := s.Executor(a, failed-1); ok {
			if w, ok := s.Worker(e.WorkerID); ok && w.State == fsm.WorkerAlive && w.Kind == fsm.WorkerFiresteel {
				out = append(out, w.ID)
			}
		}
	}
	for i := range maxDialers {
		if len(able) == 0 || len(out) == maxDialers {
			break
		}
		if id := able[len(able)*i/maxDialers]; !slices.Contains(out, id) {
			out = append(out, id)
		}
	}
	return out
}
