package objects

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// WorkerTable renders a list of workers.
func WorkerTable(t *output.Table, w *view.WorkerList) {
	var rows [][]string
	for _, w := range w.Workers {
		memory := units.MiB(w.MemoryUsedMB) + "/" + units.MiB(w.MemoryMB)
		if w.BorrowedMB > 0 {
			memory += " (" + units.MiB(w.BorrowedMB) + " borrowed)"
		}
		rows = append(rows, []string{
			w.ID, w.Condition(), t.Age(w.ConditionSince()), fmt.Sprintf("%d/%d", w.CoresUsed, w.Cores), memory,
			output.Itoa(w.Executors), output.Itoa(w.Drivers), w.Kind, w.Version, fmt.Sprintf("%s:%d", w.Host, w.Port),
			w.WebUI, strings.Join(w.Releases, ", "), strings.Join(w.Labels, ","), cmp.Or(w.Problem, w.Reason),
		})
	}
	t.Rows([]string{"WORKER", "STATE", "FOR", "CORES", "MEMORY", "EXECUTORS", "DRIVERS", "|", "KIND", "VERSION",
		"ADDRESS", "WEB", "RELEASES", "LABELS", "REASON"}, rows)
}

// ListWorkers fetches all workers.
func ListWorkers(ctx context.Context, cl *client.Client, stale bool) (*view.WorkerList, error) {
	reply, err := cl.Admin().ListWorkers(ctx, &clusterpb.ListWorkersRequest{Stale: stale})
	return view.WorkerListOf(reply, view.Filter{}), err
}
