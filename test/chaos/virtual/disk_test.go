package virtual

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// disk is the durable data of a master, which remains after a crash.
type disk struct {
	mu      sync.Mutex
	durable content
}

func newDisk() *disk {
	return &disk{durable: content{logs: map[uint64]*raft.Log{}, kv: map[string][]byte{}, nums: map[string]uint64{}}}
}

// content is the log, the stable store and the two newest snapshots.
type content struct {
	logs      map[uint64]*raft.Log
	low, high uint64 // 0 if empty
	kv        map[string][]byte
	nums      map[string]uint64
	snaps     []saved // newest first
}

type saved struct {
	meta raft.SnapshotMeta
	data []byte
}

func (c *content) clone() content {
	out := *c
	out.logs, out.kv, out.nums = maps.Clone(c.logs), maps.Clone(c.kv), maps.Clone(c.nums)
	out.snaps = append([]saved(nil), c.snaps...)
	return out
}

func (c *content) store(logs []*raft.Log) {
	for _, l := range logs {
		c.logs[l.Index] = l
		if c.low == 0 {
			c.low = l.Index
		}
		c.high = max(c.high, l.Index)
	}
}

func (c *content) deleteRange(from, to uint64) {
	for i := from; i <= to; i++ {
		delete(c.logs, i)
	}
	if from <= c.low {
		c.low = to + 1
	}
	if to >= c.high {
		c.high = from - 1
	}
	if c.low > c.high {
		c.low, c.high = 0, 0
	}
}

// files is a process's view of its disk: raft.LogStore, raft.StableStore and raft.SnapshotStore.
// Writes are atomic, as bolt transactions are, and durable when they return, unless acksEarly is
// true.
type files struct {
	random    *random
	wait      func() // waits while the process is frozen
	acksEarly bool   // sabotage: writes return before they are durable

	mu      sync.Mutex
	disk    *disk // nil after a crash
	mem     content
	slowest time.Duration // the longest time of a write
	hung    chan struct{} // if not nil, writes wait until it is closed
}

const normalWrite = time.Millisecond

func openFiles(d *disk, random *random, wait func()) *files {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &files{random: random, wait: wait, disk: d, mem: d.durable.clone(), slowest: normalWrite}
}

// detach separates a crashed process from its disk, which stays as it is.
func (f *files) detach() {
	f.mu.Lock()
	f.disk = nil
	f.mu.Unlock()
	f.unhang()
	f.setSlowest(0)
}

func (f *files) setSlowest(d time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.slowest = d
}

// hang makes all writes wait, including those under way.
func (f *files) hang() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.disk != nil && f.hung == nil {
		f.hung = make(chan struct{})
	}
}

func (f *files) unhang() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.hung != nil {
		close(f.hung)
		f.hung = nil
	}
}

// pass waits for d, and for the end of a hang.
func (f *files) pass(d time.Duration) {
	if d > 0 {
		time.Sleep(d)
	}
	for {
		f.mu.Lock()
		hung := f.hung
		f.mu.Unlock()
		if hung == nil {
			break
		}
		<-hung
	}
	f.wait()
}

// write changes the disk at some time before it returns.
func (f *files) write(change func(*content)) error {
	f.mu.Lock()
	total := time.Duration(f.random.int63n(int64(f.slowest) + 1))
	f.mu.Unlock()
	before := time.Duration(f.random.int63n(int64(total) + 1))
	if f.acksEarly {
		go func() { f.pass(before + 200*time.Millisecond); f.sync(change) }()
	} else {
		f.pass(before)
		f.sync(change)
	}
	f.pass(total - before)
	f.mu.Lock()
	defer f.mu.Unlock()
	change(&f.mem)
	return nil
}

// sync makes a change durable unless the process has crashed.
func (f *files) sync(change func(*content)) {
	f.mu.Lock()
	disk := f.disk
	f.mu.Unlock()
	if disk == nil {
		return
	}
	disk.mu.Lock()
	defer disk.mu.Unlock()
	change(&disk.durable)
}

func (f *files) FirstIndex() (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.mem.low, nil
}

func (f *files) LastIndex() (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.mem.high, nil
}

func (f *files) GetLog(index uint64, log *raft.Log) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	l, ok := f.mem.logs[index]
	if !ok {
		return raft.ErrLogNotFound
	}
	*log = *l
	return nil
}

func (f *files) StoreLog(log *raft.Log) error { return f.StoreLogs([]*raft.Log{log}) }

func (f *files) StoreLogs(logs []*raft.Log) error {
	logs = copies(logs) // the caller may change its own
	return f.write(func(c *content) { c.store(logs) })
}

func copies(logs []*raft.Log) []*raft.Log {
	out := make([]*raft.Log, len(logs))
	for i, l := range logs {
		own := *l
		out[i] = &own
	}
	return out
}

func (f *files) DeleteRange(from, to uint64) error {
	return f.write(func(c *content) { c.deleteRange(from, to) })
}

func (f *files) Set(key, val []byte) error {
	k, v := string(key), bytes.Clone(val)
	return f.write(func(c *content) { c.kv[k] = v })
}

func (f *files) Get(key []byte) ([]byte, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if val, ok := f.mem.kv[string(key)]; ok {
		return val, nil
	}
	return nil, errNotFound
}

// hole returns an entry that is missing between the newest snapshot and the end of the log. A
// correct disk has none.
func (f *files) hole() (index uint64, found bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var from uint64
	if len(f.mem.snaps) > 0 {
		from = f.mem.snaps[0].meta.Index
	}
	for i := from + 1; i <= f.mem.high; i++ {
		if _, ok := f.mem.logs[i]; !ok {
			return i, true
		}
	}
	return 0, false
}

// errNotFound has the text that raft expects of a stable store.
var errNotFound = errors.New("not found")

func (f *files) SetUint64(key []byte, val uint64) error {
	k := string(key)
	return f.write(func(c *content) { c.nums[k] = val })
}

func (f *files) GetUint64(key []byte) (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.mem.nums[string(key)], nil
}

// snapshotFiles is the raft.SnapshotStore of files, whose methods conflict with those of the other
// interfaces.
type snapshotFiles struct{ *files }

func (s snapshotFiles) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &sink{files: s.files, saved: saved{meta: raft.SnapshotMeta{
		Version: version, ID: fmt.Sprintf("%d-%d", term, index), Index: index, Term: term,
		Configuration: configuration, ConfigurationIndex: configurationIndex,
	}}}, nil
}

func (s snapshotFiles) List() ([]*raft.SnapshotMeta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var list []*raft.SnapshotMeta
	for _, snap := range s.mem.snaps {
		meta := snap.meta
		list = append(list, &meta)
	}
	return list, nil
}

func (s snapshotFiles) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, snap := range s.mem.snaps {
		if snap.meta.ID == id {
			meta := snap.meta
			return &meta, io.NopCloser(bytes.NewReader(snap.data)), nil
		}
	}
	return nil, nil, fmt.Errorf("no snapshot %s", id)
}

// sink is a snapshot that is written. It exists after Close.
type sink struct {
	files  *files
	saved  saved
	closed bool
}

func (s *sink) Write(p []byte) (int, error) {
	s.saved.data = append(s.saved.data, p...)
	return len(p), nil
}

func (s *sink) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	s.saved.meta.Size = int64(len(s.saved.data))
	return s.files.write(func(c *content) {
		c.snaps = append([]saved{s.saved}, c.snaps...)
		// As in raft's file store, an old snapshot that is completed late does not become the
		// newest.
		slices.SortStableFunc(c.snaps, func(x, y saved) int {
			return cmp.Or(cmp.Compare(y.meta.Term, x.meta.Term), cmp.Compare(y.meta.Index, x.meta.Index))
		})
		c.snaps = c.snaps[:min(2, len(c.snaps))]
	})
}

func (s *sink) Cancel() error { s.closed = true; return nil }
func (s *sink) ID() string    { return s.saved.meta.ID }
