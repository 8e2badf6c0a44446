package worker

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/internal/workertest"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestWorkerThatAwaitsItsTurnIsDrainedAndSaysGoodbye(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	lead := startLeader(t, func(x *served) error {
		x.send(1, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Welcome{
			Welcome: &clusterpb.Welcome{LeaderId: "m1", HeartbeatMs: 8000, ClusterId: "c"}}})
		if !x.hello.GetDecommissionRequested() {
			return status.Error(codes.Unavailable, "the leader of a large cluster has stopped")
		}
		s <- "drain me"
		x.decommission()
		for {
			if m, err := x.next(); err != nil {
				return err
			} else if m.GetGoodbye() != nil {
				s <- "goodbye"
				return status.Error(codes.Aborted, "bye")
			}
		}
	})
	w := newWorker(t, "exit 0", startCluster(t, lead.addr))
	for began := time.Now(); !w.awaitingTurn.Load(); time.Sleep(time.Millisecond) {
		if time.Since(began) > workertest.Patience {
			t.Fatal("the worker does not wait for its turn")
		}
	}
	if err := w.Close(); err != nil {
		t.Error(err)
	}
	s.want(t, "drain me")
	s.want(t, "goodbye")
}
