package rpc

import (
	"net"
	"slices"
	"testing"
)

func TestReachableFirst(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	const down1, down2 = "127.0.0.1:0", "127.0.0.2:0" // nothing can listen on port 0
	up := ln.Addr().String()
	if got := ReachableFirst(t.Context(), []string{down1, up, down2}); !slices.Equal(got, []string{up, down2, down1}) {
		t.Errorf("got %v", got)
	}
	if got := ReachableFirst(t.Context(), []string{down1, down2}); !slices.Equal(got, []string{down1, down2}) {
		t.Errorf("without a reachable address: %v", got)
	}
}
