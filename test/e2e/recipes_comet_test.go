//go:build realspark && recipes

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/bench/tpch"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// TestRecipeComet runs the page on Comet on a secured cluster. The queries have DuckDB's answers
// without and with Comet, their plans use it, and the masters allocate its off-heap memory. Only an
// exhaustive run repeats every query without Comet.
func TestRecipeComet(t *testing.T) {
	const pagePath = "../../" + tpch.CometPage
	release, errRelease := spark.Find(tpch.CometSpark)
	workload, errWorkload := tpch.Load(t.Context(), 0.1) // with less data, query 17 selects no row
	page, errPage := os.ReadFile(pagePath)
	recipe, errRecipe := tpch.CometRecipe(string(page))
	site := openTempDir(t) // only the masters' defaults; spark-submit does not read them
	if err := errors.Join(errRelease, errWorkload, errPage, errRecipe,
		os.WriteFile(filepath.Join(site, "spark-defaults.conf"), []byte(recipe), 0o644)); err != nil {
		t.Fatal(err)
	}
	release = libraryhome.With(t, release, "comet")
	s := newMasters(t, cluster.Config{Secure: true, Workers: 1, Cores: 3, Memory: 8192, Binary: reachableBinary(t),
		Homes: []spark.Release{release}, Env: []string{"FIRESTEEL_CONF_DIR=" + site},
		Properties: map[string]string{"spark.firesteel.submission.countNonHeapMemory": "true"}})
	ownCluster(t, s.Cluster, nil)
	ctx, cancel := context.WithTimeout(t.Context(), 5*testTimeout) // JVMs start one after the other
	t.Cleanup(cancel)
	s.ctx = ctx
	s.must(errors.Join(os.Chmod(s.Cluster.Run.Dir, 0o755), s.Start()))
	_, err := s.WaitWhole(ctx)
	s.must(err)
	r := &recipes{operator: s.operator(), release: release}
	ana := newTenant(r.operator, 1, "ana")
	r.must(os.WriteFile(filepath.Join(ana.home, "comet.conf"), []byte(recipe), 0o644))

	withoutComet := testtool.Covering(tpch.All, func(query int) bool { return query == 3 })
	for _, c := range []struct {
		name, script string
		queries      []int
		comet        bool
		memoryMB     int
	}{
		{"one application", r.blockOf(pagePath, "For one application", "sh"), tpch.All, true, 5120},
		{"site defaults", r.blockOf(pagePath, "For all applications", "sh"), []int{3}, true, 5120},
		{"without Comet", useCluster + "spark-submit job.py", withoutComet, false, 1024},
	} {
		job, err := workload.NewJob(s.Cluster.Run.Dir, 1, c.queries)
		r.must(err)
		script := "cd " + ana.home + "\n" + strings.Replace(c.script, "job.py", strings.Join(job.Args, " "), 1)
		if out, ok := ana.sh(release, script); !ok {
			t.Fatalf("%s: failed:\n%s\n%s", c.name, script, stackFrames.ReplaceAllString(out, ""))
		}
		result, err := job.Result()
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		for _, q := range result.Rounds[0] {
			if q.Comet != c.comet {
				t.Errorf("%s: query %d uses Comet: %t", c.name, q.Number, q.Comet)
			}
		}
		var listed struct{ Executors []struct{ MemoryMB int } }
		out := r.do(0, "app", "executors", "--all", "-o", "json", result.AppID)
		r.must(json.Unmarshal([]byte(out), &listed))
		if len(listed.Executors) != 1 || listed.Executors[0].MemoryMB != c.memoryMB {
			t.Errorf("%s: want one executor with %d MiB: %s", c.name, c.memoryMB, out)
		}
		t.Logf("%s: %d queries have the expected answers", c.name, len(c.queries))
	}
}
