package cleanup

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/disk/workdir"
)

// Cleaner cleans the work directory (Spark: Worker's WorkDirCleanup, which only knows the age). It
// deletes what workers of this work directory have made and do not use any more:
//
//   - the jar or program that was fetched for a driver, some time after the driver's end. Other
//     files are not deleted by name: a program may have written its results to any file;
//   - whole directories in which nothing has changed for spark.worker.cleanup.appDataTtl;
//   - the same earlier if the disk is nearly full, see freeDiskSpace.
//
// It never deletes [Tables].
type Cleaner struct {
	Records  *workdir.Records
	Settings config.Cleanup
	// InUse reports whether an application or driver is running on this worker.
	InUse func(name string) bool
	// Space returns the state of the disk that contains a directory.
	Space func(dir string) (diskspace.Space, error)
	// LargestActive returns the bytes that the largest active application or driver uses; may be nil.
	LargestActive func() int64
	// RemoveLeftovers cleans up after killed workers.
	RemoveLeftovers func()
	// Deleted is called with the disk space in bytes that a deletion has freed.
	Deleted func(bytes int64)

	Dir string // the work directory
	Log *slog.Logger

	checkedAge time.Time // when the age of all directories was last checked
	warned     bool      // of a full disk on which nothing can be deleted
}

// checkInterval is how often the cleaner checks the disk and what has just ended. The age of all
// directories is checked every spark.worker.cleanup.interval, because that reads the times of all
// files.
const checkInterval = time.Minute

// Run cleans until ctx ends.
func (c *Cleaner) Run(ctx context.Context) {
	if !c.Settings.Enabled {
		c.touchRecords(ctx)
		return
	}
	if err := c.Records.EmptyTrash(); err != nil {
		c.Log.Warn("trash of the work directory not emptied", "dir", c.Dir, "error", err)
	}
	ticker := time.NewTicker(min(c.Settings.Interval, checkInterval))
	defer ticker.Stop()
	c.checkedAge = time.Now() // the first check of the age is after one interval, as in Spark
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			if err := c.check(ctx, now); err != nil && ctx.Err() == nil {
				c.Log.Warn("work directory not cleaned", "dir", c.Dir, "error", err)
			}
		}
	}
}

// touchRecords shows workers on other machines, which cannot see this one's lock, that it is alive.
// Nothing is deleted, so it also drops ended uses from memory.
func (c *Cleaner) touchRecords(ctx context.Context) {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			_, err := c.Records.ReleaseUnused(c.InUse, now, now)
			c.Records.ForgetReleased()
			if err := errors.Join(err, c.Records.Touch(now)); err != nil {
				c.Log.Warn("records in the work directory not written", "error", err)
			}
		}
	}
}

// check deletes what is due.
func (c *Cleaner) check(ctx context.Context, now time.Time) error {
	errTouch := c.Records.Touch(now)
	endedBefore := now.Add(-c.Settings.Grace)
	pending, errEnd := c.Records.ReleaseUnused(c.InUse, now, endedBefore)
	space, errDisk := c.Space(c.Dir)
	full := errDisk == nil && space.UsedShare() >= c.Settings.DiskHigh
	ageDue := !now.Before(c.checkedAge.Add(c.Settings.Interval))
	err := errors.Join(errTouch, errEnd, errDisk)
	if !full {
		c.warned = false
	}
	if !pending && !full && !ageDue {
		return err
	}
	unused, errList := c.Records.Unused()
	err = errors.Join(err, errList, c.removeFetched(ctx, unused, endedBefore))
	if ageDue {
		c.checkedAge = now
		c.RemoveLeftovers()
		err = errors.Join(err, c.removeOld(ctx, unused, now.Add(-c.Settings.AppDataTTL)))
	}
	if full {
		err = errors.Join(err, c.freeDiskSpace(ctx, space, now, endedBefore))
	}
	return err
}

// removeFetched deletes the files that were fetched for drivers that ended before the given time.
func (c *Cleaner) removeFetched(ctx context.Context, unused []workdir.Entry, endedBefore time.Time) error {
	var errs []error
	for _, e := range unused {
		if e.Stripped || e.Released.After(endedBefore) || ctx.Err() != nil {
			continue
		}
		paths := c.Records.Fetched(e)
		c.Log.Debug("removing fetched files", "dir", e.Dir, "released", e.Released, "files", paths)
		errs = append(errs, ignoreInUse(c.strip(e, paths)))
	}
	return errors.Join(errs...)
}

// removeOld removes directories in which nothing has changed since the given time.
func (c *Cleaner) removeOld(ctx context.Context, unused []workdir.Entry, before time.Time) error {
	var errs []error
	for _, e := range unused {
		if ctx.Err() != nil {
			break
		}
		if tables, others, _ := splitTables(e); len(tables) > 0 && len(others) == 0 {
			continue // it was cleaned before
		}
		fresh, err := changedSince(e.Dir, before)
		if err == nil && !fresh {
			c.Log.Info("removing old directory", "dir", e.Dir, "released", e.Released)
			err = c.remove(e)
		}
		errs = append(errs, ignoreInUse(err))
	}
	return errors.Join(errs...)
}

// remove deletes a directory, except for its tables.
func (c *Cleaner) remove(e workdir.Entry) error {
	tables, others, err := splitTables(e)
	if err != nil {
		return err
	}
	if len(tables) > 0 {
		c.Log.Warn("saved tables retained in the work directory", "dirs", tables)
		return c.strip(e, others)
	}
	return c.counted([]string{e.Dir}, func() error { return c.Records.Remove(e) })
}

// strip deletes some files and directories in a directory.
func (c *Cleaner) strip(e workdir.Entry, paths []string) error {
	return c.counted(paths, func() error { return c.Records.Strip(e, paths) })
}

func (c *Cleaner) counted(paths []string, remove func() error) error {
	var bytes int64
	for _, p := range paths {
		bytes += allocated(p)
	}
	err := remove()
	if err == nil {
		c.Deleted(bytes)
	}
	return err
}

func ignoreInUse(err error) error {
	if errors.Is(err, workdir.ErrInUse) || errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// changedSince reports whether a file or directory in the tree is newer than the given time (Spark:
// Utils.doesDirectoryContainAnyNewFiles).
func changedSince(dir string, before time.Time) (bool, error) {
	fresh := false
	err := filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil && !info.ModTime().Before(before) {
			fresh = true
			return fs.SkipAll
		}
		return err
	})
	return fresh, err
}
