package machine

import (
	"io"
	"net"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestProbeNeedsARunningProcess(t *testing.T) {
	t.Parallel()
	listen := func() net.Listener {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { ln.Close() })
		return ln
	}
	running, hung, gone := listen(), listen(), listen()
	gone.Close()
	go func() {
		if conn, err := running.Accept(); err == nil {
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	}()
	got := new(Config).Examine(t.Context(), &clusterpb.ExamineMachine{DialOnly: true, ResponseTimeoutMs: 3000,
		Dial: []string{running.Addr().String(), hung.Addr().String(), gone.Addr().String()}}).GetDialed()
	for i, silent := range []bool{false, true, true} {
		if got[i].GetSilent() != silent || (got[i].GetProblem() != "") != silent {
			t.Errorf("address %d: %v, want silent %t", i, got[i], silent)
		}
	}
}
