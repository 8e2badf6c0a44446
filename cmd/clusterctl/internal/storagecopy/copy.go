// Package storagecopy copies files between this host and the cluster's storage directory.
package storagecopy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"
)

// Prefix marks a path in the storage.
const Prefix = "storage:"

const (
	// bytesAtOnce bounds the chunks that are copied at the same time, so that each arrives in time on a slow link.
	bytesAtOnce = 4 * storage.ChunkSize
	// filesAtOnce bounds the small files that are copied at the same time. Latency limits their rate.
	filesAtOnce = 16
)

type file = clusterpb.StorageFile

// Side is the source or the destination of a copy. Its paths have slashes.
type Side interface {
	// stat returns an error that wraps fs.ErrNotExist for a missing path.
	stat(ctx context.Context, name string) (*file, error)
	list(ctx context.Context, dir string) ([]*file, error)
	// read returns a chunk, and the status of the file after it was read.
	read(ctx context.Context, name string, offset int64) ([]byte, *file, error)
	makeDir(ctx context.Context, name string) error
	create(name string, executable bool) (partialFile, error)
	// argument returns a path as it is written on the command line.
	argument(name string) string
}

// partialFile gets its final name with its last chunk.
type partialFile interface {
	write(ctx context.Context, chunk []byte, last bool) error
	discard(ctx context.Context)
}

// Copier copies files as cp does. It is for one call of Copy.
type Copier struct {
	From, To  Side
	Recursive bool
	// Progress gets the progress bar.
	Progress io.Writer
	Warn     func(format string, args ...any)

	dirs         []string
	files, marks []transfer // marks are the _SUCCESS files, which must arrive last
	total        Result
}

type transfer struct {
	from, to string
	size     int64
}

// Result counts what was copied.
type Result struct {
	Files int64 `json:"files"`
	Bytes int64 `json:"bytes"`
	// Skipped is the number of links and special files.
	Skipped int `json:"skipped"`
	// Destinations has the path of each source's copy, as it is written on the command line.
	Destinations []string `json:"destinations"`
}

// Copy copies sources into the directory dest, or one source to the name dest.
func (c *Copier) Copy(ctx context.Context, sources []string, dest string) (Result, error) {
	if err := c.planSources(ctx, sources, dest); err != nil {
		return Result{}, err
	}
	for _, dir := range c.dirs {
		if err := c.To.makeDir(ctx, dir); err != nil {
			return Result{}, err
		}
	}
	bar := newBar(c.Progress, c.total.Bytes)
	defer bar.clear()
	for _, transfers := range [][]transfer{c.files, c.marks} {
		if err := c.copyFiles(ctx, transfers, bar); err != nil {
			return Result{}, err
		}
	}
	return c.total, nil
}

// copyFiles copies files concurrently, and stops after an error.
func (c *Copier) copyFiles(ctx context.Context, transfers []transfer, bar *bar) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(filesAtOnce)
	inFlight := semaphore.NewWeighted(bytesAtOnce)
	for _, t := range transfers {
		group.Go(func() error {
			chunkSize := min(t.size, storage.ChunkSize)
			if err := inFlight.Acquire(ctx, chunkSize); err != nil {
				return err
			}
			defer inFlight.Release(chunkSize)
			return c.copyFile(ctx, t, bar)
		})
	}
	return group.Wait()
}

func (c *Copier) planSources(ctx context.Context, sources []string, dest string) error {
	existing, err := c.To.stat(ctx, dest)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	intoDir := existing.GetDirectory() || strings.HasSuffix(dest, "/")
	if len(sources) > 1 && !intoDir {
		return fmt.Errorf("destination %s is not a directory: end it with / to create one", dest)
	}
	taken := map[string]bool{}
	for _, source := range sources {
		f, err := c.From.stat(ctx, source)
		switch {
		case err != nil:
			return err
		case f.GetDirectory() && !c.Recursive:
			return fmt.Errorf("%s is a directory: add --recursive", source)
		case !f.GetDirectory() && !f.GetRegular():
			return fmt.Errorf("%s is not a regular file or a directory", source)
		}
		target, base := dest, path.Base(source)
		if intoDir && base != "." && base != ".." {
			if target, err = below(dest, f); err != nil {
				return err
			}
		}
		if taken[target] {
			return fmt.Errorf("several sources would be copied to %s", target)
		}
		taken[target] = true
		c.total.Destinations = append(c.total.Destinations, c.To.argument(target))
		isTable, err := c.plan(ctx, f, target)
		if err == nil && f.GetDirectory() && target != dest {
			err = c.checkNesting(ctx, source, dest, isTable)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkNesting returns an error if a directory would be copied into an earlier copy of itself. The first run of a
// command creates its destination, and the second would leave that outdated.
func (c *Copier) checkNesting(ctx context.Context, source, dest string, isTable bool) error {
	if path.Base(source) == path.Base(dest) && !strings.HasSuffix(dest, "/") {
		return fmt.Errorf("nested directory: %s already exists; to update it, use the source %s/., and to copy into "+
			"it, end it with /", c.To.argument(dest), c.From.argument(strings.TrimRight(source, "/")))
	}
	if isTable && !belongsToParent(source) {
		return c.checkOutsideTables(ctx, source, dest)
	}
	return nil
}

// plan adds the transfers for a file or a directory, and reports whether that is a table or a part of one.
func (c *Copier) plan(ctx context.Context, f *file, target string) (isTable bool, err error) {
	switch name := path.Base(f.GetPath()); {
	case strings.HasPrefix(name, storage.PartialPrefix):
		return false, nil
	case f.GetDirectory():
		return c.planDir(ctx, f.GetPath(), target)
	case !f.GetRegular():
		c.total.Skipped++
		c.Warn("warning: %s is not copied: it is a link or a special file, or its name is not UTF-8", f.GetPath())
		return false, nil
	case name == successMark:
		isTable = true
		c.marks = append(c.marks, transfer{from: f.GetPath(), to: target, size: f.GetSize()})
	default:
		isTable = isTableFile(f)
		c.files = append(c.files, transfer{from: f.GetPath(), to: target, size: f.GetSize()})
	}
	c.total.Files++
	c.total.Bytes += f.GetSize()
	return isTable, nil
}

func (c *Copier) planDir(ctx context.Context, dir, target string) (isTable bool, err error) {
	entries, err := c.From.list(ctx, dir)
	if err != nil {
		return false, err
	}
	c.dirs = append(c.dirs, target)
	copied := map[string]bool{}
	for _, f := range entries {
		name, err := below(target, f)
		if err != nil {
			return false, err
		}
		if path.Base(name) == storage.JobState { // a copy would not describe its directory
			continue
		}
		copied[path.Base(name)] = true
		ofTable, err := c.plan(ctx, f, name)
		if err != nil {
			return false, err
		}
		isOwnTable := f.GetDirectory() && !belongsToParent(name)
		if ofTable && !isOwnTable {
			isTable = true
		}
	}
	if isTable {
		err = c.checkReplacement(ctx, target, copied)
	}
	return isTable, err
}

func (c *Copier) copyFile(ctx context.Context, t transfer, bar *bar) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	chunk, first, err := c.From.read(ctx, t.from, 0)
	if err != nil {
		return err
	}
	partial, err := c.To.create(t.to, first.GetExecutable())
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			partial.discard(context.WithoutCancel(ctx))
		}
	}()
	current, offset := first, int64(0)
	for {
		complete := int64(len(chunk)) == min(storage.ChunkSize, first.GetSize()-offset)
		if !complete || !sameVersion(first, current) {
			return fmt.Errorf("file changed during the copy: %s; copy it again when it is complete", t.from)
		}
		offset += int64(len(chunk))
		last := offset == first.GetSize()
		if err := partial.write(ctx, chunk, last); err != nil {
			return err
		}
		bar.add(int64(len(chunk)))
		if last {
			return nil
		}
		if chunk, current, err = c.From.read(ctx, t.from, offset); err != nil {
			return err
		}
	}
}

func sameVersion(a, b *file) bool {
	return b.GetRegular() && a.GetSize() == b.GetSize() && a.GetModifiedNs() == b.GetModifiedNs() &&
		a.GetInode() == b.GetInode()
}
