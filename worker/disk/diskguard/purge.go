package diskguard

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/worker/sandbox/usertmp"
)

// retainedDivisor is the fraction of its usage that a consumer retains in the user's directory if it is
// stopped for a full disk.
const retainedDivisor = 10

// purge selects the entries of a user's directory that a stop deletes.
type purge struct {
	resource int
	retained int64 // the largest entries are deleted until this much is left
	// spared is set if other members keep running. Each has written less than retained, so only
	// larger entries are certain not to be theirs.
	spared bool
}

// run deletes entries that a stopped consumer has created, and returns their paths. Committed output
// and checkpoints remain, whatever their size.
func (p purge) run(ctx context.Context, dir usertmp.Dir, c claims) (deleted []string, err error) {
	sizes, left := map[string]int64{}, int64(0)
	for path := range c.find(dir, nil) {
		if usertmp.HasSavedData(ctx, path) {
			continue
		}
		w := newWalk(ctx, func(measurement) bool { return true })
		w.tree(path, nil)
		sizes[path] = w.found.total()[p.resource]
		left += sizes[path]
	}
	largestFirst := func(a, b string) int { return cmp.Compare(sizes[b], sizes[a]) }
	for _, path := range slices.SortedFunc(maps.Keys(sizes), largestFirst) {
		if left <= p.retained || p.spared && sizes[path] <= p.retained || ctx.Err() != nil {
			break
		}
		left, deleted = left-sizes[path], append(deleted, path)
		err = errors.Join(err, dir.Pin(func(pinned usertmp.Dir) error {
			return diskspace.RemoveTree(string(pinned) + strings.TrimPrefix(path, string(dir)))
		}))
	}
	return deleted, err
}
