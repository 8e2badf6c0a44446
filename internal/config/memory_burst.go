package config

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// KeyMemoryBurst is the worker setting that lets heaps grow beyond their requests.
const KeyMemoryBurst = "spark.firesteel.worker.memoryBurst"

const (
	maxMemoryBurst = 100
	// autoMemoryShare is the share of the host's memory that memoryLimit=auto stands for.
	autoMemoryShare = 0.95
)

// ParseMemoryBurst parses the maximum heap as a multiple of the requested memory.
func ParseMemoryBurst(text string) (burst float64, ok bool) {
	burst, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	return burst, err == nil && burst >= 1 && burst <= maxMemoryBurst
}

// memoryLimit reads the total memory limit. auto is never less than the memory that the worker offers.
func (w *Worker) memoryLimit(r *reader) (limit MemorySize, auto bool) {
	if !strings.EqualFold(strings.TrimSpace(r.str("auto", r.about(appconf.WorkerMemoryLimitKey,
		"total memory limit for a worker's executors and drivers, such as 60g or 90%; auto for 95% if the"+
			" worker has cgroups"))), "auto") {
		return r.memorySize(appconf.WorkerMemoryLimitKey), false
	}
	hostMiB := int64(autoMemoryShare*float64(MachineMemory())) / MiB
	return MemorySize{Bytes: max(hostMiB, int64(w.MemoryMiB)) * MiB}, true
}

// memoryBurst reads KeyMemoryBurst. It returns 0 if borrowing is disabled.
func (r *reader) memoryBurst(limit MemorySize) float64 {
	text := r.str("4", r.about(KeyMemoryBurst,
		"maximum heap of an executor or driver that [borrows "+
			"memory](../operations/workers.md#memory-borrowing), as a multiple of its request; requires "+
			"memoryLimit"))
	_, isSet := r.conf.Raw(KeyMemoryBurst)
	hasLimit := limit != MemorySize{}
	switch burst, ok := ParseMemoryBurst(text); {
	case !ok:
		r.refuse(KeyMemoryBurst, text, fmt.Sprintf("The value should be a number from 1 to %d.", maxMemoryBurst))
	case !hasLimit && !isSet: // the default must not keep a worker without a limit from starting
	case burst > 1 && !hasLimit:
		r.failSetting(KeyMemoryBurst, fmt.Errorf("%s requires %s, which protects the host from growing heaps. Set "+
			"the limit, for example to auto, or set the burst to 1: %w", KeyMemoryBurst, appconf.WorkerMemoryLimitKey,
			ErrInvalid))
	case burst > 1:
		return burst
	}
	return 0
}
