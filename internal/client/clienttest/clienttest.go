// Package clienttest has scripted masters for the tests of failover.
package clienttest

import (
	"context"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// Master is a gRPC server whose responses a test defines.
type Master struct {
	clusterpb.UnimplementedAdminServer
	Address  string
	Requests atomic.Int32
	Show     func(ctx context.Context) error
	Watch    func(stream clusterpb.Admin_WatchDriverServer) error
	Log      func(r *clusterpb.ReadLogRequest) (*clusterpb.ReadLogReply, error)

	Cluster string // whose leader it is
}

// Status implements clusterpb.AdminServer.
func (f *Master) Status(context.Context, *clusterpb.ClusterStatusRequest) (*clusterpb.ClusterStatusReply, error) {
	return &clusterpb.ClusterStatusReply{ClusterId: f.Cluster, LeaderId: "m1", AnsweredBy: "m1"}, nil
}

// ReadLog implements clusterpb.AdminServer.
func (f *Master) ReadLog(_ context.Context, r *clusterpb.ReadLogRequest) (*clusterpb.ReadLogReply, error) {
	return f.Log(r)
}

// ShowDriver implements clusterpb.AdminServer.
func (f *Master) ShowDriver(
	ctx context.Context, r *clusterpb.ShowDriverRequest,
) (*clusterpb.ShowDriverReply, error) {
	f.Requests.Add(1)
	if f.Show != nil {
		if err := f.Show(ctx); err != nil {
			return nil, err
		}
	}
	return &clusterpb.ShowDriverReply{Driver: &clusterpb.DriverView{Id: r.GetId(), WorkerId: f.Address}}, nil
}

// WatchDriver implements clusterpb.AdminServer.
func (f *Master) WatchDriver(_ *clusterpb.WatchDriverRequest, stream clusterpb.Admin_WatchDriverServer) error {
	f.Requests.Add(1)
	return f.Watch(stream)
}

// Serve starts a master on a loopback port, until the test ends.
func Serve(t *testing.T, f *Master) *Master {
	t.Helper()
	ln := listen(t)
	f.Address = ln.Addr().String()
	s := grpc.NewServer()
	clusterpb.RegisterAdminServer(s, f)
	go func() { _ = s.Serve(ln) }() // ends with Stop
	t.Cleanup(s.Stop)
	return f
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	return ln
}

// Frozen returns the address of a master that accepts connections and never answers.
func Frozen(t *testing.T) string { return listen(t).Addr().String() }

// Gone returns an address at which no process listens.
func Gone(t *testing.T) string {
	ln := listen(t)
	ln.Close()
	return ln.Addr().String()
}

// Client returns a client of the given masters, which is closed when the test ends.
func Client(t *testing.T, timeout time.Duration, addresses ...string) *client.Client {
	c := client.New(client.Config{Addresses: addresses, Timeout: timeout, Advice: "check --address"})
	t.Cleanup(c.Close)
	return c
}
