package authority

import (
	"crypto/x509"
	"errors"
	"time"
)

// rejection is the error about a certificate that failed verification. The TLS handshake has proven
// that the peer has its key.
type rejection struct {
	error
	by   *Credentials
	leaf *x509.Certificate
}

func (r rejection) Unwrap() error { return r.error }

// ExpiredWorker takes an error of [Peer], and reports whether the peer is a worker with an expired
// certificate of a CA that is still trusted. It does not check revocations.
func ExpiredWorker(err error) (worker Identity, expired time.Time, ok bool) {
	worker, leaf, ok := outOfDate(err)
	if !ok || worker.Role != Worker || !time.Now().After(leaf.NotAfter) {
		return Identity{}, time.Time{}, false
	}
	return worker, leaf.NotAfter, true
}

// MasterClock takes an error of [Credentials.Client], and reports whether it is about the dates of that
// master's certificate. Masters keep their certificates valid by their own clocks, so it also returns
// the time closest to this host's that the master's clock can show.
func MasterClock(err error, id string) (closest time.Time, ok bool) {
	master, leaf, ok := outOfDate(err)
	switch {
	case !ok || master.Role != Master || master.ID != id:
		return time.Time{}, false
	case time.Now().After(leaf.NotAfter):
		return leaf.NotAfter.Add(-clockSkew), true
	}
	return leaf.NotBefore.Add(clockSkew), true
}

// outOfDate returns the certificate of a rejection, if a trusted CA has issued it for another date.
func outOfDate(err error) (Identity, *x509.Certificate, bool) {
	var r rejection
	if !errors.As(err, &r) || validNow(r.leaf) {
		return Identity{}, nil, false
	}
	roots := r.by.current.Load().roots
	i, err := identityOf(r.leaf)
	if err != nil || roots == nil {
		return Identity{}, nil, false
	}
	_, err = r.leaf.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: r.leaf.NotAfter,
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	return i, r.leaf, err == nil
}

// superseded reports whether a connection must be opened again: a master checks the certificate only
// once, so it would keep rejecting requests after a renewal.
func (c *Conn) superseded() bool {
	return c.showedInvalid && validNow(c.credentials.current.Load().own.Leaf)
}
