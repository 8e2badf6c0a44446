package diskfault

import (
	"context"
	"sync"
	"syscall"
	"time"
)

// Hang is which operations wait until the faults change.
type Hang string

// Closing a file never hangs.
const (
	HangNothing Hang = ""
	// HangSyncs is a disk that does not answer while the page cache still accepts writes.
	HangSyncs Hang = "syncs"
	// HangWrites hangs everything that changes the disk. A page that is being written cannot be
	// read, not even by mmap.
	HangWrites Hang = "writes"
	// HangAll hangs reads too, except from the page cache.
	HangAll Hang = "all"
)

// Faults configures how the disk fails. The zero value is a disk without faults.
type Faults struct {
	Hang Hang `json:"hang,omitempty"`
	// Slow delays each write and each sync.
	Slow time.Duration `json:"slow,omitempty"`
	// Err is returned by writes and syncs, such as EIO.
	Err syscall.Errno `json:"err,omitempty"`
	// ErrFromSync, if positive, postpones Err until the nth sync from now, which is the first to fail.
	ErrFromSync int `json:"err_from_sync,omitempty"`
	// Full makes the disk report no free space, and makes writes fail with ENOSPC. That includes
	// overwriting, as on file systems that copy on write.
	Full bool `json:"full,omitempty"`
}

// kind is what an operation does to the disk.
type kind int

const (
	reads  kind = iota
	writes      // takes space
	frees       // changes the disk without taking space
	syncs
)

func (f Faults) hangs(k kind) bool {
	return f.Hang == HangAll || f.Hang == HangWrites && k != reads || f.Hang == HangSyncs && k == syncs
}

func (f Faults) fails(k kind) syscall.Errno {
	switch {
	case k == reads:
		return 0
	case f.Err != 0 && f.ErrFromSync <= 0:
		return f.Err
	case f.Full && k == writes:
		return syscall.ENOSPC
	}
	return 0
}

// barrier delays and fails operations according to the faults.
type barrier struct {
	mu      sync.Mutex
	faults  Faults
	changed chan struct{} // closed when the faults or held change
	held    int           // operations that hang
}

func newBarrier() *barrier { return &barrier{changed: make(chan struct{})} }

func (b *barrier) set(f Faults) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.faults = f
	b.tell()
}

func (b *barrier) get() Faults {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.faults
}

// tell wakes all waiting operations. The caller holds mu.
func (b *barrier) tell() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// pass waits until an operation may continue, and returns the error that it fails with. Signals do
// not end the wait: the caller is in state D, in which even SIGKILL has no effect.
func (b *barrier) pass(k kind) syscall.Errno {
	b.mu.Lock()
	for b.faults.hangs(k) {
		b.held++
		b.tell()
		changed := b.changed
		for b.faults.hangs(k) {
			b.mu.Unlock()
			<-changed
			b.mu.Lock()
			changed = b.changed
		}
		b.held--
	}
	if slow := b.faults.Slow; slow > 0 && k != reads {
		b.mu.Unlock()
		time.Sleep(slow) // simulates a slow disk, which may fail in the meantime
		b.mu.Lock()
	}
	defer b.mu.Unlock()
	if k == syncs && b.faults.ErrFromSync > 0 {
		b.faults.ErrFromSync--
	}
	return b.faults.fails(k)
}

// waitHeld waits until an operation hangs.
func (b *barrier) waitHeld(ctx context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	for b.held == 0 {
		changed := b.changed
		b.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		b.mu.Lock()
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}
