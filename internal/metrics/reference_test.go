package metrics

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/reference"
)

// TestReference checks docs/reference/metrics.md.
func TestReference(t *testing.T) {
	t.Parallel()
	table := func(list []Info) string {
		rows := [][]string{{"metric", "type", "labels", "meaning"}}
		for _, m := range list {
			rows = append(rows, []string{"`" + m.Name + "`", m.Type, strings.Join(m.Labels, ", "), m.Help})
		}
		return reference.Table(rows)
	}
	master, worker := List()
	reference.Check(t, "../../docs/reference/metrics.md", reference.Note+`# Metrics

At `+"`/metrics`"+` of masters and workers, with those of the Go runtime and the process (`+"`go_*`, `process_*`"+`).
[Monitoring](../operations/monitoring.md) says how to use them.

## Masters

What counts or times something begins at 0 with the process. Figures of the whole cluster are exported by the leader
alone.

`+table(master)+`
## Workers

`+table(worker))
}
