// Package postgres runs Debian's PostgreSQL server for tests. It needs root.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/servercert"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const nobody = 65534

// Server is a server that requires passwords from the network. It runs until the test has completed.
type Server struct {
	Address string
	CA      []byte // of its certificate in PEM format, with TLS

	t              scope.T
	bin, dir, port string
	args           []string
	process        *exec.Cmd
}

// Start starts a server without TLS. It returns its address, and the variables with which psql connects as the
// superuser from this host.
func Start(t scope.T, host string) (address, variables string) {
	s := New(t, host, false)
	return s.Address, fmt.Sprintf("PGHOST=%s PGPORT=%s PGUSER=postgres", s.dir, s.port)
}

// New starts a server at an IP address. With requireTLS, it rejects other connections from the network.
func New(t scope.T, ip string, requireTLS bool) *Server {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if len(found) == 0 {
		t.Fatal("PostgreSQL not found: run scripts/setup --storage")
	}
	dir, err := os.MkdirTemp("", "firesteel-postgres-")
	scope.Must(t, err)
	t.Cleanup(func() { scope.Must(t, os.RemoveAll(dir)) })
	ports, err := proc.Ports(1)
	scope.Must(t, errors.Join(err, os.Chmod(dir, 0o755), os.Chown(dir, nobody, nobody)))
	s := &Server{Address: fmt.Sprint(ip, ":", ports[0]), t: t, bin: found[0], dir: dir, port: strconv.Itoa(ports[0])}
	s.args = []string{"-F", "-D", "data", "-k", dir, "-h", ip, "-p", s.port}
	scope.Must(t, s.command("initdb", "-N", "-U", "postgres", "-A", "trust", "data").Run())
	network := "host"
	if requireTLS {
		certificate, key := filepath.Join(dir, "data/server.crt"), filepath.Join(dir, "data/server.key")
		s.CA = servercert.Write(t, ip, certificate, key)
		scope.Must(t, errors.Join(os.Chown(certificate, nobody, nobody), os.Chown(key, nobody, nobody)))
		network, s.args = "hostssl", append(s.args, "-l")
	}
	rules := "local all all trust\n" + network + " all all all scram-sha-256\n"
	scope.Must(t, os.WriteFile(filepath.Join(dir, "data/pg_hba.conf"), []byte(rules), 0o600))
	s.Start()
	t.Cleanup(func() { _ = s.process.Wait() }) // the context has ended by then
	return s
}

func (s *Server) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), filepath.Join(s.bin, program), args...)
	cmd.Dir, cmd.Env = s.dir, []string{"PATH=/usr/bin:/bin", "PGHOST=" + s.dir, "PGPORT=" + s.port, "PGUSER=postgres"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) }
	return cmd
}

// Start starts a stopped server, and waits until it accepts connections.
func (s *Server) Start() {
	s.process = s.command("postgres", s.args...)
	scope.Must(s.t, s.process.Start())
	scope.Must(s.t, client.Poll(s.t.Context(), "PostgreSQL", func(context.Context) error {
		return s.command("pg_isready").Run()
	}))
}

// Stop stops the server as pg_ctl does in its mode fast.
func (s *Server) Stop() {
	scope.Must(s.t, errors.Join(s.process.Process.Signal(syscall.SIGINT), s.process.Wait()))
}

// SQL runs a script as the superuser, and returns its output.
func (s *Server) SQL(script string) string {
	cmd := s.command("psql", "-qtA", "--set=ON_ERROR_STOP=1")
	cmd.Stdin = strings.NewReader(script)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}
