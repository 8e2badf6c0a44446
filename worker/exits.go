package worker

import (
	"path/filepath"

	"github.com/firesteel/firesteel/lib/validtext"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/uplink/exitstore"
)

// openExits reads what earlier worker processes could not report.
func (w *Worker) openExits() {
	dir := workdir.Exits(w.cfg.Spark.WorkDir)
	if w.cfg.DataDir != "" { // it is more likely to outlast a reboot
		dir = filepath.Join(w.cfg.DataDir, "exits")
	}
	w.exits = exitstore.Open(dir, w.log)
	w.journals.Find()
}

// storeExit keeps the outcome of a run until a leader has committed it.
func (w *Worker) storeExit(r launch.DriverReport) {
	report := lateReport(r)
	report.WorkerId, report.Message = w.id, validtext.Of(r.Message)
	w.exits.Put(report)
}

// lateReport returns a report for a hello, which may be sent long after the run has ended.
func lateReport(r launch.DriverReport) *clusterpb.DriverReport {
	report := r.Proto()
	if r.Final() {
		report.EndedMs = r.At.UnixMilli()
	}
	return report
}
