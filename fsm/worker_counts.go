package fsm

import (
	"encoding/binary"
	"iter"
	"slices"
)

// The builds and memory sizes of the ALIVE workers are counted when workers come and go. So the
// scheduler knows without looking at workers what none of them could ever run. The counts follow
// from the records and are not part of snapshots.

// countOfferings updates the counts for a changed worker; old is nil for a new worker, w for a
// deleted one.
func (t *txn) countOfferings(old, w *Worker) {
	was, is := old != nil && old.State == WorkerAlive, w != nil && w.State == WorkerAlive
	if was && is && old.MemoryMB == w.MemoryMB && slices.Equal(old.Releases, w.Releases) {
		return
	}
	if was {
		t.countOffering(old, -1)
	}
	if is {
		t.countOffering(w, 1)
	}
}

func (t *txn) countOffering(w *Worker, by int) {
	count(&t.memoryCounts, memoryKey(w.MemoryMB), by)
	for _, b := range w.Releases {
		count(&t.releaseCounts, []byte(b), by)
	}
}

func memoryKey(mb int) []byte { return binary.BigEndian.AppendUint64(nil, uint64(max(mb, 0))) }

// count adds to a counter, which is deleted at 0.
func count(tx *edit[int], key []byte, by int) {
	n, _ := tx.Get(key)
	if n += by; n == 0 {
		tx.Delete(key)
	} else {
		tx.Insert(key, n)
	}
}

// Releases returns the releases that ALIVE workers run, each once, in alphabetical order.
func (s *State) Releases() iter.Seq[string] {
	return func(yield func(string) bool) {
		it := s.releaseCounts.sorted().ascending(nil)
		for b, _, ok := it.Next(); ok; b, _, ok = it.Next() {
			if !yield(string(b)) {
				return
			}
		}
	}
}

// AnyWorkerRuns reports whether an ALIVE worker runs a release.
func (s *State) AnyWorkerRuns(build string) bool {
	_, ok := s.releaseCounts.Get([]byte(build))
	return ok
}

// LargestMemoryMB returns the largest total memory of an ALIVE worker in MiB; 0 if there is none.
func (s *State) LargestMemoryMB() int {
	key, _, ok := s.memoryCounts.sorted().last()
	if !ok {
		return 0
	}
	return int(binary.BigEndian.Uint64(key))
}
