package setup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/resolve"
)

// IDPattern matches the valid IDs of masters, which are used in logs, metrics, gossip and file names.
var IDPattern = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// addressID matches the IDs that deriveID makes of IP addresses.
var addressID = regexp.MustCompile(`^m(-[[:xdigit:]]*){3,}$`)

// deriveID returns the first label of a master's listed name, or else of its hostname. If another master has that
// label, as clones of one virtual machine do, it returns an ID with the address.
func deriveID(listed, hostname, address string, taken []string) string {
	label := func(name string) string { return strings.Split(name, ".")[0] }
	id := label(listed)
	if listed == "" || net.ParseIP(config.Unbracket(listed)) != nil {
		id = label(hostname)
	}
	if IDPattern.MatchString(id) && !slices.ContainsFunc(taken, func(name string) bool { return label(name) == id }) {
		return id
	}
	return fmt.Sprintf("m-%.61s", strings.NewReplacer(".", "-", ":", "-").Replace(config.Unbracket(address)))
}

// findSelf returns the index of this host among the masters, or -1. Each name must resolve to another host.
func (h *host) findSelf(masters []string) (self int, err error) {
	self, names := -1, map[netip.Addr]string{}
	for i, name := range masters {
		ips, err := lookUp(h.ctx, name)
		if err != nil {
			return self, fmt.Errorf("unknown host %s: add it to DNS, or list the masters' IP addresses (%w)", name, err)
		}
		if h.hasAddress(ips) {
			self, ips = i, []netip.Addr{{}} // which stands for all addresses of this host
		}
		if j := slices.IndexFunc(ips, func(ip netip.Addr) bool { return names[ip] != "" }); j >= 0 {
			return self, fmt.Errorf("duplicate master: %s and %s are the same host", names[ips[j]], name)
		}
		for _, ip := range ips {
			names[ip] = name
		}
	}
	return self, nil
}

func lookUp(ctx context.Context, name string) ([]netip.Addr, error) {
	return resolve.Host(ctx, config.Unbracket(name), resolve.Patient)
}

func (h *host) isOwn(name string) bool {
	ips, err := lookUp(h.ctx, name)
	return err == nil && h.hasAddress(ips)
}

// isForeign reports whether a name is known to be another host's. A failure of DNS is no evidence.
func (h *host) isForeign(name string) bool {
	ips, err := lookUp(h.ctx, name)
	return err == nil && !h.hasAddress(ips)
}

// addressTowards returns the address from which this host reaches others, or else its default address.
func addressTowards(ctx context.Context, peers []string) string {
	for _, peer := range peers {
		// Connecting a UDP socket selects a route, and sends nothing.
		conn, err := new(net.Dialer).DialContext(ctx, "udp", net.JoinHostPort(config.Unbracket(peer), join.DefaultPort))
		if err != nil {
			continue
		}
		conn.Close()
		if own := hostOf(conn.LocalAddr().String()); !config.IsExplicitLoopback(own) {
			return own
		}
	}
	return config.LocalHost(nil)
}

// otherAddresses returns this host's IPv4 addresses on networks, except for one.
func otherAddresses(except string) (all []string) {
	own, _ := net.InterfaceAddrs() // they are only for a note
	for _, a := range own {
		network, ok := a.(*net.IPNet)
		if ok && network.IP.To4() != nil && network.IP.IsGlobalUnicast() && network.IP.String() != except {
			all = append(all, network.IP.String())
		}
	}
	return all
}

// hostOf returns the host of a host:port. An IPv6 address keeps its brackets.
func hostOf(address string) string { return address[:max(strings.LastIndex(address, ":"), 0)] }
