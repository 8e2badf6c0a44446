package worker

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/launch"
)

// figures returns what the metrics of this worker show.
func (w *Worker) figures() metrics.WorkerFigures {
	f := metrics.WorkerFigures{Cores: w.cfg.Spark.Cores, MemoryMB: w.cfg.Spark.MemoryMiB, Drained: w.drain.active()}
	for _, e := range w.executors.Running() {
		f.Executors++
		f.CoresUsed += e.Spec.Cores
		f.MemoryUsed += e.Spec.MemoryMiB + e.Spec.NonHeap.CountedMB()
	}
	for _, d := range w.allocatedDrivers() {
		f.Drivers++
		f.CoresUsed += d.Spec.Cores
		f.MemoryUsed += d.Spec.MemoryMiB + d.Spec.NonHeap.CountedMB()
	}
	f.CoresUsed = min(f.CoresUsed, f.Cores) // an idle executor may have lent its cores
	if space, err := diskspace.Of(w.cfg.Spark.WorkDir); err == nil {
		f.DiskUsed, f.DiskTotal = float64(space.Used()), float64(space.Size)
	}
	f.Connected = w.leader.connected()
	return f
}

// allocatedDrivers returns the running drivers with the cores that they hold, which is none for an idle server.
func (w *Worker) allocatedDrivers() []launch.DriverInfo {
	idle := map[string]bool{}
	for _, d := range w.meter.Last().GetDrivers() {
		idle[d.GetRunId()] = d.GetActivity().GetIdle()
	}
	drivers := w.drivers.Running()
	for i := range drivers {
		if spec := &drivers[i].Spec; spec.Workload() == fsm.WorkloadServer && idle[spec.RunID] {
			spec.Cores = 0
		}
	}
	return drivers
}
