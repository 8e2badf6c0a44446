// Package oomrank makes the kernel's OOM killer choose the process tree that is furthest above its reservation.
//
// The kernel compares single processes. A [Ranker] therefore keeps setting the oom_score_adj of each process so
// that its badness stands for the excess of its whole tree. The kernel itself adds what the process has
// allocated since, and passes become more frequent as free memory shrinks, so a fast process cannot outrun
// the ranking. Nothing is killed before the limit is reached, and the last scores outlive the worker's agent.
package oomrank

import (
	"fmt"
	"log/slog"
	"maps"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/sandbox/perfdata"
)

const (
	minInterval, maxInterval = 25 * time.Millisecond, time.Second
	// maxScoreAge is how long the scores of a tree stay while its total and its place do not change.
	maxScoreAge = 250 * time.Millisecond
	// Processes are assumed to allocate at most bytesPerCPUSecond on each of at most maxCPUs.
	bytesPerCPUSecond, maxCPUs = 2 << 30, 8
	// maxSearches bounds the attempts to find the perf data file of a JVM.
	maxSearches = 15
)

// Ranker ranks the trees that share one memory limit. It has a goroutine while there are any.
type Ranker struct {
	limit int64
	log   *slog.Logger
	added chan struct{}

	mu      sync.Mutex
	trees   map[*Tree]bool
	running bool
}

// New returns a Ranker for a limit in bytes, or nil, which ranks nothing, if the limit is 0.
func New(limit int64, log *slog.Logger) *Ranker {
	if limit <= 0 {
		return nil
	}
	return &Ranker{limit: limit, log: log, added: make(chan struct{}, 1), trees: map[*Tree]bool{}}
}

// Tree is an executor or a driver with its descendants. A nil Tree has no measurements.
type Tree struct {
	ranker   *Ranker
	group    *cgroups.Group
	root     int
	reserved Reservation

	// Only the Ranker's goroutine uses these.
	perfData         string
	searches         int
	searched, scored time.Time
	scoredUse, gap   int64 // as of scored; gap is the distance to the first tree
	warned           bool

	// Ranker.mu guards these.
	kills            int
	last, beforeKill Usage
}

// Add ranks the processes of a group, of which root is the first, until Remove is called.
func (r *Ranker) Add(group *cgroups.Group, root int, reserved Reservation) *Tree {
	if r == nil || group == nil {
		return nil
	}
	t := &Tree{ranker: r, group: group, root: root, reserved: reserved}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.trees[t] = true; !r.running {
		r.running = true
		go r.run()
	}
	mailbox.Signal(r.added)
	return t
}

// Remove ends the ranking of a tree.
func (t *Tree) Remove() {
	if t != nil {
		t.ranker.mu.Lock()
		defer t.ranker.mu.Unlock()
		delete(t.ranker.trees, t)
	}
}

// BeforeKill returns the last measurement before the most recent OOM kill in the tree; zero if there is none.
func (t *Tree) BeforeKill() Usage {
	if t == nil {
		return Usage{}
	}
	t.ranker.mu.Lock()
	defer t.ranker.mu.Unlock()
	t.noteKills()
	return t.beforeKill
}

// noteKills keeps the last measurement if a process was killed since. The caller holds Ranker.mu.
func (t *Tree) noteKills() {
	if kills, _ := t.group.Exceeded(); kills > t.kills {
		t.kills, t.beforeKill = kills, t.last
	}
}

func (r *Ranker) run() {
	for {
		r.mu.Lock()
		trees := slices.Collect(maps.Keys(r.trees))
		r.running = len(trees) > 0
		r.mu.Unlock()
		if len(trees) == 0 {
			return
		}
		seconds := float64(r.pass(trees)) / bytesPerCPUSecond / float64(min(runtime.NumCPU(), maxCPUs))
		time.Sleep(minInterval)
		select {
		case <-r.added:
		case <-time.After(min(time.Duration(seconds*float64(time.Second)), maxInterval) - minInterval):
		}
	}
}

// pass measures and scores the trees, and returns the memory that they leave free.
func (r *Ranker) pass(trees []*Tree) (free int64) {
	free = r.limit - r.limit/20 // the kernel's own memory also counts against the limit
	all := make([]ranked, len(trees))
	for i, t := range trees {
		all[i] = ranked{Tree: t, used: t.measure()}
		free -= all[i].used.Total()
	}
	rank(all, r.limit)
	// Scores are relative to the first tree. If that keeps its place, its score falls as it grows, so the
	// others are lowered first.
	first := all[0]
	if first.gap == 0 {
		slices.Reverse(all)
	}
	for _, t := range all {
		var gap int64
		if t.Tree != first.Tree {
			gap = max(first.excess-t.excess, 2*r.limit/1000) // rounding must not change the order
		}
		t.score(t.used.Total(), gap)
	}
	return free
}

// measure reads the tree's cgroup, which counts a page once even if forked processes share it.
func (t *Tree) measure() (u Usage) {
	anonymous, shared := t.group.MemoryUsage()
	_, u.Root = memoryOf(t.root)
	u.Children, u.Shared = max(anonymous-u.Root, 0), shared
	if t.reserved.Elastic && u.Root > t.reserved.Heap {
		u.CommittedHeap = t.committedHeap()
	}
	t.ranker.mu.Lock()
	defer t.ranker.mu.Unlock()
	if t.noteKills(); u.Root > 0 { // the memory of a root that is exiting would appear as its children's
		t.last = u
	}
	return u
}

func (t *Tree) committedHeap() int64 {
	if t.perfData == "" && t.searches < maxSearches && time.Since(t.searched) > maxInterval {
		t.perfData, t.searches, t.searched = perfdata.Find(t.root), t.searches+1, time.Now()
	}
	if t.perfData == "" {
		return 0
	}
	return perfdata.CommittedHeap(perfdata.Read(t.root, t.perfData))
}

// score gives the tree's largest process a badness of the limit less a gap, and the others slightly less.
func (t *Tree) score(used, gap int64) {
	limit := t.ranker.limit
	step := limit / 1000
	if max(used-t.scoredUse, t.scoredUse-used, gap-t.gap, t.gap-gap) < step && time.Since(t.scored) < maxScoreAge {
		return
	}
	t.scored, t.scoredUse, t.gap = time.Now(), used, gap
	resident, largest := map[int]int64{}, int64(0)
	for _, pid := range t.group.Members() {
		resident[pid], _ = memoryOf(pid)
		largest = max(largest, resident[pid])
	}
	for pid, bytes := range resident {
		if bytes == 0 {
			continue // it is exiting, and only root may change its score now
		}
		handicap := min(largest-bytes, 2*step)
		if err := cgroups.SetOOMScoreAdj(pid, Score(bytes+gap+handicap, limit)); err != nil && !t.warned {
			t.warned = true
			t.ranker.log.Warn("OOM score not set", "pid", pid, "error", err)
		}
	}
}

// memoryOf returns the resident memory of a process and its anonymous part; 0 if it has exited.
func memoryOf(pid int) (resident, anonymous int64) {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	var size, shared int64
	if _, err := fmt.Sscan(string(text), &size, &resident, &shared); err != nil {
		return 0, 0
	}
	page := int64(os.Getpagesize())
	return resident * page, (resident - shared) * page
}
