package diskguard

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
	"golang.org/x/sys/unix"
)

const mib = 1 << 20

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, path string, size int) {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(strings.Repeat("x", size)), 0o644))
}

func exists(path string) bool { _, err := os.Lstat(path); return err == nil }

func mount(t *testing.T, dir string) string {
	t.Helper()
	must(t, os.MkdirAll(dir, 0o755))
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=100m,nr_inodes=4000"); err != nil {
		t.Skip("no small disk can be mounted:", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	return dir
}

// host is a guard with a work disk and a scratch disk of 100 MiB and 4,000 inodes each.
type host struct {
	*Guard
	t             *testing.T
	work, scratch string
	cleanup       func()

	mu       sync.Mutex
	listed   []Consumer
	stopped  map[string]string // reasons by consumer
	pressure []string
}

func newHost(t *testing.T, settings config.Disk) *host {
	t.Parallel()
	h := &host{t: t, work: mount(t, t.TempDir()), scratch: mount(t, t.TempDir()), stopped: map[string]string{},
		cleanup: func() {}}
	h.Guard = New(Config{Log: workertest.Silent(), Worker: "w1", Settings: settings,
		Dirs:       []Dir{{"work directory", h.work}, {"local directory", h.scratch}},
		Consumers:  func() []Consumer { return slices.Clone(h.listed) },
		Cleanup:    func(context.Context, int64, func() bool) { h.cleanup() },
		OnPressure: func(reason string) { h.pressure = append(h.pressure, reason) },
		Stop: func(_ context.Context, c Consumer, reason string) {
			for _, pid := range c.PIDs {
				_ = syscall.Kill(pid, syscall.SIGKILL)
				_, _ = syscall.Wait4(pid, nil, 0, nil)
			}
			h.mu.Lock()
			defer h.mu.Unlock()
			h.stopped[c.id()] = reason
		},
	})
	return h
}

// add lists a running driver.
func (h *host) add(id string) *Consumer {
	c := Consumer{Run: id, Running: true, WorkDirs: []string{filepath.Join(h.work, id)},
		ScratchDirs: []string{filepath.Join(h.scratch, id)}}
	write(h.t, filepath.Join(c.WorkDirs[0], "stderr"), 10)
	write(h.t, filepath.Join(c.ScratchDirs[0], "shuffle"), 10)
	h.listed = append(h.listed, c)
	return &h.listed[len(h.listed)-1]
}

// settle steps the guard until it has nothing left to do.
func (h *host) settle() {
	h.ConsumersChanged()
	for again := true; again; {
		h.step(h.t.Context())
		h.tasks.Wait()
		select {
		case <-h.wake:
		default:
			again = false
		}
	}
}

// measureAll makes the routine scans due.
func (h *host) measureAll() {
	h.settle()
	for _, c := range h.consumers {
		c.next = time.Time{}
	}
	h.settle()
}

func (h *host) wantStopped(id, reason string) {
	h.t.Helper()
	if len(h.stopped) != min(len(id), 1) || !strings.Contains(h.stopped[id], reason) {
		h.t.Fatalf("stopped %q, want %q with %q", h.stopped, id, reason)
	}
}

func TestMeasuresAllocatedBlocksOnce(t *testing.T) {
	h := newHost(t, config.Disk{})
	c := h.add("d")
	work, scratch := c.WorkDirs[0], c.ScratchDirs[0]
	write(t, h.work+"/outside/big", 16*mib)
	write(t, h.work+"/outside/cached", 4*mib)
	write(t, work+"/a/b/data", 2*mib)
	write(t, work+"/spark-warehouse/t/part", 8*mib)
	write(t, scratch+"/spill", mib)
	write(t, mount(t, work+"/mounted")+"/other", 32*mib)
	must(t, errors.Join(os.Link(work+"/a/b/data", work+"/again"), os.Link(h.work+"/outside/cached", work+"/cached"),
		os.Symlink(h.work+"/outside", work+"/link"), os.Symlink(".", work+"/loop"),
		os.Truncate(scratch+"/shuffle", 1<<40), syscall.Mkfifo(work+"/fifo", 0o600)))
	h.measureAll()
	var freeable int64
	for _, s := range h.consumers["d"].last {
		freeable += s.freeable[space]
	}
	if u := h.Usage(); len(u) != 1 || u[0].Bytes/mib != 2+4+8+1 || freeable/mib != 2+1 {
		t.Errorf("usage %+v with %d MiB freeable, want 15 MiB and 3 MiB", u, freeable/mib)
	}
	if got := h.Largest(h.work); !strings.HasPrefix(got, "d with 14") || h.LargestActive(h.scratch)/mib != 1 {
		t.Errorf("the largest consumer is %q, and has %d bytes of scratch space", got, h.LargestActive(h.scratch))
	}
}

func TestStopsTheLargestConsumerAndFreesItsFiles(t *testing.T) {
	h := newHost(t, config.Disk{})
	other := h.add("other").WorkDirs[0]
	hog := *h.add("hog")
	work := hog.WorkDirs[0]
	write(t, other+"/data", 20*mib)
	write(t, work+"/spark-warehouse/t/part", 10*mib)
	write(t, work+"/big/data", 66*mib)
	write(t, work+"/stdout", mib+mib/4)
	write(t, work+"/hs_err_pid1.log", 100)
	must(t, os.Symlink(other, hog.ScratchDirs[0]+"/link"))
	h.settle()
	h.wantStopped("hog", "disk almost full: stopped as the largest consumer on worker w1, with 66")
	for path, want := range map[string]bool{other + "/data": true, h.scratch + "/other/shuffle": true,
		work + "/spark-warehouse/t/part": true, work + "/stderr": true, work + "/hs_err_pid1.log": true,
		work + "/big": false, hog.ScratchDirs[0] + "/shuffle": false} {
		if exists(path) != want {
			t.Errorf("%s exists: %t", path, !want)
		}
	}
	log, err := os.ReadFile(work + "/stdout")
	must(t, err)
	r, err := read(h.work)
	must(t, err)
	if text := string(log); !strings.Contains(text, trimNotice) || !strings.HasSuffix(text, "xxx") ||
		r.free[space] < 68*mib || len(h.pressure) != 1 {
		t.Errorf("%d MiB are free, reports %q, the log has %d bytes", r.free[space]/mib, h.pressure, len(log))
	}
}

func TestStopsNothingIfThatWouldNotHelp(t *testing.T) {
	for name, filler := range map[string]string{"other files": "outside", "tables": "d/spark-warehouse/t/part"} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t, config.Disk{})
			write(t, h.add("d").WorkDirs[0]+"/data", 2*mib)
			write(t, h.scratch+"/d/spill", 50*mib) // on the other disk
			write(t, filepath.Join(h.work, filler), 97*mib)
			h.settle()
			h.wantStopped("", "")
			if !strings.Contains(h.Pressure(), "work directory "+h.work+" is nearly full") {
				t.Errorf("pressure %q", h.Pressure())
			}
		})
	}
}

func TestStopsWhatTakesTheRestOfAFullDisk(t *testing.T) {
	h := newHost(t, config.Disk{})
	work := h.add("d").WorkDirs[0]
	write(t, h.work+"/outside", 97*mib)
	h.settle()
	h.wantStopped("", "")
	write(t, work+"/data", 2*mib)
	h.settle()
	h.wantStopped("d", "disk almost full")
}

// Stopping it frees nothing, and a neighbor is larger.
func TestStopsADriverWhoseTablesTakeTheRest(t *testing.T) {
	h := newHost(t, config.Disk{})
	write(t, h.add("other").WorkDirs[0]+"/data", 2*mib)
	table := h.add("d").WorkDirs[0] + "/spark-warehouse/t/"
	write(t, h.work+"/outside", 95*mib)
	h.settle()
	h.wantStopped("", "")
	write(t, table+"part", 2*mib)
	h.settle()
	h.wantStopped("d", "disk almost full")
	if !exists(table + "part") {
		t.Error("the table was deleted")
	}
}

// The driver would also take the space of every neighbor that is stopped in its place.
func TestStopsALargerDriverThatKeepsSavingTables(t *testing.T) {
	for want, growing := range map[string]string{"d": "d/spark-warehouse/t/more", "other": "other/more"} {
		t.Run(want, func(t *testing.T) {
			h := newHost(t, config.Disk{})
			write(t, h.add("other").WorkDirs[0]+"/data", 25*mib)
			write(t, h.add("d").WorkDirs[0]+"/spark-warehouse/t/part", 60*mib)
			h.measureAll()
			write(t, filepath.Join(h.work, growing), 11*mib)
			h.settle()
			h.wantStopped(want, "disk almost full")
		})
	}
}

// The open file stands for a file system that frees blocks some time after a deletion.
func TestWaitsForTheSpaceOfAStoppedConsumer(t *testing.T) {
	h := newHost(t, config.Disk{})
	write(t, h.add("other").WorkDirs[0]+"/data", 20*mib)
	data := h.add("hog").WorkDirs[0] + "/data"
	write(t, data, 76*mib)
	f, err := os.Open(data)
	must(t, err)
	defer f.Close()
	h.settle()
	h.wantStopped("hog", "disk almost full")
	must(t, f.Close())
	h.settle()
	clear(h.stopped)
	write(t, h.work+"/other/more", 76*mib)
	h.settle()
	h.wantStopped("other", "disk almost full")
}

// The scan of the largest consumer is delayed, as on a busy host, while a neighbor is known to be growing.
func TestWaitsForAnEstimateOfEachConsumer(t *testing.T) {
	h := newHost(t, config.Disk{})
	h.add("other")
	hog := *h.add("hog")
	for i := range batchSize {
		write(t, fmt.Sprint(h.work, "/hog/", i), 0)
	}
	h.measureAll()
	write(t, h.work+"/other/data", 20*mib)
	write(t, h.work+"/hog/data", 79*mib)
	delayed := &scan{task: &task{began: time.Now()}, found: measurement{}}
	h.consumers["hog"].scan = delayed
	h.settle()
	h.wantStopped("", "")

	// The scan has not ended, but the disk is too full to wait for that.
	delayed.publish(newWalk(t.Context(), delayed.publish).directories(hog))
	h.settle()
	h.wantStopped("hog", "disk almost full")
}

func TestHungScanDelaysAStopOnlyBriefly(t *testing.T) {
	h := newHost(t, config.Disk{})
	h.add("other")
	h.add("hog")
	h.measureAll()
	write(t, h.work+"/hog/data", 99*mib)
	h.consumers["other"].scan = &scan{task: &task{began: time.Now()}}
	h.settle()
	h.wantStopped("", "")
	for _, d := range h.disks {
		d.relief.began = d.relief.began.Add(-estimateTimeout)
	}
	h.consumers["other"].measured = time.Time{}
	h.settle()
	h.wantStopped("hog", "disk almost full")
}

// Spark spreads its files over all local directories, so they fill at the same time.
func TestOneStopRelievesAllDisks(t *testing.T) {
	h := newHost(t, config.Disk{})
	h.add("other")
	h.add("hog")
	for _, disk := range []string{h.work, h.scratch} {
		write(t, disk+"/other/data", 20*mib)
		write(t, disk+"/hog/data", 79*mib)
	}
	h.settle()
	h.wantStopped("hog", "disk almost full")
}

// The owner of a driver's scratch directory can rename it in a directory such as /tmp.
func TestDeletesOnlyInTheDirectoryThatWasListed(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	dir, moved, other := parent+"/scratch", parent+"/moved", parent+"/other"
	write(t, dir+"/data", 1)
	write(t, other+"/data", 1)
	must(t, eachEntry(dir, func(path string) error {
		return errors.Join(os.Rename(dir, moved), os.Symlink(other, dir), os.RemoveAll(path))
	}))
	if !exists(other+"/data") || exists(moved+"/data") {
		t.Error("the deletion has followed the link")
	}
}

func TestFreesReadOnlyDirectoriesWithoutPrivileges(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	worker, dir := &account.Account{UID: 70001, GID: 70001}, t.TempDir()
	must(t, worker.Give(dir))
	must(t, worker.Do(func() error {
		return errors.Join(os.MkdirAll(dir+"/cache/module/files", 0o700), os.Chmod(dir+"/cache/module", 0o500),
			reclaim(t.Context(), Consumer{ScratchDirs: []string{dir}}))
	}))
	if exists(dir + "/cache") {
		t.Error("the files are left")
	}
}

func TestUnlimitedResourcesAreNeverShort(t *testing.T) {
	t.Parallel()
	const unlimited = math.MaxUint64
	for name, fs := range map[string]unix.Statfs_t{
		"inodes of CephFS": {Frsize: 4 * mib, Blocks: 9000, Bfree: 8000, Bavail: 8000, Files: 500, Ffree: unlimited},
		"everything": {Frsize: 4096, Blocks: unlimited, Bfree: unlimited, Bavail: unlimited, Files: unlimited,
			Ffree: unlimited},
		"nothing is reported": {},
	} {
		for _, settings := range []config.Disk{{}, {Unguarded: true}, {MinFree: config.MemorySize{Share: 0.5}}} {
			d := &disk{}
			if d.update(readingOf(1, &fs), settings, time.Now()); d.reason != "" || !d.hasAmple(d.free) {
				t.Errorf("%s, %+v: %q with %d free", name, settings, d.reason, d.free)
			}
		}
	}
}

func TestCleanupComesFirst(t *testing.T) {
	h := newHost(t, config.Disk{})
	write(t, h.add("d").WorkDirs[0]+"/data", 76*mib)
	write(t, h.work+"/old", 20*mib)
	h.cleanup = func() { _ = os.Remove(h.work + "/old") }
	h.settle()
	h.wantStopped("", "")
	if exists(h.work + "/old") {
		t.Error("the cleanup has not run")
	}
}

func TestInodesOfAScratchDisk(t *testing.T) {
	h := newHost(t, config.Disk{})
	write(t, h.add("large").ScratchDirs[0]+"/data", 50*mib)
	dir := h.add("many").ScratchDirs[0]
	for i := range 3850 {
		write(t, fmt.Sprint(dir, "/", i%2, "/", i), 0)
	}
	h.settle()
	h.wantStopped("many", "inodes: local directory "+h.scratch)
}

func TestOpenDeletedFiles(t *testing.T) {
	h := newHost(t, config.Disk{})
	write(t, h.add("other").ScratchDirs[0]+"/data", 30*mib)
	write(t, h.scratch+"/deleted", 67*mib)
	f, err := os.Open(h.scratch + "/deleted")
	must(t, err)
	holder := exec.CommandContext(t.Context(), "sleep", "600")
	holder.ExtraFiles, holder.SysProcAttr = []*os.File{f, f}, &syscall.SysProcAttr{Setsid: true}
	must(t, errors.Join(holder.Start(), f.Close(), os.Remove(f.Name())))
	h.add("hog").PIDs = []int{holder.Process.Pid}
	h.settle()
	h.wantStopped("hog", "with 67")
}

func TestLimits(t *testing.T) {
	for name, c := range map[string]struct {
		site, own int64
		want      string
	}{
		"none": {}, "within": {site: 7 * mib, own: 8 * mib},
		"of the worker":    {site: 5 * mib, want: "the limit is 5 MiB (spark.firesteel.worker.disk.appLimit)"},
		"cannot be raised": {site: 5 * mib, own: 50 * mib, want: "disk.appLimit"},
		"lowered":          {site: 50 * mib, own: 5 * mib, want: LimitVariable},
		"only its own":     {own: 5 * mib, want: "disk limit exceeded: stopped with 6"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHost(t, config.Disk{AppLimit: c.site})
			h.add("d").Limit = c.own
			write(t, h.work+"/d/data", 3*mib)
			write(t, h.scratch+"/d/data", 3*mib)
			h.measureAll()
			if c.want == "" {
				h.wantStopped("", "")
			} else {
				h.wantStopped("d", c.want)
			}
		})
	}
}

func TestRunStopsAWriterAndRecovers(t *testing.T) {
	h := newHost(t, config.Disk{})
	dir := h.add("d").WorkDirs[0]
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var running sync.WaitGroup
	running.Go(func() { h.Run(ctx) })
	write(t, dir+"/data", 96*mib)
	for exists(dir+"/data") || h.Pressure() != "" {
		if !delay.For(ctx, minPoll) {
			break
		}
	}
	cancel()
	running.Wait()
	h.wantStopped("d", "disk almost full")
	if len(h.pressure) != 2 || h.pressure[1] != "" {
		t.Errorf("reports %q, want a full disk and its end", h.pressure)
	}
}

func TestThresholdAndHysteresis(t *testing.T) {
	t.Parallel()
	const gib, second = 1 << 30, time.Second
	type step struct {
		after time.Duration
		free  int64
		full  bool
	}
	for name, c := range map[string]struct {
		size     int64
		settings config.Disk
		steps    []step
	}{
		"a large disk is usable at 1%": {size: 1000 * gib, steps: []step{{0, 10 * gib, false}, {time.Hour, gib, true}}},
		"ample space": {size: 100 * gib, steps: []step{{0, gib, true}, {second, 4 * gib, true},
			{second, 4 * gib, false}}},
		"just enough space": {size: 100 * gib, steps: []step{{0, gib, true}, {10 * second, 2 * gib, true},
			{second, 2*gib - 1, true}, {19 * second, 2 * gib, true}, {second, 2 * gib, false}}},
		"a fast writer": {size: gib, steps: []step{{0, 300 * mib, false}, {second / 10, 150 * mib, true}}},
		"a slow writer": {size: gib, steps: []step{{0, 300 * mib, false}, {10 * second, 60 * mib, false}}},
		"one large allocation": {size: 250 * gib,
			steps: []step{{0, 100 * gib, false}, {second / 10, 3 * gib, false}}},
		"a setting": {size: 100 * gib, settings: config.Disk{MinFree: config.MemorySize{Share: 0.1}},
			steps: []step{{0, 9 * gib, true}}},
		"turned off": {size: gib, settings: config.Disk{Unguarded: true},
			steps: []step{{0, gib, false}, {second / 10, 0, false}}},
	} {
		d, now := &disk{}, time.Now()
		for i, s := range c.steps {
			now = now.Add(s.after)
			d.update(reading{free: amount{s.free}, size: amount{c.size}}, c.settings, now)
			if (d.reason != "") != s.full {
				t.Errorf("%s, step %d: %q", name, i, d.reason)
			}
		}
	}
}

func TestFillingDiskEndsThePauseBetweenScans(t *testing.T) {
	h := newHost(t, config.Disk{AppLimit: 10 * mib})
	h.add("d")
	h.measureAll()
	c, now := h.consumers["d"], time.Now()
	if c.pause(now, 5*time.Second, true); c.next.Sub(now) != maxScanPause {
		t.Errorf("a slow scan is followed by a pause of %v", c.next.Sub(now))
	}
	c.earliest, c.next = now, now.Add(time.Hour)
	write(t, h.work+"/d/data", 6*mib)
	if h.settle(); c.measured.After(now) {
		t.Error("it was measured although it cannot have exceeded its limit")
	}
	write(t, h.scratch+"/d/data", 6*mib)
	h.settle()
	h.wantStopped("d", "disk limit exceeded")
}

func TestOneScratchDiskWithSpaceSuffices(t *testing.T) {
	h := newHost(t, config.Disk{})
	second := mount(t, t.TempDir())
	h.cfg.Dirs = append(h.cfg.Dirs, Dir{"local directory", second})
	write(t, h.scratch+"/outside", 96*mib)
	if h.settle(); h.Pressure() != "" || !h.Full(h.scratch) || h.Full(second) {
		t.Errorf("pressure %q, full directories %q", h.Pressure(), *h.full.Load())
	}
	write(t, second+"/outside", 96*mib)
	if h.settle(); h.Pressure() == "" {
		t.Error("the worker accepts work without scratch space")
	}
}
