package gateway

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/rpc/authority"
)

// Certificates chooses the gateway's certificate. Either source may be nil.
type Certificates struct {
	// WebUI is the TLS configuration of the web UI. Its certificate is used for the names that it has.
	WebUI *tls.Config
	// Credentials have the cluster CA, which issues a certificate for all other names.
	Credentials *authority.Credentials
	// Hosts are this master's names and addresses. A client that connects to an IP address does not send
	// it, and behind a load balancer or NAT it is not the local one.
	Hosts []string
}

// TLS returns the gateway's configuration, or nil if it has no certificate.
func (c Certificates) TLS() *tls.Config {
	if c.WebUI == nil && c.Credentials == nil {
		return nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.WebUI != nil {
		config = c.WebUI.Clone()
	}
	config.NextProtos, config.GetCertificate = []string{"h2", "http/1.1"}, c.certificate
	return config
}

// certificate returns one for the name that the client has dialed. As on the gRPC port, the CA's signature
// identifies a master whatever its name; a wrong name would only make the client retry in silence.
func (c Certificates) certificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	local, _, _ := net.SplitHostPort(hello.Conn.LocalAddr().String())
	name := cmp.Or(hello.ServerName, local)
	if c.WebUI != nil {
		cert, err := c.WebUI.GetCertificate(hello)
		if c.Credentials == nil || err == nil && hasName(cert, name) {
			return cert, err
		}
	}
	ca, err := c.Credentials.Bundle().AuthorityForClients()
	if err != nil {
		return nil, err
	}
	return ca.ServerCertificate(slices.Concat(c.Hosts, []string{name, local, "localhost", "127.0.0.1", "::1"}))
}

func hasName(cert *tls.Certificate, name string) bool {
	leaf, err := x509.ParseCertificate(cert.Certificate[0])
	return err == nil && leaf.VerifyHostname(name) == nil
}

// Trusted returns the PEM certificates that clients need besides those of their system: the cluster's CAs,
// and the top of the web UI's chain, which may be self-signed.
func (c Certificates) Trusted() string {
	var all []string
	if c.Credentials != nil {
		all = slices.Clone(c.Credentials.Bundle().Trusted)
	}
	if c.WebUI != nil {
		if cert, err := c.WebUI.GetCertificate(&tls.ClientHelloInfo{}); err == nil {
			top := cert.Certificate[len(cert.Certificate)-1]
			all = append(all, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: top})))
		}
	}
	return strings.Join(all, "")
}
