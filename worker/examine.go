package worker

import (
	"github.com/firesteel/firesteel/internal/daemon/machine"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/cleanup"
)

// maxExaminations bounds the examinations of this machine at the same time. Others are dropped:
// each may start several programs and a hundred connections.
const maxExaminations = 4

// ExamineMachine reports what this machine has and reaches. It does not hold up other commands.
func (w commands) ExamineMachine(r *clusterpb.ExamineMachine) {
	select {
	case w.examining <- struct{}{}:
	default:
		w.log.Warn("request to examine this machine dropped", "running", maxExaminations)
		return
	}
	w.wg.Go(func() {
		defer func() { <-w.examining }()
		c := w.machine()
		var storage *clusterpb.MachineReport
		c.Storage = func() *clusterpb.StorageReport { storage = w.examineStorage(r); return storage.GetStorage() }
		report := c.Examine(w.ctx, r)
		report.StorageUsage, report.StorageWrites = storage.GetStorageUsage(), storage.GetStorageWrites()
		for _, d := range report.GetDisks() {
			if d.GetTotalBytes() > 0 { // it is not hung
				d.LargestConsumer = w.largestConsumer(d.GetDir(), report.GetStorageUsage())
			}
		}
		w.outbox.Put(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Machine{Machine: report}})
	})
}

// machine says what to examine here.
func (w *Worker) machine() *machine.Config {
	c := &machine.Config{Env: w.cfg.Env, ClassData: w.classData.Status, SavedTables: w.savedTables,
		Dirs: []machine.Dir{{Purpose: "work directory", Path: w.cfg.Spark.WorkDir}}, Protections: w.protections(),
	}
	for _, dir := range w.cfg.Spark.LocalDirs {
		c.Dirs = append(c.Dirs, machine.Dir{Purpose: "local directory", Path: dir})
	}
	if len(w.homes.List()) > 0 {
		c.NeedsPython, c.Java = true, w.javaOf
	}
	for _, home := range w.homes.List() {
		c.Homes = append(c.Homes, &clusterpb.InstalledSpark{Version: home.Version, Scala: home.Scala, Dir: home.Dir})
	}
	return c
}

func (w *Worker) savedTables() []string {
	if w.records == nil { // nothing is cleaned up
		return nil
	}
	tables, err := cleanup.Tables(w.records)
	if err != nil {
		w.log.Warn("saved tables not listed", "error", err)
	}
	return tables
}
