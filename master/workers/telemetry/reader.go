package telemetry

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	// askEvery is how often a follower asks the leader at most, askTimeout how long a reader waits.
	askEvery   = time.Second
	askTimeout = 500 * time.Millisecond
)

// Deps is what a Reader needs from its master.
type Deps struct {
	Table func() *Table // of the leader; nil while this master does not lead
	// Ask asks the leader for its Table. It fails at once if there is no leader.
	Ask func(ctx context.Context) (*clusterpb.GetUsageReply, error)
	// NotLeader returns the error that names the leader.
	NotLeader func() error
	History   *History
}

// Reader answers, on every master, with what the leader knows. It implements clusterpb.UsageServer.
type Reader struct {
	clusterpb.UnimplementedUsageServer
	deps   Deps
	asking chan struct{} // full while the leader is being asked

	mu       sync.Mutex
	asked    time.Time // of the last attempt
	received time.Time // of last
	last     *utilization.Snapshot
}

var _ clusterpb.UsageServer = (*Reader)(nil)

// NewReader returns a Reader.
func NewReader(d Deps) *Reader { return &Reader{deps: d, asking: make(chan struct{}, 1)} }

// Snapshot returns what the workers measured last. It waits for half a second at most. If the
// leader does not answer, it returns the last answer for a while, then an empty Snapshot; never nil.
func (r *Reader) Snapshot(ctx context.Context) *utilization.Snapshot {
	if t := r.deps.Table(); t != nil {
		return t.Snapshot()
	}
	if s, fresh := r.cached(); fresh {
		return s
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	select {
	case r.asking <- struct{}{}:
		defer func() { <-r.asking }()
	case <-ctx.Done():
		s, _ := r.cached()
		return s
	}
	if s, fresh := r.cached(); fresh { // another reader has asked meanwhile
		return s
	}
	reply, err := r.deps.Ask(ctx)
	r.mu.Lock()
	r.asked = time.Now()
	if err == nil {
		r.last, r.received = snapshotFromProto(reply), r.asked
	}
	r.mu.Unlock()
	s, _ := r.cached()
	return s
}

// cached returns the last answer of the leader while it counts, and whether the leader was asked
// just now.
func (r *Reader) cached() (s *utilization.Snapshot, fresh bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	fresh = !r.asked.IsZero() && time.Since(r.asked) < askEvery
	if r.last == nil || time.Since(r.received) > maxAge {
		return &utilization.Snapshot{Workers: map[string]*utilization.Worker{}}, fresh
	}
	return r.last, fresh
}

// GetUsage implements clusterpb.UsageServer.
func (r *Reader) GetUsage(ctx context.Context, req *clusterpb.GetUsageRequest) (*clusterpb.GetUsageReply, error) {
	if req.GetHere() && r.deps.Table() == nil {
		return nil, fmt.Errorf("usage: %w", r.deps.NotLeader())
	}
	out := &clusterpb.GetUsageReply{}
	for id, w := range r.Snapshot(ctx).Workers {
		out.Workers = append(out.Workers, workerToProto(id, w))
	}
	return out, nil
}

// GetHistory implements clusterpb.UsageServer.
func (r *Reader) GetHistory(_ context.Context, req *clusterpb.GetHistoryRequest) (*clusterpb.GetHistoryReply, error) {
	out := &clusterpb.GetHistoryReply{}
	for _, s := range r.deps.History.Samples().Since(time.UnixMilli(req.GetSinceMs())) {
		out.Samples = append(out.Samples, sampleToProto(s))
	}
	return out, nil
}

func snapshotFromProto(m *clusterpb.GetUsageReply) *utilization.Snapshot {
	s := &utilization.Snapshot{Workers: make(map[string]*utilization.Worker, len(m.GetWorkers()))}
	for _, w := range m.GetWorkers() {
		s.Workers[w.GetWorkerId()] = workerFromProto(w)
	}
	return s
}
