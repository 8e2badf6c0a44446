package classdata

import (
	"cmp"
	"errors"
	"slices"

	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Status returns the state of each home's archive for the worker's own Java and small heaps, and of the
// other archives that starts have needed.
func (c *Cache) Status() (all []*clusterpb.ClassDataArchive) {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	builds := map[buildKey]buildState{}
	for key, s := range c.builds {
		builds[key] = *s
	}
	c.mu.Unlock()
	for i := range c.cfg.Homes {
		home := &c.cfg.Homes[i]
		if !c.cfg.Enabled {
			all = append(all, &clusterpb.ClassDataArchive{SparkVersion: home.Version, State: machine.ClassDataDisabled})
			continue
		}
		status, key := c.status(home, home.Java, false, builds)
		all = append(all, status)
		delete(builds, key)
	}
	for _, s := range builds {
		status, _ := c.status(s.target.home, s.target.jdk.Java(), s.target.largeHeap, builds)
		all = append(all, status)
	}
	slices.SortStableFunc(all, func(a, b *clusterpb.ClassDataArchive) int {
		return cmp.Or(cmp.Compare(a.GetSparkVersion(), b.GetSparkVersion()),
			cmp.Compare(a.GetJavaVersion(), b.GetJavaVersion()))
	})
	return all
}

func (c *Cache) status(home *Home, java string, largeHeap bool,
	builds map[buildKey]buildState) (*clusterpb.ClassDataArchive, buildKey) {
	t, err := newTarget(home, java, largeHeap)
	key := buildKey{t.slot, largeHeap}
	out := &clusterpb.ClassDataArchive{SparkVersion: home.Version, JavaVersion: t.jdk.Version, LargeHeap: largeHeap}
	if err != nil {
		out.State, out.Problem = machine.ClassDataUnavailable, err.Error()
		return out, key
	}
	e, err := c.store.open(t)
	if err == nil {
		out.Bytes, err = e.bytes, e.checkMovable(home.Front, home.Jars)
	}
	switch s := builds[key]; {
	case err == nil:
		out.State = machine.ClassDataReady
	case s.pending:
		out.State = machine.ClassDataBuilding
	case out.Bytes > 0:
		out.State, out.Problem = machine.ClassDataUnavailable, err.Error()
	case s.err != nil:
		out.State, out.Problem = machine.ClassDataFailed, s.err.Error()
	case errors.Is(err, errMissing):
		out.State = machine.ClassDataUnused
	default:
		out.State, out.Problem = machine.ClassDataFailed, err.Error()
	}
	return out, key
}
