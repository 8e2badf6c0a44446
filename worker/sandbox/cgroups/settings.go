package cgroups

import (
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"strconv"

	"github.com/firesteel/firesteel/lib/cgroup"
)

// CPU weights are in the unit of cgroup v2.
const (
	defaultWeight = 100 // also that of one thread with nice 0
	maxWeight     = 10_000
	coreWeight    = 25 // of a process tree, for each of its cores
)

// The default process limit of a tree. Threads count.
const (
	processesPerCore = 4096
	minProcesses     = 2048
)

// cpuPeriod is the kernel's default period of a CPU limit, in microseconds.
const cpuPeriod = 100_000

// totalProcesses returns the process limit of all trees together, if the host and the worker's own groups
// allow available. The rest is for the worker itself and other processes.
func totalProcesses(available int) int { return max(available/4*3, 1) }

// defaultProcesses returns the process limit of a tree with some of a worker's cores. It is at most the tree's
// share of total, so that trees at their limits leave room for the others, unless a JVM would outgrow that.
func defaultProcesses(cores, workerCores, total int) int {
	share := total * cores / max(workerCores, cores)
	return max(min(processesPerCore*cores, share), min(minProcesses, total/2), 1)
}

// totalWeight returns the weight of all trees together against the worker's own processes, and against others
// that share its group.
func (l *Limits) totalWeight() int {
	if l.parent.v2 && !isRoot(l.parent.dirs[0].path) {
		return defaultWeight / 2 // the only sibling is leafV2
	}
	return defaultWeight * max(min(l.cfg.Cores, runtime.NumCPU())/2, 1) // half of a busy thread on each CPU
}

// limitAll sets the limits of all trees together, and lifts those that an earlier agent has set.
func (l *Limits) limitAll() error {
	return errors.Join(l.group.limitMemory(l.cfg.Memory), l.group.limitProcesses(l.totalProcesses),
		l.group.setWeight(l.totalWeight()))
}

// limitTree sets the limits of a new tree.
func (l *Limits) limitTree(g *Group, cores int) error {
	if l.cfg.Weights {
		if err := g.top.setWeight(coreWeight * cores); err != nil {
			return err
		}
	}
	bytes, v2 := g.bytes, l.parent.v2
	if own := l.parent.file(Memory, ""); v2 && own != "" && bytes == 0 { // v1 reports inherited limits itself
		if err := g.group.set(Memory, "memory.max", orMax(cgroup.At(own, v2).Memory)); err != nil {
			return err
		}
	} else if bytes > 0 {
		if err := g.group.limitMemory(bytes); err != nil {
			return err
		}
	}
	return errors.Join(g.group.limitProcesses(l.ProcessesOf(cores)), l.limitCPU(g.group, cores))
}

// limitCPU gives the group of a tree's processes the CPU settings of the worker's own group, with the quota
// replaced by the CPU limit if there is one.
func (l *Limits) limitCPU(g group, cores int) error {
	own := l.parent.file(CPU, "")
	if own == "" {
		return nil
	}
	if weight := cgroup.Number(l.parent.file(CPU, g.weightFile())); weight > 0 {
		if err := g.set(CPU, g.weightFile(), weight); err != nil {
			return err
		}
	}
	limit := cgroup.At(own, g.v2).Cores
	if l.cfg.CPULimit > 0 {
		limit = l.CPULimitOf(cores)
		if inherited, _ := cgroup.Read(); inherited.Cores > 0 { // v1 rejects a quota above that of an ancestor
			limit = min(limit, inherited.Cores)
		}
	}
	const minQuota = 1000
	switch quota := max(int64(limit*cpuPeriod), minQuota); {
	case limit == 0:
		return nil
	case g.v2:
		return g.set(CPU, "cpu.max", fmt.Sprint(quota, " ", cpuPeriod))
	default:
		return g.set(CPU, "cpu.cfs_quota_us", quota)
	}
}

func (g group) weightFile() string {
	if g.v2 {
		return "cpu.weight"
	}
	return "cpu.shares"
}

func (g group) setWeight(weight int) error {
	if weight = min(weight, maxWeight); !g.v2 {
		weight = weight * 1024 / defaultWeight
	}
	return g.set(CPU, g.weightFile(), weight)
}

// limitProcesses sets the process limit; 0 is none.
func (g group) limitProcesses(n int) error { return g.set(Processes, "pids.max", orMax(int64(n))) }

func orMax(limit int64) string {
	if limit == 0 {
		return "max"
	}
	return strconv.FormatInt(limit, 10)
}

// limitMemory sets the memory limit, which swapping does not evade; 0 is none.
func (g group) limitMemory(bytes int64) error {
	switch {
	case g.file(Memory, "") == "":
		return nil
	case g.v2 && bytes == 0:
		return errors.Join(g.set(Memory, "memory.max", "max"), limitSwap(g.file(Memory, "memory.swap.max"), "max"))
	case g.v2:
		return errors.Join(g.set(Memory, "memory.max", bytes), limitSwap(g.file(Memory, "memory.swap.max"), 0))
	case bytes == 0:
		bytes = -1
	}
	withSwap := g.file(Memory, "memory.memsw.limit_in_bytes") // must never be below the memory limit
	return errors.Join(limitSwap(withSwap, -1), g.set(Memory, "memory.limit_in_bytes", bytes),
		limitSwap(withSwap, bytes))
}

// limitSwap writes the file that keeps a group from evading its limit by swapping. A kernel without swap
// accounting has no such file, and limits only the memory.
func limitSwap(file string, limit any) error {
	if err := write(file, limit); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
