package fault

import (
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// graySettleTime is how long a gray failure lasts before the probe that it must not stop.
const graySettleTime = 3 * time.Second

// injectGray injects a gray failure into a healthy cluster, at the leader in three of four cases. The fault
// lasts until a job has run or has timed out, so the cluster cannot pass by waiting for its end.
func (s *scenario) injectGray(ctx context.Context, f Fault) (string, error) {
	connecting, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	for i, w := range s.cluster.Workers {
		if _, err := s.cluster.WaitAgent(connecting, w, 0); err != nil {
			return "", err
		}
		if i == 0 && kinds[f.Kind].worker {
			s.recorder.WorkerFault(w.ID)
		}
	}
	before := s.site.AwaitHealthy()
	target, role := before.Master, "leader"
	if f.Pick%4 == 0 && s.faults.drawn[f.Kind] > 1 {
		target, role = s.followers(before.Master)[f.Pick/4%2], "follower"
	}
	began := time.Now()
	undo := kinds[f.Kind].gray(s.site, target)
	delay.For(ctx, max(f.Duration, graySettleTime))
	outcome := "no quorum"
	if !kinds[f.Kind].noQuorum {
		r := s.probes[0].Once(ctx)
		if outcome = fmt.Sprintf("a job took %d ms", r.Took().Milliseconds()); r.Err != nil {
			outcome = "a job FAILED"
		}
	}
	lasted := time.Since(began)
	undo()
	after := s.site.AwaitHealthy()
	return fmt.Sprintf("%s %s (term %d), %d ms: %s; %s leads in term %d", role, target.ID, before.Term,
		lasted.Milliseconds(), outcome, after.Leader, after.Term), nil
}
