package limits

import (
	"net"
	"net/netip"
)

// hostOf returns the host that a connection comes from: an IPv4 address, or the /64 network of an
// IPv6 address, since one machine may use all of it. The result is zero if addr is not a TCP
// address.
func hostOf(addr net.Addr) netip.Addr {
	tcp, ok := addr.(*net.TCPAddr)
	if !ok {
		return netip.Addr{}
	}
	ip := tcp.AddrPort().Addr().Unmap().WithZone("")
	if ip.Is4() {
		return ip
	}
	network, err := ip.Prefix(64)
	if err != nil {
		return ip
	}
	return network.Addr()
}
