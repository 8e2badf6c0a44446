package cluster

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// slowMaster takes five seconds for each registration.
type slowMaster struct {
	clusterpb.UnimplementedApplicationsServer
}

func (slowMaster) Drive(stream clusterpb.Applications_DriveServer) error {
	delay.For(stream.Context(), 5*time.Second)
	err := stream.Send(&clusterpb.DriverNotice{Message: &clusterpb.DriverNotice_Registered{
		Registered: &clusterpb.RegisteredApplication{AppId: "app-1"}}})
	<-stream.Context().Done()
	return err
}

func TestRegistrationOutlastsSlowCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener, server := bufconn.Listen(1<<16), grpc.NewServer()
		clusterpb.RegisterApplicationsServer(server, slowMaster{})
		go server.Serve(listener)
		defer server.Stop()
		dial := func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }
		m := NewMasters(MastersConfig{Addresses: []string{"127.0.0.1:1"},
			Open: func(address string) (*grpc.ClientConn, error) { return rpc.NewConnTo(dial, address) }})
		defer m.Close()
		s, err := m.Register(t.Context(), Application{Name: "slow"})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close(false, "")
		if s.ID() != "app-1" {
			t.Errorf("got the ID %q", s.ID())
		}
	})
}
