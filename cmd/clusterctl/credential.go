package main

import (
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/userlogin"
	"github.com/firesteel/firesteel/rpc"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc"
)

// dialing returns how the masters are reached: with a machine's certificate if one is given, else with a
// token, if there is one for them.
func dialing(c *cli.Context, masters []string) (open func(addr string) (*grpc.ClientConn, error), known []string,
	err error) {
	if dial, err := dialer(c); dial != nil || err != nil {
		return func(addr string) (*grpc.ClientConn, error) { return rpc.NewConnTo(dial, addr) }, masters, err
	}
	if !usage.GivenIn(c, "address").IsSet("address") {
		masters = nil
	}
	return userlogin.Find(masters, tokenFile(c))
}

func tokenFile(c *cli.Context) string { return usage.GivenIn(c, "token-file").String("token-file") }
