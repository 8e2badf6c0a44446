package overview

import (
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// planTimeout keeps the status prompt while no master can plan the upgrade.
const planTimeout = 3 * time.Second

const dryRun = "clusterctl masters finish-upgrade --dry-run"

// CheckUpgrade sets Upgrade if an upgrade has begun and is not finished.
func (s *Status) CheckUpgrade(ctx context.Context, cl *client.Client) {
	if state, advice := s.UpgradeAdvice(ctx, cl); state != "" {
		s.Upgrade = state + ": " + advice
	}
}

// UpgradeAdvice describes an unfinished upgrade, and the next step. Both are empty if there is none. It advises
// finishing only if the masters confirm that this would succeed.
func (s *Status) UpgradeAdvice(ctx context.Context, cl *client.Client) (state, advice string) {
	newest := s.Format
	for _, m := range s.Masters {
		if m.Member {
			newest = max(newest, m.Format)
		}
	}
	if newest == s.Format || s.Leader == "" {
		return "", ""
	}
	ctx, cancel := context.WithTimeout(ctx, planTimeout)
	defer cancel()
	plan, err := cl.Quorum().PlanUpgrade(ctx, &clusterpb.PlanUpgradeRequest{RefusalsOnly: true})
	state = fmt.Sprintf("the upgrade from state format %d to %d", s.Format, newest)
	switch {
	case err != nil: // as for a user who is not an operator
		return state + " is not finished", "an operator can see what it needs with " + dryRun
	case len(plan.GetItems()) > 0 || plan.GetNewestFormat() < newest:
		return state + " cannot be finished yet", "see what it needs with " + dryRun
	}
	return state + " can be finished", "review its changes with " + dryRun + ", and then run it without that flag"
}
