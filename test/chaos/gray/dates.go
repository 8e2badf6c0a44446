package gray

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// PrepareWrongDate builds, from a source tree, a clusterd whose clock is 21 days ahead. That is after the
// renewal of a certificate, and before its expiry. Linux has one date for all namespaces and Go does not
// read it through libc, so the build replaces time.Now. The first build on a machine takes minutes.
func (s *Site) PrepareWrongDate(source string) {
	goCommand := func(args ...string) string {
		cmd := exec.CommandContext(s.t.Context(), "go", args...)
		cmd.Dir = source
		out, err := cmd.CombinedOutput()
		if err != nil {
			s.t.Fatalf("%v: %v\n%s", cmd, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	const readClock = "\tsec, nsec, mono := runtimeNow()\n"
	original := filepath.Join(goCommand("env", "GOROOT"), "src", "time", "time.go")
	text, err := os.ReadFile(original)
	s.must(err)
	if bytes.Count(text, []byte(readClock)) != 1 {
		s.t.Fatalf("%q not found once in %s", readClock, original)
	}
	dir := filepath.Join(s.Run.Dir, "future")
	changed, overlay := filepath.Join(dir, "time.go"), filepath.Join(dir, "overlay.json")
	mapping, err := json.Marshal(map[string]any{"Replace": map[string]string{original: changed}})
	text = bytes.Replace(text, []byte(readClock), []byte(readClock+"\tsec += 21 * secondsPerDay\n"), 1)
	s.must(errors.Join(err, os.Mkdir(dir, 0o755), os.WriteFile(changed, text, 0o644),
		os.WriteFile(overlay, mapping, 0o644)))
	s.futureDaemon = filepath.Join(dir, "clusterd")
	goCommand("build", "-trimpath", "-buildvcs=false", "-ldflags=-w", "-overlay", overlay, "-o", s.futureDaemon,
		"github.com/firesteel/firesteel/cmd/clusterd")
}

// WrongDate restarts a master with its clock ahead, and offers it the leadership every second. It
// requires [Site.PrepareWrongDate].
func (s *Site) WrongDate(m *cluster.Master) (undo func()) {
	restart := func() { s.must(errors.Join(m.Term(s.t.Context()), m.Start())) }
	restore := s.Host(m.ID).Install("clusterd", s.futureDaemon)
	restart()
	ctx, cancel := context.WithCancel(s.t.Context())
	go func() {
		for ctx.Err() == nil && s.TransferLeadership(ctx, m) != nil {
			time.Sleep(time.Second)
		}
	}()
	return func() {
		cancel()
		restore()
		restart()
	}
}

// ExpireCertificates stops all masters, and leaves them with expired certificates, as after a month
// without power. undo starts them.
func (s *Site) ExpireCertificates(*cluster.Master) (undo func()) {
	for _, m := range s.Masters {
		s.must(m.Kill())
	}
	for _, m := range s.Masters {
		s.expireCertificate(filepath.Join(s.DataDir(m), "security"))
	}
	return func() { s.must(s.Start()) }
}

// expireCertificate signs a master's certificate again, with an expiry in the past.
func (s *Site) expireCertificate(dir string) {
	var bundle authority.Bundle
	text, err := os.ReadFile(filepath.Join(dir, "cluster.json"))
	s.must(errors.Join(err, json.Unmarshal(text, &bundle)))
	ca, err := tls.X509KeyPair([]byte(bundle.Trusted[0]), []byte(bundle.Keys[0]))
	s.must(err)
	path := filepath.Join(dir, "machine.pem")
	text, err = os.ReadFile(path)
	s.must(err)
	block, key := pem.Decode(text)
	certificate, err := x509.ParseCertificate(block.Bytes)
	s.must(err)
	certificate.NotAfter = time.Now().Add(-time.Minute)
	block.Bytes, err = x509.CreateCertificate(rand.Reader, certificate, ca.Leaf, certificate.PublicKey, ca.PrivateKey)
	s.must(err)
	s.must(os.WriteFile(path, append(pem.EncodeToMemory(block), key...), 0o600))
}
