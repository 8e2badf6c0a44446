package netns

import (
	"fmt"
	"net/netip"
	"os"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// AddIPv6 gives a host an IPv6 address, at which other such hosts reach it. Cuts apply only to IPv4.
func (n *Net) AddIPv6(h *Host) (netip.Addr, error) {
	onLine := func(last byte) netip.Addr { return netip.AddrFrom16([16]byte{0: 0xfd, 3: h.IP.As4()[3], 15: last}) }
	gateway, own := onLine(routerHost), onLine(firstHost)
	err := n.router.do(func() error {
		if err := os.WriteFile("/proc/sys/net/ipv6/conf/all/forwarding", []byte("1"), 0o644); err != nil {
			return err
		}
		return addIPv6(h.line, gateway)
	})
	if err != nil {
		return own, fmt.Errorf("route IPv6 to host %v: %w", h, err)
	}
	return own, h.space.do(func() error {
		if err := addIPv6(h.line, own); err != nil {
			return err
		}
		all := netip.PrefixFrom(own, 16).Masked()
		return netlink.RouteAdd(&netlink.Route{Gw: gateway.AsSlice(), Dst: ipNet(all)})
	})
}

// addIPv6 adds an address to an interface in the namespace of the calling thread.
func addIPv6(name string, ip netip.Addr) error {
	link, err := netlink.LinkByName(name)
	if err != nil {
		return err
	}
	return netlink.AddrAdd(link, &netlink.Addr{IPNet: ipNet(netip.PrefixFrom(ip, 64)), Flags: unix.IFA_F_NODAD})
}
