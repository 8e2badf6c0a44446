package keystore

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// keytool runs Java's program for key stores in a directory.
func keytool(t *testing.T, dir string, args ...string) {
	t.Helper()
	c := exec.Command(testtool.Path(t, "keytool"), args...)
	c.Dir = dir
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("keytool %q: %v: %s", args, err, out)
	}
}

func openssl(t *testing.T, dir string, args ...string) {
	t.Helper()
	c := exec.Command(testtool.Path(t, "openssl"), args...)
	c.Dir = dir
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("openssl %q: %v: %s", args, err, out)
	}
}

// connect returns the error of a client for a server, each with its own files.
func connect(t *testing.T, client, server Files) error {
	t.Helper()
	c, err := Open(client)
	if err != nil {
		t.Fatal(err)
	}
	s, err := Open(server)
	if err != nil {
		t.Fatal(err)
	}
	ours, theirs := net.Pipe()
	go func() {
		conn := tls.Server(theirs, s.Server())
		_, _ = io.Copy(conn, conn)
		conn.Close()
	}()
	conn := tls.Client(ours, c.Client())
	defer ours.Close()
	return conn.Handshake()
}

// TestStores reads what Java's keytool and openssl write, and trusts what Java trusts.
func TestStores(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const pass, keyPass = "storepass", "keypass1"
	key := func(name, kind, keyPassword string) {
		keytool(t, dir, "-genkeypair", "-alias", name, "-keyalg", "EC", "-dname", "CN="+name, "-keystore", name,
			"-storetype", kind, "-storepass", pass, "-keypass", keyPassword)
	}
	key("own.jks", "JKS", keyPass)
	key("own.p12", "PKCS12", pass)
	key("other.p12", "PKCS12", pass)
	for _, name := range []string{"own.jks", "own.p12"} {
		keytool(
			t,
			dir,
			"-exportcert",
			"-alias",
			name,
			"-keystore",
			name,
			"-storepass",
			pass,
			"-rfc",
			"-file",
			name+".pem",
		)
		for _, kind := range []string{"JKS", "PKCS12"} {
			keytool(t, dir, "-importcert", "-noprompt", "-alias", name, "-file", name+".pem", "-keystore",
				"trust."+kind, "-storetype", kind, "-storepass", pass)
		}
	}
	openssl(t, dir, "pkcs12", "-in", "own.p12", "-passin", "pass:"+pass, "-nodes", "-nocerts", "-out", "plain.key")
	openssl(t, dir, "pkcs8", "-topk8", "-in", "plain.key", "-out", "sealed.key", "-passout", "pass:"+keyPass)
	at := func(name string) string { return filepath.Join(dir, name) }

	java := Files{KeyStore: at("own.jks"), KeyStorePassword: pass, KeyPassword: keyPass}
	modern := Files{KeyStore: at("own.p12"), KeyStorePassword: pass}
	pem := Files{PrivateKey: at("sealed.key"), PrivateKeyPassword: keyPass, CertChain: at("own.p12.pem")}
	plain := Files{PrivateKey: at("plain.key"), CertChain: at("own.p12.pem")}
	other := Files{KeyStore: at("other.p12"), KeyStorePassword: pass}
	trusting := func(f Files, kind string) Files {
		f.TrustStore, f.TrustStorePassword = at(kind), pass
		return f
	}
	for name, c := range map[string]struct {
		client, server Files
		trusted        bool
	}{
		"one JKS for all":           {java, java, true},
		"one PKCS #12 for all":      {modern, modern, true},
		"PEM":                       {pem, plain, true},
		"PEM and its PKCS #12":      {plain, modern, true},
		"a trust store, JKS":        {trusting(other, "trust.JKS"), java, true},
		"a trust store, PKCS #12":   {trusting(other, "trust.PKCS12"), modern, true},
		"a key store as the other":  {trusting(other, "own.p12"), modern, true},
		"not trusted":               {modern, other, false},
		"not in the trust store":    {trusting(modern, "trust.JKS"), other, false},
		"own, not in trust store":   {trusting(other, "trust.PKCS12"), other, false},
		"another JKS without trust": {java, modern, false},
	} {
		err := connect(t, c.client, c.server)
		if (err == nil) != c.trusted || err != nil && !strings.Contains(err.Error(), "spark.ssl.rpc.trustStore") {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, f := range []Files{
		{}, {KeyStore: at("none")}, {KeyStore: at("own.jks"), KeyStorePassword: "wrong"},
		{KeyStore: at("own.p12"), KeyStorePassword: "wrong"}, {KeyStore: at("trust.JKS"), KeyStorePassword: pass},
		{PrivateKey: at("plain.key")},
		{PrivateKey: at("sealed.key"), PrivateKeyPassword: "x", CertChain: at("own.p12.pem")},
		trusting(modern, "own.p12.pem"),
	} {
		if _, err := Open(f); err == nil || strings.Contains(err.Error(), pass) {
			t.Errorf("%+v: %v", f, err)
		}
	}
	if _, err := Open(Files{KeyStore: at("none")}); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("missing: %v", err)
	}

	// A new certificate is used without a restart.
	s, err := Open(modern)
	if err != nil {
		t.Fatal(err)
	}
	before := s.keys.Current().own[0].Certificate[0]
	if err := os.Rename(at("other.p12"), at("own.p12")); err != nil {
		t.Fatal(err)
	}
	s.keys.Forget()
	if after := s.keys.Current().own[0].Certificate[0]; string(before) == string(after) {
		t.Error("the old certificate is still used")
	}
}
