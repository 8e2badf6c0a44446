package diskguard

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/lib/procstat"
)

// Dir is a directory whose file system is guarded.
type Dir struct{ Purpose, Path string }

// Config is what a Guard needs of its worker.
type Config struct {
	Log      *slog.Logger
	Worker   string // its ID
	Settings config.Disk
	Dirs     []Dir // the work directory first

	Consumers func() []Consumer
	// Stop kills the processes of a consumer at once, and returns when they have exited or ctx has ended.
	Stop func(ctx context.Context, c Consumer, reason string)
	// Cleanup deletes old files in the work directory until enough returns true, if it can free these bytes.
	Cleanup func(ctx context.Context, bytes int64, enough func() bool)
	// OnPressure receives each new result of Guard.Pressure.
	OnPressure func(reason string)
}

const (
	// While anything is running, free space is read in the time in which pollRate would use it up.
	pollRate = 16 << 30 // bytes per second
	minPoll  = 10 * time.Millisecond
	maxPoll  = time.Second
)

// Guard watches the disks of a worker. Its methods may be called from any goroutine, and only Largest and
// LargestActive wait for a hung disk.
type Guard struct {
	cfg      Config
	wake     chan struct{}
	checks   chan chan struct{}
	pressure atomic.Pointer[string]
	usage    atomic.Pointer[[]Usage]
	full     atomic.Pointer[[]string] // the paths of Dirs on nearly full disks
	relist   atomic.Bool
	tasks    sync.WaitGroup

	// The rest belongs to Run.
	disks     map[uint64]*disk // by device
	consumers map[string]*consumer
	refreshed time.Time
	written   int64                // the sum of all decreases of free space, in bytes
	changed   bool                 // since the last publish
	processes func() map[int][]int // the descendants of each consumer's PIDs, read once for all scans of a step
}

// New returns a Guard that has read nothing yet.
func New(cfg Config) *Guard {
	g := &Guard{cfg: cfg, wake: make(chan struct{}, 1), checks: make(chan chan struct{}), disks: map[uint64]*disk{}}
	g.pressure.Store(new(string))
	g.usage.Store(new([]Usage))
	g.full.Store(new([]string))
	return g
}

// Full reports whether a directory of Config.Dirs is on a nearly full disk.
func (g *Guard) Full(dir string) bool { return slices.Contains(*g.full.Load(), dir) }

// Pressure returns why the worker can accept no work, or "": the work directory is nearly full, or
// all local directories are.
func (g *Guard) Pressure() string { return *g.pressure.Load() }

// ConsumersChanged tells the guard that a process has started or exited.
func (g *Guard) ConsumersChanged() {
	g.relist.Store(true)
	g.trigger()
}

func (g *Guard) trigger() { mailbox.Signal(g.wake) }

// Check returns when the disks have been read again and OnPressure has any change, or after a second.
func (g *Guard) Check() {
	done, timeout := make(chan struct{}), time.After(maxPoll)
	select {
	case g.checks <- done:
	case <-timeout:
		return
	}
	select {
	case <-done:
	case <-timeout:
	}
}

// Run guards the disks until ctx ends.
func (g *Guard) Run(ctx context.Context) {
	defer g.tasks.Wait()
	for timer := time.NewTimer(0); ; timer.Reset(g.pollInterval()) {
		select {
		case <-ctx.Done():
			return
		case done := <-g.checks:
			g.step(ctx)
			close(done)
			continue
		case <-g.wake:
		case <-timer.C:
		}
		g.step(ctx)
	}
}

func (g *Guard) step(ctx context.Context) {
	now := time.Now()
	g.readDisks(now)
	if g.relist.Swap(false) || now.Sub(g.refreshed) >= maxPoll {
		g.refresh(now)
		g.changed = true
	}
	var roots []int
	for _, c := range g.consumers {
		roots = append(roots, c.PIDs...)
	}
	g.processes = sync.OnceValue(func() map[int][]int { return descendants(roots) })
	for _, c := range g.consumers {
		g.measure(ctx, c, now)
	}
	for _, d := range g.disks {
		g.relieve(ctx, d, now)
	}
	if g.changed {
		g.changed = false
		g.publish()
	}
}

func descendants(roots []int) map[int][]int {
	pids := map[int][]int{}
	for root, s := range procstat.Trees(procstat.All(), roots) {
		pids[roots[root]] = append(pids[roots[root]], s.PID)
	}
	return pids
}

// readDisks reads each file system once, and reports a change of Pressure.
func (g *Guard) readDisks(now time.Time) {
	var reason, scratchReason string
	var full []string
	hasScratch := false
	for i, dir := range g.cfg.Dirs {
		r, err := read(dir.Path)
		if err != nil {
			continue // launches and doctor report it
		}
		d := g.disks[r.dev]
		if d == nil {
			d = &disk{dir: dir}
			g.disks[r.dev] = d
		}
		if !d.at.Equal(now) {
			g.written += max(d.free[space]-r.free[space], 0)
			d.update(r, g.cfg.Settings, now)
		}
		if d.reason != "" {
			full = append(full, dir.Path)
		}
		if i == 0 {
			reason = d.reason
		} else {
			scratchReason, hasScratch = cmp.Or(scratchReason, d.reason), hasScratch || d.reason == ""
		}
	}
	if !hasScratch {
		reason = cmp.Or(reason, scratchReason)
	}
	if before := g.full.Swap(&full); reason == "" && len(full) > 0 && !slices.Equal(*before, full) {
		g.cfg.Log.Warn("disk nearly full, new work uses the other local directories", "dirs", full)
	}
	maps.DeleteFunc(g.disks, func(_ uint64, d *disk) bool { return !d.at.Equal(now) })
	if reason == g.Pressure() {
		return
	}
	if reason != "" {
		g.cfg.Log.Warn("disk nearly full, accepting no new work", "reason", reason)
	} else {
		g.cfg.Log.Info("disk has enough space again")
	}
	g.pressure.Store(&reason)
	g.cfg.OnPressure(reason)
}

func (g *Guard) pollInterval() time.Duration {
	interval, running := maxPoll, false
	for _, c := range g.consumers {
		running = running || c.Running
	}
	for _, d := range g.disks {
		if running && d.minFree[space] > 0 {
			interval = min(interval, time.Duration(min(float64(d.free[space])/pollRate, 1)*float64(time.Second)))
		}
	}
	return max(interval, minPoll)
}

// task is work in the background. A nil task has ended.
type task struct {
	began time.Time
	ended atomic.Pointer[time.Time]
}

// runningAt reports whether the task had not ended at a time, so that a reading from then lacks its effect.
func (t *task) runningAt(at time.Time) bool {
	if t == nil {
		return false
	}
	ended := t.ended.Load()
	return ended == nil || ended.After(at)
}

func (g *Guard) start(work func()) *task {
	t := &task{began: time.Now()}
	g.tasks.Go(func() {
		work()
		t.ended.Store(new(time.Now()))
		g.trigger()
	})
	return t
}
