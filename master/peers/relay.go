package peers

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/wire"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server implements clusterpb.PeersServer: a leader that cannot reach a process of Spark speaks to
// it through a master that the process is connected to.
type Server struct {
	clusterpb.UnimplementedPeersServer
	Registry *Registry
	// Gone is called when the connection of a process to another master has ended.
	Gone func(wire.Address)
}

var _ clusterpb.PeersServer = (*Server)(nil)

// Relay implements clusterpb.PeersServer.
func (s *Server) Relay(_ context.Context, r *clusterpb.RelayRequest) (*clusterpb.RelayReply, error) {
	addr := convert.FromProtoAddress(r.GetPeer())
	p, ok := s.Registry.FindForRelay(addr)
	if !ok {
		return nil, status.Errorf(codes.NotFound, "%s has no connection to this master", addr)
	}
	for _, payload := range r.GetPayloads() {
		if err := p.SendPayload(r.GetEndpoint(), payload); err != nil {
			return nil, status.Errorf(codes.NotFound, "send to %s: %s", addr, err)
		}
	}
	return &clusterpb.RelayReply{}, nil
}

// PeerGone implements clusterpb.PeersServer.
func (s *Server) PeerGone(_ context.Context, r *clusterpb.PeerGoneRequest) (*clusterpb.PeerGoneReply, error) {
	s.Gone(convert.FromProtoAddress(r.GetPeer()))
	return &clusterpb.PeerGoneReply{}, nil
}

// Relays calls the Servers of other masters, which are named by their ids.
type Relays struct{ Pool *rpc.Pool }

// Send sends messages to an endpoint of the process at addr through a master.
func (r Relays) Send(ctx context.Context, master string, addr wire.Address, endpoint string, payloads [][]byte) error {
	c, err := r.Pool.Conn(master)
	if err != nil {
		return err
	}
	if _, err := clusterpb.NewPeersClient(c).Relay(ctx, &clusterpb.RelayRequest{
		Peer: convert.ToProtoAddress(addr), Endpoint: endpoint, Payloads: payloads,
	}); err != nil {
		return fmt.Errorf("relay through %s: %w", master, err)
	}
	return nil
}

// ReportGone tells the leader that the connection of the process at addr has ended here.
func (r Relays) ReportGone(ctx context.Context, leader string, addr wire.Address) error {
	c, err := r.Pool.Conn(leader)
	if err != nil {
		return err
	}
	if _, err := clusterpb.NewPeersClient(c).PeerGone(ctx, &clusterpb.PeerGoneRequest{
		Peer: convert.ToProtoAddress(addr),
	}); err != nil {
		return fmt.Errorf("tell %s of a lost connection: %w", leader, err)
	}
	return nil
}
