package diskguard

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/worker/sandbox/usertmp"
)

// Consumer is the executors of an application on this worker, a run of a driver, or the temporary
// directory of a user.
type Consumer struct {
	App, Run    string   // one of them is set, or neither for a user's directory
	WorkDirs    []string // with the logs of its processes
	ScratchDirs []string
	Temporary   usertmp.Dir // the user's directory; "" if it uses none
	Running     bool        // it has processes, or is about to
	Completed   bool        // only its work directories are left
	PIDs        []int       // each leads a session
	Limit       int64       // in bytes, if it has asked for one
}

func (c Consumer) id() string { return cmp.Or(c.App+c.Run, string(c.Temporary)) }

const (
	// A consumer is measured every scanInterval, or so rarely that its scans take 1/scanPause of the time.
	scanInterval = 2 * time.Second
	scanPause    = 50
	// A pause ends after maxScanPause, or if the consumer may have exceeded its limit, but it always
	// lasts minScanPause times as long as the scan.
	maxScanPause = 30 * time.Second
	minScanPause = 2
)

// consumer is a Consumer with its measurements.
type consumer struct {
	Consumer
	last     measurement
	measured time.Time   // when the scan of last began
	before   measurement // last, at the beginning of the latest relief
	next     time.Time   // of a routine scan
	scan     *scan       // nil if none is running
	stopping *task
	trimmed  bool // its logs have been trimmed at least once

	earliest time.Time // of a scan that the limit calls for
	written  int64     // Guard.written when the latest scan began
	claims   claims
	exceeded time.Time    // since when a user's directory is known to exceed its limit
	members  []*consumer  // of a user's directory
	output   atomic.Int64 // bytesWritten at the latest scan
}

// scan is a measurement in progress.
type scan struct {
	*task
	walked  atomic.Bool // only the files that are found through its processes remain
	mu      sync.Mutex
	found   measurement
	entries map[string]time.Time // see claims.find
}

func (s *scan) publish(m measurement) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.Copy(s.found, m)
	return true
}

// estimate returns the best guess of what the consumer uses of a disk, and of what stopping it would free.
func (c *consumer) estimate(dev uint64, resource int) (used, freeable int64) {
	last := c.last[dev]
	if c.scan == nil {
		return last.used[resource], last.freeable[resource]
	}
	c.scan.mu.Lock()
	defer c.scan.mu.Unlock()
	found := c.scan.found[dev]
	return max(last.used[resource], found.used[resource]), max(last.freeable[resource], found.freeable[resource])
}

// awaitsEstimate reports whether the consumer is running, and its scan does not yet indicate its size
// since a time. A scan does so when it has read all directories, or a batch of their entries.
func (c *consumer) awaitsEstimate(since time.Time) bool {
	if !c.Running || c.scan == nil {
		return false
	}
	if c.scan.walked.Load() {
		return c.scan.began.Before(since)
	}
	c.scan.mu.Lock()
	defer c.scan.mu.Unlock()
	return c.scan.found.total()[inodes] < batchSize
}

// refresh updates the list of consumers.
func (g *Guard) refresh(now time.Time) {
	known := g.consumers
	g.consumers, g.refreshed = map[string]*consumer{}, now
	for _, listed := range g.cfg.Consumers() {
		c := known[listed.id()]
		if c == nil {
			c = &consumer{next: now.Add(scanInterval), earliest: now.Add(scanInterval),
				claims: claims{listed: now, aloneFrom: now}}
		}
		c.Consumer, g.consumers[listed.id()] = listed, c
	}
	g.groupByUser(now)
}

// startScan begins to measure a consumer, unless it is being measured or stopped.
func (g *Guard) startScan(ctx context.Context, c *consumer, now time.Time) {
	if c.scan != nil || c.stopping.runningAt(now) {
		return
	}
	s, target, devices := &scan{found: measurement{}}, c.Consumer, slices.Collect(maps.Keys(g.disks))
	processes, claims := g.processes, c.claims
	c.scan, c.written = s, g.written
	s.task = g.start(func() {
		w := newWalk(ctx, s.publish)
		s.publish(w.directories(target))
		// Listing processes is slow on a busy host, so the entries that are known without them come first.
		known := claims.find(target.Temporary, nil)
		w.temporary(target, known)
		s.publish(w.found)
		s.walked.Store(true)
		var pids []int
		for _, root := range target.PIDs {
			pids = append(pids, processes()[root]...)
		}
		c.output.Store(bytesWritten(pids))
		entries := claims.find(target.Temporary, pids)
		s.mu.Lock()
		s.entries = entries
		s.mu.Unlock()
		for path := range entries {
			if known[path].IsZero() && !target.isUser() {
				w.tree(path, nil)
			}
		}
		for _, pid := range pids {
			w.deletedFiles(pid, devices)
		}
		s.publish(w.found)
	})
}

// measure collects a finished scan, enforces the limit, and starts a routine scan if one is due.
func (g *Guard) measure(ctx context.Context, c *consumer, now time.Time) {
	if s := c.scan; s != nil && !s.runningAt(now) {
		c.claims = c.latestClaims()
		c.last, c.measured, c.scan = s.found, s.began, nil
		limit, _ := g.limitOf(c)
		c.pause(now, s.ended.Load().Sub(s.began), !c.isUser() || limit > 0)
		g.changed = true
		g.enforceLimit(ctx, c)
	}
	unchanged := c.Completed || c.isUser() && !c.Running && now.Sub(c.measured) < idleUserInterval
	if !unchanged && (!now.Before(c.next) || !now.Before(c.earliest) && g.mayExceedLimit(c)) {
		g.startScan(ctx, c, now)
	}
}

// idleUserInterval is the time between scans of a user's directory that no process is using.
const idleUserInterval = time.Hour

// pause schedules the next scan after one that took some time. If bounded, maxScanPause applies.
func (c *consumer) pause(now time.Time, took time.Duration, bounded bool) {
	least, pause := max(scanInterval, minScanPause*took), scanPause*took
	if bounded {
		pause = min(pause, maxScanPause)
	}
	c.earliest, c.next = now.Add(least), now.Add(max(least, pause))
}

// latestClaims returns the claims with what the current scan has found. Those of a user's directory
// do not accumulate, because they end when a member exits.
func (c *consumer) latestClaims() claims {
	latest := c.claims
	if c.scan != nil && !c.isUser() {
		c.scan.mu.Lock()
		defer c.scan.mu.Unlock()
		if c.scan.entries != nil {
			latest.created = c.scan.entries
		}
	}
	return latest
}

// Usage is the last measurement of a consumer.
type Usage struct {
	App, Run     string
	Name         string // App, Run, or the path of a user's temporary directory
	Completed    bool
	Bytes, Files int64 // on all disks

	shares measurement
}

// publish makes the measurements available to other goroutines.
func (g *Guard) publish() {
	var all []Usage
	for _, c := range g.consumers {
		if sum := c.last.total(); sum[inodes] > 0 {
			all = append(all, Usage{App: c.App, Run: c.Run, Name: c.id(), Completed: c.Completed, Bytes: sum[space],
				Files: sum[inodes], shares: c.last})
		}
	}
	slices.SortFunc(all, func(a, b Usage) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name))
	})
	g.usage.Store(&all)
}

// Usage returns the measured consumers, largest first. The caller must not change the slice.
func (g *Guard) Usage() []Usage { return *g.usage.Load() }

// Largest describes the largest consumer of the disk with a directory, or returns "" if there is none.
// others are further candidates on that disk, which the guard does not measure.
func (g *Guard) Largest(dir string, others ...Usage) (text string) {
	r, err := read(dir)
	if err != nil {
		return ""
	}
	resource, most := space, int64(0)
	if least := minFree(r.size, g.cfg.Settings); r.free[inodes] < least[inodes] {
		resource = inodes
	}
	consider := func(name string, used amount) {
		if n := used[resource]; n > most {
			most, text = n, fmt.Sprintf("%s with %s", name, quantity(n, resource))
		}
	}
	for _, u := range g.Usage() {
		consider(u.Name, u.shares[r.dev].withLogs())
	}
	for _, u := range others {
		consider(u.Name, amount{space: u.Bytes, inodes: u.Files})
	}
	return text
}

// LargestActive returns the most bytes that one active consumer uses of the disk with a directory.
func (g *Guard) LargestActive(dir string) (most int64) {
	r, err := read(dir)
	for _, u := range g.Usage() {
		if err == nil && !u.Completed {
			most = max(most, u.shares[r.dev].freeable[space]+u.shares[r.dev].logs)
		}
	}
	return most
}
