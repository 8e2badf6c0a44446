package usertmp

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
)

// MaxAge is how long unused files are retained.
const MaxAge = 10 * 24 * time.Hour

// maxDepth bounds the directories that a search has open.
const maxDepth = 256

// Expire deletes the top-level entries in which nothing was read or changed since a time, and
// returns their number. An entry is deleted as a whole or not at all: a table or a checkpoint that
// has lost only its older files would give wrong results.
//
// runningSince is the start of the account's oldest process. The files that a JVM or Spark has made
// for itself since then are retained, because an idle application still needs them.
func (d Dir) Expire(ctx context.Context, since, runningSince time.Time) (deleted int, err error) {
	err = d.Pin(func(pinned Dir) (err error) {
		deleted, err = pinned.expire(ctx, since, runningSince)
		return err
	})
	return deleted, err
}

func (d Dir) expire(ctx context.Context, since, runningSince time.Time) (deleted int, err error) {
	for _, part := range d.Parts() {
		entries, errRead := os.ReadDir(part.Path)
		err = errors.Join(err, errRead)
		for _, e := range entries {
			path := filepath.Join(part.Path, e.Name())
			used := usedSince(since)
			if runtimeFile.MatchString(e.Name()) && runningSince.Before(since) {
				used = usedSince(runningSince)
			}
			if hostview.IsKept(path) {
				continue
			}
			if found, errSearch := contains(ctx, path, 0, used); found || errSearch != nil {
				err = errors.Join(err, errSearch)
			} else if errRemove := diskspace.RemoveTree(path); errRemove != nil {
				err = errors.Join(err, errRemove)
			} else {
				deleted++
			}
		}
	}
	return deleted, err
}

func usedSince(since time.Time) func(fs.FileInfo) bool {
	return func(info fs.FileInfo) bool {
		st := info.Sys().(*syscall.Stat_t)
		return !time.Unix(st.Ctim.Unix()).Before(since) ||
			!info.IsDir() && !time.Unix(st.Atim.Unix()).Before(since) // scans read directories
	}
}

// contains reports whether a file, or anything below it, matches. It follows no symbolic link. After
// an error, a match may have been missed.
func contains(ctx context.Context, path string, depth int, matches func(fs.FileInfo) bool) (found bool, err error) {
	info, err := os.Lstat(path)
	if err != nil {
		return false, err
	}
	if found = matches(info); found || !info.IsDir() || depth == maxDepth {
		return found, nil
	}
	err = diskspace.InDirectory(path, func(dir string) error {
		entries, err := os.ReadDir(dir)
		for i := 0; i < len(entries) && !found && ctx.Err() == nil; i++ {
			var errBelow error
			found, errBelow = contains(ctx, filepath.Join(dir, entries[i].Name()), depth+1, matches)
			err = cmp.Or(err, errBelow)
		}
		return cmp.Or(ctx.Err(), err)
	})
	if found {
		return true, nil
	}
	return false, err
}
