package rpcenv

import (
	"log/slog"
	"net"
	"testing"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/wire"
)

// A connection whose peer does not know the secret is counted.
func TestRefusedConnectionsAreCounted(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	refused := make(chan bool, 10)
	quiet := slog.New(slog.DiscardHandler)
	server := New(Config{Auth: auth.New(auth.Settings{Secrets: []string{"s"}}), Logger: quiet,
		Refused: func() { refused <- true }})
	server.Serve(ln)
	defer server.Close()
	client := New(Config{Auth: auth.New(auth.Settings{Secrets: []string{"x"}, Method: auth.Digest}), Logger: quiet})
	addr := wire.Address{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}
	if _, err := client.Dial(t.Context(), addr, Dialect{}); err == nil {
		t.Error("an unauthenticated client was let in")
	}
	<-refused
}
