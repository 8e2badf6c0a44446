package fsm

import (
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// A drained worker is in state DECOMMISSIONED: nothing new is placed on it, and what runs continues
// until its driver releases it. It stays drained through changes of the leader and false reports of
// its death, until it restarts or is recommissioned.

// DecommissionWorker drains a worker (Master.decommissionWorker). A worker that is drained already
// is left unchanged.
type DecommissionWorker struct {
	ID          string `cbor:"1,keyasint"`
	At          int64  `cbor:"2,keyasint"`           // ms since the epoch
	Incarnation string `cbor:"3,keyasint,omitempty"` // empty for any
}

// DecommissionWorkers drains several workers in one step, so that nothing which leaves one of them
// is placed on the next. Workers are selected by id or by host; the case of host names is ignored
// (Master.decommissionWorkersOnHosts). Unknown ones are ignored.
type DecommissionWorkers struct {
	Hosts []string `cbor:"1,keyasint,omitempty"`
	At    int64    `cbor:"2,keyasint"`
	IDs   []string `cbor:"3,keyasint,omitempty"`
}

// WorkersDecommissioned is the result of DecommissionWorkers. Workers counts the selected ones,
// including those that were drained already.
type WorkersDecommissioned struct {
	Workers int `cbor:"1,keyasint,omitempty"`
}

// EvictWorkers ends what still runs on drained workers. Executors are LOST; supervised drivers are
// started elsewhere when their worker has ended them. Workers that are not drained are ignored.
type EvictWorkers struct {
	IDs []string `cbor:"1,keyasint"`
	At  int64    `cbor:"2,keyasint"`
}

// WorkersEvicted is the result of EvictWorkers: how much was ended.
type WorkersEvicted struct {
	Executors int `cbor:"1,keyasint,omitempty"`
	Drivers   int `cbor:"2,keyasint,omitempty"`
}

// RecommissionWorker ends the drain of a worker, which is ALIVE again and gets new work. Its
// decommissioned executors are ended, since drivers give them no more tasks. A worker that is not
// drained is left unchanged. Spark's own Worker cannot be recommissioned; that is refused with
// CodeInvalid.
type RecommissionWorker struct {
	ID string `cbor:"1,keyasint"`
	At int64  `cbor:"2,keyasint"`
}

// Drain is what a registering worker says about being drained.
type Drain uint8

const (
	// DrainNone means that the worker takes work.
	DrainNone Drain = iota
	// DrainRemembered means that the worker was drained in this incarnation and has not been told
	// of the end of the drain. The replicated state knows better, unless an operator has restored
	// one that is older than the drain.
	DrainRemembered
	// DrainRequested means that the worker wants to be drained and no leader has confirmed it yet.
	DrainRequested
)

func (c *DecommissionWorker) apply(t *txn) (any, *Refusal) {
	w, ok := t.liveWorker(c.ID, c.Incarnation)
	if !ok {
		return nil, refuse(CodeUnknownWorker, "worker %s is not registered, or not with this incarnation", c.ID)
	}
	t.drain(w, c.At)
	return nil, nil
}

func (c *DecommissionWorkers) apply(t *txn) (any, *Refusal) {
	hosts := make(map[string]bool, len(c.Hosts))
	for _, h := range c.Hosts {
		hosts[strings.ToLower(h)] = true
	}
	var out WorkersDecommissioned
	for _, w := range list(&t.workers, nil) {
		if w.State != WorkerDead && (hosts[strings.ToLower(w.Host)] || slices.Contains(c.IDs, w.ID)) {
			t.drain(w, c.At)
			out.Workers++
		}
	}
	return out, nil
}

func (c *EvictWorkers) apply(t *txn) (any, *Refusal) {
	var out WorkersEvicted
	for _, id := range c.IDs {
		if w, ok := t.worker(id); !ok || w.State != WorkerDecommissioned {
			continue
		}
		out.Executors += t.endDecommissioned(id, "its worker was drained and the time limit has passed", c.At, true)
		t.forgetShuffleUsers(id)
		for _, d := range list(&t.driversOn, workerExecPrefix(id)) {
			d = copyDriver(d)
			d.EvictRequested = true
			t.drivers.Insert([]byte(d.ID), d)
			t.driversOn.Insert(driverOnKey(d), d)
			t.emit(Event{Kind: DriverKillRequested, Driver: d})
			out.Drivers++
		}
		t.note(history.Event{Kind: history.WorkerEvicted, At: c.At, Worker: id})
	}
	return out, nil
}

// endDecommissioned ends the decommissioned executors of a worker and returns their number. Protected executors
// keep running unless force is set.
func (t *txn) endDecommissioned(workerID, reason string, at int64, force bool) (ended int) {
	for _, e := range list(&t.executorsOn, workerExecPrefix(workerID)) {
		mayEnd := force || !e.Protected()
		if e.State == ExecutorDecommissioned && mayEnd {
			t.endExecutor(e, ExecutorLost, reason, nil, at, false)
			ended++
		}
	}
	return ended
}

// drain sets a worker to DECOMMISSIONED. Its executors become DECOMMISSIONED too, which returns
// their cores to the application but not to the worker. Those that have not started are ended: a
// driver only lets go of executors that have registered with it.
func (t *txn) drain(w *Worker, at int64) {
	if w.State == WorkerDecommissioned {
		return
	}
	w = copyWorker(w)
	w.State, w.Since, w.Recommissioned = WorkerDecommissioned, at, false
	t.putWorker(w)
	t.emit(Event{Kind: WorkerChanged, Worker: w})
	for _, e := range list(&t.executorsOn, workerExecPrefix(w.ID)) {
		launching := e.State == ExecutorLaunching
		if e = t.decommissionExecutor(e, at); launching {
			t.endExecutor(e, ExecutorLost, "worker decommissioned before it ran", nil, at, false)
		}
	}
}

func (c *RecommissionWorker) apply(t *txn) (any, *Refusal) {
	w, ok := t.worker(c.ID)
	switch {
	case !ok || w.State == WorkerDead && !w.DiedDrained:
		return nil, refuse(CodeUnknownWorker, "worker %s is not registered", c.ID)
	case w.State != WorkerDecommissioned && !w.DiedDrained:
		return nil, nil
	case w.Kind == WorkerJVM:
		return nil,
			refuse(CodeInvalid,
				"worker %s is Spark's own Worker, which takes no work after it was decommissioned: restart it", c.ID)
	}
	w = copyWorker(w)
	w.Recommissioned = true
	if w.State == WorkerDead { // it may come back with the same incarnation
		w.DiedDrained = false
		t.putWorker(w)
		return nil, nil
	}
	w.State, w.Since = WorkerAlive, c.At
	t.putWorker(w)
	t.emit(Event{Kind: WorkerChanged, Worker: w})
	if !t.legacy {
		t.endDecommissioned(w.ID, "its worker was recommissioned; this executor was already decommissioned", c.At,
			false)
	}
	return nil, nil
}

// startsDrained reports whether a new worker is drained from the start. old is the last record of
// its id; nil if there is none. A worker that was declared DEAD by mistake comes back with the same
// incarnation, and is drained if it was before.
func (c *RegisterWorker) startsDrained(old *Worker) bool {
	return old != nil && old.Incarnation == c.Worker.Incarnation && old.DiedDrained || c.requestsDrain(old)
}

// requestsDrain reports whether the worker must be drained because it says so itself.
func (c *RegisterWorker) requestsDrain(old *Worker) bool {
	undrained := old != nil && old.Incarnation == c.Worker.Incarnation && old.Recommissioned
	return c.Drain == DrainRequested || c.Drain == DrainRemembered && !undrained
}
