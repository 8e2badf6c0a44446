package wait

import (
	"testing"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/internal/client/clienttest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A wait for a driver goes on at another master if one is silent, disconnects or has lost the
// leader, and reports the end once.
func TestAWaitLeavesSilentMasters(t *testing.T) {
	t.Parallel()
	running := &clusterpb.WatchDriverReply{Driver: &clusterpb.DriverView{Id: "d", State: "RUNNING", WorkerId: "w"}}
	over := &clusterpb.WatchDriverReply{Driver: &clusterpb.DriverView{Id: "d", State: "FAILED", EndedMs: 5}}
	silent := clienttest.Serve(t, &clienttest.Master{Watch: func(s clusterpb.Admin_WatchDriverServer) error {
		_ = s.Send(running)
		<-s.Context().Done()
		return nil
	}})
	breaks := clienttest.Serve(t, &clienttest.Master{Watch: func(s clusterpb.Admin_WatchDriverServer) error {
		_ = s.Send(running)
		return status.Error(codes.Unavailable, "no leader")
	}})
	good := clienttest.Serve(t, &clienttest.Master{Watch: func(s clusterpb.Admin_WatchDriverServer) error {
		_ = s.Send(running)
		return s.Send(over)
	}})
	var said []string
	cl := clienttest.Client(t, time.Minute, clienttest.Frozen(t), silent.Address, breaks.Address, good.Address)
	d, err := Driver(t.Context(), cl, "d", false,
		Options{Progress: func(f string, _ ...any) { said = append(said, f) }})
	if err != nil || d.State != "FAILED" || len(said) != 1 || silent.Requests.Load() != 1 {
		t.Errorf("%+v, %v, said %d times", d, err, len(said))
	}
	if err := DriverResult(d); exit.Code(err) != exit.DriverFailed {
		t.Errorf("%v", err)
	}
}
