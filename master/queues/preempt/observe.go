package preempt

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
)

// observeAgain is how long observe mode keeps quiet about an executor that it has recorded. Nothing
// changes in that mode, so the planner returns the same claims in every pass.
const observeAgain = time.Hour

// observe records claims as events. It returns those that are enforced in every mode: the claims that
// release the executors of held applications, and those that reclaim loans.
func (c *Controller) observe(ctx context.Context, claims []fsm.Claim) (enforced []fsm.Claim) {
	now := time.Now()
	maps.DeleteFunc(c.observed, func(_ fsm.ExecutorKey, at time.Time) bool { return now.Sub(at) >= observeAgain })
	var fresh []fsm.Claim
	for _, claim := range claims {
		if claim.For.ID() == "" {
			enforced = append(enforced, claim)
			continue
		}
		claim.Victims = slices.DeleteFunc(claim.Victims, func(v fsm.Victim) bool {
			_, recorded := c.observed[fsm.ExecutorKey{AppID: v.AppID, ID: v.ID}]
			return recorded
		})
		if len(claim.Victims) > 0 {
			fresh = append(fresh, claim)
		}
	}
	if len(fresh) == 0 || !c.commit(ctx, &fsm.PreemptExecutors{Claims: fresh, At: now.UnixMilli(), Observe: true}) {
		return enforced
	}
	for _, claim := range fresh {
		for _, v := range claim.Victims {
			c.observed[fsm.ExecutorKey{AppID: v.AppID, ID: v.ID}] = now
			c.deps.Count(Observed, v.Reason)
		}
	}
	return enforced
}
