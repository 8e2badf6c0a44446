package netns

import (
	"errors"
	"syscall"
	"testing"
)

func TestRejectInbound(t *testing.T) {
	n := newNet(t)
	a, b := host(t, n, "a"), host(t, n, "b")
	established := dial(t, a, b)
	if err := n.RejectInbound(b.Host); err != nil {
		t.Fatal(err)
	}
	if _, err := udp(t, a.Host).WriteToUDPAddrPort([]byte("ping"), b.addr); err != nil {
		t.Fatal(err)
	}
	if _, err := a.Dial(t.Context(), b.addr); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("inbound connection: error = %v, want a refusal", err)
	}
	established.talks(t)
	dial(t, b, a).talks(t)
	if rejected, err := n.Heal(); rejected < 2 || err != nil {
		t.Errorf("rejected packets = %d, %v; want the datagram and the connection request", rejected, err)
	}
	dial(t, a, b).talks(t)
}
