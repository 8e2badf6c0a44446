package workers

import (
	"errors"
	"log/slog"
	"net"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// asked notes who says that he asks.
type asked chan wire.Address

func (a asked) Ask(_ *wire.Conn, e wire.Envelope) ([]byte, error) {
	a <- e.Sender
	return nil, errors.New("no")
}
func (asked) Send(*wire.Conn, wire.Envelope) {}
func (asked) Closed(*wire.Conn, error)       {}

// Spark's Worker takes the end of a connection on which its master has named itself for the end of
// the master, and says "Disassociated". A probe's connection ends at once.
func TestProbeNamesNoSender(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	by := make(asked, 1)
	s := wire.Serve(ln, wire.Config{Handler: by}, nil)
	defer s.Close()
	log := slog.New(slog.DiscardHandler)
	env := rpcenv.New(rpcenv.Config{Address: wire.Address{Host: "m1", Port: 7077}, Logger: log})
	defer env.Close()
	p := &Prober{Log: log, Dial: env.Dial}
	w := &fsm.Worker{ID: "w", Kind: fsm.WorkerFiresteel, Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}
	if err := p.probeAgent(t.Context(), w); err == nil {
		t.Error("it was refused, and counts as there")
	}
	if sender := <-by; !sender.IsZero() {
		t.Errorf("it names %v", sender)
	}
}
