package authority

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/firesteel/firesteel/lib/resolve"
)

// Listen returns a listener whose connections are encrypted. Accept does not wait for a client: the
// handshake takes place with the first Read, so that its time is bounded by the deadline of that.
// A client need not show a certificate, and may show a wrong one: see Peer. A client that does not
// encrypt is answered by refusePlain, which gets its first bytes and does not close the connection.
func (c *Credentials) Listen(ln net.Listener, refusePlain func(conn net.Conn, begin []byte)) net.Listener {
	return listener{ln, c, refusePlain}
}

type listener struct {
	net.Listener
	credentials *Credentials
	refusePlain func(conn net.Conn, begin []byte)
}

func (l listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	encrypted := l.credentials.server(conn)
	encrypted.accepted, encrypted.refusePlain = true, l.refusePlain
	return encrypted, nil
}

// server returns the encrypted connection of a client.
func (c *Credentials) server(conn net.Conn) *Conn {
	return newConn(c, tls.Server(conn, &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true,
		// Whether the certificate is accepted is found out after the handshake, so that the client can
		// be told in the words of its protocol.
		ClientAuth:     tls.RequestClientCert,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.current.Load().own, nil },
	}))
}

// track records the connection of a machine until it is closed.
func (c *Credentials) track(conn *Conn) {
	if _, err := conn.peer(); err != nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if conn.closed {
		return
	}
	if conn.superseded() { // during the handshake
		conn.NetConn().Close()
		return
	}
	if c.conns == nil {
		c.conns = map[*Conn]struct{}{}
	}
	c.conns[conn] = struct{}{}
}

func (c *Credentials) forget(conn *Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	conn.closed = true
	delete(c.conns, conn)
}

// Client encrypts a connection that this machine has opened to a master. Any other process at the
// other end is an error. It closes the connection if it fails.
func (c *Credentials) Client(ctx context.Context, conn net.Conn) (net.Conn, error) {
	own := c.current.Load().own
	encrypted := newConn(c, tls.Client(conn, &tls.Config{
		MinVersion: tls.VersionTLS13,
		// A master is known by its identity, not by a host name: see checkMaster.
		InsecureSkipVerify: true,
		VerifyConnection:   c.checkMaster,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return own, nil
		},
	}))
	encrypted.showedInvalid = own.Leaf != nil && !validNow(own.Leaf)
	if err := encrypted.HandshakeContext(ctx); err != nil {
		conn.Close()
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%s does not complete the TLS handshake; check that master, and the MTU of the "+
				"network: %w", conn.RemoteAddr(), err)
		}
		return nil, fmt.Errorf("encrypt the connection to %s: %w", conn.RemoteAddr(), explain(err))
	}
	if c.Identity().Role != "" { // only machines learn of revocations and of other authorities
		c.track(encrypted)
	}
	return encrypted, nil
}

// Dialer returns Dial, or nil if there are no credentials, since connections are then not encrypted.
func (c *Credentials) Dialer() func(ctx context.Context, addr string) (net.Conn, error) {
	if c == nil {
		return nil
	}
	return c.Dial
}

// Dial opens an encrypted connection to the master at addr, host:port.
func (c *Credentials) Dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := resolve.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return c.Client(ctx, conn)
}

func (c *Credentials) checkMaster(s tls.ConnectionState) error {
	i, err := c.verify(s.PeerCertificates)
	if err != nil {
		return err
	}
	if i.Role != Master {
		return fmt.Errorf("%w: it belongs to %s, not to a master", ErrUntrusted, i)
	}
	return nil
}

// explain adds what to do to errors of a handshake.
func explain(err error) error {
	var plain tls.RecordHeaderError
	if errors.As(err, &plain) {
		return fmt.Errorf("that port does not use TLS (%w): it is not a master's gRPC port (7078 by default; 8080 is "+
			"the web UI), or the master runs without authentication", err)
	}
	return err
}

// Conn is an encrypted connection.
type Conn struct {
	*tls.Conn
	peer        func() (verified, error)
	refusePlain func(conn net.Conn, begin []byte) // nil on the side of the client
	credentials *Credentials
	accepted    bool      // by a listener
	handshake   sync.Once // runs in the first Read
	closed      bool      // guarded by the mutex of credentials
	// showedInvalid is set if this machine opened it with a certificate that was not valid at that date.
	showedInvalid bool
}

// Close implements net.Conn.
func (c *Conn) Close() error {
	c.credentials.forget(c)
	return c.Conn.Close()
}

func newConn(c *Credentials, conn *tls.Conn) *Conn {
	return &Conn{Conn: conn, credentials: c, peer: sync.OnceValues(func() (verified, error) {
		return c.verify(conn.ConnectionState().PeerCertificates)
	})}
}

// Read implements net.Conn.
func (c *Conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	var plain tls.RecordHeaderError
	if err != nil && c.refusePlain != nil && errors.As(err, &plain) && plain.Conn != nil {
		c.refusePlain(plain.Conn, plain.RecordHeader[:])
	}
	if n > 0 && c.accepted {
		c.handshake.Do(func() { c.credentials.track(c) })
	}
	return n, err
}

// ErrPlain means that a connection is not encrypted, and so its other end is unknown.
var ErrPlain = errors.New("the connection is not encrypted")

// Peer returns the identity of the machine at the other end of a connection: an encrypted one, or
// one whose method NetConn leads to it. Something must have been read from it. The error is ErrPlain,
// ErrNoCertificate, or wraps ErrUntrusted.
func Peer(conn net.Conn) (Identity, error) {
	for {
		switch c := conn.(type) {
		case *Conn:
			peer, err := c.peer()
			return peer.Identity, err
		case interface{ NetConn() net.Conn }:
			conn = c.NetConn()
		default:
			return Identity{}, ErrPlain
		}
	}
}

// AdmitMaster returns why the other end of a connection is not a master of this cluster; nil if it is.
func AdmitMaster(conn net.Conn) error {
	i, err := Peer(conn)
	if err == nil && i.Role != Master {
		err = fmt.Errorf("%w: it belongs to %s", ErrUntrusted, i)
	}
	if err != nil {
		return fmt.Errorf("only masters of this cluster may connect here: %w", err)
	}
	return nil
}
