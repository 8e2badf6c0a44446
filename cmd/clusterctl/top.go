package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func topCommand() *cli.Command {
	return &cli.Command{
		Name: "top", Usage: "what workers, applications and drivers really use, the busiest first",
		Description: "On a terminal it goes on until q is pressed; c, m and n sort by cores, memory and\n" +
			"name. Otherwise it is printed once. Workers measure every 2 s; Spark's own do not, which is shown as -.",
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "sort", Value: "cores", Usage: "`ORDER`: cores, memory or name"},
			&cli.BoolFlag{Name: "once", Usage: "print it once on a terminal too"},
		}, watchFlags()...),
		Action: runTop,
	}
}

// topJSON is the result of top. What was not measured is null.
type topJSON struct {
	Cluster topTotalJSON    `json:"cluster"`
	Workers []topWorkerJSON `json:"workers"` // that are not DEAD
	Apps    []topUserJSON   `json:"apps"`
	Drivers []topUserJSON   `json:"drivers"` // on workers

	rows int    // of a terminal; 0: no limit
	keys string // what can be pressed
}

type topTotalJSON struct {
	Cores             int32    `json:"cores"`
	CoresAllocated    int32    `json:"coresAllocated"`
	CoresBusy         *float64 `json:"coresBusy"`
	MemoryMB          int64    `json:"memoryMb"`
	MemoryAllocatedMB int64    `json:"memoryAllocatedMb"`
	MemoryUsedMB      *int64   `json:"memoryUsedMb"`
}

type topWorkerJSON struct {
	ID    string `json:"id"`
	State string `json:"state"`
	topTotalJSON
	DiskFreeMB  *int64   `json:"diskFreeMb"`
	DiskTotalMB *int64   `json:"diskTotalMb"`
	GPULoad     *float64 `json:"gpuLoad"` // of all GPUs together; 1 is one that is always busy
	GPUs        int      `json:"gpus"`    // that are measured
	Executors   int32    `json:"executors"`
	Drivers     int32    `json:"drivers"`

	condition string
}

// topUserJSON is an application, as the sum of its executors, or a driver.
type topUserJSON struct {
	ID             string   `json:"id"`
	Name           string   `json:"name"`
	User           string   `json:"user"`
	State          string   `json:"state"`
	Executors      int32    `json:"executors"`
	CoresAllocated int32    `json:"coresAllocated"`
	CoresBusy      *float64 `json:"coresBusy"`
	MemoryUsedMB   *int64   `json:"memoryUsedMb"`
	Submitted      moment   `json:"submitted"`
}

// measured is a sum of what processes use.
type measured struct {
	cores float64
	bytes int64
	known bool
}

func (m *measured) add(u *clusterpb.ProcessUsage) {
	m.cores, m.bytes, m.known = m.cores+u.GetCores(), m.bytes+u.GetMemoryBytes(), true
}

func (m *measured) json() (cores *float64, memoryMB *int64) {
	if !m.known {
		return nil, nil
	}
	mb := m.bytes >> 20
	return &m.cores, &mb
}

// top asks for all that is shown. The answers may differ in age by a moment.
func (c *client) top(ctx context.Context) (*topJSON, error) {
	reply, err := ask(ctx, c, func(ctx context.Context, m master) (*clusterpb.GetUsageReply, error) {
		return clusterpb.NewUsageClient(m.conn).GetUsage(ctx, &clusterpb.GetUsageRequest{})
	})
	if err != nil {
		return nil, err
	}
	workers, err := c.listWorkers(ctx, false)
	if err != nil {
		return nil, err
	}
	apps, err := c.listApps(ctx, false, false)
	if err != nil {
		return nil, err
	}
	drivers, err := c.listDrivers(ctx, false, false)
	if err != nil {
		return nil, err
	}
	return newTop(reply.GetWorkers(), workers.Workers, apps.Apps, drivers.Drivers), nil
}

func newTop(used []*clusterpb.WorkerUsage, workers []workerJSON, apps []appJSON, drivers []driverJSON) *topJSON {
	out := &topJSON{Workers: []topWorkerJSON{}, Apps: []topUserJSON{}, Drivers: []topUserJSON{}}
	byWorker := map[string]*clusterpb.WorkerUsage{}
	byApp, byRun := map[string]*measured{}, map[string]*measured{}
	for _, w := range used {
		byWorker[w.GetWorkerId()] = w
		for _, e := range w.GetExecutors() {
			if byApp[e.GetAppId()] == nil {
				byApp[e.GetAppId()] = &measured{}
			}
			byApp[e.GetAppId()].add(e.GetUsage())
		}
		for _, d := range w.GetDrivers() {
			byRun[d.GetRunId()] = &measured{}
			byRun[d.GetRunId()].add(d.GetUsage())
		}
	}
	var all measured
	for _, v := range workers {
		if v.State == "DEAD" {
			continue
		}
		w, sum := topWorkerOf(&v, byWorker[v.ID])
		out.Workers = append(out.Workers, w)
		all.cores, all.bytes, all.known = all.cores+sum.cores, all.bytes+sum.bytes, all.known || sum.known
		out.Cluster.Cores += w.Cores
		out.Cluster.CoresAllocated += w.CoresAllocated
		out.Cluster.MemoryMB += w.MemoryMB
		out.Cluster.MemoryAllocatedMB += w.MemoryAllocatedMB
	}
	out.Cluster.CoresBusy, out.Cluster.MemoryUsedMB = all.json()
	for _, a := range apps {
		u := topUserJSON{ID: a.ID, Name: a.Name, User: a.User, State: a.State, Executors: a.Executors,
			CoresAllocated: a.Cores, Submitted: a.Submitted}
		if m := byApp[a.ID]; m != nil {
			u.CoresBusy, u.MemoryUsedMB = m.json()
		}
		out.Apps = append(out.Apps, u)
	}
	for _, d := range drivers {
		if d.Worker == "" {
			continue
		}
		u := topUserJSON{ID: d.ID, Name: cmp.Or(d.AppName, d.Program), User: d.User, State: d.State,
			CoresAllocated: d.Cores, Submitted: d.Submitted}
		if m := byRun[d.Run]; m != nil {
			u.CoresBusy, u.MemoryUsedMB = m.json()
		}
		out.Drivers = append(out.Drivers, u)
	}
	return out
}

func topWorkerOf(v *workerJSON, used *clusterpb.WorkerUsage) (w topWorkerJSON, sum measured) {
	w = topWorkerJSON{ID: v.ID, State: v.State, condition: v.condition(), Executors: v.Executors, Drivers: v.Drivers,
		topTotalJSON: topTotalJSON{Cores: v.Cores, CoresAllocated: v.CoresUsed, MemoryMB: int64(v.MemoryMB),
			MemoryAllocatedMB: int64(v.MemoryUsedMB)}}
	if used == nil {
		return w, sum
	}
	sum.known = true
	for _, e := range used.GetExecutors() {
		sum.add(e.GetUsage())
	}
	for _, d := range used.GetDrivers() {
		sum.add(d.GetUsage())
	}
	w.CoresBusy, w.MemoryUsedMB = sum.json()
	if d := used.GetDisk(); d != nil {
		free, total := d.GetFreeBytes()>>20, d.GetTotalBytes()>>20
		w.DiskFreeMB, w.DiskTotalMB = &free, &total
	}
	for _, g := range used.GetGpus() {
		load := g.GetLoad()
		if w.GPULoad != nil {
			load += *w.GPULoad
		}
		w.GPULoad, w.GPUs = &load, w.GPUs+1
	}
	return w, sum
}

// order sorts workers, applications and drivers.
func (t *topJSON) order(by string) {
	users := func(a, b topUserJSON) int {
		return compareTop(by, a.CoresBusy, b.CoresBusy, a.MemoryUsedMB, b.MemoryUsedMB, a.ID, b.ID)
	}
	slices.SortFunc(t.Apps, users)
	slices.SortFunc(t.Drivers, users)
	slices.SortFunc(t.Workers, func(a, b topWorkerJSON) int {
		return compareTop(by, a.CoresBusy, b.CoresBusy, a.MemoryUsedMB, b.MemoryUsedMB, a.ID, b.ID)
	})
}

// compareTop puts what uses most first, and what is not measured last.
func compareTop(by string, aCores, bCores *float64, aMemory, bMemory *int64, aID, bID string) int {
	switch by {
	case "cores":
		return cmp.Or(descending(aCores, bCores), descending(aMemory, bMemory), cmp.Compare(aID, bID))
	case "memory":
		return cmp.Or(descending(aMemory, bMemory), descending(aCores, bCores), cmp.Compare(aID, bID))
	}
	return cmp.Compare(aID, bID)
}

func descending[N cmp.Ordered](a, b *N) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	}
	return cmp.Compare(*b, *a)
}

// topFrame is how many lines of top are neither workers nor applications: the sums, the keys, for
// each of three lists its heading, what separates it and how many are left out, and the cursor's.
const topFrame = 13

func (t *topJSON) table(out *table) {
	c := t.Cluster
	out.line("Cores    %s %s busy, %d allocated, %d in all", bar(deref(c.CoresBusy), float64(c.CoresAllocated),
		float64(c.Cores)), coresUsed(c.CoresBusy), c.CoresAllocated, c.Cores)
	out.line("Memory   %s %s used, %s allocated, %s in all", bar(float64(deref(c.MemoryUsedMB)),
		float64(c.MemoryAllocatedMB), float64(c.MemoryMB)), memoryUsed(c.MemoryUsedMB), mebibytes(c.MemoryAllocatedMB),
		mebibytes(c.MemoryMB))
	if t.keys != "" {
		out.line("%s", t.keys)
	}
	out.line("")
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
				memoryUsed(w.MemoryUsedMB), mebibytes(w.MemoryAllocatedMB) + "/" + mebibytes(w.MemoryMB),
				memoryUsed(w.DiskFreeMB), gpu, itoa(w.Executors), itoa(w.Drivers)},
		)
	}
	out.rows(
		[]string{"WORKER", "STATE", "BUSY", "CORES", "USED", "MEMORY", "DISK FREE", "GPUS", "EXECUTORS", "DRIVERS"},
		rows,
	)
	out.more(len(t.Workers) - workers)
	out.users("APPLICATION", t.Apps, apps)
	if len(t.Drivers) > 0 {
		out.users("DRIVER", t.Drivers, drivers)
	}
}

func (t *table) more(n int) {
	if n > 0 {
		t.line("... %d more", n)
	}
}

// users writes the first of a list of applications or drivers.
func (t *table) users(heading string, all []topUserJSON, most int) {
	t.line("")
	var rows [][]string
	for _, u := range all[:most] {
		rows = append(rows, []string{u.ID, u.State, coresUsed(u.CoresBusy), itoa(u.CoresAllocated),
			memoryUsed(u.MemoryUsedMB), itoa(u.Executors), t.age(u.Submitted), u.User, u.Name})
	}
	t.rows([]string{heading, "STATE", "BUSY", "CORES", "USED", "EXECUTORS", "AGE", "USER", "NAME"}, rows)
	t.more(len(all) - most)
}

// fit returns how many workers, applications and drivers are shown: as many as the terminal has
// lines for, shared evenly where one list is longer than its part.
func (t *topJSON) fit() (workers, apps, drivers int) {
	lengths := []int{len(t.Workers), len(t.Apps), len(t.Drivers)}
	if t.rows > 0 {
		lengths = share(max(3, t.rows-topFrame), lengths)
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
	return mebibytes(*mb)
}

func runTop(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client) error {
		by := c.String("sort")
		if by != "cores" && by != "memory" && by != "name" {
			return usage.Errorf(c, "--sort %q: use cores, memory or name", by)
		}
		out, format := c.App.Writer, usage.GivenIn(c, "output").String("output")
		live := isTerminal(out) && !c.Bool("once") && (format == "table" || format == "wide")
		look := func(c *cli.Context) error {
			t, err := cl.top(ctx)
			if err != nil {
				return err
			}
			t.order(by)
			if live {
				t.rows, t.keys = int(terminalSize(out).Row), "By "+by+"; sort by c: cores, m: memory, n: name; q: end"
			}
			return show(c, t)
		}
		if !live && !c.Bool("watch") {
			return look(c)
		}
		if !live {
			return repeat(c, look, awaitRefresh)
		}
		pressed, restore := keysOf(os.Stdin)
		defer restore()
		return repeat(c, look, func(ctx context.Context, every time.Duration) error {
			return awaitKey(ctx, every, pressed, &by)
		})
	})
}

// awaitKey waits for the next look of top. A key ends the wait: it changes the order, or ends the
// command.
func awaitKey(ctx context.Context, every time.Duration, pressed <-chan byte, by *string) error {
	next := time.NewTimer(every)
	defer next.Stop()
	for {
		select {
		case key := <-pressed:
			order, known := map[byte]string{'c': "cores", 'm': "memory", 'n': "name"}[key]
			switch {
			case key == 'q':
				return io.EOF
			case known:
				*by = order
				return nil
			}
		case <-next.C:
			return nil
		case <-ctx.Done():
			return exit(exitInterrupted, "")
		}
	}
}
