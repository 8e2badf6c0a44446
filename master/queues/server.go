package queues

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/queuefile"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/requests"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server serves clusterpb.Queues.
type Server struct {
	clusterpb.UnimplementedQueuesServer
	*requests.Cluster
}

var _ clusterpb.QueuesServer = Server{}

var errQueuesDisabled = status.Error(codes.FailedPrecondition, "queues are disabled: run clusterctl queues enable")

// ListQueues implements clusterpb.QueuesServer.
func (q Server) ListQueues(ctx context.Context, r *clusterpb.ListQueuesRequest) (*clusterpb.ListQueuesReply, error) {
	s, err := q.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return q.ViewsOf(ctx, s).ListQueues(), nil
}

// ShowQueue implements clusterpb.QueuesServer.
func (q Server) ShowQueue(ctx context.Context, r *clusterpb.ShowQueueRequest) (*clusterpb.ShowQueueReply, error) {
	s, err := q.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	reply, ok := q.ViewsOf(ctx, s).ShowQueue(r.GetName())
	if !ok {
		return nil, queueNotFound(s, r.GetName())
	}
	return reply, nil
}

func queueNotFound(s *fsm.State, name string) error {
	advice := "see clusterctl queues list"
	if s.QueueConfig() == nil {
		advice = "queues are disabled"
	}
	return status.Errorf(codes.NotFound, "queue %.100q not found: %s", name, advice)
}

// ExportQueues implements clusterpb.QueuesServer.
func (q Server) ExportQueues(ctx context.Context, _ *clusterpb.ExportQueuesRequest) (*clusterpb.ExportQueuesReply,
	error) {
	s, err := q.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	stored := s.QueueSettings()
	return &clusterpb.ExportQueuesReply{Enabled: stored.Enabled, Revision: stored.Revision,
		File: queuefile.Format(&stored.Config)}, nil
}

// EnableQueues implements clusterpb.QueuesServer.
func (q Server) EnableQueues(ctx context.Context, r *clusterpb.EnableQueuesRequest) (*clusterpb.QueuesChangedReply,
	error) {
	return q.configure(ctx, r.GetDryRun(), func(stored *fsm.QueueConfig) *fsm.QueueConfig { return stored })
}

// DisableQueues implements clusterpb.QueuesServer.
func (q Server) DisableQueues(ctx context.Context, r *clusterpb.DisableQueuesRequest) (*clusterpb.QueuesChangedReply,
	error) {
	return q.configure(ctx, r.GetDryRun(), func(*fsm.QueueConfig) *fsm.QueueConfig { return nil })
}

// ApplyQueues implements clusterpb.QueuesServer.
func (q Server) ApplyQueues(ctx context.Context, r *clusterpb.ApplyQueuesRequest) (*clusterpb.QueuesChangedReply,
	error) {
	config, warnings, err := queuefile.Parse(r.GetFile())
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "invalid queue file: %v", err)
	}
	return q.configure(ctx, r.GetDryRun(), func(*fsm.QueueConfig) *fsm.QueueConfig { return config }, warnings...)
}

// configure enables the configuration that choose returns for the stored one, or disables queues if that
// is nil. If another request changes the configuration meanwhile, it begins again, so that enabling
// cannot undo that change and the reply has the true differences.
func (q Server) configure(ctx context.Context, dryRun bool, choose func(stored *fsm.QueueConfig) *fsm.QueueConfig,
	warnings ...string) (*clusterpb.QueuesChangedReply, error) {
	for {
		s, err := q.Read(ctx, false)
		if err != nil {
			return nil, err
		}
		stored := s.QueueSettings()
		next := choose(&stored.Config)
		command := &fsm.ConfigureQueues{Disable: next == nil, IfRevision: &stored.Revision, At: time.Now().UnixMilli()}
		if next != nil {
			command.Config = *next
		}
		reply := q.ViewsOf(ctx, s).PreviewQueues(next)
		reply.Warnings = slices.Concat(warnings, reply.Warnings)
		if err := s.CheckCommand(command); err != nil && reply.Changed {
			return nil, q.Status(err)
		}
		if reply.DryRun = dryRun; dryRun || !reply.Changed {
			return reply, nil
		}
		reply.Revision = stored.Revision + 1
		replay.Expect(ctx, reply)
		var done fsm.QueuesConfigured
		switch err := q.Propose(ctx, command, &done); {
		case err == nil:
			q.Log.Info("queues configured", "enabled", reply.Enabled, "revision", done.Revision,
				"moved", done.Moved)
			return reply, nil
		case !requests.RefusedWith(err, fsm.RefusalQueuesChanged):
			return nil, q.Status(err)
		}
	}
}

// ReportUsage implements clusterpb.QueuesServer.
func (q Server) ReportUsage(ctx context.Context, r *clusterpb.ReportUsageRequest) (*clusterpb.ReportUsageReply, error) {
	s, err := q.Read(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	reply, err := q.ViewsOf(ctx, s).ReportUsage(r)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	return reply, nil
}
