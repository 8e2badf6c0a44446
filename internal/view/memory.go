package view

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// MemoryPeaks is the most memory that a process has used, rounded up. A value that was not measured is 0.
type MemoryPeaks struct {
	ResidentMB int32 `json:"residentMb"` // with its child processes
	LiveMB     int32 `json:"liveMb"`     // heap in use after a collection, which can include old garbage
	BorrowedMB int32 `json:"borrowedMb"`
	ChildrenMB int32 `json:"childrenMb"` // resident memory of its child processes, such as Python workers
}

func peaksView(p *fsm.MemoryPeaks) *clusterpb.MemoryPeaks {
	if p == nil {
		return nil
	}
	return &clusterpb.MemoryPeaks{ResidentMb: int32(p.ResidentMB), LiveMb: int32(p.LiveMB),
		BorrowedMb: int32(p.BorrowedMB), ChildrenMb: int32(p.ChildrenMB)}
}

func peaksOf(p *clusterpb.MemoryPeaks) *MemoryPeaks {
	if p == nil {
		return nil
	}
	return &MemoryPeaks{p.GetResidentMb(), p.GetLiveMb(), p.GetBorrowedMb(), p.GetChildrenMb()}
}

// String returns the measured values: "1.5 GiB resident, live heap at most 900 MiB". p may be nil.
func (p *MemoryPeaks) String() string {
	if p == nil {
		return ""
	}
	text := units.MiB(p.ResidentMB) + " resident"
	add := func(mb int32, format string) {
		if mb > 0 {
			text += ", " + fmt.Sprintf(format, units.MiB(mb))
		}
	}
	add(p.LiveMB, "live heap at most %s")
	add(p.ChildrenMB, "%s in child processes")
	add(p.BorrowedMB, "%s borrowed")
	return text
}

func memoryAttributes(to []Attribute, p *MemoryPeaks, requestMB int32, per, advice string) []Attribute {
	if p != nil {
		to = append(to, Attribute{"", "Peak memory", fmt.Sprintf("%s; %s requested%s", p, units.MiB(requestMB), per)})
	}
	return addAttributes(to, Attribute{"", "Advice", advice})
}

// shortage is the memory that a process ran out of.
type shortage uint8

const (
	noShortage    shortage = iota
	otherShortage          // a larger heap does not cure it, and the reason of the failure says what does
	overheadShortage
	heapShortage
)

// sparkOutOfMemory is the exit code of an executor after an OutOfMemoryError (SparkExitCode.OOM).
const sparkOutOfMemory = 52

// shortageOf interprets the end of a process. Firesteel workers report which memory ran out.
func shortageOf(exitStatus *int, message string) shortage {
	switch {
	case strings.Contains(message, "OOM killer") && strings.Contains(message, "of overhead"):
		return overheadShortage
	case strings.Contains(message, "process limit reached"): // a JVM reports that as an OutOfMemoryError
		return otherShortage
	case strings.Contains(message, "(Java heap space)"),
		exitStatus != nil && *exitStatus == sparkOutOfMemory && !strings.Contains(message, "out of memory"):
		return heapShortage
	case strings.Contains(message, "out of memory"):
		return otherShortage
	}
	return noShortage
}

// memoryUse is what the advice for an application's executors, or for a driver, is based on.
type memoryUse struct {
	fsm.MemoryPeaks
	subject, setting  string
	requestMB         int // the heap
	tasks             int // that the largest executor runs at a time; 0 for a driver
	nonHeap           fsm.NonHeap
	workerMB, queueMB int // see Reader.memoryBounds
	shortage          shortage
	// complete is set if the peaks are not expected to grow: all of the work was measured, and it has either
	// finished or been running for settledAfter.
	complete bool
	connect  bool // the setting belongs to a Spark Connect server
}

const (
	settledAfter = time.Hour
	// measuredAfter is the time after which an executor without a live heap counts as not measurable.
	measuredAfter = 30 * time.Second
	// A smaller request has twice the live heap, plus what Spark reserves for itself, and is at least Spark's
	// default. Spark's pool, 60% of the rest, then still holds all live data.
	sparkReservedMB, sparkDefaultMB = 300, 1024
	// sparkPoolPercent is the default of spark.memory.fraction.
	sparkPoolPercent = 60
	// Below scarcePerTaskMB of Spark's pool per task, the advice is a size that gives advisedPerTaskMB.
	scarcePerTaskMB, advisedPerTaskMB = 64, 128
)

// advice returns one line with the setting to use, or "".
func (u memoryUse) advice() string {
	grown := u.requestMB
	if u.BorrowedMB > 0 {
		grown += u.requestMB/4 + u.BorrowedMB           // workers count a loan from 125% of the requested heap
		grown = max(grown, min(u.LiveMB, u.ResidentMB)) // the JVM may have used less than its overhead
		// The heap grew only when it was full, and a larger request also enlarges Spark's pool.
		grown += grown / 2
	}
	enough := roundRequest(max(2*u.LiveMB+sparkReservedMB+u.unallocatedMB(), sparkDefaultMB,
		u.heapFor(advisedPerTaskMB)))
	switch {
	case u.shortage == heapShortage:
		return u.set("ran out of heap", roundRequest(max(2*u.requestMB, grown)))
	case u.shortage == overheadShortage && u.BorrowedMB == 0:
		return u.subject + " ran out of memory outside the heap, for example in Python: raise " + u.setting +
			"Overhead, or ask an operator to raise spark.firesteel.worker.memoryOverhead"
	case u.BorrowedMB > 0:
		return u.set("borrowed "+units.MiB(u.BorrowedMB)+", which a full worker cannot lend", roundRequest(grown))
	case u.shortage == noShortage && u.Worked && u.tasks > 1 && u.poolMB() < u.tasks*scarcePerTaskMB:
		return u.poolAdvice()
	case u.shortage == noShortage && u.complete && u.Worked && u.LiveMB > 0 && 2*enough <= u.requestMB:
		return u.set("needed far less than the requested "+units.MiB(u.requestMB), enough)
	}
	return ""
}

// poolAdvice returns the setting that gives each task enough of Spark's pool.
func (u memoryUse) poolAdvice() string {
	reason := fmt.Sprintf("have only %s of execution memory per task (%d at a time), so tasks may spill",
		units.MiB(u.poolMB()/u.tasks), u.tasks)
	if u.nonHeap.OffHeapMB == 0 {
		return u.set(reason, roundRequest(u.heapFor(advisedPerTaskMB)))
	}
	size, heap := roundRequest(u.tasks*advisedPerTaskMB), u.requestMB
	if u.nonHeap.Counted { // the growth needs capacity like that of a heap
		heap += size - u.nonHeap.OffHeapMB
	}
	u.setting = appconf.MemoryOffHeapSizeKey
	return u.instruction(reason, size) + u.obstacle(heap)
}

// poolMB returns the execution memory that the tasks of an executor share. With off-heap memory,
// SQL operators use only that. Borrowing does not enlarge it.
func (u memoryUse) poolMB() int {
	return cmp.Or(u.nonHeap.OffHeapMB, max(u.requestMB-sparkReservedMB, 0)*sparkPoolPercent/100)
}

// heapFor returns the heap with which Spark's pool has a size per task. It returns 0 if the pool is
// off the heap, or if no tasks compete for it.
func (u memoryUse) heapFor(perTaskMB int) int {
	if u.tasks < 2 || u.nonHeap.OffHeapMB > 0 {
		return 0
	}
	return sparkReservedMB + u.tasks*perTaskMB*100/sparkPoolPercent
}

// unallocatedMB returns the memory outside the heap for which only the heap's request makes room on a worker.
func (u memoryUse) unallocatedMB() int {
	n := u.nonHeap
	if n.Counted {
		return max(u.ChildrenMB-n.OverheadMB-n.PySparkMB, 0)
	}
	return n.OffHeapMB + max(u.ChildrenMB, n.OverheadMB)
}

// obstacle returns the end of an advice for a larger heap that could not start; otherwise "".
func (u memoryUse) obstacle(heapMB int) string {
	switch {
	case heapMB <= u.requestMB:
	case u.workerMB > 0 && heapMB > u.workerMB:
		return "; that fits no worker (the largest has " + units.MiB(u.workerMB) + "), so add one or use less memory"
	case u.queueMB > 0 && heapMB+u.nonHeap.CountedMB() > u.queueMB:
		return "; that exceeds the queue's limit of " + units.MiB(u.queueMB) + ", so use another queue or less memory"
	}
	return ""
}

// memoryBounds returns the memory of the largest worker, present or of a pool, and the most that one user may
// hold in a queue. Each is 0 if there is none.
func (r *Reader) memoryBounds(queue string) (workerMB, queueMB int) {
	workerMB = r.state.LargestMemoryMB()
	for _, p := range r.state.Pools() {
		if !p.Retired && p.Spec.Max > 0 {
			workerMB = max(workerMB, p.Spec.Worker.MemoryMB)
		}
	}
	if q, all := r.state.Queue(queue), r.state.MaxCapacity(); q != nil {
		queueMB = q.Max.Of(all).Min(q.MaxPerUser.Of(all)).MemoryMB
	}
	return workerMB, queueMB
}

// set returns the advice for a heap size.
func (u memoryUse) set(reason string, mb int) string {
	return u.instruction(reason, mb) + u.obstacle(mb)
}

func (u memoryUse) instruction(reason string, mb int) string {
	value := fmt.Sprintf("%dm", mb)
	if mb%1024 == 0 {
		value = fmt.Sprintf("%dg", mb/1024)
	}
	if u.connect {
		return fmt.Sprintf("%s %s: add ;%s=%s to the Connect URL of the server's next start", u.subject, reason,
			u.setting, value)
	}
	return fmt.Sprintf("%s %s: set %s=%s", u.subject, reason, u.setting, value)
}

// roundRequest rounds MiB up to a multiple of 512, or to whole GiB above 2 GiB.
func roundRequest(mb int) int {
	step := 512
	if mb > 2048 {
		step = 1024
	}
	return (mb + step - 1) / step * step
}

// settled reports whether work that has not failed has been running for long enough to be judged.
func (r *Reader) settled(started, ended int64) bool {
	return started > 0 && cmp.Or(ended, r.now)-started >= settledAfter.Milliseconds()
}

// executorAdvice returns the advice for the executors of an application's default profile.
func (r *Reader) executorAdvice(a *fsm.App) string {
	u := memoryUse{MemoryPeaks: a.Peaks.Value(), subject: "executors", setting: appconf.ExecutorMemoryKey,
		complete: a.State == fsm.AppFinished || a.State != fsm.AppFailed && r.settled(a.Started, a.Ended)}
	for e := range r.executorsOf(a) {
		if e.Profile != 0 || a.RunsTasks() {
			continue
		}
		u.requestMB, u.nonHeap, u.shortage = e.HeapMB(), e.NonHeap, max(u.shortage, shortageOf(e.ExitStatus, e.Message))
		u.tasks = max(u.tasks, e.Cores/max(a.Profiles[0].TaskCPUs, 1))
		until := r.now
		if e.State.Finished() {
			until = e.Changed
		}
		if e.Peaks.Value().LiveMB == 0 && until-e.Launched > measuredAfter.Milliseconds() {
			u.complete = false // it may have had the largest partition
		}
	}
	if u.requestMB == 0 || u.advice() == "" {
		return ""
	}
	u.workerMB, u.queueMB = r.memoryBounds(a.Admission.Queue)
	if a.DriverID != "" {
		d, ok := r.FindDriver(a.DriverID)
		u.connect = ok && d.Workload() == fsm.WorkloadServer && !servesOneRun(d)
	}
	return u.advice()
}

// driverAdvice returns the advice for a cluster-mode driver or a Spark Connect server.
func (r *Reader) driverAdvice(d *fsm.Driver) string {
	if d.Workload() == fsm.WorkloadDetachedJob || d.Serves(fsm.HistoryServer) {
		return ""
	}
	failed := d.State == fsm.DriverFailed || d.State == fsm.DriverError
	workerMB, queueMB := r.memoryBounds(d.Admission.Queue)
	return memoryUse{MemoryPeaks: d.Peaks.Value(), subject: "the driver", setting: appconf.DriverMemoryKey,
		requestMB: d.HeapMB(), nonHeap: d.NonHeap, workerMB: workerMB, queueMB: queueMB,
		shortage: shortageOf(nil, d.Exception), connect: d.Workload() == fsm.WorkloadServer,
		complete: d.State == fsm.DriverFinished || !failed && r.settled(d.Started, d.Ended)}.advice()
}
