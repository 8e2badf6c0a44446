// Package keystore has the certificates and keys that Spark's settings of TLS name (spark.ssl.*):
// in key stores of Java (JKS, PKCS #12) or in PEM files. It reads them again when they have changed.
package keystore

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/spark/internal/reread"
	"github.com/youmark/pkcs8"
)

// Files are the settings of spark.ssl.*. There is a key store, or a private key with its chain.
type Files struct {
	KeyStore, KeyStorePassword     string
	KeyPassword                    string // of the key in a JKS key store; "": that of the store
	PrivateKey, PrivateKeyPassword string // PEM
	CertChain                      string // PEM
	// TrustStore has the certificates that peers must have, or their issuers. "": those of the key
	// store, or of the chain.
	TrustStore, TrustStorePassword string
}

// Keys are the certificate and the key of this process, and whom it trusts.
type Keys struct {
	own   []tls.Certificate // at least one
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
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			own := s.keys.Current().own
			for i := range own {
				if hello.SupportsCertificate(&own[i]) == nil {
					return &own[i], nil
				}
			}
			return &own[0], nil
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
				return fmt.Errorf("the peer's certificate is not trusted, see spark.ssl.rpc.trustStore, or for the "+
					"web UI spark.ssl.standalone.trustStore: %w", err)
			}
			return nil
		}}
}

// CheckHandshake returns why no client could connect to a server, such as cipher suites that do not
// fit its key.
func CheckHandshake(server *tls.Config) error {
	near, far := net.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		// The server's error is the one that counts. The pipe has no buffer, so all is read.
		_ = tls.Client(far, &tls.Config{CipherSuites: server.CipherSuites,
			InsecureSkipVerify: true}).Handshake() //nolint:gosec // the peer is this process
		_, _ = io.Copy(io.Discard, far)
	}()
	const limit = time.Minute // if both ends write at once, which only failing handshakes do
	err := errors.Join(near.SetDeadline(time.Now().Add(limit)), tls.Server(near, server.Clone()).Handshake(),
		near.Close())
	<-done
	return err
}

func (f Files) read() (k Keys, err error) {
	var trusted [][]byte
	switch {
	case f.KeyStore != "":
		k.own, trusted, err = readKeyStore(f.KeyStore, f.KeyStorePassword, f.KeyPassword)
	case f.PrivateKey != "" && f.CertChain != "":
		var own tls.Certificate
		own, err = readPEM(f.CertChain, f.PrivateKey, f.PrivateKeyPassword)
		k.own, trusted = []tls.Certificate{own}, own.Certificate
	default:
		err = errors.New("there is no certificate: set spark.ssl.keyStore, or spark.ssl.privateKey and " +
			"spark.ssl.certChain")
	}
	if err == nil && f.TrustStore != "" {
		trusted, err = readTrustStore(f.TrustStore, f.TrustStorePassword)
	}
	if err != nil {
		return Keys{}, err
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

func readPEM(chain, key, password string) (own tls.Certificate, err error) {
	certs, err := textfile.ReadLenient(chain)
	if err != nil {
		return own, fmt.Errorf("certificate chain: %w", err)
	}
	text, err := textfile.ReadLenient(key)
	if err != nil {
		return own, fmt.Errorf("private key: %w", err)
	}
	block, _ := pem.Decode(text)
	if block == nil || block.Type != "ENCRYPTED PRIVATE KEY" {
		own, err = tls.X509KeyPair(certs, text)
	} else if password == "" {
		err = errors.New("the key is encrypted: set privateKeyPassword")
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
