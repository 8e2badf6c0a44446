//go:build realspark

package e2e

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// storageCluster starts one master and two workers that announce different hosts.
func storageCluster(t *testing.T, secure bool, properties map[string]string) (*masterSet, spark.ConnectClient) {
	client, err := spark.FindConnectClient()
	if err != nil {
		t.Fatal(err)
	}
	const prefix = "spark.firesteel.connect.default."
	s := newMasters(t, cluster.Config{Secure: secure, Masters: 1, Workers: 2, Cores: 2, Binary: reachableBinary(t),
		WorkerHosts: []string{"127.0.0.1", "localhost"}, Homes: []spark.Release{client.Server},
		MasterArgs: cluster.ConnectArgs, Properties: merged(properties, map[string]string{
			prefix + "spark.executor.memory": "512m", prefix + "spark.ui.enabled": "false",
			prefix + "spark.pyspark.python": client.Python, prefix + "spark.dynamicAllocation.maxExecutors": "1",
		})})
	ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	s.ctx = ctx
	s.must(os.Chmod(s.Cluster.Run.Dir, 0o755))
	s.must(s.Start())
	_, err = s.WaitWhole(ctx)
	s.must(err)
	return s, client
}

// storageSession runs a step of connect_storage.py until it has succeeded.
func (u *tenant) storageSession(client spark.ConnectClient, step string) *proc.Process {
	u.Helper()
	program, err := client.Program(u.Cluster.Run, "connect_storage")
	u.must(err)
	session, err := u.Cluster.Run.Start(proc.Config{Name: step, Path: "sh", Dir: u.home,
		Args: []string{"-ec", useCluster + "exec python " + shell.Quote(program) + " " + step},
		Env: append(client.Env(filepath.Dir(u.path)+":"+filepath.Dir(client.Python)), "XDG_CONFIG_HOME="+u.home,
			"FIRESTEEL_TOKEN="+u.token, "CLUSTERCTL_ADDRESS="+u.masters)})
	u.must(err)
	u.exits(session, 0)
	return session
}

// TestSavedDataOutlivesTheServer: what a managed user saves on a server that began as a spare is private, and
// is there for her next server on another worker after the first one was killed.
//
// It runs alone. Spark allows the Python process of foreachBatch a fixed 10 s to start, and the JVMs of parallel
// tests can outweigh the server's cgroup for longer.
func TestSavedDataOutlivesTheServer(t *testing.T) {
	root, err := os.MkdirTemp("", "firesteel storage é")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	s, client := storageCluster(t, true, map[string]string{storage.Setting: root,
		"spark.firesteel.connect.warmUsers": "ana"})
	s.must(os.Chmod(root, 0o755))
	admin := s.operator()
	admin.do(0, "worker", "drain", "w2")
	ana := newTenant(admin, 1, "ana")
	admin.until(view.ServerSpare, "connect", "list", "--all", "-o", "json")
	spares, err := s.ConnectServers()
	s.must(err)

	dir := filepath.Join(root, "users", "ana", "default")
	saved := ana.storageSession(client, "save")
	s.said(saved, regexp.MustCompile("^WAREHOUSE "+regexp.QuoteMeta(dir)+"/spark-warehouse$"))
	if _, err := os.Stat(filepath.Join(dir, "metastore_db", "service.properties")); err != nil || len(spares) != 1 {
		t.Fatalf("spares = %v, want one; catalog: %v", spares, err)
	}
	info, err := os.Stat(filepath.Dir(dir))
	s.must(err)
	if info.Mode().Perm() != 0o700 || info.Sys().(*syscall.Stat_t).Uid != config.DefaultUIDBase+1 {
		t.Errorf("ana's directory has mode %v and UID %d", info.Mode(), info.Sys().(*syscall.Stat_t).Uid)
	}

	s.must(os.CopyFS(filepath.Join(dir, "spark-warehouse", "moved"), os.DirFS(filepath.Join(dir, "out", "five"))))

	admin.do(0, "worker", "drain", "w1")
	s.must(syscall.Kill(spares[0].PID, syscall.SIGKILL))
	admin.until("FAILED", "connect", "list", "--all", "-o", "json")
	admin.do(0, "worker", "undrain", "w2")
	ana.storageSession(client, "load")
	admin.do(0, "connect", "stop", "--user", "ana", "default")
	if out, _, _ := admin.try("doctor"); !strings.Contains(out, "all workers share "+root) {
		t.Errorf("doctor has printed:\n%s", out)
	}
}

// TestSavingWithoutSharedStorage: with two hosts a write fails and names the setting. With one, a session is told
// where its tables are.
func TestSavingWithoutSharedStorage(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	s, client := storageCluster(t, false, nil)
	gateway, err := s.Masters[0].Connect(s.ctx)
	s.must(err)
	session := func(step, parameters string) *proc.Process {
		p, err := client.Start(s.Cluster.Run, "connect_storage", step, "sc://"+gateway+"/;"+parameters)
		s.must(err)
		s.exits(p, 0)
		return p
	}
	admin := s.operator()
	session("reject", "user_id=ana")
	admin.do(0, "connect", "stop", "--user", "ana", "default")
	if out, _, _ := admin.try("doctor"); !strings.Contains(out, "set "+storage.Setting) {
		t.Errorf("doctor has printed:\n%s", out)
	}

	s.must(s.Workers[1].Process().Signal(syscall.SIGTERM))
	admin.until("DEAD", "worker", "list", "-o", "json")
	p := session("local", "user_id=..;server=..")
	dir := regexp.QuoteMeta(s.Cluster.Run.Dir) + `/share/firesteel/storage/[^/]+/users/~2E\./~2E\.`
	s.said(p, regexp.MustCompile("UserWarning: Tables and relative paths are stored in "+dir+" "))
	s.said(p, regexp.MustCompile("^NOTICES .*Catalog in use .* database /site/metastore"))
	s.said(p, regexp.MustCompile("^WAREHOUSE file:"+dir+"/spark-warehouse$"))
}

// TestRemoteWarehouseOutlastsASecondHost: the server keeps its tables, and gives up only its relative paths. Hadoop's
// viewfs stands for a remote file system, since it needs no connector.
func TestRemoteWarehouseOutlastsASecondHost(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	const prefix = "spark.firesteel.connect.default.spark."
	s, client := storageCluster(t, false, map[string]string{prefix + "sql.warehouse.dir": "viewfs://lake/data/tables",
		prefix + "hadoop.fs.viewfs.mounttable.lake.link./data": "file://" + t.TempDir()})
	gateway, err := s.Masters[0].Connect(s.ctx)
	s.must(err)
	session := func(step string) {
		p, err := client.Start(s.Cluster.Run, "connect_storage", step, "sc://"+gateway+"/;user_id=ana")
		s.must(err)
		s.exits(p, 0)
	}
	s.must(s.Workers[1].Term(s.ctx))
	s.operator().until("DEAD", "worker", "list", "-o", "json")
	session("remote")
	s.must(s.Workers[1].Start())
	_, err = s.WaitWhole(s.ctx)
	s.must(err)
	session("grown")
}

// TestSessionIsToldOfAMissingGroupDirectory: a file is in the way of the directory.
func TestSessionIsToldOfAMissingGroupDirectory(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	root := t.TempDir()
	s, client := storageCluster(t, true, map[string]string{storage.Setting: root})
	s.must(errors.Join(os.Chmod(root, 0o755), os.Chmod(filepath.Dir(root), 0o755),
		os.Mkdir(root+"/groups", 0o755), os.WriteFile(root+"/groups/team", nil, 0o644)))
	session := newTenant(s.operator(), 1, "ana", "--group", "team").storageSession(client, "local")
	s.said(session, regexp.MustCompile("UserWarning: Group directory not available: group team: .* is not a directory"))
}
