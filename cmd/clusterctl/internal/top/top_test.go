package top

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// busyCluster has workers that each run an executor; w1 uses most, and the last one measures nothing.
func busyCluster(workers int) *Report {
	var used []*clusterpb.WorkerUsage
	var views []view.Worker
	var apps []view.App
	for i := 1; i <= workers; i++ {
		id, app := fmt.Sprintf("w%d", i), fmt.Sprintf("app-%d", i)
		views = append(views, view.Worker{ID: id, State: "ALIVE", Cores: 4, CoresUsed: 2, MemoryMB: 4096,
			MemoryUsedMB: 1024, Executors: 1})
		apps = append(apps, view.App{ID: app, Name: "job", State: "RUNNING", Cores: 2, RunningExecutors: 1})
		if i < workers {
			used = append(used, &clusterpb.WorkerUsage{WorkerId: id, Executors: []*clusterpb.ExecutorUsage{{AppId: app,
				Usage: &clusterpb.ProcessUsage{Cores: 2 / float64(i), MemoryBytes: int64(i) << 28}}}})
		}
	}
	return newTop(used, views, apps, nil)
}

func TestTop(t *testing.T) {
	t.Parallel()
	report := busyCluster(3)
	report.Sort("memory")
	var out output.Table
	report.Table(&out)
	const want = `Cores    [########-------               ] 3.0 busy, 6 allocated, 12 total
Memory   [##------                      ] 768 MiB used, 3 GiB allocated, 12 GiB total

WORKER   STATE   BUSY   CORES   USED      MEMORY        DISK FREE   GPUS   EXECUTORS   DRIVERS
w2       ALIVE   1.0    2/4     512 MiB   1 GiB/4 GiB   -           -      1           0
w1       ALIVE   2.0    2/4     256 MiB   1 GiB/4 GiB   -           -      1           0
w3       ALIVE   -      2/4     -         1 GiB/4 GiB   -           -      1           0

APPLICATION   STATE     BUSY   CORES   USED      EXECUTORS   AGE   USER   NAME
app-2         RUNNING   1.0    2       512 MiB   1           -     -      job
app-1         RUNNING   2.0    2       256 MiB   1           -     -      job
app-3         RUNNING   -      2       -         1           -     -      job
`
	if got := out.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// As much is shown as a terminal has lines for.
func TestTopFits(t *testing.T) {
	t.Parallel()
	for _, rows := range []int{16, 24, 50} {
		report := busyCluster(100)
		report.Rows, report.Keys = rows, "keys"
		var out output.Table
		report.Table(&out)
		if n := strings.Count(out.String(), "\n"); n >= rows || n < rows-6 {
			t.Errorf("%d lines on a terminal with %d", n, rows)
		}
		if !strings.Contains(out.String(), " more\n") {
			t.Errorf("it does not say that there are more:\n%s", out.String())
		}
	}
	if got := share(20, []int{100, 3, 50}); fmt.Sprint(got) != "[9 3 8]" {
		t.Errorf("shared: %v", got)
	}
}
