package ui

import (
	"math"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/web/layout"
)

// measured returns what workers and their processes really use. What is not known is missing.
func (v *view) measured() *utilization.Snapshot {
	if v.use == nil {
		v.use = v.server.cfg.Master.Usage(v.ctx)
	}
	return v.use
}

// unknown is the use of what is not measured, for layout.Bar.
const unknown = -1.0

// coresOf returns the cores that something uses, or unknown.
func coresOf(a utilization.Amount, known bool) float64 {
	if !known {
		return unknown
	}
	return a.Cores
}

// workerUse returns what executors and drivers of a worker use: cores, and memory in MiB.
func (v *view) workerUse(w *fsm.Worker) (cores, memoryMB float64) {
	u := v.measured().Worker(w.ID)
	if u == nil || w.State == fsm.WorkerDead {
		return unknown, unknown
	}
	return u.Cores, mib(u.MemoryBytes)
}

func mib(bytes int64) float64 { return float64(bytes) / (1 << 20) }

// cores writes a number of cores that are used: 0.4, 21.
func cores(n float64) string {
	if n > 0 && n < 9.95 {
		return strings.TrimSuffix(strconv.FormatFloat(max(n, 0.1), 'f', 1, 64), ".0")
	}
	return layout.Count(int(math.Round(n)))
}

// usedText says what is really used of an amount of memory.
func usedText(use utilization.Amount, memoryMB int) string {
	unit := " cores, "
	if cores(use.Cores) == "1" {
		unit = " core, "
	}
	return cores(use.Cores) + unit + layout.Size(use.MemoryBytes) + " of " + layout.Memory(memoryMB)
}

// gpuLoad returns the load of a device from 0 to 1, or unknown.
func gpuLoad(u *utilization.Worker, name, address string) float64 {
	if g := u.GPU(address); name == "gpu" && g != nil {
		return g.Load
	}
	return unknown
}
