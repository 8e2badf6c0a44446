package cleanup

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/workertest"
)

// cleaning is a cleaner in virtual time on real files.
type cleaning struct {
	*Cleaner
	t *testing.T

	mu      sync.Mutex
	running map[string]bool
	others  int64 // bytes used by other programs
	clears  int
	freed   int64 // bytes that it says it has freed
}

func newCleaning(t *testing.T, change func(*config.Cleanup)) *cleaning {
	t.Helper()
	work := t.TempDir()
	records, err := workdir.Open(work, "worker-1", workertest.Silent())
	if err != nil {
		t.Fatal(err)
	}
	c := &cleaning{t: t, running: map[string]bool{}}
	c.Cleaner = &Cleaner{
		Records: records, Dir: work, Log: workertest.Silent(), InUse: c.isRunning, Space: c.space,
		RemoveLeftovers: func() {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.clears++
		},
		Deleted: func(bytes int64) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.freed += bytes
		},
		Settings: config.Cleanup{
			Enabled: true, Interval: 30 * time.Minute, AppDataTTL: 7 * 24 * time.Hour, Grace: 10 * time.Minute,
			DiskHigh: 0.9, DiskLow: 0.8,
		},
	}
	if change != nil {
		change(&c.Settings)
	}
	return c
}

// start runs the cleaner until the test ends.
func (c *cleaning) start() {
	ctx, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); c.Run(ctx) }()
	c.t.Cleanup(func() {
		stop()
		<-done
		if err := c.Records.Close(); err != nil {
			c.t.Error(err)
		}
	})
}

// diskBytes is the size of the disk, fileBytes that of each file that a test makes on it.
const (
	diskBytes = 100 * fileBytes
	fileBytes = 64 << 10
)

func (c *cleaning) space(string) (diskspace.Space, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.others == 0 {
		return diskspace.Space{Free: diskBytes, Size: diskBytes}, nil // tests that last a week look often
	}
	return diskspace.Space{Free: diskBytes - int64(c.others+c.ours()), Size: diskBytes}, nil
}

// ours returns the size of the files of applications and drivers.
func (c *cleaning) ours() int64 {
	n := int64(0)
	for _, dir := range []string{"app-*", "driver-*"} {
		dirs, _ := filepath.Glob(filepath.Join(c.Dir, dir))
		for _, d := range dirs {
			n += allocated(d)
		}
	}
	return n
}

// fill has other programs use so much of the disk that it is filled to this percentage.
func (c *cleaning) fill(hundredths int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.others = hundredths*fileBytes - c.ours()
}

func (c *cleaning) isRunning(name string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running[name]
}

// make makes the directory of a running application or driver, with files of the current (virtual)
// time.
func (c *cleaning) make(kind workdir.Kind, name string, files ...string) {
	c.t.Helper()
	dir, err := c.Records.Claim(kind, name)
	if err != nil {
		c.t.Fatal(err)
	}
	for _, f := range files {
		path := filepath.Join(dir, f)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			c.t.Fatal(err)
		}
		if err := os.WriteFile(path, bytes.Repeat([]byte("x"), fileBytes), 0o644); err != nil {
			c.t.Fatal(err)
		}
	}
	touchAll(c.t, dir, time.Now())
	c.setRunning(name, true)
}

func touchAll(t *testing.T, dir string, at time.Time) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, _ os.DirEntry, err error) error {
		if err == nil {
			err = os.Chtimes(path, at, at)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func (c *cleaning) setRunning(name string, yes bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running[name] = yes
}

// has checks which files exist.
func (c *cleaning) has(when string, want map[string]bool) {
	c.t.Helper()
	for path, there := range want {
		if _, err := os.Stat(filepath.Join(c.Dir, path)); (err == nil) != there {
			c.t.Errorf("%s: %s: %v, want it there: %v", when, path, err, there)
		}
	}
}

func pass(d time.Duration) {
	time.Sleep(d) // virtual
	synctest.Wait()
}

// Fetched files are deleted soon after their driver's end. Other files stay, whatever their name:
// they may be results.
func TestCleanupGoesByAgeAndKeepsResults(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, nil)
		foreign := filepath.Join(c.Dir, "app-foreign", "0", "a.jar")
		writeFiles(t, foreign)
		touchAll(t, filepath.Join(c.Dir, "app-foreign"), time.Now())
		c.start()
		results := map[string]bool{
			"app-1/0/model.zip": true, "app-1/0/report.tar.gz": true, "app-1/0/generated.py": true,
			"app-1/0/out/part-0.jar": true, "app-1/0/stderr": true,
			"driver-1/results.zip": true, "driver-1/stderr": true, "driver-2/job.jar": true, "driver-3/mine.jar": true,
		}
		c.make(workdir.Application, "app-1", "0/model.zip", "0/report.tar.gz", "0/generated.py", "0/out/part-0.jar",
			"0/stderr")
		c.make(workdir.Driver, "driver-1", "job.jar", "results.zip", "stderr")
		c.fetched("driver-1", "job.jar")
		c.make(workdir.Driver, "driver-2", "job.jar")
		c.fetched("driver-2", "job.jar")
		workertest.WriteFile(t, filepath.Join(c.Dir, "driver-2/job.jar"), "written by the job", 0o644)
		c.fetched("driver-2", "job.jar") // restarted
		c.make(workdir.Driver, "driver-3", "mine.jar")
		c.fetched("driver-3", "../../local.jar")
		pass(20 * time.Minute)
		c.has("while all live", map[string]bool{"driver-1/job.jar": true})
		for _, name := range []string{"app-1", "driver-1", "driver-2", "driver-3"} {
			c.setRunning(name, false)
		}
		pass(8 * time.Minute)
		c.has("within the grace", map[string]bool{"driver-1/job.jar": true})
		pass(5 * time.Minute)
		c.has("after the grace", results)
		c.has("after the grace", map[string]bool{"driver-1/job.jar": false})
		if c.freed != fileBytes {
			t.Errorf("says that it has freed %d bytes, and not those of one file, %d", c.freed, fileBytes)
		}
		pass(6 * 24 * time.Hour)
		c.has("before they are old", results)
		pass(26 * time.Hour)
		c.has("when they are old", map[string]bool{"app-1": false, "driver-1": false, "app-foreign/0/a.jar": true})
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.clears < 100 {
			t.Errorf("searched for dead workers %d times in a week", c.clears)
		}
	})
}

// fetched records a file as fetched by the worker.
func (c *cleaning) fetched(name, file string) {
	c.t.Helper()
	if err := c.Records.RecordFetched(name, filepath.Join(c.Dir, name, file)); err != nil {
		c.t.Fatal(err)
	}
}

func writeFiles(t *testing.T, paths ...string) {
	t.Helper()
	for _, p := range paths {
		if err := os.MkdirAll(filepath.Dir(p), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(p, []byte("x"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCleanupOfAnApplicationThatComesBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, nil)
		c.start()
		c.make(workdir.Application, "app-1", "0/a.jar")
		c.setRunning("app-1", false)
		pass(9 * time.Minute)
		c.make(workdir.Application, "app-1", "1/a.jar")
		pass(30 * 24 * time.Hour)
		c.has("alive again", map[string]bool{"app-1/0/a.jar": true, "app-1/1/a.jar": true})
	})
}

// A directory with new files (by Spark's rule) is kept, whenever its application ended.
func TestCleanupCountsTheNewestFile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, func(s *config.Cleanup) { s.AppDataTTL = time.Hour })
		c.start()
		c.make(workdir.Application, "app-1", "0/stderr", "0/deep/er/file")
		c.setRunning("app-1", false)
		pass(50 * time.Minute)
		now := time.Now()
		if err := os.Chtimes(filepath.Join(c.Dir, "app-1/0/deep/er/file"), now, now); err != nil {
			t.Fatal(err)
		}
		pass(45 * time.Minute)
		c.has("one file is new", map[string]bool{"app-1/0/stderr": true})
		pass(time.Hour)
		c.has("none is", map[string]bool{"app-1": false})
	})
}

func TestCleanupOfAFullDisk(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, nil)
		c.start()
		for _, name := range []string{"app-old", "app-mid"} {
			c.make(workdir.Application, name, "0/data.bin", "0/more.bin", "0/stderr")
			c.setRunning(name, false)
			pass(time.Hour)
		}
		pass(recentLogAge)
		c.make(workdir.Application, "app-new", "0/data.bin", "0/stderr")
		c.setRunning("app-new", false)
		pass(15 * time.Minute)
		c.make(workdir.Application, "app-just-ended", "0/data.bin", "0/stderr")
		c.setRunning("app-just-ended", false)
		c.make(workdir.Application, "app-alive", "0/data.bin", "0/stderr")

		c.fill(99) // 9 over the high watermark, and 8 that may be deleted
		pass(time.Minute)
		c.has("others have filled the disk", map[string]bool{
			"app-old/0/data.bin": true, "app-old/0/stderr": true, "app-mid/0/data.bin": true,
			"app-new/0/data.bin": true, "app-new/0/stderr": true,
		})
		c.fill(94)
		pass(time.Minute)
		c.has("all but logs are enough", map[string]bool{
			"app-old/0/data.bin": false, "app-old/0/more.bin": false, "app-mid/0/data.bin": false,
			"app-new/0/data.bin": false,
			"app-old/0/stderr":   true, "app-mid/0/stderr": true, "app-new/0/stderr": true,
			"app-just-ended/0/data.bin": true, "app-alive/0/data.bin": true,
		})
		c.fill(91)
		pass(time.Minute)
		c.has("old logs are enough", map[string]bool{"app-old": false, "app-mid": false, "app-new/0/stderr": true,
			"app-just-ended/0/data.bin": true})
		c.fill(90)
		pass(time.Minute)
		c.has("the last day's logs go last", map[string]bool{"app-new": false, "app-just-ended/0/data.bin": true,
			"app-alive/0/stderr": true})
	})
}

func TestCleanupStopsAtTheLowWatermark(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, func(s *config.Cleanup) { s.DiskLow = 0.895 })
		c.start()
		for _, name := range []string{"app-old", "app-new"} {
			c.make(workdir.Application, name, "0/data.bin", "0/more.bin", "0/stderr")
			c.setRunning(name, false)
			pass(15 * time.Minute)
		}
		c.fill(91)
		pass(time.Hour)
		c.has("enough is freed", map[string]bool{"app-old/0/data.bin": false, "app-old/0/stderr": true,
			"app-new/0/data.bin": true})
	})
}

func TestCleanupAfterARestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, nil)
		c.make(workdir.Driver, "driver-1", "a.jar", "stderr")
		c.fetched("driver-1", "a.jar")
		if err := c.Records.Close(); err != nil {
			t.Fatal(err)
		}
		var err error
		if c.Records, err = workdir.Open(c.Dir, "worker-1", workertest.Silent()); err != nil {
			t.Fatal(err)
		}
		c.start()
		pass(45 * time.Minute)
		c.has("made by an earlier process", map[string]bool{"driver-1/a.jar": false, "driver-1/stderr": true})
		pass(8 * 24 * time.Hour)
		c.has("and old", map[string]bool{"driver-1": false})
	})
}

func TestDisabledCleanupForgetsEndedUses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCleaning(t, func(s *config.Cleanup) { s.Enabled = false })
		for name, running := range map[string]bool{"driver-1": false, "driver-2": true} {
			c.make(workdir.Driver, name, "stdout")
			c.setRunning(name, running)
		}
		c.start()
		pass(2 * checkInterval)
		now := time.Now()
		remembered, err := c.Records.ReleaseUnused(c.InUse, now, now)
		if got := c.Records.Claimed(workdir.Driver); remembered || err != nil || len(got) != 1 || got[0] != "driver-2" {
			t.Errorf("claimed: %v, ended uses are remembered: %v, %v", got, remembered, err)
		}
		c.has("without cleanup", map[string]bool{"driver-1/stdout": true})
	})
}
