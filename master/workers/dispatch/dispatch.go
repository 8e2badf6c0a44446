package dispatch

import (
	"log/slog"
	"math"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

// Conn sends instructions to one worker. Its methods do not block.
type Conn interface {
	LaunchExecutor(a *fsm.App, e *fsm.Executor)
	KillExecutor(key fsm.ExecutorKey)
	LaunchDriver(d *fsm.Driver)
	KillDriver(runID string)
	ApplicationFinished(appID string)
	Decommission()
	Recommission()

	// OmitsFinished reports whether the worker's inventory leaves out what has finished, as that of
	// Spark's own Worker does. An executor that is missing from it has either finished or never
	// been started.
	OmitsFinished() bool

	// Close ends the connection. The worker reconnects with a new inventory.
	Close()

	// Done is closed when the connection has ended.
	Done() <-chan struct{}
}

// Inventory is what a worker says it runs. Executors and drivers that have ended are not in it.
type Inventory struct {
	Executors      []fsm.ExecutorKey
	Drivers        []string // run IDs
	Apps           []string // applications that have files on the worker
	Decommissioned bool
}

// Unconfirmed holds launches whose outcome is unknown: they were sent on an earlier connection, or
// by an earlier leader. The caller must commit them as lost. Sending them again could start a
// second process.
type Unconfirmed struct {
	Executors []fsm.ExecutorKey
	Drivers   []string // run IDs
}

// Dispatcher sends instructions to all workers during one leader's term.
type Dispatcher struct {
	// OnUnknownExecutor is called before an executor is killed that the state does not have. It must not block, and
	// may be nil.
	OnUnknownExecutor func(fsm.ExecutorKey)

	log   *slog.Logger
	state func() *fsm.State

	mu      sync.Mutex
	workers map[string]*worker

	// used holds, by App.Seq, the workers on which a live application has had executors. They are
	// told when it ends, so that they can clean up.
	used map[uint64]map[string]bool
}

// worker is one worker that has connected in this term.
type worker struct {
	id string

	mu       sync.Mutex
	conn     Conn
	attached uint64 // state index at Attach; earlier events are covered
	removed  bool   // no longer in Dispatcher.workers

	// Launches sent on conn, or given up, that the worker has not reported yet. An inventory can be
	// older than a launch: what is in here is not sent again although the inventory lacks it.
	sentExecutors map[fsm.ExecutorKey]bool
	sentDrivers   map[string]bool // run IDs
}

// New returns a Dispatcher that knows no workers yet.
func New(log *slog.Logger, state func() *fsm.State) *Dispatcher {
	return &Dispatcher{
		log: log, state: state,
		workers: map[string]*worker{}, used: map[uint64]map[string]bool{},
	}
}

// Attach compares a worker's inventory with the state, sends the difference on conn, and uses conn
// from now on. It is called again with the same conn when the worker sends a new inventory. A conn
// of another incarnation than the registered one is closed: the worker has been restarted or
// declared lost meanwhile.
func (d *Dispatcher) Attach(workerID, incarnation string, conn Conn, inv Inventory) (unconfirmed Unconfirmed) {
	w := d.lockOrAdd(workerID)
	defer w.mu.Unlock()
	s := d.state()
	record, ok := s.Worker(workerID)
	if !ok || record.State == fsm.WorkerDead || record.Incarnation != incarnation {
		conn.Close()
		if w.conn == nil {
			d.drop(w) // it may have been removed already, and will not be again
		}
		return unconfirmed
	}
	newConn := w.conn != conn
	if newConn {
		if w.conn != nil {
			w.conn.Close()
		}
		w.sentExecutors, w.sentDrivers = map[fsm.ExecutorKey]bool{}, map[string]bool{}
	}
	w.conn, w.attached = conn, s.Index()
	canRelaunch := !newConn || !conn.OmitsFinished()
	unconfirmed.Drivers = d.syncDrivers(s, w, inv, canRelaunch)
	if inv.Decommissioned || record.State == fsm.WorkerDecommissioned {
		d.sendDecommissioned(workerID, conn) // first, since a decommissioned worker refuses executors
	}
	unconfirmed.Executors = d.syncExecutors(s, w, inv, canRelaunch)
	for _, id := range inv.Apps {
		if !d.markUsedIfLive(id, workerID) {
			conn.ApplicationFinished(id)
		}
	}
	return unconfirmed
}

// syncExecutors launches the executors that the inventory lacks and kills those that the state
// lacks.
func (d *Dispatcher) syncExecutors(s *fsm.State, w *worker, inv Inventory, canRelaunch bool) []fsm.ExecutorKey {
	var unconfirmed []fsm.ExecutorKey
	listed := make(map[fsm.ExecutorKey]bool, len(inv.Executors))
	for _, key := range inv.Executors {
		listed[key] = true
	}
	wanted := map[fsm.ExecutorKey]bool{}
	for e := range s.ExecutorsOn(w.id) {
		key := e.Key()
		wanted[key] = !e.Stopping()
		a, ok := s.App(e.AppID)
		if !ok || e.State != fsm.ExecutorLaunching || listed[key] || w.sentExecutors[key] {
			continue
		}
		w.sentExecutors[key] = true
		if canRelaunch {
			w.conn.LaunchExecutor(a, e)
		} else {
			unconfirmed = append(unconfirmed, key)
		}
	}
	for _, key := range inv.Executors {
		keep, known := wanted[key]
		if keep {
			continue
		}
		if !known && d.OnUnknownExecutor != nil {
			d.OnUnknownExecutor(key)
		}
		d.log.Info("killing unknown executor", "worker", w.id, "app", key.AppID, "executor", key.ID)
		w.conn.KillExecutor(key)
	}
	return unconfirmed
}

// syncDrivers does the same for drivers. A driver that was to be killed before it was launched is
// never launched.
func (d *Dispatcher) syncDrivers(s *fsm.State, w *worker, inv Inventory, canRelaunch bool) []string {
	var unconfirmed []string
	wanted := map[string]bool{}
	for drv := range s.DriversOn(w.id) {
		wanted[drv.RunID] = !drv.Ending()
		if slices.Contains(inv.Drivers, drv.RunID) || w.sentDrivers[drv.RunID] {
			continue
		}
		w.sentDrivers[drv.RunID] = true
		if canRelaunch && !drv.Ending() {
			w.conn.LaunchDriver(drv)
		} else {
			unconfirmed = append(unconfirmed, drv.RunID)
		}
	}
	for _, run := range inv.Drivers {
		if !wanted[run] {
			d.log.Info("killing unknown driver", "worker", w.id, "run", run)
			w.conn.KillDriver(run)
		}
	}
	return unconfirmed
}

// Handle sends a committed change to the workers it concerns. Events must come in the order of
// their commits.
func (d *Dispatcher) Handle(ev fsm.Event) {
	switch ev.Kind {
	case fsm.ExecutorPlaced:
		d.markUsed(ev.App, ev.Executor.WorkerID)
		d.send(ev.Executor.WorkerID, ev.Index, func(w *worker) {
			w.sentExecutors[ev.Executor.Key()] = true
			w.conn.LaunchExecutor(ev.App, ev.Executor)
		})
	case fsm.ExecutorChanged:
		e := ev.Executor
		d.executorReported(e)
		// It may still run, and must be stopped. A DEAD worker is told when it registers again.
		if e.State == fsm.ExecutorLost && (!e.HostLost || d.isLive(e.WorkerID)) || e.Stopping() {
			d.send(e.WorkerID, ev.Index, func(w *worker) { w.conn.KillExecutor(e.Key()) })
		}
	case fsm.ExecutorKillRequested:
		d.executorReported(ev.Executor)
		d.markUsed(ev.App, ev.Executor.WorkerID)
		d.send(ev.Executor.WorkerID, ev.Index, func(w *worker) { w.conn.KillExecutor(ev.Executor.Key()) })
	case fsm.DriverPlaced:
		d.send(ev.Driver.WorkerID, ev.Index, func(w *worker) {
			w.sentDrivers[ev.Driver.RunID] = true
			w.conn.LaunchDriver(ev.Driver)
		})
	case fsm.DriverKillRequested:
		d.send(ev.Driver.WorkerID, ev.Index, func(w *worker) { w.conn.KillDriver(ev.Driver.RunID) })
	case fsm.DriverChanged:
		if ev.Driver.State.Ends() {
			d.runEnded(ev.Driver.WorkerID, ev.Driver.RunID)
		} else if runs := ev.Driver.EndedRuns; len(runs) > 0 { // the record no longer names that worker
			d.runEnded(runs[len(runs)-1].WorkerID, runs[len(runs)-1].ID)
		}
	case fsm.AppEnded:
		for _, e := range ev.Executors {
			d.markUsed(ev.App, e.WorkerID)
		}
		for id := range d.takeUsed(ev.App) {
			d.send(id, ev.Index, func(w *worker) { w.conn.ApplicationFinished(ev.App.ID) })
		}
	case fsm.WorkerChanged:
		if !ev.Registered {
			d.send(ev.Worker.ID, ev.Index, func(w *worker) { d.sendDecommissioned(ev.Worker.ID, w.conn) })
		}
	case fsm.WorkerRemoved:
		d.remove(ev.Worker.ID, ev.Index)
	}
}

func (d *Dispatcher) isLive(workerID string) bool {
	w, ok := d.state().Worker(workerID)
	return ok && w.State != fsm.WorkerDead
}

// Conn returns a worker's connection if it is open.
func (d *Dispatcher) Conn(workerID string) (Conn, bool) {
	w, ok := d.lock(workerID)
	if !ok {
		return nil, false
	}
	defer w.mu.Unlock()
	if w.conn == nil || delay.Closed(w.conn.Done()) {
		return nil, false
	}
	return w.conn, true
}

// ConfirmDecommission tells a worker that its own request to be decommissioned was granted.
func (d *Dispatcher) ConfirmDecommission(workerID string, conn Conn) {
	w, ok := d.lock(workerID)
	if !ok {
		return
	}
	defer w.mu.Unlock()
	if w.conn != conn {
		return
	}
	conn.Decommission()
	if record, ok := d.state().Worker(workerID); ok && record.State == fsm.WorkerAlive {
		conn.Recommission() // withdrawn meanwhile; the worker ignores that before it has its answer
	}
}

// CloseAll closes all connections at the end of the term.
func (d *Dispatcher) CloseAll() {
	d.mu.Lock()
	ids := make([]string, 0, len(d.workers))
	for id := range d.workers {
		ids = append(ids, id)
	}
	d.mu.Unlock()
	for _, id := range ids {
		d.remove(id, math.MaxUint64)
	}
}

// sendDecommissioned tells a worker whether it is decommissioned. It reads the newest state, not
// the event's, so that the last message is right in whatever order changes are handled.
func (d *Dispatcher) sendDecommissioned(workerID string, conn Conn) {
	w, ok := d.state().Worker(workerID)
	switch {
	case !ok:
	case w.State == fsm.WorkerDecommissioned:
		conn.Decommission()
	case w.State == fsm.WorkerAlive:
		conn.Recommission()
	}
}

// send calls f with a connected worker unless Attach has covered the event at index.
func (d *Dispatcher) send(workerID string, index uint64, f func(w *worker)) {
	w, ok := d.lock(workerID)
	if !ok {
		return
	}
	defer w.mu.Unlock()
	if w.conn != nil && index > w.attached {
		f(w)
	}
}

// executorReported notes that the worker has received an executor's launch, or does not need it.
func (d *Dispatcher) executorReported(e *fsm.Executor) {
	if w, ok := d.lock(e.WorkerID); ok {
		defer w.mu.Unlock()
		delete(w.sentExecutors, e.Key())
	}
}

func (d *Dispatcher) runEnded(workerID, runID string) {
	if w, ok := d.lock(workerID); ok {
		defer w.mu.Unlock()
		delete(w.sentDrivers, runID)
	}
}

func (d *Dispatcher) markUsed(a *fsm.App, workerID string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mark(a, workerID)
}

// markUsedIfLive is markUsed for an application that may have ended; it reports whether it has not.
// The state is read under the lock that takeUsed needs, so an end that is not in this state yet
// finds the mark.
func (d *Dispatcher) markUsedIfLive(appID, workerID string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	a, live := d.state().App(appID)
	if live {
		d.mark(a, workerID)
	}
	return live
}

// mark adds to used. The caller holds mu.
func (d *Dispatcher) mark(a *fsm.App, workerID string) {
	if d.used[a.Seq] == nil {
		d.used[a.Seq] = map[string]bool{}
	}
	d.used[a.Seq][workerID] = true
}

func (d *Dispatcher) takeUsed(a *fsm.App) map[string]bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := d.used[a.Seq]
	delete(d.used, a.Seq)
	return out
}

// lock returns a worker that has connected, with its mutex held.
func (d *Dispatcher) lock(workerID string) (*worker, bool) {
	d.mu.Lock()
	w, ok := d.workers[workerID]
	d.mu.Unlock()
	if !ok {
		return nil, false
	}
	w.mu.Lock()
	if w.removed {
		w.mu.Unlock()
		return nil, false
	}
	return w, true
}

// lockOrAdd is lock for a worker that may be new.
func (d *Dispatcher) lockOrAdd(workerID string) *worker {
	for {
		if w, ok := d.lock(workerID); ok {
			return w
		}
		d.mu.Lock()
		if _, ok := d.workers[workerID]; !ok {
			d.workers[workerID] = &worker{id: workerID}
		}
		d.mu.Unlock()
	}
}

// remove drops a worker that is gone as of index. If it was attached later than that, it has
// registered again.
func (d *Dispatcher) remove(workerID string, index uint64) {
	w, ok := d.lock(workerID)
	if !ok {
		return
	}
	defer w.mu.Unlock()
	if index <= w.attached {
		return
	}
	if w.conn != nil {
		w.conn.Close()
	}
	d.drop(w)
}

// drop removes a worker from the Dispatcher. The caller holds w.mu.
func (d *Dispatcher) drop(w *worker) {
	w.conn, w.sentExecutors, w.sentDrivers, w.removed = nil, nil, nil, true
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.workers, w.id)
}
