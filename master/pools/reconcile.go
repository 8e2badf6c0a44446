package pools

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

const (
	// CallTimeout limits each call of a provider.
	CallTimeout = time.Minute
	// stopInterval is the time between two calls of stop for one instance.
	stopInterval = 15 * time.Second
	// maxCalls limits the concurrent calls of start for one pool, and those of stop. They are counted separately,
	// so that stops that hang delay no start.
	maxCalls = 8
)

// trackedInstance is what this leader knows of an instance besides its record.
type trackedInstance struct {
	id string // at the provider; empty if it is unknown
	// visibleAt is the time from which the provider's list has the instance, if it exists.
	visibleAt time.Time
	listed    bool      // a list has had it
	omissions int       // lists in a row that have not
	stoppedAt time.Time // of the last call of stop
	stopErr   error     // of that call
	dismissed bool      // its worker has outlived a stop, see dismiss

	tried         bool // its trial has ended
	completedWork bool // see workerThatCompleted
}

// track returns what is known of an instance. If this leader sees it for the first time, a start of the previous
// leader may still be in progress.
func (c *Controller) track(in *fsm.Instance) *trackedInstance {
	t := c.instances[in.Name]
	if t == nil {
		t = &trackedInstance{visibleAt: time.Now().Add(listLagOf(c.deps.State().Pool(in.PoolID)))}
		if in.Booted == 0 {
			t.visibleAt = t.visibleAt.Add(CallTimeout)
		}
		if in.State == fsm.InstanceRequested {
			t.visibleAt = time.Time{}
		}
		c.instances[in.Name] = t
	}
	return t
}

// callGroup identifies the calls that share maxCalls.
type callGroup struct {
	pool     uint64
	stopping bool
}

func callGroupOf(in *fsm.Instance) callGroup {
	return callGroup{pool: in.PoolID, stopping: in.State == fsm.InstanceStopping}
}

// reconcile starts the calls that make the providers agree with the state.
func (c *Controller) reconcile(ctx context.Context, s *fsm.State) {
	maps.DeleteFunc(c.instances, func(name string, _ *trackedInstance) bool { return s.Instance(name) == nil })
	calls := map[callGroup]int{}
	for key := range c.busy {
		if in := s.Instance(key.instance); in != nil {
			calls[callGroupOf(in)]++
		}
	}
	for _, in := range s.Instances() {
		p, t := s.Pool(in.PoolID), c.track(&in)
		group := callGroupOf(&in)
		mayCall := !c.busy[call{instance: in.Name}] && calls[group] < maxCalls
		switch {
		case in.State == fsm.InstanceRequested && now() < p.RetryAt:
			c.move(ctx, &in, fsm.InstanceStopping, "")
		case in.State == fsm.InstanceRequested && mayCall:
			calls[group]++
			c.start(ctx, p, &in, t)
		case in.State == fsm.InstanceStopping && mayCall && time.Since(t.stoppedAt) >= stopInterval:
			calls[group]++
			c.stop(ctx, p, &in, t)
		case in.State == fsm.InstanceStopping:
			c.dismiss(ctx, s, &in)
		case in.State == fsm.InstanceBooting && now()-in.Since >= p.Spec.StartTimeoutMS:
			advice := "; check that it reaches the masters"
			if in.Detail != "" {
				advice = ": " + in.Detail
			}
			c.abandon(ctx, &in, fmt.Errorf("worker %s did not register within %s (startTimeout)%s", in.Name,
				time.Duration(p.Spec.StartTimeoutMS)*time.Millisecond, advice))
		}
	}
	c.listDue(ctx, s)
}

func (c *Controller) move(ctx context.Context, in *fsm.Instance, to fsm.InstanceState, detail string) bool {
	return c.commit(ctx, &fsm.MoveInstance{Name: in.Name, From: in.State, To: to, Detail: detail, At: now()})
}

// fail makes a pool back off, and reports whether it does so now.
func (c *Controller) fail(ctx context.Context, pool uint64, instance string, err error) bool {
	p := c.deps.State().Pool(pool)
	if p == nil || now() < p.RetryAt || ctx.Err() != nil {
		return true
	}
	c.deps.Log.Warn("pool failed", "pool", p.Spec.Name, "worker", instance, "error", err)
	return c.commit(ctx, &fsm.FailPool{PoolID: pool, Instance: instance, Error: err.Error(), At: now()})
}

// abandon stops an instance that has failed to start.
func (c *Controller) abandon(ctx context.Context, in *fsm.Instance, err error) {
	if c.move(ctx, in, fsm.InstanceStopping, "") {
		c.fail(ctx, in.PoolID, in.Name, err)
	}
}

// dismiss ends the session of a worker that the provider has failed to stop. It is then rejected, and exits.
func (c *Controller) dismiss(ctx context.Context, s *fsm.State, in *fsm.Instance) {
	w, ok := s.Worker(in.Name)
	if !ok || w.State == fsm.WorkerDead || !GivenUp(s, in.Name) {
		return
	}
	// In a large pool, its turn for a call of stop may not have come yet.
	if t := c.track(in); w.Health().SuspectedSince == 0 && !t.stoppedAt.IsZero() {
		t.dismissed = true
		c.reportProviderFault(ctx, in.PoolID)
	}
	c.commit(ctx, &fsm.WorkerLost{ID: w.ID, Incarnation: w.Incarnation, At: now(), Reason: stoppedByPool,
		Retained: c.deps.RetainedDrivers})
}

const stoppedByPool = "its pool has stopped it"

// start calls the provider's start. Only the leader that commits InstanceLaunching does so, and only once.
func (c *Controller) start(ctx context.Context, p *fsm.Pool, in *fsm.Instance, t *trackedInstance) {
	text, record, err := c.deps.NewToken(in.Name)
	if err != nil {
		c.abandon(ctx, in, fmt.Errorf("create a join token: %w", err))
		return
	}
	launch := &fsm.MoveInstance{Name: in.Name, From: in.State, To: fsm.InstanceLaunching, Token: record, At: now()}
	if err := c.deps.Propose(ctx, launch, nil); fsm.IsRefusal(err) {
		c.abandon(ctx, in, fmt.Errorf("create a join token: %w", err)) // no effect if the instance has changed
		return
	} else if err != nil {
		return // the next pass sees whether it was committed
	}
	in.State = fsm.InstanceLaunching
	c.deps.Log.Info("starting pool worker", "pool", p.Spec.Name, "worker", in.Name)
	deadline := time.Now().Add(CallTimeout)
	t.visibleAt = deadline.Add(listLagOf(p))
	c.begin(ctx, call{instance: in.Name}, func() func() {
		bounded, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		// A leader that has hung since the commit must not start what its successor has given up.
		id, err := "", c.deps.ConfirmLead(bounded)
		if err == nil {
			id, err = c.deps.Provider.Start(bounded, &p.Spec, in.Name, text)
		}
		return func() {
			if t.id, t.visibleAt = id, time.Now().Add(listLagOf(p)); err != nil {
				c.abandon(ctx, in, err)
			} else {
				c.move(ctx, in, fsm.InstanceQueued, "")
			}
		}
	})
}

func (c *Controller) stop(ctx context.Context, p *fsm.Pool, in *fsm.Instance, t *trackedInstance) {
	c.deps.Log.Info("stopping pool worker", "pool", p.Spec.Name, "worker", in.Name)
	id := t.id
	c.begin(ctx, call{instance: in.Name}, func() func() {
		bounded, cancel := context.WithTimeout(ctx, CallTimeout)
		defer cancel()
		err := c.deps.Provider.Stop(bounded, &p.Spec, in.Name, id)
		return func() {
			t.stoppedAt = time.Now()
			t.stopErr = err
			if err != nil {
				c.reportProviderFault(ctx, p.ID)
			}
		}
	})
}
