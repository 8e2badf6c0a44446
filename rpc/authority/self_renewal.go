package authority

import (
	"crypto/x509"
	"time"
)

func validNow(cert *x509.Certificate) bool {
	now := time.Now()
	return !now.Before(cert.NotBefore) && !now.After(cert.NotAfter)
}

// RenewLocally replaces a master's certificate if it has expired or is not valid yet, and reports whether it
// did. Masters have the CA key, and cannot form a quorum without valid certificates. The identity is
// unchanged, so a revocation covers the new certificate too.
//
// It does nothing on a worker, or at a date at which the CA itself is not valid.
func (c *Credentials) RenewLocally() (renewed bool, err error) {
	m := c.current.Load()
	if m.self.Role != Master || validNow(m.own.Leaf) || !validNow(m.trusted[0]) {
		return false, nil
	}
	issuer, err := m.bundle.Authority()
	if err != nil {
		return false, err
	}
	key, request, err := NewRequest()
	if err != nil {
		return false, err
	}
	certificate, err := issuer.Reissue(request, m.self)
	if err == nil {
		err = c.Renew(key, certificate, m.bundle)
	}
	return err == nil, err
}
