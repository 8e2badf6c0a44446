package worker

import (
	"context"
	"io"
	"time"

	"github.com/firesteel/firesteel/worker/internal/eventlogs"
	"github.com/firesteel/firesteel/worker/workdir"
)

// eventLogFlushTimeout bounds how long Close waits for uploads. The next worker process uploads the rest.
const eventLogFlushTimeout = 3 * time.Second

// openEventLogs makes what moves the event logs of drivers to the masters, unless that is disabled.
func (w *Worker) openEventLogs() {
	if w.cfg.Spark.EventLogBytes == 0 {
		return
	}
	w.eventLogs = eventlogs.New(eventlogs.Config{
		Log: w.log, WorkDir: w.cfg.Spark.WorkDir, MaxBytes: w.cfg.Spark.EventLogBytes, Runs: w.driverRuns,
		Leftovers: w.earlierRuns(),
		Put: func(ctx context.Context, name string, labels map[string]string, r io.ReaderAt, size int64) error {
			return w.files().PutEventLog(ctx, name, labels, r, size)
		},
	})
}

func (w *Worker) flushEventLogs() {
	if w.eventLogs == nil {
		return
	}
	ctx, cancel := context.WithTimeout(w.ctx, eventLogFlushTimeout)
	defer cancel()
	w.eventLogs.Upload(ctx)
}

// driverRuns returns the runs of drivers that are active or still retained.
func (w *Worker) driverRuns() (all []eventlogs.Run) {
	for _, d := range append(w.drivers.Running(), w.drivers.Finished()...) {
		if workdir.ValidName(d.Spec.RunID) {
			all = append(all, eventlogs.Run{ID: d.Spec.RunID, Owner: &d.Spec.Owner, Ended: d.Report.Final()})
		}
	}
	return all
}

// earlierRuns returns the IDs of the drivers' directories that no live worker uses, and of those that an
// earlier agent has left claimed: its drivers are not adopted if their end was acknowledged.
func (w *Worker) earlierRuns() (ids []string) {
	if w.records == nil {
		return nil
	}
	unused, err := w.records.Unused()
	if err != nil {
		w.log.Warn("event logs of earlier drivers not uploaded", "error", err)
	}
	for _, e := range unused {
		if e.Kind == workdir.Driver {
			ids = append(ids, e.Name)
		}
	}
	return append(ids, w.records.Claimed(workdir.Driver)...)
}
