package fsm

import (
	"encoding/binary"
)

// A scheduling pass must not cost more in a large cluster than in a small one. Therefore the state
// has an index of the workers with free capacity, ordered by free cores. It follows from the
// records and is not part of snapshots.

// hasCapacity reports whether something new could be placed on a worker at all.
func (w *Worker) hasCapacity() bool {
	return w != nil && w.State == WorkerAlive && w.CoresFree() > 0 && w.MemoryFreeMB() > 0
}

// freeKey orders workers by free cores, then by id.
func freeKey(w *Worker) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(w.CoresFree())), w.ID...)
}

// putWorker stores a worker's record.
func (t *txn) putWorker(w *Worker) {
	old, _ := t.workers.Insert([]byte(w.ID), w)
	t.indexWorker(old, w)
}

func (t *txn) deleteWorker(id string) {
	old, _ := t.workers.Delete([]byte(id))
	t.indexWorker(old, nil)
}

// indexWorker updates the indexes for a changed worker. old is nil for a new worker, w for a
// deleted one.
func (t *txn) indexWorker(old, w *Worker) {
	t.countOfferings(old, w)
	t.indexQueuedWorker(old, w)
	if old.hasCapacity() && !(w.hasCapacity() && w.CoresFree() == old.CoresFree()) {
		t.freeWorkers.Delete(freeKey(old))
	}
	if w.hasCapacity() {
		t.freeWorkers.Insert(freeKey(w), w)
	}
	if old != nil && old.State == WorkerDead {
		if key := addressKey(old.Host, old.Port); t.isDeadAt(key, old.ID) {
			t.deadAddresses.Delete(key)
		}
	}
	if w != nil && w.State == WorkerDead {
		t.deadAddresses.Insert(addressKey(w.Host, w.Port), w.ID)
	}
}

func (t *txn) isDeadAt(address []byte, id string) bool {
	at, ok := t.deadAddresses.Get(address)
	return ok && at == id
}

// FreeWorkers iterates over workers with free capacity.
type FreeWorkers struct{ rest cursor[*Worker] }

// FreeWorkersByCores returns the ALIVE workers with both cores and memory free, by ascending free
// cores and id, or in exactly the opposite order if mostFirst is set.
func (s *State) FreeWorkersByCores(mostFirst bool) *FreeWorkers {
	if mostFirst {
		return &FreeWorkers{s.freeWorkers.sorted().descending()}
	}
	return &FreeWorkers{s.freeWorkers.sorted().ascending(nil)}
}

// Next returns the next worker; ok is false after the last one.
func (f *FreeWorkers) Next() (w *Worker, ok bool) {
	_, w, ok = f.rest.Next()
	return w, ok
}

// FreeWorkerCount returns the number of workers with free capacity.
func (s *State) FreeWorkerCount() int { return s.freeWorkers.Len() }
