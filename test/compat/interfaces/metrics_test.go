package interfaces

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/metrics"
)

// compareMetrics compares the names, types and labels of the Prometheus metrics. compareResponses
// compares the metrics that imitate Spark's.
func compareMetrics(t *testing.T) []string {
	old := recorded(t, "metrics", func() set {
		documented := set{}
		for _, row := range referenceRows(t, previousSource(t), "metrics.md") {
			labels := strings.Fields(strings.ReplaceAll(row[2], ",", " "))
			addMetric(documented, unquote(row[0]), row[1], labels)
		}
		return documented
	})
	today := set{}
	master, worker := metrics.List()
	for _, m := range append(master, worker...) {
		addMetric(today, m.Name, m.Type, m.Labels)
	}
	return removed(t, old, today)
}

func addMetric(into set, name, kind string, labels []string) {
	into["metric "+name+" of type "+kind] = true
	for _, label := range labels {
		into["metric "+name+" label "+label] = true
	}
}
