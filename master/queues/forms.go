package queues

import (
	"context"

	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Forms returns what the forms of an application's page call.
func (q Server) Forms() web.QueueOperator { return queueForms{q} }

// queueForms limits the time of the calls of the Queues service, since a form has no deadline.
type queueForms struct{ queues Server }

func (f queueForms) HoldApp(ctx context.Context, r *clusterpb.HoldAppRequest) (*clusterpb.AppQueueReply, error) {
	ctx, cancel := f.queues.Bound(ctx)
	defer cancel()
	return replay.Do(ctx, f.queues.HoldApp, r)
}

func (f queueForms) ResumeApp(ctx context.Context, r *clusterpb.ResumeAppRequest) (*clusterpb.AppQueueReply, error) {
	ctx, cancel := f.queues.Bound(ctx)
	defer cancel()
	return replay.Do(ctx, f.queues.ResumeApp, r)
}

func (f queueForms) MoveApp(ctx context.Context, r *clusterpb.MoveAppRequest) (*clusterpb.AppQueueReply, error) {
	ctx, cancel := f.queues.Bound(ctx)
	defer cancel()
	return replay.Do(ctx, f.queues.MoveApp, r)
}
