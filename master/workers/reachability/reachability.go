package reachability

import (
	"context"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// maxReach bounds the workers of one request, maxReachLimit its timeout, reachAtOnce the
	// concurrent probes.
	maxReach      = 1000
	maxReachLimit = 10 * time.Second
	reachAtOnce   = 512
)

// Server probes workers for a leader that may be cut off from them.
type Server struct {
	clusterpb.UnimplementedReachabilityServer
	State func() *fsm.State
	Probe func(ctx context.Context, w *fsm.Worker) error
}

// Reach implements clusterpb.ReachabilityServer.
func (s *Server) Reach(ctx context.Context, r *clusterpb.ReachRequest) (*clusterpb.ReachReply, error) {
	limit := time.Duration(r.GetTimeoutMs()) * time.Millisecond
	if len(r.GetWorkerIds()) > maxReach || limit > maxReachLimit {
		return nil, status.Errorf(codes.InvalidArgument,
			"too many workers (%d) or timeout too long (%s): the limits are %d and %s",
			len(r.GetWorkerIds()), limit, maxReach, maxReachLimit)
	}
	var (
		mu  sync.Mutex
		wg  sync.WaitGroup
		out clusterpb.ReachReply
	)
	slots := make(chan struct{}, reachAtOnce)
	state := s.State()
	for _, id := range r.GetWorkerIds() {
		w, ok := state.Worker(id)
		if !ok || w.State == fsm.WorkerDead {
			continue
		}
		wg.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			if health.Answered(health.Within(ctx, limit, func(ctx context.Context) error { return s.Probe(ctx, w) })) {
				mu.Lock()
				defer mu.Unlock()
				out.Answering = append(out.Answering, id)
			}
		})
	}
	wg.Wait()
	return &out, nil
}
