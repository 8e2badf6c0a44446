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
	"syscall"

	"github.com/firesteel/firesteel/chaos/client"
	"github.com/firesteel/firesteel/chaos/proc"
	"github.com/firesteel/firesteel/internal/testing/testtool/scope"
)

const nobody = 65534

// Start starts a server that requires passwords from the network, until the test has completed. It
// returns its address, and the variables with which psql connects as the superuser from this host.
func Start(t scope.T, host string) (address, variables string) {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	if len(found) == 0 {
		t.Fatal("PostgreSQL not found: run scripts/setup --storage")
	}
	bin := found[0]
	dir, err := os.MkdirTemp("", "firesteel-postgres-")
	scope.Must(t, err)
	t.Cleanup(func() { scope.Must(t, os.RemoveAll(dir)) })
	ports, err := proc.Ports(1)
	scope.Must(t, errors.Join(err, os.Chmod(dir, 0o755), os.Chown(dir, nobody, nobody)))
	server := exec.CommandContext(t.Context(), "sh", "-ec", fmt.Sprintf(`%[1]s/initdb -N -U postgres -A trust data
		printf 'local all all trust\nhost all all all scram-sha-256\n' >data/pg_hba.conf
		exec %[1]s/postgres -F -D data -k "$PWD" -h %s -p %d`, bin, host, ports[0]))
	server.Dir, server.Env = dir, []string{"PATH=/usr/bin:/bin"}
	server.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	server.Cancel = func() error { return server.Process.Signal(syscall.SIGQUIT) }
	scope.Must(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the context has ended by then
	scope.Must(t, client.Poll(t.Context(), "PostgreSQL", func(ctx context.Context) error {
		return exec.CommandContext(ctx, bin+"/pg_isready", "-h", dir, "-p", strconv.Itoa(ports[0])).Run()
	}))
	return fmt.Sprint(host, ":", ports[0]), fmt.Sprintf("PGHOST=%s PGPORT=%d PGUSER=postgres", dir, ports[0])
}
