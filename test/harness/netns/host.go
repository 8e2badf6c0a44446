package netns

import (
	"context"
	"fmt"
	"net"
	"net/netip"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// Host is one host of a network.
type Host struct {
	Name string
	IP   netip.Addr

	space *space
	line  string // the name of its interface, at both ends
}

// Place returns a copy of a configuration whose process starts on this host.
func (h *Host) Place(c proc.Config) proc.Config {
	c.Namespace = h.space.file
	return c
}

// Listen listens on this host; 0 is any free port.
func (h *Host) Listen(port int) (net.Listener, error) { return h.listen(h.IP, port) }

// ListenOnLoopback is like Listen, for clients on this host.
func (h *Host) ListenOnLoopback(port int) (net.Listener, error) {
	return h.listen(netip.MustParseAddr("127.0.0.1"), port)
}

func (h *Host) listen(ip netip.Addr, port int) (net.Listener, error) {
	var ln net.Listener
	err := h.space.do(func() (err error) {
		ln, err = net.Listen("tcp", netip.AddrPortFrom(ip, uint16(port)).String())
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("listen on host %v: %w", h, err)
	}
	return ln, nil
}

// ListenUDP receives datagrams on a port of this host.
func (h *Host) ListenUDP(port int) (conn net.PacketConn, err error) {
	err = h.space.do(func() (err error) {
		conn, err = net.ListenPacket("udp", netip.AddrPortFrom(h.IP, uint16(port)).String())
		return err
	})
	return conn, err
}

// Dial opens a TCP connection from this host to an address, an IP and a port.
func (h *Host) Dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	var conn net.Conn
	err := h.space.do(func() (err error) {
		// With one numeric address the dialer opens the socket on this thread.
		conn, err = (&net.Dialer{}).DialContext(ctx, "tcp4", to.String())
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("dial from host %v: %w", h, err)
	}
	return conn, nil
}

func (h *Host) String() string {
	if h.Name == outsideName {
		return "outside"
	}
	return h.Name
}
