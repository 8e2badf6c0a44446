// Package keystore has the certificates and keys that Spark's settings of TLS name (spark.ssl.*):
// in key stores of Java (JKS, PKCS #12) or in PEM files. It reads them again when they have changed.
package keystore

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"os"

	"github.com/firesteel/firesteel/internal/reread"
	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"github.com/youmark/pkcs8"
	"software.sslmate.com/src/go-pkcs12"
)

// Files are the settings of spark.ssl.*. There is a key store, or a private key with its chain.
type Files struct {
	KeyStore, KeyStorePassword     string
	KeyPassword                    string // of the key in a JKS key store; "": that of the store
	PrivateKey, PrivateKeyPassword string // PEM
	CertChain                      string // PEM
	// TrustStore has the certificates that peers must have, or their issuers. "": those of our own
	// chain.
	TrustStore, TrustStorePassword string
}

// Keys are the certificate and the key of this process, and whom it trusts.
type Keys struct {
	own   tls.Certificate
	roots *x509.CertPool
}

// Store has the Keys of some files as they are now.
type Store struct{ keys *reread.Value[Keys] }

// Open reads all files.
func Open(f Files) (*Store, error) {
	keys, err := reread.Open("certificates of spark.ssl.*", f.read, f.KeyStore, f.PrivateKey, f.CertChain, f.TrustStore)
	if err != nil {
		return nil, err
	}
	return &Store{keys}, nil
}

// Server returns the configuration for connections that are accepted. Spark's programs have no
// certificates to show.
func (s *Store) Server() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			own := s.keys.Current().own
			return &own, nil
		}}
}

// Client returns the configuration for connections to Spark's programs. They run on any machine with
// the same certificate, so the name in it is not compared.
func (s *Store) Client() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection verifies all but the name
		VerifyConnection: func(c tls.ConnectionState) error {
			between := x509.NewCertPool()
			for _, cert := range c.PeerCertificates[1:] {
				between.AddCert(cert)
			}
			_, err := c.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: s.keys.Current().roots,
				Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}})
			if err != nil {
				return fmt.Errorf("the peer's certificate is not trusted, see spark.ssl.rpc.trustStore, or for "+
					"pages spark.ssl.standalone.trustStore: %w", err)
			}
			return nil
		}}
}

func (f Files) read() (k Keys, err error) {
	switch {
	case f.KeyStore != "":
		k.own, err = readStore(f.KeyStore, f.KeyStorePassword, f.KeyPassword)
	case f.PrivateKey != "" && f.CertChain != "":
		k.own, err = readPEM(f.CertChain, f.PrivateKey, f.PrivateKeyPassword)
	default:
		err = errors.New("there is no certificate: set spark.ssl.keyStore, or spark.ssl.privateKey and " +
			"spark.ssl.certChain")
	}
	if err != nil {
		return Keys{}, err
	}
	trusted := k.own.Certificate
	if f.TrustStore != "" {
		if trusted, err = readTrusted(f.TrustStore, f.TrustStorePassword); err != nil {
			return Keys{}, err
		}
	}
	k.roots = x509.NewCertPool()
	for _, der := range trusted {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return Keys{}, fmt.Errorf("a trusted certificate: %w", err)
		}
		k.roots.AddCert(cert)
	}
	return k, nil
}

// isJKS reports whether a key store has Java's own format. keytool makes PKCS #12 by default, whatever
// the file is called, and Java accepts both for either type.
func isJKS(b []byte) bool {
	const magic = 0xFEEDFEED
	return len(b) >= 4 && binary.BigEndian.Uint32(b) == magic
}

func readStore(path, password, keyPassword string) (tls.Certificate, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("key store: %w", err)
	}
	var own tls.Certificate
	if isJKS(b) {
		own, err = keyOfJKS(b, password, keyPassword)
	} else {
		own, err = keyOfPKCS12(b, password)
	}
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("key store %s: %w", path, err)
	}
	return own, nil
}

func loadJKS(b []byte, password string) (jks.KeyStore, error) {
	store := jks.New()
	return store, store.Load(bytes.NewReader(b), []byte(password))
}

func keyOfJKS(b []byte, password, keyPassword string) (own tls.Certificate, err error) {
	store, err := loadJKS(b, password)
	if err != nil {
		return own, err
	}
	if keyPassword == "" {
		keyPassword = password
	}
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, []byte(keyPassword))
		if err != nil {
			return own, err
		}
		if own.PrivateKey, err = x509.ParsePKCS8PrivateKey(entry.PrivateKey); err != nil {
			return own, err
		}
		for _, cert := range entry.CertificateChain {
			own.Certificate = append(own.Certificate, cert.Content)
		}
		return own, nil
	}
	return own, errors.New("it has no private key")
}

func keyOfPKCS12(b []byte, password string) (own tls.Certificate, err error) {
	key, leaf, issuers, err := pkcs12.DecodeChain(b, password)
	if err != nil {
		return own, err
	}
	own.PrivateKey = key
	for _, cert := range append([]*x509.Certificate{leaf}, issuers...) {
		own.Certificate = append(own.Certificate, cert.Raw)
	}
	return own, nil
}

// readTrusted returns what Java trusts of a store: its certificates, and those of its keys.
func readTrusted(path, password string) (certs [][]byte, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("trust store: %w", err)
	}
	if isJKS(b) {
		certs, err = trustedOfJKS(b, password)
	} else {
		certs, err = trustedOfPKCS12(b, password)
	}
	if err == nil && len(certs) == 0 {
		err = errors.New("it has no certificate")
	}
	if err != nil {
		return nil, fmt.Errorf("trust store %s: %w", path, err)
	}
	return certs, nil
}

func trustedOfJKS(b []byte, password string) (certs [][]byte, err error) {
	store, err := loadJKS(b, password)
	if err != nil {
		return nil, err
	}
	for _, alias := range store.Aliases() {
		if store.IsTrustedCertificateEntry(alias) {
			entry, err := store.GetTrustedCertificateEntry(alias)
			if err != nil {
				return nil, err
			}
			certs = append(certs, entry.Certificate.Content)
			continue
		}
		chain, err := store.GetPrivateKeyEntryCertificateChain(alias)
		if err != nil {
			return nil, err
		}
		if len(chain) > 0 {
			certs = append(certs, chain[0].Content)
		}
	}
	return certs, nil
}

func trustedOfPKCS12(b []byte, password string) (certs [][]byte, err error) {
	trusted, err := pkcs12.DecodeTrustStore(b, password)
	if err == nil {
		for _, cert := range trusted {
			certs = append(certs, cert.Raw)
		}
		return certs, nil
	}
	own, keyErr := keyOfPKCS12(b, password)
	if keyErr != nil {
		return nil, err
	}
	return own.Certificate[:1], nil
}

func readPEM(chain, key, password string) (own tls.Certificate, err error) {
	certs, err := os.ReadFile(chain)
	if err != nil {
		return own, fmt.Errorf("certificate chain: %w", err)
	}
	text, err := os.ReadFile(key)
	if err != nil {
		return own, fmt.Errorf("private key: %w", err)
	}
	block, _ := pem.Decode(text)
	if block == nil || password == "" {
		own, err = tls.X509KeyPair(certs, text)
	} else {
		var private crypto.PrivateKey
		if private, err = pkcs8.ParsePKCS8PrivateKey(block.Bytes, []byte(password)); err == nil {
			var plain []byte
			if plain, err = x509.MarshalPKCS8PrivateKey(private); err == nil {
				own, err = tls.X509KeyPair(certs, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: plain}))
			}
		}
	}
	if err != nil {
		return own, fmt.Errorf("private key %s with the certificates of %s: %w", key, chain, err)
	}
	return own, nil
}
