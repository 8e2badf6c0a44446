package doctor

import (
	"context"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
)

// storageJSON is the usage of the shared storage directory, or of one worker's local one.
type storageJSON struct {
	Where string `json:"where"` // the worker that has measured it
	objects.StorageUsage
}

// shownEntries is the number of users and groups in the table.
const shownEntries = 10

func (s storageJSON) Table(t *output.Table) {
	if len(s.Entries) > shownEntries {
		s.Entries, s.Truncated = s.Entries[:shownEntries], true
	}
	s.Dir += " on " + s.Where
	s.StorageUsage.Table(t)
}

// measureStorage has one worker measure the shared storage, unless one has done so. If all did, a large cluster
// would overload the file server.
func (d *doctor) measureStorage(ctx context.Context, all []*diagnose.Machine) {
	var healthy []*diagnose.Machine
	for _, m := range all {
		if s := m.Report.GetStorage(); s.GetShared() && s.GetProblem() == "" {
			if m.Report.GetStorageUsage() != nil {
				return
			}
			healthy = append(healthy, m)
		}
	}
	if len(healthy) > 0 {
		again := &diagnose.Machine{ID: healthy[0].ID, Worker: true}
		d.examine(ctx, again, &clusterpb.ExamineMachine{MeasureStorage: true})
		healthy[0].Report.StorageUsage = again.Report.GetStorageUsage()
	}
}

func storageOf(all []*diagnose.Machine) []storageJSON {
	out := []storageJSON{}
	for _, m := range diagnose.MeasuredStorage(all) {
		if u := m.Report.GetStorageUsage(); u.GetProblem() == "" {
			out = append(out, storageJSON{m.Name(), *objects.StorageUsageOf(u)})
		}
	}
	return out
}

// sparkPools returns the names of the pools that can start Spark workers; none if the request fails.
func sparkPools(ctx context.Context, cl *client.Client) (names []string) {
	reply, _ := clusterpb.NewPoolsClient(cl).ListPools(ctx, &clusterpb.ListPoolsRequest{})
	for _, p := range view.PoolListOf(reply).Pools {
		if p.Max > 0 && len(p.Spark) > 0 && p.State != view.PoolRemoved {
			names = append(names, p.Name)
		}
	}
	return names
}

// PoolStorageWarning returns why the cluster's pools keep users from saving tables, or "". It examines only one
// worker, and returns "" after an error.
func PoolStorageWarning(ctx context.Context, cl *client.Client) string {
	pools := sparkPools(ctx, cl)
	if len(pools) == 0 {
		return ""
	}
	list, err := objects.ListWorkers(ctx, cl, false)
	if err != nil {
		return ""
	}
	i := slices.IndexFunc(list.Workers, runsSpark)
	if i < 0 {
		return ""
	}
	m := &diagnose.Machine{ID: list.Workers[i].ID, Worker: true}
	(&doctor{cl: cl}).examine(ctx, m, &clusterpb.ExamineMachine{})
	if s := m.Report.GetStorage(); s == nil || s.GetShared() {
		return ""
	}
	f := diagnose.PoolsWithoutStorage(pools)
	return f.Text + "; " + f.Advice
}

// runsSpark reports whether a worker is a live Firesteel worker with a Spark home.
func runsSpark(w view.Worker) bool { return w.State == "ALIVE" && w.Kind != "jvm" && hasSpark(w) }

func hasSpark(w view.Worker) bool {
	return slices.ContainsFunc(w.Releases, func(release string) bool {
		return !strings.HasPrefix(release, releases.DescribeLabel(releases.Tasks))
	})
}
