package pools

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/resolve"
)

const (
	// A provider's list is requested more often while an instance has recently begun to start or stop.
	minListInterval, maxListInterval = 2 * time.Second, 30 * time.Second
	// maxOmissions is how many lists in a row must omit an instance before it counts as gone.
	maxOmissions = 2
)

// listLagOf returns how long a provider may take to list an instance after its start. EC2's API is eventually
// consistent, and its manual advises allowing five minutes.
func listLagOf(p *fsm.Pool) time.Duration {
	if p != nil && p.Spec.Provider == "ec2" {
		return 5 * time.Minute
	}
	return 20 * time.Second
}

// listDue requests the lists that are due. The interval is a tenth of the time for which an instance has waited.
func (c *Controller) listDue(ctx context.Context, s *fsm.State) {
	intervals := map[uint64]time.Duration{}
	for i := range s.Instances() {
		if in := &s.Instances()[i]; in.State.Starting() || in.State == fsm.InstanceStopping {
			intervals[in.PoolID] = min(cmp.Or(intervals[in.PoolID], maxListInterval), max(age(in)/10, minListInterval))
		}
	}
	for i := range s.Pools() {
		if p := &s.Pools()[i]; time.Since(c.listedAt[p.ID]) >= cmp.Or(intervals[p.ID], maxListInterval) {
			c.list(ctx, p)
		}
	}
}

// list compares a provider's instances with the records. A failure stops no instance.
func (c *Controller) list(ctx context.Context, p *fsm.Pool) {
	c.begin(ctx, call{pool: p.ID}, func() func() {
		bounded, cancel := context.WithTimeout(ctx, CallTimeout)
		defer cancel()
		began := time.Now()
		listed, err := c.deps.Provider.List(bounded, &p.Spec)
		return func() {
			c.listedAt[p.ID] = time.Now()
			if resolve.OutOfResources(err) { // this master's own failure is no fault of the provider
				return
			}
			c.listErrs[p.ID] = err
			if err != nil {
				c.giveUpRetired(ctx, p.ID)
			} else {
				c.compare(ctx, p, listed, began)
			}
			c.reportProviderFault(ctx, p.ID)
		}
	})
}

// giveUpRetired removes the failed starts of a retired pool whose list fails. Its options were probably wrong, and
// the records would block the corrected pool. If such an instance does exist, its token is revoked, so it exits.
func (c *Controller) giveUpRetired(ctx context.Context, pool uint64) {
	s := c.deps.State()
	for _, in := range s.Instances() {
		if in.PoolID == pool && s.Pool(pool).Retired && in.Booted == 0 && in.State == fsm.InstanceStopping &&
			time.Now().After(c.track(&in).visibleAt) {
			c.move(ctx, &in, fsm.InstanceGone, "")
		}
	}
}

// compare acts on a list that was requested at a time. Failure detection watches the workers that have
// registered.
func (c *Controller) compare(ctx context.Context, p *fsm.Pool, listed map[string]Status, began time.Time) {
	s := c.deps.State()
	for name := range listed {
		if s.Instance(name) == nil && belongsTo(s, p, name) {
			c.deps.Log.Warn("pool has an instance without a record", "pool", p.Spec.Name, "worker", name)
			c.commit(ctx, &fsm.AddInstance{Name: name, PoolID: p.ID, Found: true, At: now()})
			if in := c.deps.State().Instance(name); in != nil {
				c.track(in).listed = true
			}
		}
	}
	for _, in := range s.Instances() {
		if in.PoolID != p.ID || in.State == fsm.InstanceRequested || c.busy[call{instance: in.Name}] {
			continue
		}
		t := c.track(&in)
		status, exists := listed[in.Name]
		if t.omissions++; exists {
			t.listed, t.omissions = true, 0
		}
		switch omitted := t.omissions >= maxOmissions; {
		case in.State == fsm.InstanceStopping:
			// Once it has been listed and stopped, its absence is no lag. A worker that is connected proves the
			// list wrong, see dismiss.
			w, registered := s.Worker(in.Name)
			if omitted && (began.After(t.visibleAt) || t.listed && !t.stoppedAt.IsZero() && t.stopErr == nil) &&
				(!registered || w.State == fsm.WorkerDead) {
				c.forget(ctx, s, &in)
			}
		case in.State.Starting():
			c.followStart(ctx, &in, status, omitted && began.After(t.visibleAt))
		}
	}
}

// forget removes the record of an instance, which ends its certificate. That of an instance from before a restore
// must be revoked instead, since GivenUp cannot tell it from one that is yet to be adopted.
func (c *Controller) forget(ctx context.Context, s *fsm.State, in *fsm.Instance) {
	if !StartedHere(s, in.Name) {
		if err := c.deps.Revoke(ctx, in.Name); err != nil {
			c.deps.Log.Warn("certificate of a pool worker not revoked", "worker", in.Name, "error", err)
		}
	}
	c.move(ctx, in, fsm.InstanceGone, stoppedByPool)
}

// followStart records what the provider reports of an instance that has not registered.
func (c *Controller) followStart(ctx context.Context, in *fsm.Instance, status Status, gone bool) {
	switch {
	case gone && in.State == fsm.InstanceLaunching: // the previous leader failed before its start
		c.move(ctx, in, fsm.InstanceStopping, "")
	case status.Phase == Failed:
		c.abandon(ctx, in, fmt.Errorf("worker %s cannot start: %s", in.Name,
			cmp.Or(status.Detail, "the provider gave no reason")))
	case gone, status.Phase == Exited:
		c.abandon(ctx, in, fmt.Errorf("worker %s exited before it registered: %s", in.Name,
			cmp.Or(status.Detail, "see its output at the provider")))
	case status.Phase == Running && (in.State != fsm.InstanceBooting || in.Detail != status.Detail):
		c.move(ctx, in, fsm.InstanceBooting, status.Detail)
	case status.Phase == Queued && (in.State == fsm.InstanceLaunching ||
		in.State == fsm.InstanceQueued && in.Detail != status.Detail):
		c.move(ctx, in, fsm.InstanceQueued, status.Detail)
	}
}
