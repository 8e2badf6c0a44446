//go:build realspark

package differential

import (
	"context"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// expectedFailures has the examples that pass only on Spark's own server, with the documented reason.
var expectedFailures = map[string]string{
	"pyspark.sql.dataframe.DataFrame.mapInArrow":  "a barrier stage under dynamic allocation",
	"pyspark.sql.dataframe.DataFrame.mapInPandas": "a barrier stage under dynamic allocation",
	"pyspark.sql.catalog.Catalog.getDatabase":     "Hive's description of the default database",
	"pyspark.sql.catalog.Catalog.listDatabases":   "Hive's description of the default database",
}

// TestDocstringExamples runs the examples of the installed PySpark against Spark's own Connect server and the gateway.
func TestDocstringExamples(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
	defer cancel()
	s := &connectSite{T: t, ctx: ctx, dir: t.TempDir()}
	s.install()
	s.write("spark-defaults.conf", "spark.master local[2]\nspark.cores.max 1\nspark.ui.enabled false\n")
	stock, _ := s.runExamples(s.startStock)
	ours, log := s.runExamples(s.startGateway)
	t.Logf("%d examples pass on Spark's own server, and %d through the gateway", len(stock), len(ours))
	if len(stock) < 200 {
		t.Errorf("only %d examples pass on Spark's own server", len(stock))
	}
	for name := range stock {
		if !ours[name] && expectedFailures[name] == "" {
			report := regexp.MustCompile(`(?s)in ` + name + `\nFailed example:.*?EXAMPLE`).FindString(log)
			t.Errorf("%s fails: %.1500s", name, report)
		}
	}
}

// runExamples returns the names of those that pass on a new server, and the output.
func (s *connectSite) runExamples(start func(*proc.Run) string) (passed map[string]bool, log string) {
	run, err := proc.NewRun(s.TempDir())
	s.must(err)
	defer run.Sweep()
	run.FailOnCrash(s)
	program, err := s.client.Program(run, "connect_examples")
	s.must(err)
	p, err := run.Start(proc.Config{Name: "examples", Path: s.client.Python, Dir: run.Dir,
		Args: []string{program, "sc://" + start(run)}, Env: s.client.Env(filepath.Dir(s.client.Python))})
	s.must(err)
	if code, err := p.Wait(s.ctx); code != 0 || err != nil {
		s.Fatalf("the examples have exited with %d, %v:\n%s", code, err, p.Tail(40))
	}
	passed = map[string]bool{}
	for _, line := range p.Find(regexp.MustCompile(`^EXAMPLE (\S+) passed$`)) {
		passed[line.Match[1]] = true
	}
	return passed, p.Tail(100_000)
}
