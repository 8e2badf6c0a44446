package tasks

import (
	"context"
	"crypto/hmac"
	"errors"
	"io"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

type (
	driverStream = grpc.BidiStreamingServer[clusterpb.DriverMessage, clusterpb.DriverNotice]
	tunnelStream = grpc.BidiStreamingServer[clusterpb.TunnelData, clusterpb.TunnelData]
)

// Server implements clusterpb.ApplicationsServer on every master.
type Server struct {
	clusterpb.UnimplementedApplicationsServer
	MasterID string
	Secrets  access.Secrets
	State    func() *fsm.State
	Leader   func() *Leader // nil while this master does not lead
	// OtherLeader returns a client of the master that leads, or an error if none does.
	OtherLeader func() (clusterpb.ApplicationsClient, error)
}

var _ clusterpb.ApplicationsServer = (*Server)(nil)

// Drive implements clusterpb.ApplicationsServer.
func (s *Server) Drive(stream driverStream) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	r := first.GetRegister()
	ctx, err := s.admit(stream.Context(), r)
	if err != nil {
		return err
	}
	if r == nil {
		return status.Error(codes.InvalidArgument, "invalid first message: expected RegisterApplication")
	}
	if l := s.Leader(); l != nil {
		return l.drive(ctx, r, stream)
	}
	leader, err := s.OtherLeader()
	if err != nil {
		return err
	}
	return passOn(ctx, stream, first, leader.Drive)
}

// Tunnel implements clusterpb.ApplicationsServer.
func (s *Server) Tunnel(stream tunnelStream) error {
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	state := s.State()
	a, ok := state.App(first.GetAppId())
	if !ok || a.Workload() != fsm.WorkloadTasks || len(first.GetSecret()) == 0 ||
		!hmac.Equal(first.GetSecret(), s.Secrets.OfExecutors(state, a)) {
		return status.Error(codes.Unauthenticated,
			"authentication failed: the secret does not belong to a running application")
	}
	if l := s.Leader(); l != nil {
		if id := first.GetTunnelId(); id != "" {
			return l.acceptTunnel(a, id, stream)
		}
		return l.openTunnel(a, stream)
	}
	leader, err := s.OtherLeader()
	if err != nil {
		return err
	}
	return passOn(stream.Context(), stream, first, leader.Tunnel)
}

// passOn joins the stream of a call with one to another master. first was read from it already.
func passOn[In, Out any](
	ctx context.Context, caller grpc.BidiStreamingServer[In, Out], first *In,
	open func(context.Context, ...grpc.CallOption) (grpc.BidiStreamingClient[In, Out], error),
) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	leader, err := open(ctx)
	if err != nil {
		return err
	}
	if err := leader.Send(first); err != nil {
		_, err = leader.Recv() // has the reason
		return err
	}
	go func() {
		for {
			m, err := caller.Recv()
			if errors.Is(err, io.EOF) {
				_ = leader.CloseSend() // never fails
				return
			}
			if err != nil {
				cancel()
				return
			}
			if leader.Send(m) != nil {
				return // Recv has the reason
			}
		}
	}()
	for {
		m, err := leader.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := caller.Send(m); err != nil {
			return err
		}
	}
}
