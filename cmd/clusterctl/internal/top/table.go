package top

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/lib/units"
)

// topFrame is how many lines of top are neither workers nor applications: the sums, the keys, for
// each of three lists its heading, what separates it and how many are left out, and the cursor's.
const topFrame = 13

func (t *Report) Table(out *output.Table) {
	c := t.Cluster
	out.Line("Cores    %s %s busy, %d allocated, %d total", bar(deref(c.CoresBusy), float64(c.CoresAllocated),
		float64(c.Cores)), coresUsed(c.CoresBusy), c.CoresAllocated, c.Cores)
	out.Line("Memory   %s %s used, %s allocated, %s total", bar(float64(deref(c.MemoryUsedMB)),
		float64(c.MemoryAllocatedMB), float64(c.MemoryMB)), memoryUsed(c.MemoryUsedMB), units.MiB(c.MemoryAllocatedMB),
		units.MiB(c.MemoryMB))
	if t.Keys != "" {
		out.Line("%s", t.Keys)
	}
	out.Line("")
	workers, apps, drivers := t.fit()
	var rows [][]string
	for _, w := range t.Workers[:workers] {
		gpu := ""
		if w.GPULoad != nil {
			gpu = fmt.Sprintf("%.0f%% of %d", 100**w.GPULoad/float64(w.GPUs), w.GPUs)
		}
		rows = append(
			rows,
			[]string{w.ID, w.condition, coresUsed(w.CoresBusy), fmt.Sprintf("%d/%d", w.CoresAllocated, w.Cores),
				memoryUsed(w.MemoryUsedMB), units.MiB(w.MemoryAllocatedMB) + "/" + units.MiB(w.MemoryMB),
				memoryUsed(w.DiskFreeMB), gpu, output.Itoa(w.Executors), output.Itoa(w.Drivers)},
		)
	}
	out.Rows(
		[]string{"WORKER", "STATE", "BUSY", "CORES", "USED", "MEMORY", "DISK FREE", "GPUS", "EXECUTORS", "DRIVERS"},
		rows,
	)
	more(out, len(t.Workers)-workers)
	users(out, "APPLICATION", t.Apps, apps)
	if len(t.Drivers) > 0 {
		users(out, "DRIVER", t.Drivers, drivers)
	}
}

func more(t *output.Table, n int) {
	if n > 0 {
		t.Line("... %d more", n)
	}
}

// users writes the first of a list of applications or drivers.
func users(t *output.Table, heading string, all []topUserJSON, most int) {
	t.Line("")
	var rows [][]string
	for _, u := range all[:most] {
		rows = append(rows, []string{u.ID, u.State, coresUsed(u.CoresBusy), output.Itoa(u.CoresAllocated),
			memoryUsed(u.MemoryUsedMB), output.Itoa(u.Executors), t.Age(u.Submitted), u.User, u.Name})
	}
	t.Rows([]string{heading, "STATE", "BUSY", "CORES", "USED", "EXECUTORS", "AGE", "USER", "NAME"}, rows)
	more(t, len(all)-most)
}

// fit returns how many workers, applications and drivers are shown: as many as the terminal has
// lines for, shared evenly where one list is longer than its part.
func (t *Report) fit() (workers, apps, drivers int) {
	lengths := []int{len(t.Workers), len(t.Apps), len(t.Drivers)}
	if t.Rows > 0 {
		lengths = share(max(3, t.Rows-topFrame), lengths)
	}
	return lengths[0], lengths[1], lengths[2]
}

// share divides room: each gets what it needs, or an equal part of what the smaller ones leave.
func share(room int, needs []int) []int {
	out := slices.Clone(needs)
	order := []int{0, 1, 2}
	slices.SortFunc(order, func(a, b int) int { return cmp.Compare(needs[a], needs[b]) })
	for i, which := range order {
		out[which] = min(needs[which], room/(len(order)-i))
		room -= out[which]
	}
	return out
}

// barWidth is the length of a bar without its frame.
const barWidth = 30

// bar draws a part that is used and one that is only allocated.
func bar(used, allocated, all float64) string {
	if all <= 0 {
		return "[" + strings.Repeat(" ", barWidth) + "]"
	}
	width := func(part float64) int { return int(min(part/all, 1)*barWidth + 0.5) }
	full := width(used)
	reserved := max(width(allocated)-full, 0)
	return "[" + strings.Repeat("#", full) + strings.Repeat("-", reserved) +
		strings.Repeat(" ", barWidth-full-reserved) + "]"
}

func deref[N any](n *N) (value N) {
	if n != nil {
		value = *n
	}
	return value
}

func coresUsed(n *float64) string {
	if n == nil {
		return "-"
	}
	return fmt.Sprintf("%.1f", *n)
}

func memoryUsed(mb *int64) string {
	if mb == nil {
		return "-"
	}
	return units.MiB(*mb)
}
