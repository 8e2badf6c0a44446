package quorum

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/membership"
)

// seedLookupTimeout bounds the look-up of one name given to --join.
const seedLookupTimeout = time.Second

// joinsOthers reports whether --join names any other master. All masters of a cluster may be given
// the same list, so this one's own gossip address does not count. A name that cannot be resolved
// does.
func (m *Member) joinsOthers() bool {
	own, err := netip.ParseAddrPort(m.gossip.Addr())
	return slices.ContainsFunc(m.cfg.Join, func(seed string) bool {
		return err != nil || !isOwnSeed(m.ctx, seed, m.cfg.Host, own)
	})
}

// isOwnSeed reports whether a seed is this master: its name or address, or a name of which all
// addresses of its family are.
func isOwnSeed(ctx context.Context, seed, ownHost string, own netip.AddrPort) bool {
	host, port, err := net.SplitHostPort(seed)
	if err != nil {
		return false
	}
	number, err := net.DefaultResolver.LookupPort(ctx, "tcp", port)
	if err != nil || number != int(own.Port()) {
		return false
	}
	if host == ownHost {
		return true
	}
	addrs, err := resolve.Peer(ctx, host, seedLookupTimeout)
	if err != nil {
		return false
	}
	found := false
	for _, a := range addrs {
		if a.Is4() != own.Addr().Is4() {
			continue // localhost is ::1 too
		}
		if a != own.Addr() {
			return false
		}
		found = true
	}
	return found
}

// hostnameOf returns the name by which other masters find this one after its IP address has changed:
// the advertised host if that is a name, else the machine's hostname. Loopback addresses need none.
func hostnameOf(host string) string {
	switch ip := net.ParseIP(config.Unbracket(host)); {
	case ip == nil:
		return host
	case ip.IsLoopback():
		return ""
	}
	return config.Hostname()
}

// rejoinEvery is the interval at which gossip looks for Raft members that it does not show.
const rejoinEvery = 2 * time.Second

// rejoinGossip contacts the Raft members that gossip does not show, at their hosts in the Raft
// configuration and this master's gossip port. Gossip itself knows members by IP address, so it stays
// split when all addresses change, although Raft reconnects by name.
func (m *Member) rejoinGossip() {
	_, port, _ := net.SplitHostPort(m.gossip.Addr())
	for delay.For(m.ctx, rejoinEvery) {
		seen := m.gossip.Masters()
		var missing []string
		for _, s := range m.node.Servers() {
			host, _, err := net.SplitHostPort(s.Addr)
			shown := slices.ContainsFunc(seen, func(g membership.Member) bool { return g.ID == s.ID })
			if err == nil && !shown && host != config.Unbracket(m.cfg.Host) {
				missing = append(missing, net.JoinHostPort(host, port))
			}
		}
		m.gossip.Contact(missing)
	}
}
