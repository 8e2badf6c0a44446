package authority

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
)

// ClientOfWorker encrypts a connection that this master has opened to a worker. Any other process at the
// other end is an error. It closes the connection if it fails.
func (c *Credentials) ClientOfWorker(ctx context.Context, conn net.Conn) (*Conn, error) {
	encrypted := newConn(c, tls.Client(conn, &tls.Config{
		MinVersion: tls.VersionTLS13,
		// A worker is known by its identity, not by a host name.
		InsecureSkipVerify: true,
		VerifyConnection: func(s tls.ConnectionState) error {
			i, err := c.verify(s.PeerCertificates)
			if err == nil && i.Role != Worker {
				err = fmt.Errorf("%w: it belongs to %s, not to a worker", ErrUntrusted, i)
			}
			return err
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return c.current.Load().own, nil
		},
	}))
	if err := encrypted.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, fmt.Errorf("encrypt the connection to %s: %w", conn.RemoteAddr(), err)
	}
	return encrypted, nil
}
