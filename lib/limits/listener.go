package limits

import (
	"container/list"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
)

// Listen returns a listener that keeps at most max connections of ln open. When there is one more,
// it closes a connection of the host that has most: the oldest one that was never answered, else
// the newest. So a client that only opens connections does not lock out others, not even behind the
// same address. Of those that were never answered, a host has at most a quarter of max. what names the
// port in the log.
func Listen(ln net.Listener, max int, what string, log *slog.Logger) net.Listener {
	return newListener(ln, max, what, log)
}

// ListenAuthenticated is Listen for a port whose clients authenticate. A connection counts as answered
// when Admit is called with it.
func ListenAuthenticated(ln net.Listener, max int, what string, log *slog.Logger) net.Listener {
	l := newListener(ln, max, what, log)
	l.byAdmit = true
	return l
}

func newListener(ln net.Listener, most int, what string, log *slog.Logger) *listener {
	return &listener{Listener: ln, max: most, perHost: max(most/4, minPerHost), what: what, log: log,
		hosts: map[netip.Addr]*host{}}
}

// minPerHost is how many connections a host may always have that were not answered yet.
const minPerHost = 16

// Admit tells the listener of a connection that its client has authenticated. The connection may be
// wrapped by others with a method NetConn.
func Admit(c net.Conn) {
	for {
		switch inner := c.(type) {
		case *conn:
			inner.count()
			return
		case interface{ NetConn() net.Conn }:
			c = inner.NetConn()
		default:
			return
		}
	}
}

// OpenConnections returns how many connections count against the limit of a listener of this package; 0 for
// any other listener.
func OpenConnections(ln net.Listener) int {
	l, ok := ln.(*listener)
	if !ok {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.open
}

type listener struct {
	net.Listener
	max     int
	perHost int // of connections that were not answered
	what    string
	byAdmit bool // see ListenAuthenticated
	log     *slog.Logger

	mu    sync.Mutex
	open  int
	hosts map[netip.Addr]*host // those with connections
}

// host has the connections that come from one host: *conn, oldest first.
type host struct{ unanswered, answered list.List }

func (h *host) count() int { return h.unanswered.Len() + h.answered.Len() }

// excess returns the connection to close.
func (h *host) excess() *conn {
	if first := h.unanswered.Front(); first != nil {
		return first.Value.(*conn)
	}
	return h.answered.Back().Value.(*conn)
}

// conn is an open connection of a listener.
type conn struct {
	net.Conn
	from *listener
	host netip.Addr
	in   *list.List    // of its host
	at   *list.Element // nil when it does not count any more

	answered atomic.Bool // something was written to it, so it has sent a request
}

func (l *listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	added, excess, limit := l.add(c)
	if excess != nil {
		l.log.Warn("connection limit reached, connection closed", "port", l.what, limit, "host", excess.host)
		excess.Conn.Close() // it may be the one that is returned: reads from it fail then
	}
	return added, nil
}

// add counts a new connection. If that exceeds a limit, it returns the connection to close, and the limit.
func (l *listener) add(inner net.Conn) (added, excess *conn, limit slog.Attr) {
	l.mu.Lock()
	defer l.mu.Unlock()
	added = &conn{Conn: inner, from: l, host: hostOf(inner.RemoteAddr())}
	busiest := l.hosts[added.host]
	if busiest == nil {
		busiest = &host{}
		l.hosts[added.host] = busiest
	}
	added.in = &busiest.unanswered
	added.at = added.in.PushBack(added)
	l.open++
	if first := busiest.unanswered.Front(); busiest.unanswered.Len() > l.perHost {
		excess = first.Value.(*conn)
		l.forget(excess)
		return added, excess, slog.Int("limit_per_host", l.perHost)
	}
	if l.open <= l.max {
		return added, nil, slog.Attr{}
	}
	for _, other := range l.hosts {
		if other.count() > busiest.count() {
			busiest = other
		}
	}
	excess = busiest.excess()
	l.forget(excess)
	return added, excess, slog.Int("limit", l.max)
}

// forget removes a connection from the counts. The caller holds mu.
func (l *listener) forget(c *conn) {
	if c.at == nil {
		return
	}
	c.in.Remove(c.at)
	c.at = nil
	l.open--
	if l.hosts[c.host].count() == 0 {
		delete(l.hosts, c.host)
	}
}

func (c *conn) Write(b []byte) (int, error) {
	if !c.from.byAdmit {
		c.count()
	}
	return c.Conn.Write(b)
}

// count counts the connection as answered.
func (c *conn) count() {
	if !c.answered.Load() {
		c.answered.Store(true)
		c.from.answered(c)
	}
}

func (l *listener) answered(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.at != nil {
		c.in.Remove(c.at)
		c.in = &l.hosts[c.host].answered
		c.at = c.in.PushBack(c)
	}
}

func (c *conn) Close() error {
	c.from.mu.Lock()
	c.from.forget(c)
	c.from.mu.Unlock()
	return c.Conn.Close()
}

// SetKeepAliveConfig calls the method of the inner connection, if it has one.
func (c *conn) SetKeepAliveConfig(cfg net.KeepAliveConfig) error {
	if t, ok := c.Conn.(interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}); ok {
		return t.SetKeepAliveConfig(cfg)
	}
	return nil
}

// Connections returns how many connections one port may have: a share of the files that this
// process may open, but not more than most. The other files are for other ports, data and logs.
func Connections(share float64, most int) int {
	files, limited := maxOpenFiles()
	if !limited || files > uint64(float64(most)/share) {
		return most
	}
	return max(int(share*float64(files)), 1)
}
