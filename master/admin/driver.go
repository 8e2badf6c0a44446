package admin

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// SubmitDriver implements clusterpb.AdminServer. It has the same checks as a REST request.
func (a *Server) SubmitDriver(ctx context.Context, r *clusterpb.SubmitDriverRequest) (*clusterpb.SubmitDriverReply,
	error) {
	req := driverspec.FromProto(r)
	if err := req.Check(); err != nil {
		return nil, status.Error(codes.InvalidArgument, driverspec.Explain(err))
	}
	id, err := a.deps.Submission.Submit(ctx, req, r.GetIdempotencyKey())
	switch {
	case errors.Is(err, driverspec.ErrUnavailable):
		return nil, status.Error(codes.Unavailable, err.Error())
	case admission.IsBacklogFull(err):
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	case err != nil:
		return nil, status.Error(codes.InvalidArgument, driverspec.Explain(err))
	}
	return &clusterpb.SubmitDriverReply{DriverId: id}, nil
}

// KillDriver implements clusterpb.AdminServer.
func (a *Server) KillDriver(ctx context.Context, r *clusterpb.KillDriverRequest) (*clusterpb.KillDriverReply, error) {
	s, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	d, err := findDriver(s, r.GetId())
	switch {
	case err != nil:
		return nil, err
	case d.State == fsm.DriverKilled:
		return &clusterpb.KillDriverReply{WasWaiting: true}, nil // repeated, perhaps because the first answer was lost
	case d.State.Ends():
		return nil, status.Errorf(codes.FailedPrecondition, "driver %s has already ended: %s", d.ID, d.State)
	}
	if err := access.CheckEnd(ctx, access.OwnersOfDriver(d)...); err != nil {
		return nil, a.cluster.Status(err)
	}
	replay.Expect(ctx, &clusterpb.KillDriverReply{WasWaiting: d.Waiting()})
	var done fsm.DriverKillResult
	if err := a.deps.Propose(ctx, &fsm.KillDriver{ID: d.ID, At: now(), Retained: a.deps.Settings.RetainedDrivers},
		&done); err != nil {
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("driver killed by operator", "driver", d.ID)
	return &clusterpb.KillDriverReply{WasWaiting: done.WasWaiting}, nil
}

const (
	// watchInterval is how often a watcher receives something at least. It leaves a silent master.
	watchInterval = time.Second
	// watchConfirm is how often this master checks that its state is current, and
	// watchConfirmTimeout bounds that.
	watchConfirm        = 5 * time.Second
	watchConfirmTimeout = 3 * time.Second
)

// WatchDriver implements clusterpb.AdminServer. A master that is cut off from the others must not
// go on with an old state: it ends the stream, and the watcher asks another master.
func (a *Server) WatchDriver(r *clusterpb.WatchDriverRequest, stream clusterpb.Admin_WatchDriverServer) error {
	ctx := stream.Context()
	beat := time.NewTicker(watchInterval)
	defer beat.Stop()
	_, changes := a.deps.Subscribe()
	defer changes.Close()
	woken := notifyChanges(ctx, changes)
	var confirmed time.Time
	var last *clusterpb.DriverView
	for sent := time.Now(); ; {
		if time.Since(confirmed) >= watchConfirm {
			if err := a.confirm(ctx); err != nil {
				return err
			}
			confirmed = time.Now()
		}
		views := a.cluster.ViewsOf(ctx, a.deps.State())
		d, ok := views.FindDriver(r.GetId())
		if !ok {
			return driverNotFound(r.GetId())
		}
		v := views.Driver(d)
		v.WaitsFor = a.waits.reason(views, d)
		if !proto.Equal(v, last) || time.Since(sent) >= watchInterval {
			if err := stream.Send(&clusterpb.WatchDriverReply{Driver: v}); err != nil {
				return err
			}
			last, sent = v, time.Now()
		}
		if d.State.Ends() {
			return nil
		}
		select {
		case <-woken:
		case <-beat.C:
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		}
	}
}

// recentWaits holds what drivers wait for, for all who watch one. To find that out takes time in
// proportion to the queue, and every commit wakes every watcher.
type recentWaits struct {
	mu    sync.Mutex
	at    time.Time
	views *view.Reader
}

// reason returns why a driver is pending, as of now or of the last watchInterval.
func (r *recentWaits) reason(now *view.Reader, d *fsm.Driver) string {
	if !d.Waiting() {
		return ""
	}
	if d.Retry != nil { // the reason has an error that not every watcher may read
		return now.DriverReason(d)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.views == nil || r.views.DriverReason(d) == "" || time.Since(r.at) >= watchInterval {
		r.views, r.at = now, time.Now()
	}
	return r.views.DriverReason(d)
}

func (a *Server) confirm(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, watchConfirmTimeout)
	defer cancel()
	_, err := a.cluster.Read(ctx, false)
	return err
}

// notifyChanges returns a channel that receives after changes, until ctx ends.
func notifyChanges(ctx context.Context, changes *fsm.Subscription) <-chan struct{} {
	woken := make(chan struct{}, 1)
	go func() {
		for {
			if _, _, err := changes.Next(ctx); err != nil {
				return
			}
			mailbox.Signal(woken)
		}
	}()
	return woken
}
