package authority

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Credentials are what this machine, or this person's program, knows about a cluster: the
// authorities that it trusts, and, on a machine, its certificate and key. They may be replaced while
// they are used.
type Credentials struct {
	dir     string // where they are stored; empty: nowhere
	current atomic.Pointer[material]

	updating sync.Mutex // held while a new state is derived from the current one

	mu      sync.Mutex
	changed chan struct{}        // closed when current is replaced; nil without watchers
	revoked map[string]time.Time // see Revoke
	conns   map[*Conn]struct{}   // open connections with other machines
}

// material is one state of the credentials. It is not changed.
type material struct {
	own     *tls.Certificate // followed by those of the authorities; empty for a person
	self    Identity
	bundle  Bundle
	trusted []*x509.Certificate // for a person it is empty: the fingerprint is used instead
	roots   *x509.CertPool
	// fingerprint of the authority that a program without a certificate trusts.
	fingerprint string
}

// WithoutCertificate returns the credentials of a program that has no certificate, and knows the
// cluster's authority by its fingerprint.
func WithoutCertificate(fingerprint string) *Credentials {
	c := &Credentials{}
	c.current.Store(&material{own: &tls.Certificate{}, fingerprint: fingerprint})
	return c
}

// Trusting returns credentials that show this machine's certificate, and know the cluster's CA by a
// fingerprint. They are not stored.
func (c *Credentials) Trusting(fingerprint string) *Credentials {
	other := &Credentials{}
	other.current.Store(&material{own: c.current.Load().own, fingerprint: fingerprint})
	return other
}

// NewCredentials returns the credentials of a machine that has got its certificate. They are not
// stored: see Store.
func NewCredentials(key *ecdsa.PrivateKey, certificate []byte, b Bundle) (*Credentials, error) {
	c := &Credentials{}
	return c, c.set(key, certificate, b)
}

// set replaces the credentials.
func (c *Credentials) set(key *ecdsa.PrivateKey, certificate []byte, b Bundle) error {
	m := &material{bundle: b, roots: x509.NewCertPool(),
		own: &tls.Certificate{Certificate: [][]byte{certificate}, PrivateKey: key}}
	trusted, err := b.trusted()
	if err != nil {
		return err
	}
	for _, der := range trusted {
		authority, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("read the CA certificate: %w", err)
		}
		m.trusted = append(m.trusted, authority)
		m.roots.AddCert(authority)
		// Those who know no more than a fingerprint get the certificate here.
		m.own.Certificate = append(m.own.Certificate, der)
	}
	for _, text := range b.Retired {
		retired, err := parseCertificate(text)
		if err != nil {
			return err
		}
		m.own.Certificate = append(m.own.Certificate, retired.Raw)
	}
	if m.own.Leaf, err = x509.ParseCertificate(certificate); err != nil {
		return fmt.Errorf("read this host's certificate: %w", err)
	}
	if !key.PublicKey.Equal(m.own.Leaf.PublicKey) {
		return errors.New("this host's certificate does not match its private key")
	}
	if m.self, err = identityOf(m.own.Leaf); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.dir != "" {
		if err := m.save(c.dir); err != nil {
			return err
		}
	}
	c.current.Store(m)
	c.closeUntrusted()
	if c.changed != nil {
		close(c.changed)
		c.changed = nil
	}
	return nil
}

// Watch returns a channel that closes when the credentials change. Take it before reading them.
func (c *Credentials) Watch() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed == nil {
		c.changed = make(chan struct{})
	}
	return c.changed
}

// Change replaces the bundle by what f makes of it. Nothing changes if that has the same revision.
func (c *Credentials) Change(f func(Bundle) (Bundle, error)) error {
	c.updating.Lock()
	defer c.updating.Unlock()
	m := c.current.Load()
	b, err := f(m.bundle)
	if err != nil || b.Revision == m.bundle.Revision {
		return err
	}
	return c.set(m.own.PrivateKey.(*ecdsa.PrivateKey), m.own.Leaf.Raw, b)
}

// Adopt replaces the bundle if another one is newer.
func (c *Credentials) Adopt(b Bundle) error {
	return c.Change(func(own Bundle) (Bundle, error) {
		if b.Revision <= own.Revision {
			return own, nil
		}
		if len(b.Seeds) == 0 { // the first master has none
			b.Seeds = own.Seeds
		}
		return b, nil
	})
}

// Renew replaces this machine's certificate and key, and the bundle if the other one is newer.
func (c *Credentials) Renew(key *ecdsa.PrivateKey, certificate []byte, b Bundle) error {
	c.updating.Lock()
	defer c.updating.Unlock()
	if own := c.Bundle(); b.Revision <= own.Revision {
		b = own
	}
	return c.set(key, certificate, b)
}

// Expires returns when this machine's certificate ends.
func (c *Credentials) Expires() time.Time { return c.current.Load().own.Leaf.NotAfter }

// Outdated reports whether this machine needs a new certificate: two thirds of its validity have
// passed, it is not valid yet, it lacks NodeName, or another authority issues certificates now.
func (c *Credentials) Outdated() bool {
	m := c.current.Load()
	leaf := m.own.Leaf
	validity := leaf.NotAfter.Sub(leaf.NotBefore)
	return time.Now().After(leaf.NotBefore.Add(validity*2/3)) || !validNow(leaf) ||
		!bytes.Equal(leaf.AuthorityKeyId, m.trusted[0].SubjectKeyId) || !slices.Contains(leaf.DNSNames, NodeName)
}

// Revoke ends the certificates of machines that joined until a time, by the text of their identity,
// and closes their connections. It replaces what was revoked before.
func (c *Credentials) Revoke(until map[string]time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.revoked = until
	c.closeUntrusted()
}

// closeUntrusted closes the connections whose certificate was revoked, or is of an authority that is
// no longer trusted, and those that were opened with an expired certificate that is replaced by now.
// The caller holds mu.
func (c *Credentials) closeUntrusted() {
	trusted := c.current.Load().trusted
	for conn := range c.conns {
		if peer, _ := conn.peer(); c.isRevoked(peer.Identity) || !slices.ContainsFunc(trusted, peer.issuer.Equal) ||
			conn.superseded() {
			conn.NetConn().Close() // the reader notices, and closes the rest
			delete(c.conns, conn)
		}
	}
}

// isRevoked reports whether the certificates of a machine were revoked. The caller holds mu.
func (c *Credentials) isRevoked(i Identity) bool {
	until, ok := c.revoked[i.String()]
	return ok && i.JoinedUntil(until)
}

// Connected is a machine that is connected to this one.
type Connected struct {
	Identity Identity
	Address  string
	Expires  time.Time // of its certificate
}

// Connected returns the other machines with open connections to this one, each once.
func (c *Credentials) Connected() (all []Connected) {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := map[Identity]bool{c.Identity(): true}
	for conn := range c.conns {
		if peer, _ := conn.peer(); !seen[peer.Identity] {
			seen[peer.Identity] = true
			all = append(all, Connected{peer.Identity, conn.RemoteAddr().String(), peer.expires})
		}
	}
	return all
}

// TrustedAuthority is what is known of an authority that is trusted.
type TrustedAuthority struct {
	Fingerprint string
	Expires     time.Time
}

// Authorities returns those that are trusted. The first one issues certificates.
func (c *Credentials) Authorities() (all []TrustedAuthority) {
	for _, cert := range c.current.Load().trusted {
		all = append(all, TrustedAuthority{fingerprint(cert), cert.NotAfter})
	}
	return all
}

// Identity returns whose credentials they are; empty for a program without a certificate.
func (c *Credentials) Identity() Identity { return c.current.Load().self }

// Bundle returns what this machine shares with the others of its cluster.
func (c *Credentials) Bundle() Bundle { return c.current.Load().bundle }

var (
	// ErrNoCertificate means that the other end of a connection has shown no certificate: it is a
	// person's program, or an unauthenticated client.
	ErrNoCertificate = errors.New("no certificate was presented")
	// ErrUntrusted means that a certificate was shown that this cluster does not accept.
	ErrUntrusted = errors.New("the certificate is not accepted")
)

// verified is what an accepted certificate says.
type verified struct {
	Identity
	issuer  *x509.Certificate
	expires time.Time
}

// verify checks the certificates that the other end has shown.
func (c *Credentials) verify(chain []*x509.Certificate) (verified, error) {
	if len(chain) == 0 {
		return verified{}, ErrNoCertificate
	}
	m := c.current.Load()
	roots, err := m.rootsFor(chain)
	if err != nil {
		return verified{}, fmt.Errorf("%w: %w", ErrUntrusted, err)
	}
	paths, err := chain[0].Verify(x509.VerifyOptions{Roots: roots,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	if err != nil {
		return verified{}, rejection{fmt.Errorf("%w: %s", ErrUntrusted, m.reason(chain[0], err)), c, chain[0]}
	}
	i, err := identityOf(chain[0])
	if err != nil {
		return verified{}, fmt.Errorf("%w: %w", ErrUntrusted, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isRevoked(i) {
		return verified{}, fmt.Errorf("%w: that of %s was revoked, it has to join again with a new token",
			ErrUntrusted, i)
	}
	return verified{i, paths[0][len(paths[0])-1], chain[0].NotAfter}, nil
}

// rootsFor returns the authorities that are trusted, of those that a chain shows if only a
// fingerprint is known.
func (m *material) rootsFor(chain []*x509.Certificate) (*x509.CertPool, error) {
	if m.fingerprint == "" {
		return m.roots, nil
	}
	for _, cert := range chain[1:] {
		if fingerprint(cert) == m.fingerprint {
			return withSuccessors(cert, chain[1:]), nil
		}
	}
	return nil, fmt.Errorf("the cluster's certificate authority does not match the fingerprint %.16s…: it is another "+
		"cluster, or the token is too old", m.fingerprint)
}

// withSuccessors returns an authority, the one that has replaced it, and so on, as far as they are
// among those shown.
func withSuccessors(authority *x509.Certificate, shown []*x509.Certificate) *x509.CertPool {
	roots := x509.NewCertPool()
	for range maxRetired + maxKeys {
		roots.AddCert(authority)
		next := slices.IndexFunc(shown, func(c *x509.Certificate) bool {
			return c.IsCA && !c.Equal(authority) && c.CheckSignatureFrom(authority) == nil
		})
		if next < 0 {
			break
		}
		authority = shown[next]
	}
	return roots
}

// reason returns why a certificate failed, in words that say what to do.
func (m *material) reason(cert *x509.Certificate, err error) string {
	var invalid x509.CertificateInvalidError
	if errors.As(err, &invalid) && invalid.Reason == x509.Expired {
		const minute = "2006-01-02 15:04 MST"
		return fmt.Sprintf("it is valid from %s to %s: check the clocks of both hosts, or rejoin this host with a "+
			"new token", cert.NotBefore.UTC().Format(minute),
			cert.NotAfter.UTC().Format(minute))
	}
	if i, none := identityOf(cert); none == nil && i.Cluster != m.self.Cluster {
		return fmt.Sprintf("it belongs to %s of another cluster, %s; this is %s", i, i.Cluster, m.self.Cluster)
	}
	return err.Error()
}

// Accepts returns why a machine would not accept the certificate of another one; nil if it does.
func (c *Credentials) Accepts(other *Credentials) error {
	m := other.current.Load()
	chain, err := x509.ParseCertificates(slices.Concat(m.own.Certificate...))
	if err == nil {
		_, err = c.verify(chain)
	}
	return err
}
