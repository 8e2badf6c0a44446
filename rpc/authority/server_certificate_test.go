package authority

import (
	"crypto/x509"
	"errors"
	"testing"
	"time"
)

func TestServerCertificateHasNamesAndNoIdentity(t *testing.T) {
	a, err := New()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := a.ServerCertificate([]string{"cluster.example", "10.1.2.3", "[::1]", "", "*.example", "bäd"})
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(a.cert)
	names := map[string]bool{"cluster.example": true, "10.1.2.3": true, "::1": true, "a.example": false}
	for name, valid := range names {
		if _, err := cert.Leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name}); (err == nil) != valid {
			t.Errorf("%s: %v", name, err)
		}
	}
	worker, err := a.Credentials(Worker, "w1")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := worker.verify([]*x509.Certificate{cert.Leaf}); !errors.Is(err, ErrUntrusted) {
		t.Errorf("a worker accepts it as a peer: %v", err)
	}
}

func TestClientsKeepTheOldAuthorityDuringARotation(t *testing.T) {
	old, err := New()
	if err != nil {
		t.Fatal(err)
	}
	b, err := old.Bundle()
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	if b, err = b.ReplaceAuthority(now, time.Hour); err != nil {
		t.Fatal(err)
	}
	for step, wantOld := range []bool{true, true, false} {
		b, _ = b.Advance(now.Add(time.Duration(step) * time.Hour))
		if a, err := b.AuthorityForClients(); err != nil || (a.Fingerprint() == old.Fingerprint()) != wantOld {
			t.Errorf("step %d: want the old CA: %v; error: %v", step+1, wantOld, err)
		}
	}
}
