package worker

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/diskguard"
)

func TestExecutorBeyondItsDiskLimitIsKilled(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	leader := startLeader(t, func(x *served) error {
		x.welcome(1)
		s <- "connected"
		for {
			m, err := x.next()
			if err != nil {
				return err
			}
			if r := m.GetExecutor(); r != nil && r.GetState() != clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING {
				phrase, _, _ := strings.Cut(r.GetMessage(), ":")
				s <- r.GetState().String() + " " + phrase
			}
		}
	})
	w := newWorker(t, `exec 3>deleted; rm deleted; head -c 3M /dev/urandom >&3; sleep 600`,
		startCluster(t, leader.addr))
	w.wg.Go(func() { w.disks.Run(w.ctx) })
	s.want(t, "connected")
	spec := executorSpec(t)
	spec.Command.Environment = map[string]string{diskguard.LimitVariable: "much"}
	w.executors.Start(spec)
	s.want(t, "EXECUTOR_STATE_FAILED Error running executor")

	spec.ExecID, spec.Command.Environment = 1, map[string]string{diskguard.LimitVariable: "2m"}
	w.executors.Start(spec)
	s.want(t, "EXECUTOR_STATE_KILLED disk limit exceeded")
}
