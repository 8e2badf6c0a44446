package wire

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/portshare"
)

// Server accepts Spark's RPC connections on a listener, and hands HTTP connections to an
// http.Server's listener.
type Server struct {
	cfg   Config
	spark net.Listener
	http  net.Listener
	setup func(*Conn)

	serving context.Context // ends with Close
	close   context.CancelFunc

	mu     sync.Mutex
	conns  map[*Conn]struct{}
	closed bool
	wg     sync.WaitGroup
}

const (
	// sniffTimeout is how long a new connection may be silent. Clients of Spark send the first
	// message at once.
	sniffTimeout = 20 * time.Second
	// handoverTimeout closes an HTTP connection that no server takes.
	handoverTimeout = 5 * time.Second
)

// Serve accepts connections. setup is called for each RPC connection before it starts, to set its
// Value.
func Serve(ln net.Listener, cfg Config, setup func(*Conn)) *Server {
	branches := portshare.Split(portshare.Config{
		Listener: cfg.Auth.Listen(ln), Branches: 2, Silence: sniffTimeout, Handover: handoverTimeout,
		Choose: protocolOf, Prepare: setKeepAlive,
	})
	s := &Server{cfg: cfg, spark: branches[0], http: branches[1], setup: setup, conns: map[*Conn]struct{}{}}
	s.serving, s.close = context.WithCancel(context.Background())
	s.wg.Go(s.accept)
	return s
}

// protocolOf distinguishes HTTP (1) from Spark's RPC (0) by the first byte. A frame starts with the
// high byte of a 64-bit length, which is 0, an HTTP request with a letter. Anything else, such as
// TLS where it is off, is neither.
func protocolOf(first byte) int {
	switch {
	case first == 0:
		return 0
	case first >= 'A' && first <= 'Z':
		return 1
	}
	return -1
}

func setKeepAlive(c net.Conn) {
	if t, ok := c.(interface {
		SetKeepAliveConfig(net.KeepAliveConfig) error
	}); ok {
		_ = t.SetKeepAliveConfig(keepAlive) // without it the loss of a host is noticed later
	}
}

// HTTP returns a listener with the HTTP connections. They are closed if no server accepts them.
func (s *Server) HTTP() net.Listener { return s.http }

// Addr returns the address on which it listens.
func (s *Server) Addr() net.Addr { return s.spark.Addr() }

// Close stops accepting, closes every RPC connection and waits for its goroutines, and so for the
// handler: a call that may block for long must return when its connection is Done. HTTP connections
// that were accepted stay open. The handler must not call Close.
func (s *Server) Close() error {
	s.close()
	s.mu.Lock()
	s.closed = true
	conns := make([]*Conn, 0, len(s.conns))
	for c := range s.conns {
		conns = append(conns, c)
	}
	s.mu.Unlock()
	err := errors.Join(s.http.Close(), s.spark.Close())
	for _, c := range conns {
		c.Close()
	}
	s.wg.Wait()
	if err != nil && !errors.Is(err, net.ErrClosed) {
		return fmt.Errorf("close the listener at %s: %w", s.Addr(), err)
	}
	return nil
}

func (s *Server) accept() {
	for {
		tcp, err := s.spark.Accept()
		if err != nil { // closed: nothing else ends it
			return
		}
		s.wg.Go(func() { s.take(tcp) })
	}
}

func (s *Server) take(tcp net.Conn) {
	stop := context.AfterFunc(s.serving, func() { tcp.Close() })
	safe, by, err := s.cfg.Auth.Accept(tcp)
	if !stop() || err != nil {
		tcp.Close()
		if err != nil && s.cfg.Refused != nil {
			s.cfg.Refused(err)
		}
		return
	}
	c := newConn(safe, bufio.NewReaderSize(safe, readBuffer), s.cfg, false)
	c.by = by
	if !s.add(c) {
		safe.Close()
		return
	}
	defer s.remove(c)
	if s.setup != nil {
		s.setup(c)
	}
	c.run()
}

func (s *Server) add(c *Conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return false
	}
	s.conns[c] = struct{}{}
	return true
}

func (s *Server) remove(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
}
