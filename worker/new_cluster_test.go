package worker

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/worker/uplink/session"
	"github.com/firesteel/firesteel/worker/workertest"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestWhenAWorkerJoinsANewCluster(t *testing.T) {
	t.Parallel()
	rejected := status.Error(codes.FailedPrecondition, "term 2 has ended: the worker has seen term 3")
	for _, c := range []struct {
		what  string
		busy  bool
		next  newCluster
		err   error
		joins bool
	}{
		{"idle", false, newCluster{id: "new"}, rejected, true},
		{"a deposed leader", false, newCluster{id: "old"}, rejected, false},
		{"a follower", false, newCluster{id: "new"}, &rpc.NotLeaderError{}, false},
		{"an untrusted master", false, newCluster{id: "new"}, status.Error(codes.Unavailable, "TLS"), false},
		{"busy", true, newCluster{id: "new"}, rejected, false},
		{"busy, no restore in time", true, newCluster{"new", time.Now().Add(-2 * time.Hour)}, rejected, true},
	} {
		w := &Worker{log: workertest.Silent(), id: "w1", outbox: session.NewOutbox()}
		w.cfg.Spark.Masters.RestoreTimeout = time.Hour
		w.leader.setCluster("old")
		w.terms.Accept(3)
		running := newWorker(t, "exec sleep 1000", startCluster(t))
		if w.executors, w.drivers = running.executors, running.drivers; c.busy {
			w.executors.Start(executorSpec(t))
		}
		w.considerNewCluster(&c.next, c.err)
		if forgot := w.leader.cluster() == ""; forgot != c.joins || w.terms.Accept(2) != c.joins {
			t.Errorf("%s: cluster %q and term %d, want to join: %v", c.what, w.leader.cluster(),
				w.terms.Highest(), c.joins)
		}
	}
}
