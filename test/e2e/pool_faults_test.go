//go:build realspark

package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// TestPoolCheckAndGivenUpWorkers checks a pool whose workers start more slowly than they become idle. It then
// leaves a worker running that the pool has stopped, which must exit and never return.
func TestPoolCheckAndGivenUpWorkers(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	p, r := newPooled(t, cluster.Config{}), suite.releases[0]
	p.applyLocal(r, 2, "")
	if out := p.do(0, "pools", "check", "burst"); !strings.Contains(out, "a shuffle across 2 workers ran") {
		t.Errorf("the check has printed: %s", out)
	}
	p.stoppedAsPlanned()

	p.applyLocal(r, 2, "stopless: yes")
	p.bob.mustSh(r, "clusterctl run -- true")
	worker := p.awaitPool("a worker that is to stop", func(x view.Pool) bool {
		return len(x.Workers) == 1 && x.Workers[0].State == "STOPPING"
	}).Workers[0].Name
	if out, ok := p.bob.sh(r, "clusterctl pools forget "+worker); ok || !strings.Contains(out, "administrator") {
		t.Errorf("bob has removed a record: %s", out)
	}
	p.do(0, "pools", "forget", worker)
	p.awaitPool("the exit of the worker", func(x view.Pool) bool {
		running := exec.Command("pgrep", "-f", "--", "--id "+worker).Run() == nil
		return !running && len(x.Workers) == 0
	})
	audit := p.do(0, "audit")
	for _, action := range []string{"pools apply", "pools check", "pools forget"} {
		if !strings.Contains(audit, action) {
			t.Errorf("the audit log lacks %s:\n%s", action, audit)
		}
	}

	// Its certificate has ended, whatever ID it is used with.
	out, err := exec.CommandContext(p.ctx, p.binary, "worker", "--id", "other", "--host", "127.0.0.1", "--bind",
		"127.0.0.1", "--webui-port", "0", "--data-dir", copyOfCertificate(p, worker), "--work-dir", t.TempDir(),
		"--properties-file", filepath.Join(p.Cluster.Run.Dir, "cluster.conf"), p.set.URL()).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "because its pool has stopped it") || len(p.workers()) > 0 {
		t.Errorf("a worker with the old certificate has exited with %v:\n%s", err, out)
	}
	if pool := p.awaitPool("the pool", func(view.Pool) bool { return true }); pool.Error != "" {
		t.Errorf("the pool has failed: %s", pool.Error)
	}
}

// copyOfCertificate returns a new data directory with the credentials of an instance.
func copyOfCertificate(p *pooled, instance string) string {
	dir := filepath.Join(p.dir, "copy")
	p.must(exec.Command("cp", "-a", filepath.Join(p.dir, instance, "data"), dir).Run())
	p.must(exec.Command("rm", "-f", filepath.Join(dir, "worker-id")).Run())
	return dir
}

// phases runs a job on two executors, waits for the file DIR/again, and runs a barrier job on two.
const phases = `
import os, sys, time
from pyspark import SparkContext
sc = SparkContext()
sc.parallelize(range(2), 2).count()
open(sys.argv[1] + "/ran-" + sc.appName, "w").close()
while not os.path.exists(sys.argv[1] + "/again"):
    time.sleep(0.1)
if sc.appName == "barrier":
    print("COUNTED", sc.parallelize(range(2), 2).barrier().mapPartitions(lambda rows: rows).count())
else:
    print("COUNTED", sc.parallelize(range(2), 2).count())
sc.stop()
`

// TestPoolWithIdleApplications shrinks a pool under an application without a web UI, and keeps the workers of one
// that has opted out of idleness.
func TestPoolWithIdleApplications(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	p, r := newPooled(t, cluster.Config{}), suite.releases[0]
	p.applyLocal(r, 1, "")
	submit := func(name, setting string) func() string {
		return p.ana.background(r, fmt.Sprintf(useCluster+"spark-submit --name %s --executor-memory 512m "+
			"--total-executor-cores 2 --conf spark.scheduler.minRegisteredResourcesRatio=1 "+
			"--conf spark.scheduler.maxRegisteredResourcesWaitingTime=5m %s %q %q", name, setting,
			p.file(name+".py", phases), p.Cluster.Run.Dir))
	}
	waits := []func() string{submit("hidden", "--conf spark.ui.enabled=false"),
		submit("barrier", "--conf spark.ui.enabled=true --conf spark.executorEnv.FIRESTEEL_KEEP_WORKERS=true")}
	p.awaitPool("both first jobs", func(x view.Pool) bool {
		ran, _ := filepath.Glob(filepath.Join(p.Cluster.Run.Dir, "ran-*"))
		return len(ran) == 2
	})
	p.awaitPool("three workers", func(x view.Pool) bool { return x.Running == 3 && len(x.Workers) == 3 })
	var apps view.AppList
	p.must(json.Unmarshal([]byte(p.do(0, "app", "list", "-o", "json")), &apps))
	if !slices.ContainsFunc(apps.Apps, func(a view.App) bool { return a.Name == "barrier" && a.Cores == 2 }) {
		t.Errorf("the applications are %+v", apps.Apps)
	}
	p.file("again", "")
	for _, wait := range waits {
		if out := wait(); !strings.Contains(out, "COUNTED 2") {
			t.Errorf("an application has printed:\n%s", out)
		}
	}
	p.stoppedAsPlanned()
}
