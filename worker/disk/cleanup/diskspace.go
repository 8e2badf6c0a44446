package cleanup

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/disk/workdir"
)

// recentLogAge is the age below which logs are deleted last on a full disk, because people still
// need them.
const recentLogAge = 24 * time.Hour

// reliefStep is one kind of deletion on a full disk.
type reliefStep struct {
	entries []workdir.Entry
	bytes   int64 // that it would free
	remove  func(workdir.Entry) error
}

// freeDiskSpace deletes what was released before the given time until the disk is below the low
// watermark: first everything except logs, then logs, then logs of the last day; the earliest
// released first. It uses no step that is not needed to get below the high watermark. If all steps
// together are not enough, other programs have filled the disk, and nothing is deleted.
func (c *Cleaner) freeDiskSpace(ctx context.Context, space diskspace.Space, now, before time.Time) error {
	ended, err := c.Records.Unused()
	if err != nil {
		return err
	}
	steps := c.reliefSteps(ended, now, before)
	excess, freed, needed := float64(space.Used())-c.Settings.DiskHigh*float64(space.Size), 0.0, 0
	// Logs do not make way for a running application that is larger than they are. That one is stopped if it
	// fills the disk.
	if c.LargestActive != nil && c.LargestActive() > steps[1].bytes+steps[2].bytes {
		steps = steps[:1]
	}
	for needed < len(steps) && freed <= excess {
		freed += float64(steps[needed].bytes)
		needed++
	}
	if freed <= excess {
		if !c.warned {
			c.Log.Warn("disk nearly full, deleting old directories would not free enough",
				"dir", c.Dir, "used", space.UsedShare(), "high", c.Settings.DiskHigh, "deletable_bytes", int64(freed))
		}
		c.warned = true
		return nil
	}
	c.Log.Warn("disk nearly full, deleting old directories",
		"dir", c.Dir, "used", space.UsedShare(), "high", c.Settings.DiskHigh, "low", c.Settings.DiskLow)
	for _, step := range steps[:needed] {
		for _, e := range step.entries {
			if space, err = c.Space(c.Dir); err != nil || space.UsedShare() < c.Settings.DiskLow || ctx.Err() != nil {
				return err
			}
			if err := ignoreInUse(step.remove(e)); err != nil {
				c.Log.Warn("directory not cleaned", "dir", e.Dir, "error", err)
			}
		}
	}
	return nil
}

func (c *Cleaner) reliefSteps(ended []workdir.Entry, now, before time.Time) []reliefStep {
	data, logs, recent := reliefStep{
		remove: c.removeAllButLogs,
	}, reliefStep{
		remove: c.remove,
	}, reliefStep{
		remove: c.remove,
	}
	for _, e := range ended {
		if e.Released.After(before) {
			continue
		}
		all, ofData := allocated(e.Dir), int64(0)
		tables, _, _ := splitTables(e)
		for _, p := range tables {
			all -= allocated(p)
		}
		if paths, err := allButLogs(e); err == nil {
			for _, p := range paths {
				ofData += allocated(p)
			}
		}
		step := &logs
		if e.Released.After(now.Add(-recentLogAge)) {
			step = &recent
		}
		data.entries, data.bytes = append(data.entries, e), data.bytes+ofData
		step.entries, step.bytes = append(step.entries, e), step.bytes+all-ofData
	}
	return []reliefStep{data, logs, recent}
}

// removeAllButLogs deletes everything in a directory except logs.
func (c *Cleaner) removeAllButLogs(e workdir.Entry) error {
	paths, err := allButLogs(e)
	if err != nil || len(paths) == 0 {
		return err
	}
	c.Log.Info("removing everything except logs", "dir", e.Dir, "released", e.Released, "files", len(paths))
	return c.strip(e, paths)
}

// allButLogs returns the files and directories at the top of an executor's or driver's directory,
// except logs and tables.
func allButLogs(e workdir.Entry) ([]string, error) {
	dirs := []string{e.Dir}
	if e.Kind == workdir.Application {
		executors, err := os.ReadDir(e.Dir)
		if err != nil {
			return nil, err
		}
		dirs = dirs[:0]
		for _, x := range executors {
			if x.IsDir() {
				dirs = append(dirs, filepath.Join(e.Dir, x.Name()))
			}
		}
	}
	var paths []string
	for _, dir := range dirs {
		files, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, f := range files {
			path := filepath.Join(dir, f.Name())
			if !logs.IsLog(f) && !(e.Kind == workdir.Driver && holdsTables(path, f)) {
				paths = append(paths, path)
			}
		}
	}
	return paths, nil
}

// allocated returns the disk space in bytes that deleting a file or tree frees. Unreadable files
// and files with other hard links count as nothing.
func allocated(path string) int64 {
	const block = 512 // of st_blocks, on every file system
	var bytes int64
	_ = filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			if st := info.Sys().(*syscall.Stat_t); st.Nlink == 1 {
				bytes += st.Blocks * block
			}
		}
		return nil
	})
	return bytes
}
