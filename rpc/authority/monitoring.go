package authority

import "crypto/tls"

// NodeName is the DNS name in the certificate of every master and worker. A client such as Prometheus requests it
// to verify that it has reached a member of the cluster, whatever that host's address.
const NodeName = "node.firesteel.internal"

// ForHTTP returns the TLS configuration of a web UI port. A client that requests NodeName gets this host's
// certificate, and other clients get site unless that is nil. Without credentials, it returns site.
func (c *Credentials) ForHTTP(site *tls.Config) *tls.Config {
	if c == nil {
		return site
	}
	node := &tls.Config{
		MinVersion:     tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return c.current.Load().own, nil },
	}
	return &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		switch {
		case hello.ServerName == NodeName || site == nil:
			return node, nil
		case site.GetConfigForClient != nil:
			return site.GetConfigForClient(hello)
		}
		return site, nil
	}}
}
