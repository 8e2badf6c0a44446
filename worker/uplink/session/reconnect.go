package session

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

// smallClusterHeartbeat is the heartbeat interval that the leader specifies for up to 500 workers. It
// adds a millisecond for each further worker.
const smallClusterHeartbeat = 500 * time.Millisecond

// reconnectWindow returns the time over which the workers of a cluster with this heartbeat interval spread
// their next sessions: none in a small cluster, and otherwise so long that about 350 arrive in a second. It
// leaves most of the driver lease for the connection, and is shorter than reconnectTime of master/workers/health
// allows.
func reconnectWindow(heartbeatMS uint32, leaseLeft time.Duration) time.Duration {
	return max(0, min(3*(time.Duration(heartbeatMS)*time.Millisecond-smallClusterHeartbeat), leaseLeft/4))
}

// AwaitReconnect waits for this worker's turn after a session has ended. Thousands of workers that
// connected at once would keep a new leader from sending its heartbeats. A worker with something to
// report does not wait.
func (s *Session) AwaitReconnect(ctx context.Context) {
	if s.reconnectWindow == 0 {
		return
	}
	wait := rand.N(s.reconnectWindow)
	s.Log.Info("delaying the reconnection to a large cluster", "delay", wait.Round(time.Millisecond))
	turn, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for s.Outbox.empty() && !delay.Closed(turn.Done()) {
		select {
		case <-s.Outbox.wake:
		case <-turn.Done():
		}
	}
}
