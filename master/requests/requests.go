// Package requests has the steps that the gRPC services of a master share: reading the state for a caller, and
// turning the result of a command into a gRPC status.
package requests

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Cluster is the cluster as the handler of a request sees it. Its own methods return errors as gRPC statuses.
type Cluster struct {
	fsm.Replica
	Log      *slog.Logger
	Settings *config.Master
	// Scheduling is the settings that the master schedules with.
	Scheduling scheduler.Settings
	// NewestState returns the newest state that this master has without asking another one.
	NewestState func(ctx context.Context) (*fsm.State, error)
	// RaftStatus returns the status of an error of Raft.
	RaftStatus func(error) error
	// NoProgress returns why the leader fails its progress check, or "".
	NoProgress func() string
	// Bound limits the time of a request that has no deadline, such as that of a form.
	Bound func(context.Context) (context.Context, context.CancelFunc)
}

// Read returns all that was committed before the request or, if the state may be stale, what this master has.
func (c *Cluster) Read(ctx context.Context, stale bool) (*fsm.State, error) {
	if !stale {
		if err := c.ReadBarrier(ctx); err != nil {
			return nil, c.Status(err)
		}
		return c.State(), nil
	}
	s, err := c.NewestState(ctx)
	if err != nil {
		return nil, c.Status(err)
	}
	return s, nil
}

// ViewsOf returns a reader of what the caller may see of a state.
func (c *Cluster) ViewsOf(ctx context.Context, s *fsm.State) *view.Reader {
	return view.NewReader(s, c.Scheduling, time.Now()).For(ctx).WithLeaderFault(c.NoProgress).WithMaster(c.Settings)
}

// Views is ViewsOf for the result of Read.
func (c *Cluster) Views(ctx context.Context, stale bool) (*view.Reader, error) {
	s, err := c.Read(ctx, stale)
	if err != nil {
		return nil, err
	}
	return c.ViewsOf(ctx, s), nil
}

// Status returns the gRPC status of an error. A refusal is final; after any other status, a client tries another
// master.
func (c *Cluster) Status(err error) error {
	if _, ok := status.FromError(err); ok {
		return err
	}
	if errors.Is(err, access.ErrNotYours) || errors.Is(err, access.ErrPrivate) {
		return status.Error(codes.PermissionDenied, err.Error())
	}
	switch fsm.RefusalCode(err) {
	case fsm.CodeOK:
	case fsm.CodeUnknownApp, fsm.CodeUnknownDriver, fsm.CodeUnknownExecutor, fsm.CodeUnknownWorker:
		return status.Error(codes.NotFound, RefusalText(err))
	case fsm.CodeInvalid:
		return status.Error(codes.InvalidArgument, RefusalText(err))
	default:
		return status.Error(codes.FailedPrecondition, RefusalText(err))
	}
	if errors.Is(err, context.Canceled) {
		return status.Error(codes.Canceled, err.Error())
	}
	return c.RaftStatus(err)
}

// RefusalText returns the reason of a refusal without the command's name, or the text of another error.
func RefusalText(err error) string {
	if refusal, ok := errors.AsType[*fsm.Refusal](err); ok {
		return refusal.Message
	}
	return err.Error()
}

// RefusedWith reports whether an error is a refusal with a reason code.
func RefusedWith(err error, reason string) bool {
	refusal, ok := errors.AsType[*fsm.Refusal](err)
	return ok && refusal.Message == reason
}

// CallerName returns the user of a request; "" on a cluster without authentication.
func CallerName(ctx context.Context) string {
	if c := access.CallerOf(ctx); c != nil && c.Authenticated() {
		return c.User
	}
	return ""
}
