package pools

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

const (
	// stopTimeout is how long an instance may take to stop before it is stuck.
	stopTimeout = 5 * time.Minute
	// faultUpdateInterval limits the updates of a lasting fault, whose text may differ in every call.
	faultUpdateInterval = 5 * time.Minute
)

// isStuck reports whether an instance has been stopping for stopTimeout.
func isStuck(in *fsm.Instance) bool {
	return in.State == fsm.InstanceStopping && age(in) >= stopTimeout
}

// reportProviderFault records what a pool's provider presently fails to list or stop, or that it has recovered.
func (c *Controller) reportProviderFault(ctx context.Context, pool uint64) {
	s := c.deps.State()
	p := s.Pool(pool)
	if p == nil || ctx.Err() != nil {
		return
	}
	recorded := p.ProviderFault
	instance, err := c.providerFault(s, pool)
	if err == nil {
		if recorded.IsActive() {
			c.commit(ctx, &fsm.SetProviderFault{PoolID: pool, At: now()})
		}
		return
	}
	if recorded.IsActive() {
		isRecent := now()-recorded.At < faultUpdateInterval.Milliseconds()
		if isRecent || recorded.Error == err.Error() {
			return
		}
	}
	c.deps.Log.Warn("pool provider failed", "pool", p.Spec.Name, "worker", instance, "error", err)
	c.commit(ctx, &fsm.SetProviderFault{PoolID: pool, Instance: instance, Error: err.Error(), At: now()})
}

// providerFault returns the error of a pool's last list, or else that of the first instance that does not stop.
func (c *Controller) providerFault(s *fsm.State, pool uint64) (instance string, err error) {
	if err := c.listErrs[pool]; err != nil {
		return "", err
	}
	for _, in := range s.Instances() {
		if in.PoolID != pool || in.State != fsm.InstanceStopping {
			continue
		}
		t := c.track(&in)
		isListed := t.listed && t.omissions < maxOmissions
		switch {
		case t.stopErr != nil:
			return in.Name, t.stopErr
		case isListed && isStuck(&in):
			return in.Name, fmt.Errorf("the provider still lists worker %s, which it was to stop more than %s ago; "+
				"end it at the provider", in.Name, stopTimeout)
		case t.dismissed:
			return in.Name, fmt.Errorf("worker %s was still running %s after it was to stop, and was told to exit; "+
				"check that the provider lists and stops it", in.Name, stopGrace)
		}
	}
	return "", nil
}

// exhaustedPrefix begins the error of an exhausted pool. The next leader recognizes the backoff by it.
const exhaustedPrefix = "stuck workers keep the pool at its maximum"

// watchExhaustion makes a pool fail for exactly as long as stuck instances leave it unable to start a worker.
// Otherwise pending work would expect a worker of that pool forever, and preempt nothing. It runs before a plan, so
// the backoff has ended when a start is possible again.
func (c *Controller) watchExhaustion(ctx context.Context, s *fsm.State) {
	for i := range s.Pools() {
		p := &s.Pools()[i]
		wasExhausted := p.Failures > 0 && strings.HasPrefix(p.Error, exhaustedPrefix)
		if p.Failures > 0 && !wasExhausted {
			continue // only a trial ends the backoff after a failed start
		}
		if stuck := exhaustedBy(s, p); stuck != "" {
			c.fail(ctx, p.ID, stuck, fmt.Errorf("%s: end worker %s at the provider, or raise max", exhaustedPrefix,
				stuck))
		} else if wasExhausted {
			c.commit(ctx, &fsm.ConfirmPool{PoolID: p.ID})
		}
	}
}

// exhaustedBy returns a stuck instance without which a pool that is starting no worker could start one; "" if there
// is none. The instance may belong to an earlier configuration of the pool.
func exhaustedBy(s *fsm.State, p *fsm.Pool) (stuck string) {
	if p.Retired || p.Running >= p.Spec.Max || s.PoolSize(p.Spec.Name) < p.Spec.Max {
		return ""
	}
	for _, in := range s.Instances() {
		if in.PoolID == p.ID && in.State.Starting() {
			return ""
		}
		if stuck == "" && isStuck(&in) && s.Pool(in.PoolID).Spec.Name == p.Spec.Name {
			stuck = in.Name
		}
	}
	return stuck
}
