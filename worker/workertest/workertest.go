// Package workertest has helpers for tests of the worker: scripts in place of JVMs, and processes
// to wait for.
package workertest

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// Patience bounds waits for events. It is not a delay.
const Patience = time.Minute

// Silent returns a logger that discards everything.
func Silent() *slog.Logger { return slog.New(slog.DiscardHandler) }

// FakeJava makes a JAVA_HOME whose java runs a shell script. It reports the version 17.
func FakeJava(t *testing.T, script string) string {
	t.Helper()
	home := t.TempDir()
	const version = `if [ "$1" = -version ]; then echo 'openjdk version "17.0.9"' >&2; exit; fi`
	WriteFile(t, filepath.Join(home, "bin", "java"), "#!/bin/sh\n"+version+"\n"+script+"\n", 0o755)
	return home
}

// FakeHome makes a Spark home with the jars of a Spark release, all of them empty.
func FakeHome(t *testing.T, jars ...string) string {
	t.Helper()
	home := t.TempDir()
	for _, jar := range append(jars, "x.jar") {
		WriteFile(t, filepath.Join(home, "jars", jar), "", 0o644)
	}
	return home
}

// WriteFile writes a file and makes its directory.
func WriteFile(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	// A child process writes it. If this process did, a fork of a parallel test would inherit the
	// open file, and executing the file would fail with ETXTBSY.
	cmd := exec.Command("sh", "-c", `cat > "$0" && chmod "$1" "$0"`, path, strconv.FormatUint(uint64(mode), 8))
	cmd.Stdin = strings.NewReader(text)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}

// OtherUsers makes the test's temporary directories reachable for other users. It skips the test if this
// process may not run programs as them.
func OtherUsers(t *testing.T) {
	t.Helper()
	if _, err := account.New(config.RunAs{Others: "70001"}); err != nil {
		t.Skip(err)
	}
	if err := os.Chmod(filepath.Dir(t.TempDir()), 0o755); err != nil {
		t.Fatal(err)
	}
}

// ReadFile returns what a file contains.
func ReadFile(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// FakeShuffleService is a script for FakeJava that answers as a shuffle service on the port in its
// settings. It appends its pid to the file $PIDS, if that is set.
const FakeShuffleService = `exec perl -MIO::Socket::INET -e '$| = 1;
open(C, "<", "$ENV{SPARK_CONF_DIR}/spark-defaults.conf"); my ($port) = join("", <C>) =~ /service.port=(\d+)/;
my $l = IO::Socket::INET->new(LocalAddr => "127.0.0.1", LocalPort => $port, Listen => 5, ReuseAddr => 1) or exit 9;
print "listening\n"; open(P, ">>", $ENV{PIDS}); print P "$$\n"; close P;
while (my $c = $l->accept) { sysread($c, my $b, 30); syswrite($c, pack("Q>CQ>N", 22, 4, 1, 1) . chr(11)); close $c }'`

// FreePort returns a TCP port of the loopback address on which nothing listens.
func FreePort(t *testing.T) int {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	return ln.Addr().(*net.TCPAddr).Port
}

// ClosedPort returns an address of loopback that refuses connections.
func ClosedPort(t *testing.T) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	return ln.Addr().String()
}

// Serve answers HTTP requests until the test ends, and returns host:port.
func Serve(t *testing.T, answer http.HandlerFunc) string {
	t.Helper()
	s := httptest.NewServer(answer)
	t.Cleanup(s.Close)
	return s.Listener.Addr().String()
}
