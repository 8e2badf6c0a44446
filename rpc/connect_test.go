package rpc

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/test/bufconn"
)

// lateListener delays the server's preface.
type lateListener struct {
	net.Listener
	by time.Duration
}

func (l lateListener) Accept() (net.Conn, error) {
	defer time.Sleep(l.by) // in virtual time
	return l.Listener.Accept()
}

func TestEachStepOfAConnectionHasItsOwnTimeout(t *testing.T) {
	const distant = 900 * time.Millisecond
	for _, c := range []struct {
		dial, preface, took time.Duration
		want                connectivity.State
		options             []grpc.DialOption
	}{
		{dial: distant, preface: distant, took: 2 * distant, want: connectivity.Ready},
		{dial: time.Minute, took: stepTimeout, want: connectivity.TransientFailure},
		{preface: time.Minute, took: stepTimeout, want: connectivity.TransientFailure},
		{dial: 5 * time.Second, preface: 5 * time.Second, took: 10 * time.Second, want: connectivity.Ready,
			options: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: time.Minute})}},
	} {
		synctest.Test(t, func(t *testing.T) {
			ln, server := bufconn.Listen(1<<16), grpc.NewServer()
			go func() { _ = server.Serve(lateListener{ln, c.preface}) }()
			defer server.Stop()
			conn, err := NewConnTo(func(ctx context.Context, _ string) (net.Conn, error) {
				if !delay.For(ctx, c.dial) {
					return nil, ctx.Err()
				}
				return ln.DialContext(ctx)
			}, "m1", c.options...)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			began := time.Now()
			conn.Connect()
			conn.WaitForStateChange(t.Context(), connectivity.Idle)
			conn.WaitForStateChange(t.Context(), connectivity.Connecting)
			took := time.Since(began)
			time.Sleep(3 * stepTimeout) // in virtual time: no deadline may be left
			if got := conn.GetState(); got != c.want || took != c.took {
				t.Errorf("%+v: %s after %s", c, got, took)
			}
		})
	}
}
