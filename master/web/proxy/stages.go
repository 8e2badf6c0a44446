package proxy

import (
	"context"
	"encoding/json"
	"io"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

// stage has the fields of org.apache.spark.status.api.v1.StageData that Load needs.
type stage struct {
	NumTasks              int32  `json:"numTasks"`
	NumCompletedIndices   int32  `json:"numCompletedIndices"`
	ExecutorRunTime       int64  `json:"executorRunTime"` // milliseconds
	FirstTaskLaunchedTime string `json:"firstTaskLaunchedTime"`
}

const (
	// sparkTime is the layout of times in Spark's REST API.
	sparkTime = "2006-01-02T15:04:05.000GMT"
	// maxStages limits the response in bytes, and maxTasks and maxTaskTime what a driver can claim.
	maxStages   = 16 << 20
	maxTasks    = 1 << 24
	maxTaskTime = 24 * time.Hour
)

// Load returns the unfinished tasks of an application's active stages, according to the monitoring REST API of
// its driver. It returns an error if the driver has no web UI, or one that this master cannot reach or may not read.
func (p *Proxy) Load(ctx context.Context, a *fsm.App) (load scheduler.Load, err error) {
	err = p.askDriver(ctx, a, "stages", "status=active", func(body io.Reader) error {
		load, err = parseLoad(io.LimitReader(body, maxStages), time.Now())
		return err
	})
	return load, err
}

// parseLoad assumes that the unfinished tasks of a stage take as long as the finished ones. Until one has
// finished, they take at least as long as the first has run.
func parseLoad(body io.Reader, now time.Time) (load scheduler.Load, err error) {
	var stages []stage
	if err := json.NewDecoder(body).Decode(&stages); err != nil {
		return load, err
	}
	for _, s := range stages {
		var taskMS int64
		if first, err := time.Parse(sparkTime, s.FirstTaskLaunchedTime); s.NumCompletedIndices > 0 {
			taskMS = s.ExecutorRunTime / int64(s.NumCompletedIndices)
		} else if err == nil {
			taskMS = now.Sub(first).Milliseconds()
		}
		tasks := min(max(int(s.NumTasks)-int(s.NumCompletedIndices), 1), maxTasks-load.Tasks)
		load.Tasks += tasks
		load.WorkMS += int64(tasks) * min(max(taskMS, 0), maxTaskTime.Milliseconds())
	}
	return load, nil
}
