package launch

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/sandbox/oomrank"
)

func mebibytes(n int) int64 { return int64(n) * config.MiB }

// requestedNonHeap returns the explicit sizes outside the heap, and whether this worker is large enough for them.
func (p *preparation) requestedNonHeap() (n fsm.NonHeap, fits bool) {
	if p.driver != nil {
		n = p.driver.spec.NonHeap
	} else {
		n = p.executor.spec.NonHeap
	}
	return n, n.TotalMB() == 0 || mebibytes(p.memoryMiB+n.TotalMB()) <= max(p.cfg.Memory.Offered, p.cfg.Memory.All)
}

// nonHeap returns the sizes that belong to the reservation. One that is larger than the worker could never be
// exceeded, and would shift all blame to the neighbors.
func (p *preparation) nonHeap() fsm.NonHeap {
	if n, fits := p.requestedNonHeap(); fits {
		return n
	}
	return fsm.NonHeap{}
}

// nonHeapNotice returns the warning for the stderr log of a process that does not get all that it requests.
func (p *preparation) nonHeapNotice() string {
	n, fits := p.requestedNonHeap()
	if fits && !n.Waived {
		return ""
	}
	return fmt.Sprintf("Warning: only the heap of %d MiB is allocated. The worker offers %d MiB, and cannot also "+
		"provide the requested %d MiB of off-heap, overhead and PySpark memory.\n\n", p.memoryMiB,
		p.cfg.Memory.Offered/config.MiB, n.TotalMB())
}

// reservation returns the memory that the process tree can use without exceeding its request.
func (m *memoryLimit) reservation() oomrank.Reservation {
	n := m.nonHeap
	r := oomrank.Reservation{Heap: m.heap, Python: mebibytes(n.PySparkMB), Elastic: m.plan.Ceiling > 0,
		Native: max(jvmOverhead(m.heap), mebibytes(n.OverheadMB)) + mebibytes(n.OffHeapMB),
		Driver: m.kind&sparkDrivers != 0, Tasks: m.kind&jvms == 0}
	if !n.Counted {
		r.Unallocated = r.Total() - m.heap - jvmOverhead(m.heap)
	}
	if !r.Elastic { // the worker's memoryOverhead is no room for a loan then
		r.Native = max(r.Native, m.overhead-r.Python)
	}
	return r
}

// rank enters a started or adopted process into the order of OOM kills, until it has ended.
func (p *preparation) rank(c *child) {
	m := c.memory
	m.kind, m.nonHeap = p.kind, p.nonHeap()
	m.ranked = p.cfg.Memory.Ranker.Add(m.group, c.PID(), m.reservation())
}

// role returns the word after "spark." in the memory settings of a JVM; "" for other processes.
func (m *memoryLimit) role() string {
	switch {
	case m.kind == sparkExecutor:
		return "executor"
	case m.kind&sparkDrivers != 0:
		return "driver"
	}
	return ""
}

// excess describes how the tree exceeded its reservation before a kill, and what to raise; "" if it did not.
func (m *memoryLimit) excess() (what, setting string) {
	const mib = config.MiB
	r, u := m.reservation(), m.ranked.BeforeKill()
	cause := r.CauseOf(u)
	switch setting = "spark." + m.role() + ".memoryOverhead"; {
	case cause == oomrank.Within:
		return "", ""
	case m.role() == "":
		what, setting = "it exceeded its request", "the requested memory"
	case cause == oomrank.Heap:
		what, setting = fmt.Sprintf("it was borrowing beyond its heap of %d MiB", m.heap/mib), m.plan.Setting
	case cause == oomrank.Native:
		what = "its JVM held unreserved off-heap memory"
	case cause == oomrank.Children:
		return fmt.Sprintf("Python or other child processes held %d MiB, with %d MiB reserved outside the heap",
			u.Children/mib, (r.Native+r.Python)/mib), setting
	case cause == oomrank.Shared:
		what = fmt.Sprintf("its files in /dev/shm or another tmpfs held %d MiB", u.Shared/mib)
	}
	return fmt.Sprintf("%s, at %d MiB with a reservation of %d MiB", what, u.Total()/mib, r.Total()/mib), setting
}
