package keystore

import (
	"crypto/tls"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestStoresOfKeytool reads stores in the orders and formats that keytool gives them.
func TestStoresOfKeytool(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	dir := t.TempDir()
	const pass = "changeit"
	for _, name := range []string{"ca", "a", "b"} {
		args := []string{"req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout",
			name + ".key", "-out", name + ".crt", "-subj", "/CN=" + name}
		if name != "ca" {
			args = append(args, "-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE",
				"-addext", "subjectAltName=DNS:"+name)
		}
		openssl(t, dir, args...)
		openssl(t, dir, "pkcs12", "-export", "-in", name+".crt", "-inkey", name+".key", "-certfile", "ca.crt",
			"-name", name, "-out", name+".p12", "-passout", "pass:"+pass)
	}
	for store, entries := range map[string][]string{
		"ca-first.PKCS12": {"ca", "a"}, "key-first.PKCS12": {"a", "ca"}, "two-keys.PKCS12": {"a", "b"},
		"trust.JKS": {"ca"}, "a.JCEKS": {"a"},
	} {
		kind := filepath.Ext(store)[1:]
		for _, name := range entries {
			if name == "ca" {
				keytool(t, dir, "-importcert", "-noprompt", "-alias", name, "-file", "ca.crt", "-storepass", pass,
					"-keystore", store, "-storetype", kind)
			} else {
				keytool(t, dir, "-importkeystore", "-srckeystore", name+".p12", "-srcstorepass", pass,
					"-deststorepass", pass, "-destkeystore", store, "-deststoretype", kind)
			}
		}
	}
	at := func(name string) string { return filepath.Join(dir, name) }
	keys := func(name string) Files { return Files{KeyStore: at(name), KeyStorePassword: pass} }
	trusting := func(name, password string) Files {
		f := keys("b.p12")
		f.TrustStore, f.TrustStorePassword = at(name), password
		return f
	}
	for _, store := range []string{"ca-first.PKCS12", "key-first.PKCS12", "two-keys.PKCS12"} {
		if err := connect(t, trusting("trust.JKS", ""), keys(store)); err != nil {
			t.Errorf("%s, and a trust store without its password: %v", store, err)
		}
	}
	// Java trusts a certificate entry, but not the issuers in the chain of a key.
	for store, trusted := range map[string]bool{"ca-first.PKCS12": true, "key-first.PKCS12": true, "a.p12": false} {
		if err := connect(t, trusting(store, pass), keys("b.p12")); (err == nil) != trusted {
			t.Errorf("%s as the trust store: %v", store, err)
		}
	}
	two, err := Open(keys("two-keys.PKCS12"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"a", "b"} {
		cert, err := two.Server().GetCertificate(&tls.ClientHelloInfo{ServerName: name,
			SupportedVersions: []uint16{tls.VersionTLS13}})
		if err != nil || !slices.Equal(cert.Leaf.DNSNames, []string{name}) || len(cert.Certificate) != 2 {
			t.Errorf("a client of %s gets %q, %v", name, cert.Leaf.DNSNames, err)
		}
	}
	for want, f := range map[string]Files{
		"-srcstoretype JCEKS": keys("a.JCEKS"), "incorrect password": trusting("trust.JKS", "wrong"),
		"trustStorePassword": trusting("ca-first.PKCS12", ""), "not a JKS or PKCS #12": trusting("ca.crt", ""),
		"does not match": {PrivateKey: at("a.key"), CertChain: at("b.crt")},
	} {
		if _, err := Open(f); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}

// PEM files that were saved on Windows give the same key.
func TestPEMWithByteOrderMark(t *testing.T) {
	t.Parallel()
	const clean = "../../internal/config/testdata/tls.pem"
	text, err := os.ReadFile(clean)
	if err != nil {
		t.Fatal(err)
	}
	_, blocks, _ := strings.Cut(string(text), "-----BEGIN")
	file := filepath.Join(t.TempDir(), "tls.pem")
	saved := "\uFEFF-----BEGIN" + strings.ReplaceAll(blocks, "\n", "\r\n")
	if err := os.WriteFile(file, []byte(saved), 0o600); err != nil {
		t.Fatal(err)
	}
	err = connect(t, Files{PrivateKey: clean, CertChain: clean}, Files{PrivateKey: file, CertChain: file})
	if err != nil {
		t.Error(err)
	}
}
