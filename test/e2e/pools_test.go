//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// pooled is a secured cluster with two users and no static worker.
type pooled struct {
	*operator
	set      *masterSet
	ana, bob *tenant
	dir      string // of the local provider's instances
	binary   string
}

func newPooled(t *testing.T, c cluster.Config) *pooled {
	providers := t.TempDir()
	script, err := os.ReadFile("testdata/local-provider")
	if err == nil {
		err = os.WriteFile(filepath.Join(providers, "local"), script, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	c.Secure, c.Homes, c.Binary = true, suite.releases, reachableBinary(t)
	c.MasterArgs = append([]string{"--provider-dir", providers}, cluster.ConnectArgs...)
	s := newMasters(t, c)
	ctx, cancel := context.WithTimeout(t.Context(), 3*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	s.ctx = ctx
	p := &pooled{set: s, dir: filepath.Join(s.Cluster.Run.Dir, "instances"), binary: c.Binary}
	s.must(os.Chmod(s.Cluster.Run.Dir, 0o755))
	s.must(os.Mkdir(p.dir, 0o755))
	s.must(s.Start())
	_, err = s.WaitWhole(ctx)
	s.must(err)
	p.operator = s.operator()
	p.ana, p.bob = newTenant(p.operator, 1, "ana"), newTenant(p.operator, 2, "bob")
	return p
}

// file writes a file into the run's directory.
func (p *pooled) file(name, text string) string {
	path := filepath.Join(p.Cluster.Run.Dir, name)
	p.must(os.WriteFile(path, []byte(text), 0o644))
	return path
}

// applyLocal configures the pool "burst" with the local provider.
func (p *pooled) applyLocal(r spark.Release, cores int, moreOptions string) {
	p.Helper()
	p.do(0, "pools", "apply", p.file("pools.yaml", fmt.Sprintf(`pools:
  - name: burst
    provider: local
    max: 4
    idleAfter: 3s
    worker: {cores: %d, memory: 4g, spark: [%s]}
    options: {dir: %q, clusterd: %q, sparkHome: %q, properties: %q, %s}
`, cores, r.Version, p.dir, p.binary, r.Home, filepath.Join(p.Cluster.Run.Dir, "cluster.conf"), moreOptions)))
}

// awaitPool waits until the first pool is as wanted, and fails if it ever exceeds its maximum.
func (p *pooled) awaitPool(what string, wanted func(view.Pool) bool) (pool view.Pool) {
	p.Helper()
	p.must(client.Poll(p.ctx, what, func(context.Context) error {
		out, said, _ := p.try("pools", "list", "-o", "json")
		var list view.PoolList
		if err := json.Unmarshal([]byte(out), &list); err != nil {
			return fmt.Errorf("%w: %s", err, said)
		}
		if pool = list.Pools[0]; len(pool.Workers) > int(pool.Max) {
			p.Fatalf("the pool has exceeded its maximum: %s", out)
		}
		if !wanted(pool) {
			return fmt.Errorf("the pool is %s", out)
		}
		return nil
	}))
	return pool
}

// stoppedAsPlanned waits until the cluster has no worker, not even a DEAD one, and checks that none has
// counted as lost.
func (p *pooled) stoppedAsPlanned() {
	p.Helper()
	pool := p.awaitPool("no worker", func(x view.Pool) bool { return x.Starting+x.Running+len(p.workers()) == 0 })
	if pool.WorkerHours <= 0 {
		p.Errorf("the pool has no worker hours: %+v", pool)
	}
	events := p.do(0, "events", "--limit", "1000")
	if strings.Contains(events, "WORKER_LOST") || !strings.Contains(events, "WORKER_STOPPED") {
		p.Errorf("the events are:\n%s", events)
	}
}

// background runs a user's script. The function that it returns waits for its success, and returns its output.
func (u *tenant) background(r spark.Release, script string) (wait func() string) {
	var out string
	ok := make(chan bool, 1)
	go func() {
		var succeeded bool
		out, succeeded = u.sh(r, script)
		ok <- succeeded
	}()
	return func() string {
		u.Helper()
		if !<-ok {
			u.Fatalf("%s has failed:\n%s", script, out)
		}
		return out
	}
}

// shuffler shuffles on a number of executors, creates the file DIR/made, and reads the shuffle output again when
// DIR/again exists.
const shuffler = `
import os, sys, time
from pyspark import SparkContext
sc = SparkContext()
while sc._jsc.sc().getExecutorMemoryStatus().size() <= int(sys.argv[2]):
    sc.parallelize([1], 1).foreach(time.sleep)  # an idle application would get no worker
mapped = sc.accumulator(0)
def key(i):
    mapped.add(1)
    time.sleep(0.3)
    return i % 4, i
sums = sc.parallelize(range(8), 8).map(key).reduceByKey(lambda a, b: a + b, 4)
first = sorted(sums.collect())
open(sys.argv[1] + "/made", "w").close()
while not os.path.exists(sys.argv[1] + "/again"):
    time.sleep(0.1)
print("SAME", sorted(sums.collect()) == first, "RECOMPUTED", mapped.value - 8)
sc.stop()
`

// shuffle starts shuffler as ana, and waits for its first job. The function that it returns checks that the
// second one recomputes nothing.
func (p *pooled) shuffle(r spark.Release, executors int, flags string) (again func()) {
	p.Helper()
	dir := p.Cluster.Run.Dir
	wait := p.ana.background(r, fmt.Sprintf(useCluster+"spark-submit --executor-memory 512m --executor-cores 1 "+
		"--conf spark.ui.enabled=true %s %q %q %d || { touch %[3]q/made; false; }", flags,
		p.file("shuffler.py", shuffler), dir, executors))
	p.must(client.Poll(p.ctx, "the first job", func(context.Context) error {
		_, err := os.Stat(filepath.Join(dir, "made"))
		return err
	}))
	return func() {
		p.Helper()
		p.file("again", "")
		if out := wait(); !strings.Contains(out, "SAME True RECOMPUTED 0") {
			p.Errorf("the application has printed:\n%s", out)
		}
	}
}

// TestWorkerPool grows a pool from zero after a failing provider and a failover, and shrinks it under an idle
// application without losing its shuffle output. The workers share a host, as Slurm jobs can.
func TestWorkerPool(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	p, r := newPooled(t, cluster.Config{}), suite.releases[0]
	p.applyLocal(r, 1, "refuse: quota exceeded; $(id) <b>")
	if out, ok := p.bob.sh(r, "clusterctl pools export | clusterctl pools apply -"); ok ||
		!strings.Contains(out, "administrator") {
		t.Errorf("bob has applied a pool file: %s", out)
	}
	command := p.bob.background(r, "clusterctl run -- id -un")
	p.until("pool burst cannot start workers: local start failed (exit status 1): quota exceeded; $(id) <b>", "status")
	p.killLeader()
	p.applyLocal(r, 1, "")
	if out := command(); !strings.Contains(out, p.bob.account) {
		t.Errorf("bob's command has printed %q, want his account %s", out, p.bob.account)
	}

	again := p.shuffle(r, 2, "--total-executor-cores 2")
	tokens, _ := filepath.Glob(filepath.Join(p.dir, "*", "token"))
	for _, file := range tokens {
		token, err := os.ReadFile(file)
		p.must(err)
		secret, _, _ := strings.Cut(string(token), "@")
		notOnCommandLines(t, []string{secret})
	}
	// The worker with the last executor remains.
	p.awaitPool("one worker", func(x view.Pool) bool {
		return x.Running == 1 && len(p.workers()) == 1
	})
	again()
	p.stoppedAsPlanned()
}
