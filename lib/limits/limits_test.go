package limits

import (
	"errors"
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"
)

var quiet = slog.New(slog.DiscardHandler)

func from(host string, port int) net.Addr { return &net.TCPAddr{IP: net.ParseIP(host), Port: port} }

// fakeListener accepts nothing.
type fakeListener struct{ net.Listener }

type fakeConn struct {
	net.Conn
	from   net.Addr
	closed *[]string
}

func (c fakeConn) RemoteAddr() net.Addr        { return c.from }
func (c fakeConn) Write(b []byte) (int, error) { return len(b), nil }
func (c fakeConn) Close() error                { *c.closed = append(*c.closed, c.from.String()); return nil }

func TestHostsWithMostConnectionsLoseSome(t *testing.T) {
	t.Parallel()
	var closed []string
	l := Listen(&fakeListener{}, 4, "test", quiet).(*listener)
	open := func(host string, port int) *conn {
		added, excess, limit := l.add(fakeConn{from: from(host, port), closed: &closed})
		if excess != nil {
			if limit.String() != "limit=4" {
				t.Errorf("the reason is %v", limit)
			}
			_ = excess.Conn.Close()
		}
		return added
	}
	answer := func(c *conn) { _, _ = c.Write([]byte("x")); _, _ = c.Write([]byte("x")) }
	first := open("10.0.0.1", 1)
	answer(open("10.0.0.66", 100)) // a client that is served
	for port := range 6 {          // and one with the same address that sends nothing
		open("10.0.0.66", port)
	}
	answer(open("10.0.0.66", 101)) // another one that is served
	open("10.0.0.2", 1)
	if want := []string{"10.0.0.66:0", "10.0.0.66:1", "10.0.0.66:2", "10.0.0.66:3", "10.0.0.66:4",
		"10.0.0.66:5"}; !slices.Equal(closed, want) {
		t.Errorf("closed %q, want %q", closed, want)
	}
	// Of connections that were answered the newest is closed.
	closed = nil
	answer(open("10.0.0.3", 1))
	if want := []string{"10.0.0.66:101"}; !slices.Equal(closed, want) {
		t.Errorf("closed %q, want %q", closed, want)
	}
	// A connection that its user closes is subtracted once.
	closed = nil
	_, _ = first.Close(), first.Close()
	open("10.0.0.3", 1)
	if len(closed) != 2 || l.open != 4 {
		t.Errorf("closed %q, %d open", closed, l.open)
	}
}

// One host cannot have many connections that were never answered, whatever others have. Where clients
// authenticate, an answer alone does not count.
func TestUnansweredConnectionsOfAHost(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		listen func(net.Listener, int, string, *slog.Logger) net.Listener
		answer func(*conn)
		left   int
	}{
		"silent":         {Listen, func(*conn) {}, minPerHost},
		"answered":       {Listen, func(c *conn) { _, _ = c.Write(nil) }, 2 * minPerHost},
		"refused":        {ListenAuthenticated, func(c *conn) { _, _ = c.Write(nil) }, minPerHost},
		"authentication": {ListenAuthenticated, func(c *conn) { Admit(c) }, 2 * minPerHost},
	} {
		var closed []string
		l := c.listen(&fakeListener{}, 1000, "test", quiet).(*listener)
		l.perHost = minPerHost
		for port := range 2 * minPerHost {
			added, excess, limit := l.add(fakeConn{from: from("10.0.0.1", port), closed: &closed})
			if excess != nil {
				if !limit.Equal(slog.Int("limit_per_host", minPerHost)) {
					t.Errorf("%s: the reason is %v", name, limit)
				}
				_ = excess.Conn.Close()
			}
			c.answer(added)
		}
		if l.open != c.left || len(closed) != 2*minPerHost-c.left {
			t.Errorf("%s: %d open, closed %q", name, l.open, closed)
		}
	}
}

func TestIPv6NetworksAreOneHost(t *testing.T) {
	t.Parallel()
	a, b, c := hostOf(from("2001:db8::1", 1)), hostOf(from("2001:db8::2:3", 1)), hostOf(from("2001:db8:0:1::1", 1))
	if a != b || a == c || hostOf(from("::ffff:10.0.0.1", 1)) != hostOf(from("10.0.0.1", 2)) {
		t.Error(a, b, c)
	}
}

func TestAcceptedConnectionsCount(t *testing.T) {
	t.Parallel()
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ln := Listen(inner, 1, "test", quiet)
	defer ln.Close()
	var accepted []net.Conn
	for range 2 {
		dialled, err := net.Dial("tcp", ln.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer dialled.Close()
		c, err := ln.Accept()
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		accepted = append(accepted, c)
	}
	if err := accepted[0].SetDeadline(time.Now()); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the first one is open: %v", err)
	}
	if err := accepted[1].(*conn).SetKeepAliveConfig(net.KeepAliveConfig{Enable: true}); err != nil {
		t.Errorf("the second one is closed: %v", err)
	}
}

func TestMemoryIsTakenFromWhoHoldsMost(t *testing.T) {
	t.Parallel()
	m := NewMemory(100, quiet)
	var ended []string
	share := func(host string, port int) *Share {
		addr := from(host, port)
		return m.Share(addr, func() { ended = append(ended, addr.String()) })
	}
	small, a, b := share("10.0.0.1", 1), share("10.0.0.66", 1), share("10.0.0.66", 2)
	for _, c := range []struct {
		s    *Share
		n    int64
		want error
	}{
		{small, 40, nil}, {a, 30, nil}, {b, 28, nil}, {b, 1, nil}, {small, 10, nil},
		{b, 70, ErrMemory}, {a, 1, ErrMemory}, {b, 1, ErrMemory}, {small, 50, nil},
	} {
		if err := c.s.Take(c.n); !errors.Is(err, c.want) {
			t.Errorf("%s takes %d: %v, want %v (ended %q)", c.s.host, c.n, err, c.want, ended)
		}
	}
	if len(ended) != 2 || !a.Evicted() || !b.Evicted() || small.Evicted() {
		t.Errorf("ended %q", ended)
	}
	a.Give(30) // the share of a closed connection is not returned twice
	small.Give(100)
	if m.held != 0 || len(m.hosts)+len(m.shares) != 0 {
		t.Errorf("%d held, %v, %v", m.held, m.hosts, m.shares)
	}
	var none *Memory
	s := none.Share(from("10.0.0.1", 1), nil)
	if err := s.Take(1 << 60); err != nil || s.Evicted() {
		t.Error(err)
	}
	s.Give(1 << 60)
}
