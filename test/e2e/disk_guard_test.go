//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

// shuffleVictim writes shuffle files, waits for a file, and reads them. No map task may run twice.
const shuffleVictim = `
import os, sys, time
from pyspark import SparkContext
sc = SparkContext()
maps = sc.accumulator(0)
pairs = sc.parallelize(range(1000), 2).map(lambda n: (maps.add(1) or n % 10, n)).reduceByKey(lambda a, b: a + b)
print("shuffled", pairs.count(), flush=True)
while not os.path.exists(sys.argv[1]):
    time.sleep(0.1)
print("sum", pairs.values().sum(), "maps", maps.value, flush=True)
`

// diskHog fills the disk through a temporary file, from a task. Its driver mode writes 50 MiB.
const diskHog = `
import shutil, sys, tempfile, time
def fill(_):
    assert shutil.disk_usage(tempfile.gettempdir()).total <= 512 << 20, "not on the small disk"
    with tempfile.NamedTemporaryFile(delete=False) as f:
        for _ in range(128):
            f.write(bytes(4 << 20))
            time.sleep(0.02)
if sys.argv[1] == "driver":
    with tempfile.NamedTemporaryFile() as f:
        f.write(bytes(50 << 20))
        time.sleep(600)
from pyspark import SparkContext
SparkContext().parallelize([0], 1).foreach(fill)
`

// TestSparkFillsTheWorkersDisk: with default settings, an application that fills the disk is stopped and told
// why, and so is a supervised driver that exceeds its own limit. Another user's shuffle files survive.
func TestSparkFillsTheWorkersDisk(t *testing.T) {
	r, binary, local := suite.releases[0], reachableBinary(t), t.TempDir()
	if err := syscall.Mount("tmpfs", local, "tmpfs", 0, "size=512m,mode=755"); err != nil {
		t.Skip("no small disk can be mounted:", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(local, syscall.MNT_DETACH) })
	s := newMasters(t, cluster.Config{Secure: true, Masters: 1, Workers: 1, Cores: 4, Memory: 8192,
		Homes: suite.releases[:1], Binary: binary, Env: []string{"TMPDIR=", "SPARK_LOCAL_DIRS=" + local}})
	dir := s.Cluster.Run.Dir
	s.must(os.Chmod(dir, 0o755))
	s.must(os.Chmod(filepath.Dir(local), 0o755))
	victim, hog, end := filepath.Join(dir, "victim.py"), filepath.Join(dir, "hog.py"), filepath.Join(dir, "end")
	s.must(os.WriteFile(victim, []byte(shuffleVictim), 0o644))
	s.must(os.WriteFile(hog, []byte(diskHog), 0o644))
	s.must(s.Start())
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	admin := s.operator()
	ana, bob := newTenant(admin, 1, "ana"), newTenant(admin, 2, "bob")
	submit := func(u *tenant, args string) string {
		out, ok := u.sh(r, "clusterctl driver submit --total-executor-cores 1 --env PYSPARK_PYTHON="+r.Python+" "+args)
		id := regexp.MustCompile(`driver-[-\d]+`).FindString(out)
		if !ok || id == "" {
			t.Fatalf("submit %s: %s", args, out)
		}
		return id
	}
	kept := submit(ana, victim+" "+end)
	admin.until("shuffled 10", "logs", kept)

	const full = "disk almost full: stopped as the largest consumer on worker w1"
	if out, ok := bob.sh(r, useCluster+"spark-submit --total-executor-cores 1 "+hog+" task"); ok ||
		!strings.Contains(out, full) {
		t.Errorf("bob's application was not told why it was stopped: %s", out)
	}
	limited := submit(bob, "--supervise --conf spark.executorEnv.FIRESTEEL_DISK_LIMIT=20m "+hog+" driver")
	if shown := admin.until("KILLED", "driver", "show", limited); !strings.Contains(shown, "disk limit exceeded") {
		t.Errorf("bob's driver does not show the reason: %s", shown)
	}

	s.must(os.WriteFile(end, nil, 0o644))
	admin.until("sum 499500 maps 1000", "logs", kept)
	if events := admin.until("WORKER_DISK_FREED", "events"); strings.Contains(events, "QUARANTINED") {
		t.Errorf("the worker was quarantined: %s", events)
	}
}
