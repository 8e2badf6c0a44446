package workers

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// upgradeHint tells operators what to do with a worker that is too old.
const upgradeHint = "stop the worker, install the masters' version, and start it again; see " +
	"docs/operations/upgrade-from-earlier.md"

// rejectionPause delays each rejection after the first, because the worker logs it and tries again within a second.
// It is shorter than refusedFor, and than the 5 seconds for which a worker waits for the response.
const rejectionPause = 4 * time.Second

// checkVersion rejects a worker that is older than the previous release. After the code FailedPrecondition, such a
// worker keeps its processes running.
func (m *Manager) checkVersion(ctx context.Context, h *clusterpb.Hello) error {
	if rpc.ProtocolOf(h) >= rpc.OldestProtocol {
		return nil
	}
	if m.refused.add(h.GetId(), "their version is older than 0.10.0: "+upgradeHint) {
		m.deps.Log.Warn("worker refused, it is older than 0.10.0", "worker", h.GetId(), "version", h.GetVersion(),
			"hint", upgradeHint)
	} else {
		delay.For(ctx, rejectionPause)
	}
	return status.Errorf(codes.FailedPrecondition, "worker %s is older than 0.10.0: %s", h.GetId(), upgradeHint)
}

// Protocol returns the protocol of a Firesteel worker that has a session with this leader; see
// rpc.Protocol. connected is false for any other worker, including a stock Spark Worker.
func (m *Manager) Protocol(workerID string) (protocol int, connected bool) {
	conn, _ := m.deps.Dispatcher.Conn(workerID)
	session, ok := conn.(*goWorkerConn)
	if !ok {
		return 0, false
	}
	return session.protocol, true
}

// LacksReadOnlyMounts reports whether a worker has told this leader that it cannot protect a notebook directory.
func (m *Manager) LacksReadOnlyMounts(workerID string) bool {
	conn, _ := m.deps.Dispatcher.Conn(workerID)
	session, ok := conn.(*goWorkerConn)
	return ok && session.lacksReadOnlyMounts
}
