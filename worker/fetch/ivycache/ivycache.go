// Package ivycache retains the Maven packages that drivers have downloaded.
//
// Ivy does not lock its cache, and a driver reads its jars for as long as it is running. So each driver has an Ivy
// home of its own, which Restore fills before its start, and from which Store takes what is new. Jars are hard links
// if the file system allows it. An entry can be deleted at any time, and Ivy downloads whatever is missing, so
// workers that share the directory need no locks:
//
//	KEY/        belongs to the worker, and no other account can enter it
//	KEY/cache/  Ivy's cache; it belongs to the account, whose permissions apply to every copy
//
// KEY includes the version of this layout.
package ivycache

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/cachedir"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

const (
	layoutVersion = 1
	// maxUnused is how long an unused entry is retained. It covers a monthly schedule.
	maxUnused     = 40 * 24 * time.Hour
	pruneInterval = 10 * time.Minute
	// minFileBytes is the least that a file or directory counts as in a copy, which bounds their number.
	minFileBytes = 4 << 10
	partSuffix   = ".part" // as for Ivy's own downloads
)

var (
	// ErrUnresolved is returned by Store if Ivy has not completed a resolution.
	ErrUnresolved = errors.New("no packages have been resolved")
	errTooLarge   = errors.New("the packages exceed spark.firesteel.worker.packages.maxSize")
)

// Cache has the packages of a worker. Its methods must be called with the worker's own file permissions.
type Cache struct {
	Dir      string // absolute; created on first use
	MaxBytes int64
	Log      *slog.Logger
}

// Use is the Ivy home of one driver.
type Use struct {
	Home    string
	Account *account.Account
	// Identity selects the entry, together with Account. It may contain secrets.
	Identity []string
}

func (c *Cache) entry(u Use) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %q %q", layoutVersion, u.Account.String(), u.Identity))
	return filepath.Join(c.Dir, fmt.Sprintf("%x", sum[:16]))
}

// Restore adds the retained packages, if there are any, to an Ivy home.
func (c *Cache) Restore(u Use) error {
	if _, err := os.Lstat(filepath.Join(c.entry(u), "cache")); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := cachedir.Check(c.Dir); err != nil {
		return err
	}
	return c.within(u, func(retained string) error {
		return c.copyTree(retained, filepath.Join(u.Home, "cache"), false)
	})
}

// Store retains the packages of an Ivy home, whose driver may still be running.
func (c *Cache) Store(u Use) error {
	own := filepath.Join(u.Home, "cache")
	err := u.Account.Do(func() error {
		_, noJars := os.Lstat(filepath.Join(u.Home, "jars")) // Spark creates it after a successful resolution
		if _, noCache := os.Lstat(own); noJars != nil || noCache != nil {
			return ErrUnresolved
		}
		if cachedir.Size(own) > c.MaxBytes { // it would only displace the other entries
			return errTooLarge
		}
		return nil
	})
	if err == nil {
		err = cachedir.Make(c.Dir)
	}
	if err != nil {
		return err
	}
	dir := filepath.Join(c.entry(u), "cache")
	if err := errors.Join(os.MkdirAll(dir, 0o700), u.Account.Give(dir)); err != nil {
		return err
	}
	defer c.prune()
	return c.within(u, func(retained string) error { return c.copyTree(own, retained, true) })
}

// within calls f with the account's permissions, and with a path by which only this process reaches an entry.
func (c *Cache) within(u Use, f func(retained string) error) error {
	cachedir.Touch(c.entry(u))
	return diskspace.InDirectory(filepath.Join(c.entry(u), "cache"), func(retained string) error {
		return u.Account.Do(func() error { return f(retained) })
	})
}

// copyTree adds the files that the destination lacks. It leaves out SNAPSHOT versions, so that they are never stale.
// It returns ErrUnresolved after the copy if Ivy was rewriting a file.
func (c *Cache) copyTree(from, to string, durable bool) error {
	var total int64
	var incomplete error
	err := fs.WalkDir(os.DirFS(from), ".", func(name string, e fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = e.Info()
		}
		if errors.Is(err, fs.ErrNotExist) { // Ivy deletes its reports, and a worker may delete the entry
			return nil
		} else if err != nil {
			return err
		}
		total += max(info.Size(), minFileBytes)
		switch {
		case total > c.MaxBytes:
			return errTooLarge
		case e.IsDir():
			return os.MkdirAll(filepath.Join(to, name), 0o700)
		case !e.Type().IsRegular(), strings.HasSuffix(name, partSuffix), strings.Contains(e.Name(), "SNAPSHOT"),
			!strings.Contains(name, "/"): // the top directory has the reports of single resolutions
			return nil
		}
		err = copyFile(filepath.Join(from, name), filepath.Join(to, name), info.Size(), durable)
		if errors.Is(err, ErrUnresolved) {
			incomplete = err
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	})
	return errors.Join(err, incomplete)
}

// copyFile creates a file atomically, unless it exists. Ivy replaces jars, but rewrites other files in place, so
// only jars are linked.
func copyFile(from, to string, size int64, durable bool) error {
	if _, err := os.Lstat(to); err == nil {
		return nil
	}
	in, err := os.OpenFile(from, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0) // the driver owns the path
	if err != nil {
		return err
	}
	defer in.Close()
	if strings.HasSuffix(from, ".jar") && (!durable || in.Sync() == nil) && os.Link(from, to) == nil {
		return nil
	}
	part := to + "." + rand.Text() + partSuffix
	out, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(part)
	n, err := io.Copy(out, io.LimitReader(in, size+1))
	if err == nil && (n == 0 || n != size) {
		err = ErrUnresolved
	} else if err == nil && durable {
		err = out.Sync()
	}
	if err := errors.Join(err, out.Close()); err != nil {
		return err
	}
	return os.Rename(part, to)
}

// Run deletes old entries until the context ends.
func (c *Cache) Run(ctx context.Context) {
	for delay.For(ctx, pruneInterval) {
		c.prune()
	}
}

func (c *Cache) prune() {
	c.deleteWhile(func(e cachedir.Entry, total int64) bool {
		return total > c.MaxBytes || time.Since(e.Used) > maxUnused
	})
}

// Relieve deletes entries until enough returns true. It deletes nothing if it cannot free the given bytes.
func (c *Cache) Relieve(bytes int64, enough func() bool) {
	if cachedir.Size(c.Dir) >= bytes {
		c.deleteWhile(func(cachedir.Entry, int64) bool { return !enough() })
	}
}

// deleteWhile deletes entries, the least recently used first. total is the size of those that are left.
func (c *Cache) deleteWhile(unwanted func(e cachedir.Entry, total int64) bool) {
	if cachedir.Check(c.Dir) != nil { // it is missing, or Store reports it
		return
	}
	total := cachedir.Size(c.Dir)
	for _, e := range cachedir.List(c.Dir) {
		if !unwanted(e, total) {
			return
		}
		total -= cachedir.Size(e.Dir)
		if err := diskspace.RemoveTree(e.Dir); err != nil {
			c.Log.Warn("cached packages not removed", "dir", e.Dir, "error", err)
		}
	}
}
