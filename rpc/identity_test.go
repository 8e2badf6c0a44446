package rpc

import (
	"context"
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/authority"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func newCredentials(t *testing.T, a *authority.Authority, role authority.Role, id string) *authority.Credentials {
	t.Helper()
	c, err := a.Credentials(role, id)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func newAuthority(t *testing.T) *authority.Authority {
	t.Helper()
	a, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

// A handler knows which machine calls. Others are refused, with the reason.
func TestPeerIdentity(t *testing.T) {
	t.Parallel()
	own, other := newAuthority(t), newAuthority(t)
	ln, err := Listen("gRPC", "127.0.0.1", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	callers := make(chan authority.Identity, 1)
	grpc, raft := Share(Encrypt(ln, newCredentials(t, own, authority.Master, "m1")))
	s := NewServer(ServerConfig{Quorum: &fakeMaster{read: func(ctx context.Context) (uint64, error) {
		caller, err := PeerIdentity(ctx)
		callers <- caller
		return 7, err
	}}})
	s.Serve(grpc)
	t.Cleanup(func() {
		if err := errors.Join(s.Close(), raft.Close()); err != nil {
			t.Error(err)
		}
	})
	addr := ln.Addr().String()
	call := func(dial Dial) error {
		pool := NewPoolTo(dial)
		defer pool.Close()
		_, err := readIndex(soon(t), pool, addr)
		return err
	}
	if err := call(newCredentials(t, own, authority.Master, "m2").Dial); err != nil {
		t.Fatal(err)
	}
	if c := <-callers; c.Cluster != own.Cluster() || c.String() != "master m2" {
		t.Errorf("the caller is %+v", c)
	}
	// One that trusts the master, and whose own certificate is of another cluster.
	foreign := foreignClient(t, own, other)
	if err := call(foreign); status.Code(err) != codes.Unauthenticated || !strings.Contains(err.Error(),
		"it belongs to master m1 of another cluster, "+other.Cluster()) {
		t.Errorf("with a certificate of another cluster: %v", err)
	}
	if err := call(newCredentials(t, other, authority.Master, "m1").Dial); status.Code(err) != codes.Unavailable ||
		!strings.Contains(err.Error(), "of another cluster, "+own.Cluster()) {
		t.Errorf("a machine of another cluster: %v", err)
	}
	if err := call(nil); status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "not logged in") {
		t.Errorf("without encryption: %v", err)
	}
}

func foreignClient(t *testing.T, trusted, issuer *authority.Authority) Dial {
	t.Helper()
	key, request, err := authority.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := issuer.Issue(request, authority.Master, "m1")
	if err != nil {
		t.Fatal(err)
	}
	b, err := trusted.Bundle()
	if err != nil {
		t.Fatal(err)
	}
	c, err := authority.NewCredentials(key, cert, b)
	if err != nil {
		t.Fatal(err)
	}
	return c.Dial
}

// A machine with a certificate does not talk to a master without one.
func TestPlainMaster(t *testing.T) {
	t.Parallel()
	_, _, addr := running(t, &fakeMaster{}, nil)
	_, err := newCredentials(t, newAuthority(t), authority.Worker, "w1").Dial(soon(t), addr)
	if err == nil || !strings.Contains(err.Error(), "runs without authentication") {
		t.Errorf("%v", err)
	}
	var none *net.OpError
	if errors.As(err, &none) {
		t.Errorf("it looks like a failure of the network: %v", err)
	}
}
