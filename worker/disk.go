package worker

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/validtext"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/diskguard"
)

func (w *Worker) openDiskGuard() {
	dirs := []diskguard.Dir{{Purpose: "work directory", Path: w.cfg.Spark.WorkDir}}
	for _, dir := range w.cfg.Spark.LocalDirs {
		dirs = append(dirs, diskguard.Dir{Purpose: "local directory", Path: dir})
	}
	w.disks = diskguard.New(diskguard.Config{Log: w.log, Worker: w.id, Settings: w.cfg.Spark.Disk, Dirs: dirs,
		Consumers: w.diskConsumers, Stop: w.stopDiskConsumer, Cleanup: w.relieveDisk,
		OnPressure: func(reason string) {
			w.outbox.Put(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_DiskPressure{
				DiskPressure: &clusterpb.DiskPressure{Reason: validtext.Of(reason)}}})
		},
	})
}

// diskFull reports whether a local directory, which may be spelled differently, is nearly full.
func (w *Worker) diskFull(dir string) bool {
	return w.disks != nil && slices.ContainsFunc(w.cfg.Spark.LocalDirs, func(local string) bool {
		abs, _ := filepath.Abs(local) // without a working directory, only the spelling counts
		return (dir == local || dir == abs) && w.disks.Full(local)
	})
}

// diskConsumers includes what has completed too recently for the cleanup, which notices an end within a minute.
func (w *Worker) diskConsumers() []diskguard.Consumer {
	since := time.Now()
	if cleanup := w.cfg.Spark.Cleanup; cleanup.Enabled {
		since = since.Add(-cleanup.Grace - time.Minute)
	}
	return slices.Concat(w.executors.DiskConsumers(since), w.drivers.DiskConsumers(since),
		w.isolation.Temporary.DiskConsumers())
}

func (w *Worker) stopDiskConsumer(ctx context.Context, c diskguard.Consumer, reason string) {
	reason = validtext.Of(reason)
	w.executors.KillAndWait(ctx, func(key fsm.ExecutorKey) bool { return key.AppID == c.App }, reason)
	w.drivers.KillAndWait(ctx, func(runID string) bool { return runID == c.Run }, reason)
}

func (w *Worker) relieveDisk(ctx context.Context, bytes int64, enough func() bool) {
	if w.cfg.Spark.CacheDir == "" { // another directory may be on another disk
		defer w.caches.Packages.Relieve(bytes, enough)
	}
	w.workspace.Relieve(ctx, bytes, enough)
}

// noteReport precedes each report to the leader. If a launch has failed for lack of disk space, the leader
// thus knows that the disk is full before it places the work again.
func (w *Worker) noteReport(workerFault bool) {
	w.disks.ConsumersChanged()
	if workerFault {
		w.disks.Check()
	}
}

// diskUsage returns the measurements of active applications and drivers.
func (w *Worker) diskUsage() (all []*clusterpb.DiskConsumer) {
	for _, u := range w.disks.Usage() {
		if !u.Completed {
			all = append(all, &clusterpb.DiskConsumer{AppId: u.App, RunId: u.Run, Bytes: u.Bytes, Files: u.Files})
		}
	}
	return all
}
