package master

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/test/testutil/grpctest"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
)

// TestMain looks for goroutines that are left: for longer than goleak does by itself, since a probe
// of gossip outlives its member by up to four probe intervals.
func TestMain(m *testing.M) {
	code := m.Run()
	err := goleak.Find()
	for range 10 {
		if err == nil {
			break
		}
		err = goleak.Find()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// patience bounds waits that end by an event long before.
const patience = 20 * time.Second

type none struct{}

// propose has a command committed, wherever the leader is, and returns its result.
func propose[R any](ctx context.Context, m *Master, c fsm.Command) (result R, err error) {
	err = m.quorum.Propose(ctx, c, &result)
	return result, err
}

// patientConn is rpc.NewConnTo for tests that make each call once.
func patientConn(dial rpc.Dial, addr string, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	return rpc.NewConnTo(dial, addr, append([]grpc.DialOption{grpctest.Patient()}, options...)...)
}
