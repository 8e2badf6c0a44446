// Package ownhost recognizes the names and addresses of this host.
package ownhost

import (
	"context"
	"net"
	"net/netip"
	"slices"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/resolve"
)

// HasAny reports whether any of a host's addresses belongs to this machine.
func HasAny(ips []netip.Addr) bool {
	own, _ := net.InterfaceAddrs() // without them, only loopback counts
	return slices.ContainsFunc(ips, func(ip netip.Addr) bool {
		return ip.IsLoopback() || ip.IsUnspecified() || slices.ContainsFunc(own, func(a net.Addr) bool {
			network, ok := a.(*net.IPNet)
			return ok && network.IP.Equal(ip.AsSlice())
		})
	})
}

// IsMisleadingLoopback reports whether a host is a name that looks reachable from other hosts but resolves
// to loopback, as this host's own name does with Debian's default /etc/hosts.
func IsMisleadingLoopback(ctx context.Context, host string) bool {
	return !config.IsExplicitLoopback(host) && resolve.IsLoopback(ctx, config.Unbracket(host))
}
