package worker

import (
	"log/slog"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// logEvent reports each log line that contains text as an event.
type logEvent struct {
	events seen
	text   string
}

func (l logEvent) Write(line []byte) (int, error) {
	if strings.Contains(string(line), l.text) {
		l.events <- l.text
	}
	return len(line), nil
}

func TestWorkerThatAwaitsItsTurnIsDrainedAndSaysGoodbye(t *testing.T) {
	t.Parallel()
	s := make(seen, 100)
	lead := startLeader(t, func(x *served) error {
		x.send(1, &clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Welcome{
			Welcome: &clusterpb.Welcome{LeaderId: "m1", HeartbeatMs: math.MaxUint32, ClusterId: "c"}}})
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
	// With this heartbeat interval and lease, the worker's turn is months away.
	w := newWorker(t, "exit 0", startCluster(t, lead.addr), func(w *Worker) {
		w.session.Lease = lease.New(100_000*time.Hour, nil)
		w.session.Log = slog.New(slog.NewTextHandler(logEvent{s, "delaying the reconnection"}, nil))
	})
	s.want(t, "delaying the reconnection")
	if err := w.Close(); err != nil {
		t.Error(err)
	}
	s.want(t, "drain me")
	s.want(t, "goodbye")
}
