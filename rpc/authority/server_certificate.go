package authority

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"
)

// ServerCertificate returns a new certificate for host names and IP addresses, for clients that know
// nothing of machine identities. It has no identity, so no host of the cluster accepts it as a peer.
// Invalid names are left out.
func (a *Authority) ServerCertificate(hosts []string) (*tls.Certificate, error) {
	key, err := newKey()
	if err != nil {
		return nil, err
	}
	now := time.Now()
	template := &x509.Certificate{
		SerialNumber: newSerial(), Subject: pkix.Name{CommonName: "Firesteel master"},
		NotBefore: now.Add(-clockSkew), NotAfter: now.Add(MachineValidity), KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, host := range slices.Compact(slices.Sorted(slices.Values(hosts))) {
		if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
			template.IPAddresses = append(template.IPAddresses, ip.AsSlice())
		} else if len(host) <= maxHostName && hostName.MatchString(host) {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	cert, err := sign(template, a.cert, a.key, &key.PublicKey)
	if err != nil {
		return nil, err
	}
	return &tls.Certificate{Certificate: [][]byte{cert.Raw}, PrivateKey: key, Leaf: cert}, nil
}

// AuthorityForClients returns the CA that issues server certificates. Clients do not follow a rotation by
// themselves, so it is the old CA for as long as that is trusted.
func (b Bundle) AuthorityForClients() (*Authority, error) {
	oldest := len(b.AuthorityReplacement.inUse(b.Keys)) - 1
	if b.AuthorityReplacement.Step != 0 && oldest > 0 && oldest < len(b.Trusted) {
		b.Keys, b.Trusted = b.Keys[oldest:], b.Trusted[oldest:]
	}
	return b.Authority()
}

const maxHostName = 253

var hostName = regexp.MustCompile(`^[\w-]{1,63}(\.[\w-]{1,63})*$`)
