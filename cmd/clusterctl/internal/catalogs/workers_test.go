package catalogs

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestWorkersCompleteADefinition(t *testing.T) {
	type report = clusterpb.MachineReport
	unchanged := func(*report) {}
	withoutDelta := func(r *report) { r.Libraries.Homes[0].DeltaForCatalogs = false }
	for name, c := range map[string]struct {
		definition Definition
		change     func(*report) // of the second worker
		want       string        // in the error
	}{
		"usual": {change: unchanged},
		"without Delta": {change: withoutDelta,
			want: "--format required: Delta Lake is not installed on the workers w1"},
		"chosen format": {change: withoutDelta, definition: Definition{Format: Parquet}},
		"with a server": {change: withoutDelta, definition: Definition{Database: "db"}, want: "--format required"},
		"Delta in the home": {change: func(r *report) {
			withoutDelta(r)
			r.Libraries.Homes[0].Versions = map[string]string{"delta": "4.5.0"}
		}},
		"Spark 3.4": {want: "--format required: Spark 3.4.4 on worker w1 has no Delta Lake", change: func(r *report) {
			withoutDelta(r)
			r.Libraries.Homes[0].Spark.Version = "3.4.4"
		}},
		"local storage": {change: func(r *report) { r.Storage.Shared = false }, want: "no shared storage"},
		"another path":  {change: func(r *report) { r.Storage.Dir = "/data" }, want: "directories differ"},
		"broken mount":  {change: func(r *report) { r.Storage.Problem = "hung" }, want: "w1 not usable: hung"},
	} {
		var workers Workers
		for i := range 2 {
			home := &clusterpb.HomeLibraries{DeltaForCatalogs: true,
				Spark: &clusterpb.InstalledSpark{Version: "4.3.0", Scala: "2.13"}}
			workers = append(workers, &diagnose.Machine{ID: fmt.Sprint("w", i), Report: &report{
				Storage:   &clusterpb.StorageReport{Dir: "/mnt", Shared: true, Address: fmt.Sprint("host", i)},
				Libraries: &clusterpb.LibraryReport{Homes: []*clusterpb.HomeLibraries{home}}}})
		}
		c.change(workers[1].Report)
		d, err := c.definition.Complete(t.Context(), func(context.Context) (Workers, error) { return workers, nil })
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: error = %v, want %q", name, err, c.want)
		} else if err == nil && d.Storage != "/mnt" {
			t.Errorf("%s: storage = %q, want /mnt", name, d.Storage)
		}
	}
}
