package storage

import (
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/hashicorp/raft"
)

// StallDetector measures how long writes to the local log have been in flight. While the oldest is
// older than a limit, the disk is stalled.
//
// hashicorp/raft sends heartbeats from goroutines of their own, so the followers of a leader whose
// disk hangs never elect another one, while nothing commits (its issues 503, 612, 614). The
// transport therefore refuses outgoing AppendEntries while the disk is stalled, and the others
// elect a leader that can write.
type StallDetector struct {
	limit       time.Duration
	fatal       time.Duration
	ignoreWhile func() bool
	onFatal     func(stalled time.Duration)
	changed     chan struct{} // capacity 1

	mu      sync.Mutex
	writes  map[uint64]time.Time // start of each write in flight
	next    uint64
	stalled bool
	timer   *time.Timer // runs while a write is in flight
	due     time.Time   // when it should fire

	tolerated time.Time // no stall begins before this time
}

// NewStallDetector returns a detector that calls onFatal once a write has been in flight for limit
// and fatal together. It does not while ignoreWhile, which may be nil, returns true: then the disk
// answers, and the write waits for something else (space), however long.
func NewStallDetector(
	limit, fatal time.Duration, ignoreWhile func() bool, onFatal func(stalled time.Duration),
) *StallDetector {
	return &StallDetector{
		limit: limit, fatal: fatal, ignoreWhile: ignoreWhile, onFatal: onFatal,
		changed: make(chan struct{}, 1), writes: make(map[uint64]time.Time),
	}
}

// Stalled reports whether a write is older than the limit, and was not tolerated.
func (d *StallDetector) Stalled() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.stalled
}

// Age returns the age of the oldest write in flight, or 0.
func (d *StallDetector) Age() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.age()
}

// Tolerate keeps a stall from beginning for the given time. It does not postpone onFatal.
func (d *StallDetector) Tolerate(period time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tolerated = time.Now().Add(period)
}

// Changed returns a channel that delivers a value after Stalled has changed.
func (d *StallDetector) Changed() <-chan struct{} { return d.changed }

// Begin notes a write that starts now. The caller calls end when the write has ended.
func (d *StallDetector) Begin() (end func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	id := d.next
	d.next++
	d.writes[id] = time.Now()
	if len(d.writes) == 1 {
		d.checkAfter(d.limit)
	}
	return func() { d.end(id) }
}

func (d *StallDetector) end(id uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.writes, id)
	if len(d.writes) == 0 {
		d.timer.Stop()
		d.set(false)
		return
	}
	if d.age() < d.limit {
		d.set(false)
	}
	d.checkAfter(d.limit - d.age())
}

// checkAfter schedules the next check. The caller holds mu.
func (d *StallDetector) checkAfter(pause time.Duration) {
	d.due = time.Now().Add(pause)
	if d.timer == nil {
		d.timer = time.AfterFunc(pause, d.check)
		return
	}
	d.timer.Reset(pause)
}

// age returns the age of the oldest write in flight. The caller holds mu.
func (d *StallDetector) age() time.Duration {
	var oldest time.Duration
	for _, start := range d.writes {
		oldest = max(oldest, time.Since(start))
	}
	return oldest
}

// check updates stalled, and calls onFatal when the disk has been stalled for too long.
func (d *StallDetector) check() {
	d.mu.Lock()
	d.discountPause(time.Since(d.due))
	age := d.age()
	switch {
	case len(d.writes) == 0:
	case age < d.limit:
		d.checkAfter(d.limit - age)
	case age < d.limit+d.fatal && time.Now().Before(d.tolerated):
		d.checkAfter(min(time.Until(d.tolerated), d.limit+d.fatal-age))
	case age < d.limit+d.fatal:
		d.set(true)
		d.checkAfter(min(d.limit, d.limit+d.fatal-age))
	case d.ignoreWhile != nil && d.ignoreWhile():
		d.set(true)
		d.checkAfter(d.fatal)
	default:
		d.set(true)
		d.mu.Unlock()
		d.onFatal(age)
		return
	}
	d.mu.Unlock()
}

// discountPause subtracts from the writes' ages the time for which this process itself was stopped,
// which shows in a check that runs late: the disk may have answered long ago, and the process must
// not end when it continues after a SIGSTOP. The caller holds mu.
func (d *StallDetector) discountPause(late time.Duration) {
	if late < d.limit {
		return
	}
	for id, start := range d.writes {
		d.writes[id] = start.Add(late)
	}
}

// set changes stalled and signals the change. The caller holds mu.
func (d *StallDetector) set(stalled bool) {
	if d.stalled == stalled {
		return
	}
	d.stalled = stalled
	mailbox.Signal(d.changed)
}

// TimeLogs returns a log store whose writes are timed by d.
func (d *StallDetector) TimeLogs(logs raft.LogStore) raft.LogStore { return &timedLogs{logs, d} }

// TimeStable returns a stable store (terms and votes) whose writes are timed by d.
func (d *StallDetector) TimeStable(stable raft.StableStore) raft.StableStore {
	return &timedStable{stable, d}
}

type timedLogs struct {
	raft.LogStore
	stall *StallDetector
}

func (s *timedLogs) StoreLog(log *raft.Log) error {
	defer s.stall.Begin()()
	return s.LogStore.StoreLog(log)
}

func (s *timedLogs) StoreLogs(logs []*raft.Log) error {
	defer s.stall.Begin()()
	return s.LogStore.StoreLogs(logs)
}

type timedStable struct {
	raft.StableStore
	stall *StallDetector
}

func (s *timedStable) Set(key, val []byte) error {
	defer s.stall.Begin()()
	return s.StableStore.Set(key, val)
}

func (s *timedStable) SetUint64(key []byte, val uint64) error {
	defer s.stall.Begin()()
	return s.StableStore.SetUint64(key, val)
}
