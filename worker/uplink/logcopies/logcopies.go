// Package logcopies gives the masters the log tails of a worker's processes, and the event logs of its drivers.
package logcopies

import (
	"context"
	"io"
	"log/slog"
	"path"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/uplink/eventlogs"
	"github.com/firesteel/firesteel/worker/uplink/logupload"
	"github.com/firesteel/firesteel/worker/uplink/masterclient"
)

// These bound how long Flush waits for the masters. The next worker process uploads the remaining event logs.
const tailTimeout, eventLogTimeout = 2 * time.Second, 3 * time.Second

// Deps are what Copies need of their worker.
type Deps struct {
	Log       *slog.Logger
	Spark     *config.Worker
	WorkerID  string
	Logs      logs.Dir
	Masters   *masterclient.Client
	Executors *launch.Executors
	Drivers   *launch.Drivers
	// EarlierRuns returns the IDs of the runs of earlier worker processes.
	EarlierRuns func() []string
}

// Copies uploads logs. The zero value uploads none.
type Copies struct {
	Tails     *logupload.Uploader
	EventLogs *eventlogs.Keeper // nil if drivers write none by default
}

// New returns the Copies of a worker.
func New(deps Deps) Copies {
	c := Copies{Tails: logupload.New(logupload.Config{Log: deps.Log, WorkerID: deps.WorkerID, Logs: deps.Logs,
		Sources: deps.logSources, Send: deps.Masters.SendLogs, Masters: deps.Masters.Preferred})}
	if deps.Spark.EventLogBytes == 0 {
		return c
	}
	c.EventLogs = eventlogs.New(eventlogs.Config{
		Log: deps.Log, WorkDir: deps.Spark.WorkDir, MaxBytes: deps.Spark.EventLogBytes, Runs: deps.driverRuns,
		Leftovers: deps.EarlierRuns(),
		Put: func(ctx context.Context, name string, labels map[string]string, r io.ReaderAt, size int64) error {
			return deps.Masters.Files().PutEventLog(ctx, name, labels, r, size)
		},
	})
	return c
}

// Flush uploads what remains when the worker stops.
func (c Copies) Flush(ctx context.Context) {
	if c.Tails != nil {
		ctx, cancel := context.WithTimeout(ctx, tailTimeout)
		defer cancel()
		c.Tails.Flush(ctx)
	}
	if c.EventLogs != nil {
		ctx, cancel := context.WithTimeout(ctx, eventLogTimeout)
		defer cancel()
		c.EventLogs.Upload(ctx)
	}
}

// logSources returns the executors and drivers that are running or are still remembered.
func (deps Deps) logSources() (all []logupload.Source) {
	for _, e := range append(deps.Executors.Running(), deps.Executors.Finished()...) {
		if workdir.ValidName(e.Spec.AppID) {
			all = append(all, logupload.Source{
				Name: &clusterpb.LogName{AppId: e.Spec.AppID, ExecutorId: int32(e.Spec.ExecID)},
				Dir:  path.Join(e.Spec.AppID, strconv.Itoa(e.Spec.ExecID)), Ended: e.Report.Final(),
			})
		}
	}
	for _, d := range append(deps.Drivers.Running(), deps.Drivers.Finished()...) {
		if workdir.ValidName(d.Spec.RunID) {
			all = append(all, logupload.Source{Name: &clusterpb.LogName{RunId: d.Spec.RunID}, Dir: d.Spec.RunID,
				Ended: d.Report.Final()})
		}
	}
	return all
}

// driverRuns returns the runs of drivers that are active or still retained.
func (deps Deps) driverRuns() (all []eventlogs.Run) {
	for _, d := range append(deps.Drivers.Running(), deps.Drivers.Finished()...) {
		if workdir.ValidName(d.Spec.RunID) {
			all = append(all, eventlogs.Run{ID: d.Spec.RunID, Owner: &d.Spec.Owner, Ended: d.Report.Final()})
		}
	}
	return all
}
