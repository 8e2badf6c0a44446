package authority

import (
	"crypto/x509"
	"errors"
	"testing"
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
	for name, valid := range map[string]bool{"cluster.example": true, "10.1.2.3": true, "::1": true, "a.example": false} {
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
