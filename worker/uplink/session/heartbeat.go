package session

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// defaultHeartbeatMS is the heartbeat interval if the leader specifies none.
	defaultHeartbeatMS = 2000
	// maxDriverHeartbeatMS is the longest interval while a driver is running here. It keeps the age of a
	// server's reported idleness below the 6 s that the leader assumes.
	maxDriverHeartbeatMS = 3500
)

// heartbeatTicker ticks at the interval that the leader has specified last.
type heartbeatTicker struct {
	*time.Ticker
	currentMS uint32
	wantedMS  atomic.Uint32
	acks      *ackWatch
}

func newHeartbeatTicker(ms uint32) *heartbeatTicker {
	ms = cmp.Or(ms, defaultHeartbeatMS)
	t := &heartbeatTicker{currentMS: min(ms, maxDriverHeartbeatMS), acks: newAckWatch()}
	t.Ticker = time.NewTicker(time.Duration(t.currentMS) * time.Millisecond)
	t.wantedMS.Store(ms)
	return t
}

// interval returns the interval that the leader has specified.
func (t *heartbeatTicker) interval() time.Duration {
	return time.Duration(t.wantedMS.Load()) * time.Millisecond
}

// want sets the interval that the leader has specified; 0 changes nothing.
func (t *heartbeatTicker) want(ms uint32) {
	if ms != 0 {
		t.wantedMS.Store(ms)
	}
}

// ticked must follow each tick, with the latest measurement or nil. A new interval starts only then,
// because the leader counts silence from the last heartbeat.
func (t *heartbeatTicker) ticked(u *clusterpb.WorkerUsage) {
	ms := t.wantedMS.Load()
	if len(u.GetDrivers()) > 0 {
		ms = min(ms, maxDriverHeartbeatMS)
	}
	if ms != t.currentMS {
		t.currentMS = ms
		t.Reset(time.Duration(ms) * time.Millisecond)
	}
}
