package quorum

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// addressBook holds the last known addresses of masters. Gossip shows only masters that are up, and
// a driver that starts while one is down must know that one, too.
type addressBook struct {
	mu    sync.Mutex
	spark map[string]string // by id: host:port
	raft  map[string]string // the same of gRPC and Raft
	gone  map[string]int64  // when gossip noticed that it is gone, in milliseconds since the epoch
}

// note records the addresses of a master.
func (b *addressBook) note(g membership.Member) {
	if g.Role != membership.RoleMaster || g.SparkPort == 0 || g.Host == "" || g.Leaving {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.spark == nil {
		b.spark, b.raft = map[string]string{}, map[string]string{}
	}
	b.spark[g.ID], b.raft[g.ID] = hostPort(g.Host, g.SparkPort), g.RaftAddr
}

// event records whether a master is there.
func (b *addressBook) event(ev membership.Event) {
	if ev.Member.Role != membership.RoleMaster {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if ev.Kind != membership.Failed && ev.Kind != membership.Left {
		delete(b.gone, ev.Member.ID)
		return
	}
	if b.gone == nil {
		b.gone = map[string]int64{}
	}
	b.gone[ev.Member.ID] = now()
}

// noteLeader records the Raft address of a leader that a member has named, unless gossip has shown one.
func (b *addressBook) noteLeader(id, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.spark == nil {
		b.spark, b.raft = map[string]string{}, map[string]string{}
	}
	b.raft[id] = cmp.Or(b.raft[id], addr)
}

func (b *addressBook) lastSeen(id string) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.gone[id]
}

// locate returns the last known Raft address of a master.
func (b *addressBook) locate(id string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return []string{b.raft[id]}
}

// suggestAddress lets this master dial a member by its hostname during a DNS outage, even if it has never
// done so before, as after a failover.
func (m *Member) suggestAddress(g membership.Member) {
	if addr, err := netip.ParseAddrPort(g.Addr); err == nil && !addr.Addr().IsLoopback() && !m.foreign(g) {
		resolve.Suggest(g.Host, addr.Addr())
	}
}

// Locate returns where another master may be (raftnode.Config.Locate).
func (m *Member) Locate(id string) []string { return m.book.locate(id) }

func (b *addressBook) find(id string) (string, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	addr, ok := b.spark[id]
	return addr, ok
}

// MastersURL returns spark://host:port[,host:port...] with every master of the cluster, in the
// order of their IDs. Drivers get it as spark.master.
func (m *Member) MastersURL() string {
	for _, g := range m.gossip.Masters() {
		if m.belongs(g) {
			m.book.note(g)
		}
	}
	servers := m.node.Servers()
	if !slices.ContainsFunc(servers, func(s raftnode.Server) bool { return s.ID == m.cfg.ID }) {
		servers = append(servers, raftnode.Server{ID: m.cfg.ID})
	}
	slices.SortFunc(servers, func(a, b raftnode.Server) int { return strings.Compare(a.ID, b.ID) })
	var out []string
	for _, s := range servers {
		if addr, ok := m.sparkAddressOf(s); ok && !slices.Contains(out, addr) {
			out = append(out, addr)
		}
	}
	return "spark://" + strings.Join(out, ",")
}

// sparkAddressOf returns where a member serves Spark's RPC, as gossip shows or last showed it. A
// member that gossip never showed is assumed to use the same port as this master, if it is on
// another host.
func (m *Member) sparkAddressOf(s raftnode.Server) (string, bool) {
	if s.ID == m.cfg.ID {
		return config.HostPort(m.cfg.Host, m.cfg.SparkPort), true
	}
	if addr, ok := m.book.find(s.ID); ok {
		return addr, true
	}
	host, _, err := net.SplitHostPort(s.Addr)
	if err != nil || host == "" || host == config.Unbracket(m.cfg.Host) {
		return "", false
	}
	return config.HostPort(host, m.cfg.SparkPort), true
}

// MasterAddresses returns where the members of the quorum serve, as gossip shows it. One that
// gossip does not see is named without addresses, except for the Spark port that it had when it was
// last seen.
func (m *Member) MasterAddresses() *clusterpb.MasterList {
	seen := map[string]membership.Member{}
	for _, g := range m.gossip.Masters() {
		if m.belongs(g) {
			seen[g.ID] = g
			m.book.note(g)
		}
	}
	out := &clusterpb.MasterList{}
	for _, s := range m.node.Servers() {
		a := &clusterpb.MasterAddress{Id: s.ID}
		if g, ok := seen[s.ID]; ok {
			a.Spark, a.Rpc, a.Gossip = hostPort(g.Host, g.SparkPort), hostPort(g.Host, g.RPCPort), g.Addr
		} else {
			a.Spark, _ = m.book.find(s.ID)
		}
		out.Masters = append(out.Masters, a)
	}
	return out
}
