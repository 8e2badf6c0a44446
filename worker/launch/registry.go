package launch

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/worker/process/supervisor"
)

// report is what a registry needs to know about the state of a process.
type report interface {
	Final() bool // the process has ended, or was never started
}

// Info describes an executor or one run of a driver.
type Info[Spec any, Report report] struct {
	Spec    Spec
	Report  Report // the current state
	Started time.Time
	PID     int // of its process, which leads a session; 0 if there is none now
	// BorrowsAbove is the memory in bytes above which that process has a loan; 0 if its heap is fixed.
	BorrowsAbove int64
	// HeapBorrowsAbove is the size in bytes that its heap must also exceed for a loan.
	HeapBorrowsAbove int64
}

// registry holds the processes of one kind: the running ones, those whose end the master has not
// acknowledged, and the last few others, so that a repeated launch command is recognised.
type registry[Key comparable, Spec any, Report report] struct {
	onReport func(Report)
	retained int // acknowledged ends that are remembered
	// supervisor stores the checkpoints of entries until they are acknowledged; nil for none.
	supervisor *supervisor.Client
	keyOf      func(Key) string

	mu           sync.Mutex
	closed       bool // nothing is launched any more
	entries      map[Key]*entry[Spec, Report]
	acknowledged []Key // oldest first
	launches     int
	wg           sync.WaitGroup
}

type entry[Spec any, Report report] struct {
	info         Info[Spec, Report]
	key          string // in the supervisor
	saved        checkpoint[Report]
	resumed      bool     // an earlier agent has received its launch command
	order        int      // of launch
	scratchDirs  []string // of a driver
	acknowledged bool
	ctx          context.Context // ends when the process has to; its cause is the reason
	stop         context.CancelCauseFunc
	done         chan struct{} // closed after the final report

	reporting sync.Mutex // taken before registry.mu
}

func newRegistry[Key comparable, Spec any, Report report](
	cfg *Config, keyOf func(Key) string, onReport func(Report),
) registry[Key, Spec, Report] {
	return registry[Key, Spec, Report]{onReport: onReport, retained: cfg.Retained, supervisor: cfg.Supervisor,
		keyOf: keyOf, entries: map[Key]*entry[Spec, Report]{}}
}

// add registers a process that is about to be launched, or restores what an earlier agent knew of it. The
// caller holds mu, and calls finish after the final report.
func (r *registry[Key, Spec, Report]) add(key Key, spec Spec, first Report) *entry[Spec, Report] {
	r.launches++
	e := &entry[Spec, Report]{
		info: Info[Spec, Report]{Spec: spec, Report: first, Started: time.Now()}, order: r.launches,
		done: make(chan struct{}),
	}
	e.ctx, e.stop = context.WithCancelCause(context.Background())
	r.entries[key] = e
	r.wg.Add(1)
	e.key = r.keyOf(key)
	if e.resumed = r.supervisor.Load(e.key+checkpointKey, &e.saved); !e.resumed {
		e.saved.Started = e.info.Started
		r.save(e)
		return e
	}
	e.info.Started = e.saved.Started
	if e.saved.Final != nil {
		e.info.Report = *e.saved.Final
	} else if cause := e.saved.cause(); cause != nil {
		e.stop(cause)
	}
	return e
}

// save stores an entry's checkpoint. The caller holds mu.
func (r *registry[Key, Spec, Report]) save(e *entry[Spec, Report]) {
	r.supervisor.Save(e.key+checkpointKey, e.saved)
}

// Inherited reports whether an earlier agent has accepted the launch of a process that this one has not
// started or adopted yet.
func (r *registry[Key, Spec, Report]) Inherited(key Key) bool {
	return !r.Listed(key) && r.supervisor.Load(r.keyOf(key)+checkpointKey, new(checkpoint[Report]))
}

// Listed reports whether a process is in List.
func (r *registry[Key, Spec, Report]) Listed(key Key) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[key]
	return e != nil && !e.acknowledged
}

// setProcess notes the process of an entry; nil when it has ended.
func (r *registry[Key, Spec, Report]) setProcess(e *entry[Spec, Report], p *child) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.info.PID, e.info.BorrowsAbove, e.info.HeapBorrowsAbove = 0, 0, 0
	if p != nil {
		e.info.PID = p.PID()
		e.info.BorrowsAbove, e.info.HeapBorrowsAbove = p.memory.borrowsAbove()
	}
}

func (r *registry[Key, Spec, Report]) finish(e *entry[Spec, Report]) {
	close(e.done)
	r.wg.Done()
}

// report updates the state of a process, and sends it if change returns true. Reports of one
// process are sent in order.
func (r *registry[Key, Spec, Report]) report(e *entry[Spec, Report], change func(*Report) bool) {
	e.reporting.Lock()
	defer e.reporting.Unlock()
	r.mu.Lock()
	send := change(&e.info.Report)
	current := e.info.Report
	if current.Final() && e.saved.Final == nil { // before the leader has it, so that no agent reports otherwise
		e.saved.Final = &current
		r.save(e)
	}
	r.mu.Unlock()
	if send {
		r.onReport(current)
	}
}

// Kill asks a process to end; the reason becomes part of its final report. It reports whether the
// process was running.
func (r *registry[Key, Spec, Report]) Kill(key Key, reason string) bool {
	return r.stop(key, errors.New(reason))
}

func (r *registry[Key, Spec, Report]) stop(key Key, reason error) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stopEntry(r.entries[key], reason)
}

// stopEntry is stop for an entry, which may be nil. The caller holds mu.
func (r *registry[Key, Spec, Report]) stopEntry(e *entry[Spec, Report], reason error) bool {
	if e == nil || e.info.Report.Final() {
		return false
	}
	if e.ctx.Err() == nil {
		e.saved.Stop, e.saved.Fenced = reason.Error(), errors.Is(reason, ErrLeaseExpired)
		r.save(e)
	}
	e.stop(reason)
	return true
}

// List returns the current state of all processes that are running or whose end has not been
// acknowledged, in order of launch.
func (r *registry[Key, Spec, Report]) List() []Report {
	var out []Report
	for _, info := range r.infos(func(e *entry[Spec, Report]) bool { return !e.acknowledged }) {
		out = append(out, info.Report)
	}
	return out
}

// Running returns the processes that have not ended, in order of launch.
func (r *registry[Key, Spec, Report]) Running() []Info[Spec, Report] {
	return r.infos(func(e *entry[Spec, Report]) bool { return !e.info.Report.Final() })
}

// Finished returns the ended processes that are still remembered, in order of launch.
func (r *registry[Key, Spec, Report]) Finished() []Info[Spec, Report] {
	return r.infos(func(e *entry[Spec, Report]) bool { return e.info.Report.Final() })
}

func (r *registry[Key, Spec, Report]) infos(want func(*entry[Spec, Report]) bool) []Info[Spec, Report] {
	r.mu.Lock()
	defer r.mu.Unlock()
	var chosen []*entry[Spec, Report]
	for _, e := range r.entries {
		if want(e) {
			chosen = append(chosen, e)
		}
	}
	slices.SortFunc(chosen, func(a, b *entry[Spec, Report]) int { return cmp.Compare(a.order, b.order) })
	out := make([]Info[Spec, Report], len(chosen))
	for i, e := range chosen {
		out[i] = e.info
	}
	return out
}

// Acknowledge notes that the master has the final report of a process, which is then no longer in
// List.
func (r *registry[Key, Spec, Report]) Acknowledge(key Key) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := r.entries[key]
	if e == nil || e.acknowledged || !e.info.Report.Final() {
		return
	}
	e.acknowledged = true
	r.supervisor.Delete(e.key)
	r.acknowledged = append(r.acknowledged, key)
	for len(r.acknowledged) > r.retained {
		delete(r.entries, r.acknowledged[0])
		r.acknowledged = r.acknowledged[1:]
	}
}

// close refuses new launches, stops all processes and waits for their ends.
func (r *registry[Key, Spec, Report]) close(reason error) {
	r.mu.Lock()
	r.closed = true
	for _, e := range r.entries {
		e.stop(reason)
	}
	r.mu.Unlock()
	r.wg.Wait()
}
