// Package monitoring tests the files for Prometheus and Grafana in this folder. TestPrometheus of
// test/e2e uses them with a real cluster.
package monitoring

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

func TestPromtool(t *testing.T) {
	t.Parallel()
	promtool := testtool.Path(t, "promtool")
	for _, args := range [][]string{{"check", "config", "--syntax-only", "prometheus.yml"},
		{"check", "rules", "alerts.yml"},
		{"test", "rules", "alerts_test.yml"}} {
		if out, err := exec.Command(promtool, args...).CombinedOutput(); err != nil {
			t.Errorf("promtool %s: %v\n%s", strings.Join(args, " "), err, out)
		}
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// expandPatterns replaces each pattern such as firesteel_a_(b|c) with the metric names that it matches.
func expandPatterns(text string) string {
	pattern := regexp.MustCompile(`(firesteel_\w+_)\(([\w|]+)\)`)
	return pattern.ReplaceAllStringFunc(text, func(match string) string {
		parts := pattern.FindStringSubmatch(match)
		prefix := parts[1]
		return prefix + strings.ReplaceAll(parts[2], "|", " "+prefix)
	})
}

// TestMetricsExist: a metric that is renamed must be renamed here too, or an alert stays silent.
func TestMetricsExist(t *testing.T) {
	t.Parallel()
	known := map[string]bool{}
	master, worker := metrics.List()
	for _, m := range append(master, worker...) {
		known[m.Name] = true
		if m.Type == "histogram" {
			for _, part := range []string{"_bucket", "_sum", "_count"} {
				known[m.Name+part] = true
			}
		}
	}
	names := regexp.MustCompile(`firesteel_\w+\w`)
	for _, file := range []string{"alerts.yml", "alerts_test.yml", "dashboard.json"} {
		found := names.FindAllString(expandPatterns(read(t, file)), -1)
		if len(found) < 10 {
			t.Errorf("%s has %d metrics", file, len(found))
		}
		for _, name := range found {
			if !known[name] {
				t.Errorf("%s: there is no metric %s", file, name)
			}
		}
	}
}

// TestAlertsAreTestedAndDocumented: each alert fires in a test, and a person finds what to do.
func TestAlertsAreTestedAndDocumented(t *testing.T) {
	t.Parallel()
	alerts := regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(read(t, "alerts.yml"), -1)
	if len(alerts) == 0 {
		t.Fatal("no alerts found")
	}
	tests, text := read(t, "alerts_test.yml"), read(t, "../../docs/operations/monitoring.md")
	for _, a := range alerts {
		if !strings.Contains(tests, `"`+a[1]+`"`) {
			t.Errorf("%s fires in no test of alerts_test.yml", a[1])
		}
		if !strings.Contains(text, "`"+a[1]+"`") {
			t.Errorf("docs/operations/monitoring.md does not say what to do about %s", a[1])
		}
	}
}
