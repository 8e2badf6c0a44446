package portshare

import (
	"net"
	"sync"
	"time"
)

// branch is the net.Listener of one protocol.
type branch struct {
	s     *splitter
	conns chan net.Conn
	done  chan struct{}
	once  sync.Once
	err   error // of the close
}

// offer passes a connection to Accept, or closes it after a timeout.
func (b *branch) offer(c net.Conn, timeout time.Duration) {
	t := time.NewTimer(timeout)
	defer t.Stop()
	select {
	case b.conns <- c:
		return
	case <-b.done:
	case <-t.C:
	}
	c.Close()
}

func (b *branch) Accept() (net.Conn, error) {
	select {
	case <-b.done: // even if a connection waits as well
		return nil, net.ErrClosed
	default:
	}
	select {
	case c := <-b.conns:
		return c, nil
	case <-b.done:
		return nil, net.ErrClosed
	}
}

func (b *branch) Addr() net.Addr { return b.s.cfg.Listener.Addr() }

func (b *branch) Close() error {
	b.once.Do(func() {
		close(b.done)
		b.err = b.s.leave()
	})
	return b.err
}

// startedConn is a connection whose first bytes have been read already. Like any net.Conn that is
// not a socket itself it is read by one goroutine at a time.
type startedConn struct {
	net.Conn
	begin []byte // bytes that Read has not returned yet
}

// NetConn returns the connection whose bytes have been read.
func (c *startedConn) NetConn() net.Conn { return c.Conn }

// SetKeepAliveConfig calls the method of the inner connection, if it has one.
func (c *startedConn) SetKeepAliveConfig(cfg net.KeepAliveConfig) error {
	if t, ok := c.Conn.(interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}); ok {
		return t.SetKeepAliveConfig(cfg)
	}
	return nil
}

func (c *startedConn) Read(b []byte) (int, error) {
	if len(c.begin) == 0 {
		return c.Conn.Read(b)
	}
	// Only these: there may be no more to read, and then Read would block.
	n := copy(b, c.begin)
	if c.begin = c.begin[n:]; len(c.begin) == 0 {
		c.begin = nil
	}
	return n, nil
}
