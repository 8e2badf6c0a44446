package master

import (
	"crypto/tls"
	"os"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/authority"
)

// useClusterCertificate applies config.PagesTLS.FromClusterCA. Without a CA, there is no login to protect.
func (m *Master) useClusterCertificate() {
	if !m.cfg.Spark.UI.TLS.FromClusterCA {
		return
	}
	if m.cfg.Credentials == nil {
		m.log.Warn("setting ignored, because the cluster has no CA", "setting", config.KeyClusterCertificate)
		return
	}
	hostname, _ := os.Hostname() // the certificate omits an invalid name
	c := &webCertificate{credentials: m.cfg.Credentials,
		hosts: []string{m.cfg.Spark.PublicHost, m.cfg.Spark.Host, hostname, "localhost", "127.0.0.1", "::1"}}
	c.hosts = append(c.hosts, config.SplitList(m.cfg.Spark.UI.Hosts)...)
	if m.cfg.Connect != nil {
		c.hosts = append(c.hosts, m.cfg.Connect.Hosts...)
	}
	m.cfg.Spark.UI.TLS.Server = &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: c.get}
}

// webCertificate is a certificate of the web UI from the cluster CA. It is reused, because the exception that a user
// confirms in a browser applies to one certificate.
type webCertificate struct {
	credentials *authority.Credentials
	hosts       []string

	mu      sync.Mutex
	current *tls.Certificate
	issuer  string // the CA's fingerprint
}

func (c *webCertificate) get(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	ca, err := c.credentials.Bundle().AuthorityForClients()
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.issuer == ca.Fingerprint() && time.Until(c.current.Leaf.NotAfter) > 24*time.Hour {
		return c.current, nil
	}
	issued, err := ca.ServerCertificate(c.hosts)
	if err == nil {
		c.current, c.issuer = issued, ca.Fingerprint()
	}
	return issued, err
}
