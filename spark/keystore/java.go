package keystore

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// javaStore is the content of a JKS or PKCS #12 file.
type javaStore struct {
	keys    []crypto.PrivateKey
	certs   []*x509.Certificate // all of them, in the order of the file
	trusted []*x509.Certificate // what Java trusts: certificate entries, and the certificates of keys
}

// readKeyStore returns the keys of a store, each with its chain, and all certificates in the store.
func readKeyStore(path, password, keyPassword string) (own []tls.Certificate, certs [][]byte, err error) {
	if keyPassword == "" {
		keyPassword = password
	}
	store, err := readJavaStore(path, password, &keyPassword)
	if err == nil {
		own, err = store.chains()
	}
	if err != nil {
		return nil, nil, fmt.Errorf("key store %s: %w", path, err)
	}
	return own, raw(store.certs), nil
}

// readTrustStore returns the certificates of a store that Java trusts.
func readTrustStore(path, password string) ([][]byte, error) {
	store, err := readJavaStore(path, password, nil)
	if err == nil && len(store.trusted) == 0 {
		err = errors.New("it has no certificate")
	}
	if err != nil {
		return nil, fmt.Errorf("trust store %s: %w", path, err)
	}
	return raw(store.trusted), nil
}

func raw(certs []*x509.Certificate) (all [][]byte) {
	for _, cert := range certs {
		all = append(all, cert.Raw)
	}
	return all
}

var errPassword = errors.New("incorrect password, or the file is corrupt: check keyStorePassword or trustStorePassword")

// readJavaStore recognizes the format by the content: keytool writes PKCS #12 whatever the file is
// called, and Java accepts both formats for either type. The keys of a JKS file are read only if there
// is a keyPassword.
func readJavaStore(path, password string, keyPassword *string) (javaStore, error) {
	b, err := textfile.ReadRaw(path)
	switch {
	case err != nil:
		return javaStore{}, err
	case bytes.HasPrefix(b, []byte("\xFE\xED\xFE\xED")):
		return readJKS(b, password, keyPassword)
	case bytes.HasPrefix(b, []byte("\xCE\xCE\xCE\xCE")):
		return javaStore{}, errors.New("the JCEKS format is not supported: convert the file with keytool " +
			"-importkeystore -srcstoretype JCEKS -deststoretype PKCS12")
	case !bytes.HasPrefix(b, []byte("\x30")): // an ASN.1 sequence
		return javaStore{}, errors.New("not a JKS or PKCS #12 file: import certificates with keytool -importcert, " +
			"or give PEM files as privateKey and certChain")
	}
	return readPKCS12(b, password)
}

func readJKS(b []byte, password string, keyPassword *string) (s javaStore, err error) {
	store := jks.New(jks.WithOrderedAliases())
	// The library checks the digest last, and has no sentinel for it. Without a password Java skips it.
	if err := store.Load(bytes.NewReader(b), []byte(password)); err != nil {
		if err.Error() != "got invalid digest" {
			return s, err
		}
		if password != "" {
			return s, errPassword
		}
	}
	for _, alias := range store.Aliases() {
		chain, err := s.addJKSEntry(store, alias, keyPassword)
		if err != nil {
			return s, fmt.Errorf("entry %q: %w", alias, err)
		}
		for i, each := range chain {
			cert, err := x509.ParseCertificate(each.Content)
			if err != nil {
				return s, fmt.Errorf("entry %q: %w", alias, err)
			}
			if s.certs = append(s.certs, cert); i == 0 {
				s.trusted = append(s.trusted, cert)
			}
		}
	}
	return s, nil
}

// addJKSEntry adds the key of an entry, if it has one, and returns its certificates.
func (s *javaStore) addJKSEntry(store jks.KeyStore, alias string, keyPassword *string) ([]jks.Certificate, error) {
	if store.IsTrustedCertificateEntry(alias) {
		entry, err := store.GetTrustedCertificateEntry(alias)
		return []jks.Certificate{entry.Certificate}, err
	}
	if keyPassword == nil {
		return store.GetPrivateKeyEntryCertificateChain(alias)
	}
	entry, err := store.GetPrivateKeyEntry(alias, []byte(*keyPassword))
	if err != nil {
		return nil, fmt.Errorf("check keyPassword: %w", err)
	}
	key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
	s.keys = append(s.keys, key)
	return entry.CertificateChain, err
}

// trustedAttribute is the OID by which keytool marks certificate entries.
const trustedAttribute = "2.16.840.1.113894.746875.1.1"

// readPKCS12 combines the library's decoders, each of which accepts only some stores: certificate entries
// alone, any number of keys without certificate entries, or one key with anything.
func readPKCS12(b []byte, password string) (s javaStore, err error) {
	if s.certs, err = pkcs12.DecodeTrustStore(b, password); err == nil {
		s.trusted = s.certs
		return s, nil
	}
	if errors.Is(err, pkcs12.ErrIncorrectPassword) {
		return s, errPassword
	}
	s, severalErr := readKeysOfPKCS12(b, password)
	hasEntries := severalErr != nil && strings.Contains(severalErr.Error(), trustedAttribute)
	if severalErr != nil {
		key, first, rest, err := pkcs12.DecodeChain(b, password)
		if err != nil && strings.Contains(err.Error(), "exactly one key") {
			err = errors.New("several keys together with trusted certificates are not supported: keep one key " +
				"(keytool -delete), or move the certificates to a trust store")
		}
		if err != nil {
			return s, err
		}
		s = javaStore{keys: []crypto.PrivateKey{key}, certs: append([]*x509.Certificate{first}, rest...)}
	}
	for _, key := range s.keys {
		if at := s.indexOf(key); at >= 0 {
			s.trusted = append(s.trusted, s.certs[at])
			if hasEntries {
				s.trusted = append(s.trusted, entriesBeside(s.certs, at)...)
			}
		}
	}
	return s, nil
}

// entriesBeside returns the certificate entries of a store that has at least one. keytool writes a key's
// chain in one run, which begins at the index leaf.
func entriesBeside(certs []*x509.Certificate, leaf int) []*x509.Certificate {
	end := leaf + 1
	for end < len(certs) && issued(certs[end], certs[end-1]) {
		end++
	}
	if leaf == 0 && end == len(certs) { // the entry continues the chain
		end--
	}
	return slices.Concat(certs[:leaf], certs[end:])
}

func readKeysOfPKCS12(b []byte, password string) (s javaStore, err error) {
	//lint:ignore SA1019 it is the only decoder for several keys, and its mislabelled keys are handled below
	blocks, err := pkcs12.ToPEM(b, password)
	if err != nil {
		return s, err
	}
	for _, block := range blocks {
		if block.Type == "CERTIFICATE" {
			cert, err := x509.ParseCertificate(block.Bytes)
			if err != nil {
				return s, err
			}
			s.certs = append(s.certs, cert)
			continue
		}
		var key crypto.PrivateKey
		if key, err = x509.ParsePKCS1PrivateKey(block.Bytes); err != nil {
			if key, err = x509.ParseECPrivateKey(block.Bytes); err != nil {
				return s, err
			}
		}
		s.keys = append(s.keys, key)
	}
	return s, nil
}

// indexOf returns the index of a key's certificate, or -1. Of several it takes the one that expires last.
func (s javaStore) indexOf(key crypto.PrivateKey) int {
	found := -1
	signer, ok := key.(crypto.Signer)
	for i, cert := range s.certs {
		public, _ := cert.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
		if ok && public != nil && public.Equal(signer.Public()) &&
			(found < 0 || cert.NotAfter.After(s.certs[found].NotAfter)) {
			found = i
		}
	}
	return found
}

// chains returns each key with its certificate, followed by the issuers that the store has.
func (s javaStore) chains() (all []tls.Certificate, err error) {
	for _, key := range s.keys {
		at := s.indexOf(key)
		if at < 0 {
			return nil, errors.New("no certificate matches the private key")
		}
		var chain []*x509.Certificate
		for at >= 0 {
			last := s.certs[at]
			chain = append(chain, last)
			at = slices.IndexFunc(s.certs, func(c *x509.Certificate) bool {
				return issued(c, last) && !slices.ContainsFunc(chain, c.Equal)
			})
		}
		all = append(all, tls.Certificate{Certificate: raw(chain), PrivateKey: key, Leaf: chain[0]})
	}
	if len(all) == 0 {
		return nil, errors.New("it has no private key")
	}
	return all, nil
}

// issued reports whether issuer has signed a certificate that is not self-signed.
func issued(issuer, cert *x509.Certificate) bool {
	return !bytes.Equal(cert.RawIssuer, cert.RawSubject) && bytes.Equal(cert.RawIssuer, issuer.RawSubject) &&
		issuer.CheckSignature(cert.SignatureAlgorithm, cert.RawTBSCertificate, cert.Signature) == nil
}
