//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

var streamedBatch = regexp.MustCompile(`^BATCH \d+`)

// TestWorkersUpgradedUnderLoad: a secure cluster is upgraded to another binary, and each agent is then
// killed five times, under shuffles and a streaming query that tolerate no failure.
func TestWorkersUpgradedUnderLoad(t *testing.T) {
	const workers, kills, nextVersion = 4, 5, "99.0.0"
	dir := t.TempDir()
	next, err := cluster.BuildProgram(t.Context(), dir, "./cmd/clusterd",
		"-ldflags=-w -X github.com/firesteel/firesteel/internal/version.release="+nextVersion)
	if err != nil {
		t.Fatal(err)
	}
	release := oneRelease(1)[0]
	u := &upgraded{old: suite.binary, next: next, program: filepath.Join(dir, "running", "clusterd")}
	if err := os.Mkdir(filepath.Dir(u.program), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(u.old, u.program); err != nil {
		t.Fatal(err)
	}
	u.masterSet = newMasters(t, cluster.Config{Binary: u.program, Secure: true, Workers: workers, Cores: 1,
		Homes: []spark.Release{release}})
	ctx, cancel := context.WithTimeout(t.Context(), 2*testTimeout)
	defer cancel()
	u.ctx = ctx
	whole := func() {
		t.Helper()
		u.must(u.Start())
		_, err := u.WaitWhole(ctx)
		u.must(err)
	}
	whole()
	admin := u.operator()
	job := u.launch(release, spark.JobConfig{Program: "unbroken", Args: []string{dir}, Conf: merged(
		withSecret(u.Secrets.Spark), map[string]string{"spark.task.maxFailures": "1", "spark.scheduler.mode": "FAIR",
			"spark.stage.maxConsecutiveAttempts": "1", "spark.scheduler.minRegisteredResourcesRatio": "1",
			"spark.cores.max": fmt.Sprint(workers)})})
	progress := func() {
		t.Helper()
		mark := job.Mark()
		u.awaitAfter(job, mark, spark.Round)
		u.awaitAfter(job, mark, streamedBatch)
	}
	progress()
	var before []int
	u.must(client.Poll(ctx, "an executor on every worker", func(context.Context) error {
		if before = u.executorPIDs(); len(before) != workers {
			return fmt.Errorf("executors: %v", before)
		}
		return nil
	}))

	u.install("/bin/false")
	if _, said, code := admin.try("worker", "reload", "--all"); code != 1 ||
		!strings.Contains(said, "w1 failed: the worker rejected the reload") {
		t.Errorf("the reload of a broken binary exits with %d: %s", code, said)
	}

	u.install(u.next)
	for _, m := range u.Masters {
		u.must(m.Term(ctx))
		whole()
	}
	admin.do(0, "masters", "finish-upgrade")
	if out := admin.do(0, "worker", "reload", "--all", "--batch-size", "2"); strings.Count(out,
		"version "+nextVersion+", running 1 executor") != workers {
		t.Errorf("worker reload --all printed:\n%s", out)
	}
	progress()

	for range kills {
		killed := admin.workers()
		for _, w := range u.Workers {
			u.must(w.KillAgent(ctx))
		}
		u.must(client.Poll(ctx, "new agents", func(context.Context) error {
			for i, w := range admin.workers() {
				if w.Condition() != "ALIVE" || w.Agent.Generation == killed[i].Agent.Generation {
					return fmt.Errorf("%s is %s with %+v", w.ID, w.Condition(), w.Agent)
				}
			}
			return nil
		}))
	}
	progress()

	for _, w := range admin.workers() {
		if w.Version != nextVersion {
			t.Errorf("%s has version %s after its crashes", w.ID, w.Version)
		}
	}
	if after := u.executorPIDs(); !slices.Equal(before, after) {
		t.Errorf("the executors were %v, and are %v", before, after)
	}
	events := admin.do(0, "events", "--all")
	for kind, want := range map[string]int{"WORKER_RELOADED": workers, "WORKER_AGENT_CRASHED": workers * kills,
		"WORKER_LOST": 0, "WORKER_QUARANTINED": 0, "EXECUTORS_ENDED": 0} {
		if got := strings.Count(events, kind); got != want {
			t.Errorf("%d events %s, want %d:\n%s", got, kind, want, events)
		}
	}
	u.undisturbed(job, workers)
	u.stop(job)
	u.must(u.Stop(ctx))
}

// executorPIDs returns the PIDs of all executors, in ascending order.
func (f *fixture) executorPIDs() (pids []int) {
	f.Helper()
	all, err := f.Executors()
	f.must(err)
	for _, e := range all {
		pids = append(pids, e.PID)
	}
	return pids
}

func (o *operator) workers() []view.Worker {
	o.Helper()
	var list view.WorkerList
	o.must(json.Unmarshal([]byte(o.do(0, "worker", "list", "-o", "json")), &list))
	return list.Workers
}
