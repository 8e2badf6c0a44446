package driver

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"net"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

// newCertificate makes the certificate of one driver, which is self-signed: executors know its
// SHA-256.
func newCertificate() (c tls.Certificate, digest []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return c, nil, err
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "driver"},
		NotBefore: time.Unix(0, 0), NotAfter: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), // clocks do not matter
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return c, nil, err
	}
	sum := sha256.Sum256(der)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, sum[:], nil
}

// encryption encrypts the connections of executors, and remembers which connection a call comes
// through.
type encryption struct {
	credentials.TransportCredentials
}

// connInfo is what calls know of their connection.
type connInfo struct {
	credentials.TLSInfo
	conn net.Conn
}

func newEncryption(certificate tls.Certificate) credentials.TransportCredentials {
	return encryption{credentials.NewTLS(&tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{certificate}, SessionTicketsDisabled: true,
	})}
}

func (e encryption) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	encrypted, info, err := e.TransportCredentials.ServerHandshake(conn)
	if err != nil {
		return nil, nil, err
	}
	return encrypted, connInfo{info.(credentials.TLSInfo), conn}, nil
}

func (e encryption) Clone() credentials.TransportCredentials {
	return encryption{e.TransportCredentials.Clone()}
}

// authenticate refuses calls without the application's secret before anything of them is read.
func (d *Driver) authenticate(
	server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, next grpc.StreamHandler,
) error {
	ctx := stream.Context()
	select {
	case <-d.registered: // an executor may be faster than the answer to the driver
	case <-ctx.Done():
		return ctx.Err()
	case <-d.ctx.Done():
		return status.Error(codes.Unavailable, "the driver is shutting down")
	}
	md, _ := metadata.FromIncomingContext(ctx)
	shown := md.Get("secret-bin")
	secret := d.session.Secret()
	if len(secret) == 0 || len(shown) != 1 || subtle.ConstantTimeCompare([]byte(shown[0]), secret) != 1 {
		d.log.Warn("connection without the application's secret refused", "from", remote(ctx))
		return status.Error(codes.PermissionDenied, "permission denied: invalid application secret")
	}
	if p, ok := peer.FromContext(ctx); ok {
		if info, ok := p.AuthInfo.(connInfo); ok {
			limits.Admit(info.conn)
		}
	}
	return next(server, stream)
}

func remote(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok {
		return p.Addr.String()
	}
	return ""
}
