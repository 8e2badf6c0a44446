package supervisor

import (
	"errors"
	"net"
	"testing"

	"github.com/firesteel/firesteel/rpc"
)

func TestPortsAreFreedWhileTheAgentHasThemOpen(t *testing.T) {
	t.Parallel()
	ln, err := rpc.ListenHere("web UI", "localhost", 0, 0) // it has a socket for each loopback address
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	agentEnd, supervisorEnd := pair(t)
	if err := errors.Join((&Client{conn: agentEnd}).ReleaseAtExit(ln), agentEnd.socket.Close()); err != nil {
		t.Fatal(err)
	}
	var a agent
	for m, err := supervisorEnd.receive(); err == nil; m, err = supervisorEnd.receive() {
		new(supervisor).handle(&a, m, nil)
	}
	a.releasePorts()
	next, err := rpc.ListenHere("web UI", "localhost", ln.Addr().(*net.TCPAddr).Port, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer next.Close()
	if got, want := sockets(next), sockets(ln); got != want {
		t.Errorf("the next agent listens on %d addresses, want %d", got, want)
	}
}

func sockets(ln net.Listener) int {
	if joined, ok := ln.(interface{ Listeners() []net.Listener }); ok {
		return len(joined.Listeners())
	}
	return 1
}
