package serverrelay

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"testing"

	"github.com/firesteel/firesteel/rpc/authority"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// startRelay returns the address of a relay to a server that echoes, and a function that stops the relay.
func startRelay(t *testing.T, credentials *authority.Credentials) (addr string, stop func()) {
	server, ln := must(net.Listen("tcp", "127.0.0.1:0")), must(net.Listen("tcp", "127.0.0.1:0"))
	go func() {
		for conn, err := server.Accept(); err == nil; conn, err = server.Accept() {
			go func() { _, _ = io.Copy(conn, conn); conn.Close() }()
		}
	}()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		Relay{slog.New(slog.DiscardHandler), credentials, "token", server.Addr().String()}.Serve(ctx, ln)
	}()
	stop = func() { cancel(); <-done; server.Close() }
	t.Cleanup(stop)
	return ln.Addr().String(), stop
}

func echo(conn net.Conn) error {
	if _, err := conn.Write([]byte("hello")); err != nil {
		return err
	}
	got := make([]byte, len("hello"))
	if _, err := io.ReadFull(conn, got); err != nil || string(got) != "hello" {
		return errors.Join(err, errors.New("got "+string(got)))
	}
	return nil
}

func TestRelayWithoutCertificates(t *testing.T) {
	t.Parallel()
	addr, _ := startRelay(t, nil)
	conn := must(Dial(t.Context(), nil, addr, "token"))
	defer conn.Close()
	if err := echo(conn); err != nil {
		t.Error(err)
	}
}

func TestOnlyMastersReachTheServer(t *testing.T) {
	t.Parallel()
	ca, foreign := must(authority.New()), must(authority.New())
	master := must(ca.Credentials(authority.Master, "m"))
	addr, stop := startRelay(t, must(ca.Credentials(authority.Worker, "w")))
	for name, credentials := range map[string]*authority.Credentials{
		"a worker": must(ca.Credentials(authority.Worker, "other")), "a plain client": nil,
		"a master of another cluster": must(foreign.Credentials(authority.Master, "m")),
	} {
		for range maxHandshakes/2 + 1 { // together more than may authenticate at once
			conn, err := Dial(t.Context(), credentials, addr, "token")
			if err == nil {
				err = echo(conn)
				conn.Close()
			}
			if err == nil {
				t.Fatalf("%s has reached the server", name)
			}
		}
	}
	conn, err := Dial(t.Context(), master, addr, "token")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := echo(conn); err != nil {
		t.Error(err)
	}
	if stop(); echo(conn) == nil {
		t.Error("a connection outlives its relay")
	}
}

func TestMasterChecksTheRelay(t *testing.T) {
	t.Parallel()
	ca := must(authority.New())
	master := must(ca.Credentials(authority.Master, "m"))
	addr, _ := startRelay(t, must(ca.Credentials(authority.Worker, "w")))
	if _, err := Dial(t.Context(), master, addr, "of another server"); !errors.Is(err, ErrOtherServer) {
		t.Errorf("another token: %v", err)
	}
	addr, _ = startRelay(t, must(must(authority.New()).Credentials(authority.Worker, "w")))
	if _, err := Dial(t.Context(), master, addr, "token"); !errors.Is(err, authority.ErrUntrusted) {
		t.Errorf("a worker of another cluster: %v", err)
	}
}
