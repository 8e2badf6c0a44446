package launch

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/sandbox/oomrank"
)

// MemoryLimits says how much memory executors and drivers may use. The zero value limits nothing.
type MemoryLimits struct {
	Groups   *cgroups.Limits   // also limits CPU time and processes; nil for no limits
	All      int64             // of all of them together, as Groups has it; 0 for none
	Overhead config.MemorySize // what each may use beside its heap; zero for no limit
	Burst    float64           // the maximum heap as a multiple of the request; 0 for fixed heaps. It requires All.
	Offered  int64             // the memory that the worker offers
	Ranker   *oomrank.Ranker   // chooses the victim at All; nil leaves that to the kernel
}

// minOverhead is the least overhead that a percentage stands for: a JVM with a small heap needs it, too
// (Spark: spark.executor.minMemoryOverhead).
const minOverhead = 384 * config.MiB

// memoryLimitInterval is how long an executor goes on after the kernel has killed one of its
// processes.
const memoryLimitInterval = time.Second

// memoryLimit is what one executor or driver may use.
type memoryLimit struct {
	group          *cgroups.Group
	heap, overhead int64 // overhead is 0 if it has no limit of its own
	all            int64
	plan           heapPlan
	nonHeap        fsm.NonHeap
	kind           processKind // 0 for a helper
	ranked         *oomrank.Tree
}

func (l MemoryLimits) of(name string, cores, heapMiB int, n fsm.NonHeap) (*memoryLimit, error) {
	m := &memoryLimit{heap: int64(heapMiB) * config.MiB, all: l.All, nonHeap: n}
	if m.overhead = l.overheadOf(m.heap); m.overhead > 0 {
		m.overhead = max(m.overhead, mebibytes(n.OverheadMB)) + mebibytes(n.OffHeapMB+n.PySparkMB)
	}
	var err error
	m.group, err = l.Groups.NewTree(name, cores, m.bytes())
	return m, err
}

// overheadOf returns what a process may use beside its requested heap; 0 for no limit.
func (l MemoryLimits) overheadOf(heap int64) int64 {
	overhead := l.Overhead.Of(heap)
	if overhead > 0 && l.Overhead.Bytes == 0 {
		return max(overhead, minOverhead)
	}
	return overhead
}

// bytes returns the limit of the group; 0 for none.
func (m *memoryLimit) bytes() int64 {
	if m.overhead == 0 {
		return 0
	}
	return m.heap + m.overhead
}

// problem returns why the kernel has killed a process, or "" if it has killed none or memory is not limited.
func (m *memoryLimit) problem() string {
	kills, own := m.group.Exceeded()
	if kills == 0 || m.all == 0 && m.overhead == 0 {
		return ""
	}
	const mib = config.MiB
	if own {
		setting := "spark.firesteel.worker.memoryOverhead on the worker"
		if m.role() != "" {
			setting += " or spark." + m.role() + ".memoryOverhead"
		}
		return fmt.Sprintf("a process ran out of memory (killed by the OOM killer) at the limit of %d MiB, %d MiB of "+
			"heap plus %d MiB of overhead: raise %s, or use less memory", (m.heap+m.overhead)/mib, m.heap/mib,
			m.overhead/mib, setting)
	}
	if m.all == 0 {
		return "a process ran out of memory (killed by the OOM killer)"
	}
	total := fmt.Sprintf("this worker's executors and drivers together reached the limit of %d MiB "+
		"(spark.firesteel.worker.memoryLimit)", m.all/mib)
	if what, setting := m.excess(); what != "" {
		return fmt.Sprintf("a process ran out of memory (killed by the OOM killer) while %s: %s; raise %s to reserve "+
			"the memory", what, total, setting)
	}
	if u := m.ranked.BeforeKill(); u.Total() > 0 {
		total += fmt.Sprintf(", and this one had the least of its reservation left, at %d MiB, of which Python or "+
			"other child processes held %d MiB", u.Total()/mib, u.Children/mib)
	}
	return "a process ran out of memory (killed by the OOM killer): " + total + "; raise that limit, offer less " +
		"memory on the worker, or limit each process with spark.firesteel.worker.memoryOverhead"
}
