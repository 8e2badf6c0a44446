package storage

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/hashicorp/raft"
	bolterrors "go.etcd.io/bbolt/errors"
)

// boltStore is what raft-boltdb's store implements.
type boltStore interface {
	raft.LogStore
	raft.StableStore
	Close() error
}

// checkedLog is the log and the stable store that raft uses, on top of raft-boltdb's.
//
// Raft answers a failed write by stepping down and trying again without end, or by a panic; a wrong
// byte it does not notice at all. So here every record carries a checksum, a write that finds no
// space waits for some, and every other failure ends the process with a message.
type checkedLog struct {
	store boltStore
	dir   string
	space *DiskSpace // nil: want of space is a failure like others

	mu    sync.Mutex
	ctx   context.Context // the node's; writes stop waiting when it ends
	fatal func(error)     // nil before the node runs: failures are only returned
}

// start makes failures fatal until ctx ends.
func (l *checkedLog) start(ctx context.Context, fatal func(error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ctx, l.fatal = ctx, fatal
}

func (l *checkedLog) running() (context.Context, func(error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.ctx == nil {
		return context.Background(), nil
	}
	return l.ctx, l.fatal
}

// write repeats a write until it succeeds, fails for another reason than want of space, or the node
// closes.
func (l *checkedLog) write(what string, do func() error) error {
	ctx, _ := l.running()
	waiting := false
	for {
		err := recoverFaults(do)
		if err == nil || l.space == nil || !isNoSpace(err) || ctx.Err() != nil {
			if waiting {
				l.space.addWaiting(-1)
			}
			return l.result(what, err)
		}
		if l.space.releaseReserve(err) {
			continue
		}
		if !waiting {
			waiting = true
			l.space.addWaiting(+1)
		}
		delay.For(ctx, spaceRetry)
	}
}

func (l *checkedLog) read(what string, do func() error) error {
	return l.result(what, recoverFaults(do))
}

// result returns err as raft should see it. It ends the process for an error that raft cannot
// handle.
func (l *checkedLog) result(what string, err error) error {
	if err == nil || errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, bolterrors.ErrDatabaseNotOpen) ||
		isNotFound(err) {
		return err
	}
	ctx, fatal := l.running()
	if !errors.Is(err, ErrCorrupt) && !errors.Is(err, ErrOldRelease) {
		err = fmt.Errorf("%w: %s in %s: %w; check the disk, then restart", ErrDisk, what, l.dir, err)
	}
	if fatal != nil && ctx.Err() == nil {
		fatal(err)
	}
	return err
}

// isNotFound reports whether a stable store has answered that it lacks the key, which raft, too,
// recognises by the text.
func isNotFound(err error) bool { return err.Error() == "not found" }

// recoverFaults turns a fault in the mapped file (a read error of the disk arrives as a signal) and
// a panic of bbolt into an error.
func recoverFaults(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch p := recover().(type) {
		case nil:
		case error:
			err = fmt.Errorf("the log file cannot be used: %w", p)
		default:
			err = fmt.Errorf("the log file cannot be used: %v", p)
		}
	}()
	return do()
}

// FirstIndex implements raft.LogStore.
func (l *checkedLog) FirstIndex() (index uint64, err error) {
	err = l.read("find the first entry", func() (err error) { index, err = l.store.FirstIndex(); return err })
	return index, err
}

// LastIndex implements raft.LogStore.
func (l *checkedLog) LastIndex() (index uint64, err error) {
	err = l.read("find the last entry", func() (err error) { index, err = l.store.LastIndex(); return err })
	return index, err
}

// GetLog implements raft.LogStore.
func (l *checkedLog) GetLog(index uint64, entry *raft.Log) error {
	return l.read("read an entry", func() error {
		if err := l.store.GetLog(index, entry); err != nil {
			if errors.Is(err, raft.ErrLogNotFound) {
				return err
			}
			return Corruptf(l.dir, "entry %d cannot be decoded: %v", index, err)
		}
		if err := verifyEntry(index, entry); err != nil {
			return unreadable(l.dir, err)
		}
		return nil
	})
}

// StoreLog implements raft.LogStore.
func (l *checkedLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (l *checkedLog) StoreLogs(entries []*raft.Log) error {
	summed := make([]*raft.Log, len(entries))
	for i, e := range entries {
		summed[i] = withChecksum(e)
	}
	return l.write("append to the log", func() error { return l.store.StoreLogs(summed) })
}

// DeleteRange implements raft.LogStore.
func (l *checkedLog) DeleteRange(first, last uint64) error {
	return l.write("drop old entries", func() error { return l.store.DeleteRange(first, last) })
}

// Set implements raft.StableStore.
func (l *checkedLog) Set(key, value []byte) error {
	err := l.write("store "+string(key), func() error {
		return l.store.Set(summedKey(key), appendChecksum(key, value))
	})
	if ctx, _ := l.running(); err != nil && ctx.Err() != nil {
		// Raft panics over a term that cannot be stored. While the node closes that must not
		// happen, so this returns only after Close has given up waiting.
		delay.For(context.Background(), 2*CloseTimeout)
	}
	return err
}

// Get implements raft.StableStore.
func (l *checkedLog) Get(key []byte) (value []byte, err error) {
	err = l.read("read "+string(key), func() (err error) {
		stored, err := l.store.Get(summedKey(key))
		if err != nil && isNotFound(err) {
			value, err = l.store.Get(key) // as releases before checksums wrote it
			return err
		}
		if err != nil {
			return err
		}
		var ok bool
		if value, ok = verifyValue(key, stored); !ok {
			return Corruptf(l.dir, "the checksum of %s is wrong", key)
		}
		return nil
	})
	return value, err
}

// SetUint64 implements raft.StableStore.
func (l *checkedLog) SetUint64(key []byte, value uint64) error {
	return l.Set(key, uint64Bytes(value))
}

// GetUint64 implements raft.StableStore.
func (l *checkedLog) GetUint64(key []byte) (uint64, error) {
	value, err := l.Get(key)
	if err != nil {
		return 0, err
	}
	number, ok := uint64From(value)
	if !ok {
		return 0, l.result("read "+string(key), Corruptf(l.dir, "%s has %d bytes", key, len(value)))
	}
	return number, nil
}

// Close implements io.Closer.
func (l *checkedLog) Close() error { return recoverFaults(l.store.Close) }
