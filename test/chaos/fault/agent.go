package fault

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// agentTimeout is how long a worker may be without a connected agent.
const agentTimeout = time.Minute

// replaceAgent kills or reloads the agent of a worker, and waits for the next one. It is not recorded
// as a fault of the worker, so it is no excuse for the end of an executor or a driver.
func (s *scenario) replaceAgent(ctx context.Context, f Fault) (string, error) {
	w := s.cluster.Workers[f.Pick%len(s.cluster.Workers)]
	limit, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	before, err := s.cluster.WaitAgent(limit, w, 0)
	if err != nil {
		return "", err
	}
	did, began := "SIGKILL of the agent of "+w.ID, time.Now()
	if f.Kind == ReloadWorker {
		did, err = "reload of "+w.ID, w.Reload()
	} else {
		err = w.KillAgent(limit)
	}
	if err != nil {
		return did, err
	}
	var failover error
	if f.Kind == KillAgentAndLeader {
		var text string
		text, failover = s.disturbLeader(ctx, f, actionFor(KillLeader))
		did += ", and " + text
	}
	after, err := s.cluster.WaitAgent(limit, w, before.Generation)
	if err := errors.Join(failover, err); err != nil {
		return did, err
	}
	if after.Registered != before.Registered {
		s.problem("%s: the worker was lost and registered again", did)
	}
	return fmt.Sprintf("%s: agent %d is connected after %d ms", did, after.Generation,
		time.Since(began).Milliseconds()), nil
}
