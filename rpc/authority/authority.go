package authority

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"net/url"
	"strconv"
	"strings"
	"time"
)

const (
	authorityValidity = 10 * 365 * 24 * time.Hour
	// MachineValidity is how long a machine's certificate is valid. It is renewed long before.
	MachineValidity = 30 * 24 * time.Hour
	// clockSkew is by how much the clocks of two machines may differ.
	clockSkew = time.Hour
	// RevocationRetention is how long after its revocation a certificate could still be valid.
	RevocationRetention = MachineValidity + clockSkew
)

// Authority issues the certificates of a cluster's machines.
type Authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// New makes the authority of a new cluster, with a random name.
func New() (*Authority, error) { return newAuthority(strings.ToLower(rand.Text()), nil) }

// newAuthority makes an authority. Its certificate is signed by the one that it replaces, if there is
// one, so that it is accepted by those who know the fingerprint of that.
func newAuthority(cluster string, replaced *Authority) (*Authority, error) {
	key, err := newKey()
	if err != nil {
		return nil, err
	}
	now := time.Now()
	template := &x509.Certificate{
		SerialNumber: newSerial(), Subject: pkix.Name{Organization: []string{"Firesteel"}, CommonName: cluster},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(authorityValidity),
		IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	signer := cmp.Or(replaced, &Authority{template, key})
	cert, err := sign(template, signer.cert, signer.key, &key.PublicKey)
	if err != nil {
		return nil, err
	}
	return &Authority{cert, key}, nil
}

func newKey() (*ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate a key: %w", err)
	}
	return key, nil
}

func newSerial() *big.Int {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails
	b[0] &= 0x7f        // a serial number is positive
	return new(big.Int).SetBytes(b)
}

func sign(template, parent *x509.Certificate, key *ecdsa.PrivateKey, public any) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
	if err != nil {
		return nil, fmt.Errorf("sign a certificate: %w", err)
	}
	return x509.ParseCertificate(der)
}

// Cluster returns the name of the cluster in all identities of this authority.
func (a *Authority) Cluster() string { return a.cert.Subject.CommonName }

// Fingerprint returns the fingerprint of the authority's certificate.
func (a *Authority) Fingerprint() string { return fingerprint(a.cert) }

// fingerprint returns the SHA-256 of a certificate in hex.
func fingerprint(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return hex.EncodeToString(sum[:])
}

var errRequest = errors.New("invalid certificate request")

// Issue returns the first certificate of a machine, which has made a request (see NewRequest) with
// its own key. The caller has decided that the machine may have this role and id.
func (a *Authority) Issue(request []byte, role Role, id string) (certificate []byte, err error) {
	return a.Reissue(request, Identity{Cluster: a.Cluster(), Role: role, ID: id, Joined: time.Now().UnixNano()})
}

// Reissue is Issue for a machine that has shown a certificate with this identity.
func (a *Authority) Reissue(request []byte, identity Identity) (certificate []byte, err error) {
	r, err := x509.ParseCertificateRequest(request)
	if err == nil {
		err = r.CheckSignature()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errRequest, err)
	}
	if key, ok := r.PublicKey.(*ecdsa.PublicKey); !ok || key.Curve != elliptic.P256() {
		return nil, fmt.Errorf("%w: its key must use the curve P-256", errRequest)
	}
	if err := identity.check(); err != nil {
		return nil, fmt.Errorf("%w: %w", errRequest, err)
	}
	now := time.Now()
	cert, err := sign(&x509.Certificate{
		SerialNumber: newSerial(), URIs: []*url.URL{identity.uri()}, DNSNames: []string{NodeName},
		Subject:   pkix.Name{CommonName: identity.String(), SerialNumber: strconv.FormatInt(identity.Joined, 10)},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(MachineValidity), KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth},
	}, a.cert, a.key, r.PublicKey)
	if err != nil {
		return nil, err
	}
	return cert.Raw, nil
}

// Credentials returns new credentials for a machine on which the authority itself lies, or for tests.
func (a *Authority) Credentials(role Role, id string) (*Credentials, error) {
	b, err := a.Bundle()
	if err != nil {
		return nil, err
	}
	return a.CredentialsWith(b, role, id)
}

// CredentialsWith is Credentials with a bundle that has more than the authority.
func (a *Authority) CredentialsWith(b Bundle, role Role, id string) (*Credentials, error) {
	key, request, err := NewRequest()
	if err != nil {
		return nil, err
	}
	cert, err := a.Issue(request, role, id)
	if err != nil {
		return nil, err
	}
	return NewCredentials(key, cert, b)
}

// Bundle returns the bundle of a cluster that trusts this authority alone. It has no other secrets yet.
func (a *Authority) Bundle() (Bundle, error) {
	key, err := keyText(a.key)
	return Bundle{Revision: 1, Trusted: []string{certificateText(a.cert.Raw)}, Keys: []string{key},
		DerivationKeys: []DerivationKey{newDerivationKey(key, 0)}}, err
}

// NewRequest returns a new key of a machine, and the request for its certificate.
func NewRequest() (key *ecdsa.PrivateKey, request []byte, err error) {
	if key, err = newKey(); err != nil {
		return nil, nil, err
	}
	request, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, nil, fmt.Errorf("create a certificate request: %w", err)
	}
	return key, request, nil
}
