// Package grpctest has options for the gRPC clients of tests.
package grpctest

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// Patient is an option of rpc.NewConnTo for tests that make each call once. Other clients abandon a
// connection attempt after a second and try again; on a busy machine a handshake can take longer.
func Patient() grpc.DialOption {
	retry := backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, MaxDelay: 500 * time.Millisecond}
	return grpc.WithConnectParams(grpc.ConnectParams{Backoff: retry, MinConnectTimeout: time.Minute})
}
