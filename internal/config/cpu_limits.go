package config

import (
	"strconv"
	"strings"
)

// The settings of CPULimits.
const (
	KeyCPUWeights   = "spark.firesteel.worker.cpuWeights"
	KeyCPULimit     = "spark.firesteel.worker.cpuLimit"
	KeyMaxProcesses = "spark.firesteel.worker.maxProcesses"
)

// NoProcessLimit as CPULimits.MaxProcesses turns the process limit off.
const NoProcessLimit = -1

// CPULimits says how the executors and drivers of a worker share CPU time and processes. The zero value is
// the default: weights and a process limit in proportion to cores, and no CPU limit.
type CPULimits struct {
	NoWeights bool
	// PerCore is how many CPUs an executor or driver may use for each of its cores; 0 for no limit.
	PerCore float64
	// MaxProcesses limits the processes and threads of each executor and driver; 0 for the default.
	MaxProcesses int
}

func (r *reader) cpuLimits() CPULimits {
	out := CPULimits{NoWeights: !r.boolean(true, r.about(KeyCPUWeights,
		"executors and drivers share CPU time in proportion to their cores, if the worker has cgroups"))}
	if text := strings.TrimSpace(r.str("", r.about(KeyCPULimit,
		"hard [CPU limit](../operations/workers.md#cpu-and-process-limits) of each executor and driver, "+
			"as a percentage of its cores, such as 100%"))); text != "" {
		number, isPercent := strings.CutSuffix(text, "%")
		percent, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
		if isPercent && err == nil && percent >= 10 && percent <= 10_000 {
			out.PerCore = percent / 100
		} else {
			r.refuse(KeyCPULimit, text, "The value should be a percentage of the requested cores, from 10% to 10000%.")
		}
	}
	const fewest = 64 // a JVM does not start with fewer
	text := strings.TrimSpace(r.str("auto", r.about(KeyMaxProcesses,
		"processes and threads of each executor and driver: a number, unlimited, or auto for up to 4,096 "+
			"per core")))
	switch n, err := strconv.Atoi(text); {
	case text == "" || strings.EqualFold(text, "auto"):
	case strings.EqualFold(text, "unlimited"):
		out.MaxProcesses = NoProcessLimit
	case err == nil && n >= fewest:
		out.MaxProcesses = n
	default:
		r.refuse(KeyMaxProcesses, text, "The value should be auto, unlimited, or a number of at least 64.")
	}
	return out
}
