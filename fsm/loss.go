package fsm

import "slices"

// Loss is what the loss of an executor would cost, beyond work that can be repeated with the same result. Its worker
// reports it, and the leader commits it. The numbers are stored.
type Loss uint8

const (
	// LossNone means that all its work can be repeated, or that the executor cannot report otherwise.
	LossNone Loss = iota
	// LossCommand means that it is running a command, or another task, without retries.
	LossCommand
	// LossBarrier means that it is running a task of a barrier stage.
	LossBarrier
	// LossBlocks means that it holds cached or locally checkpointed blocks, which can migrate to another executor.
	LossBlocks
	// LossFixedBlocks is LossBlocks for an application that has turned off block migration.
	LossFixedBlocks
	// LossStrandedBlocks means that it is decommissioned, and is running only because its blocks could not migrate.
	LossStrandedBlocks
)

var lossNames = [...]string{
	LossNone:           "",
	LossCommand:        "a command without retries",
	LossBarrier:        "a barrier stage",
	LossBlocks:         "cached data",
	LossFixedBlocks:    "cached data",
	LossStrandedBlocks: "cached data",
}

// String returns what would be lost, for display; "" for LossNone.
func (l Loss) String() string { return lossNames[l] }

// IsData reports whether blocks would be lost. Unlike a task, they do not complete.
func (l Loss) IsData() bool { return l >= LossBlocks }

// Protected reports whether the executor is running, and must not be killed for the sake of other work.
func (e *Executor) Protected() bool {
	return e.Loss != LossNone && !e.State.Finished() && !e.Stopping()
}

// Deferred reports whether a preempted executor is running beyond its grace period because it is protected.
func (e *Executor) Deferred() bool {
	return e.Preemption != nil && e.Preemption.Deferred && e.Protected()
}

// ExecutorLoss is the Loss of one executor.
type ExecutorLoss struct {
	AppID string `cbor:"1,keyasint"`
	ID    int    `cbor:"2,keyasint,omitempty"`
	Loss  Loss   `cbor:"3,keyasint,omitempty"`
}

// SetLosses records the Loss of executors. It ignores those that are unknown or have finished.
type SetLosses struct {
	Executors []ExecutorLoss `cbor:"1,keyasint"`
	At        int64          `cbor:"2,keyasint"`
}

func (c *SetLosses) apply(t *txn) (any, *Refusal) {
	var withData []string // the applications whose executors may begin or cease to lend their cores
	for _, reported := range c.Executors {
		a, ok := t.app(reported.AppID)
		if !ok || reported.Loss > LossStrandedBlocks {
			continue
		}
		e, ok := t.executors.Get(execKey(a.Seq, reported.ID))
		if !ok || e.State.Finished() {
			continue
		}
		if e.Loss.IsData() || reported.Loss.IsData() {
			withData = append(withData, a.ID)
		}
		if reported.Loss == LossNone && t.outlivesDrain(e) {
			t.endExecutor(e, ExecutorLost, "decommissioned", nil, c.At, false)
			continue
		}
		e = copyExecutor(e)
		e.Loss = reported.Loss
		t.putExecutor(e)
	}
	slices.Sort(withData)
	for _, id := range slices.Compact(withData) {
		if a, live := t.app(id); live {
			t.updateCoreLoans(a, c.At)
		}
	}
	return nil, nil
}

// outlivesDrain reports whether the end of a drain has spared a decommissioned executor because it is protected.
func (t *txn) outlivesDrain(e *Executor) bool {
	w, _ := t.worker(e.WorkerID)
	isDrained := e.State == ExecutorDecommissioned && e.Preemption == nil
	return isDrained && e.Protected() && w.State == WorkerAlive && w.Recommissioned
}

// deferKill lets a preempted executor keep running, and counts it for its application's holdings again.
func (t *txn) deferKill(a *App, e *Executor) {
	p := *e.Preemption
	p.Deferred = true
	deferred := copyExecutor(e)
	deferred.Preemption = &p
	a = copyApp(a)
	t.replaceExecutor(a, e, deferred)
	t.putApp(a)
}

// Correction is what the deferred executors of an application hold, less the cores that its executors lend.
type Correction struct {
	Cores    int `cbor:"1,keyasint,omitempty"`
	MemoryMB int `cbor:"2,keyasint,omitempty"`
	GPUs     int `cbor:"3,keyasint,omitempty"`
}

func (c *Correction) add(n int, a Amount) { *c = Correction(Amount(*c).Plus(n, a)) }

// replaceExecutor stores a live executor, and updates Correction in a copy of its application.
func (t *txn) replaceExecutor(a *App, old, e *Executor) {
	a.Correction.add(-1, old.correction(old.State))
	a.Correction.add(1, e.correction(e.State))
	t.putExecutor(e)
}

// correction returns what a live executor adds to App.Correction in a state.
func (e *Executor) correction(state ExecutorState) Amount {
	switch {
	case state != ExecutorDecommissioned:
		return Amount{Cores: e.CoresCounted() - e.Cores}
	case e.Preemption != nil && e.Preemption.Deferred:
		return Amount{Cores: e.CoresCounted(), MemoryMB: e.MemoryMB, GPUs: len(e.Resources[gpu])}
	}
	return Amount{}
}
