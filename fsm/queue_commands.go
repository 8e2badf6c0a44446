package fsm

import (
	"strconv"

	"github.com/firesteel/firesteel/fsm/history"
)

// Reason codes in Refusal.Message. Callers render them.
const (
	RefusalInvalidAdmission = "invalid_admission" // too large, or a priority out of range
	RefusalInvalidQueues    = "invalid_queues"    // see QueueConfig.Validate
	RefusalQueuesChanged    = "queues_changed"    // the revision does not match
	RefusalQueuesDisabled   = "queues_disabled"
	RefusalUnknownQueue     = "unknown_queue"
	RefusalUnknownWork      = "unknown_work" // no live application or driver has the id
	RefusalHeldByOperator   = "held_by_operator"
)

// QueueSettings is the stored queue configuration. It is kept while queues are disabled.
type QueueSettings struct {
	Config  QueueConfig `cbor:"1,keyasint"`
	Enabled bool        `cbor:"2,keyasint,omitempty"`
	// Revision counts the changes; it is 0 if queues were never configured.
	Revision uint64 `cbor:"3,keyasint,omitempty"`
}

func (q *QueueSettings) effective() *QueueConfig {
	if q == nil || !q.Enabled {
		return nil
	}
	return &q.Config
}

// QueueConfig returns the effective configuration; nil if queues are disabled.
func (s *State) QueueConfig() *QueueConfig { return s.counters.Queues.effective() }

// QueueSettings returns the stored configuration, or the default one if there is none.
func (s *State) QueueSettings() QueueSettings { return s.counters.Queues.orDefault() }

func (q *QueueSettings) orDefault() QueueSettings {
	if q == nil {
		return QueueSettings{Config: DefaultQueueConfig()}
	}
	return *q
}

// ConfigureQueues enables queues with a configuration, replaces it, or disables them. No work is lost:
// work without a queue, or whose queue is removed, moves to QueueConfig.QueueFor. Disabling queues
// releases all holds.
type ConfigureQueues struct {
	// Config is ignored with Disable, which keeps the stored configuration.
	Config  QueueConfig `cbor:"1,keyasint,omitempty"`
	Disable bool        `cbor:"2,keyasint,omitempty"`
	// IfRevision, if set, must equal QueueSettings.Revision.
	IfRevision *uint64 `cbor:"3,keyasint,omitempty"`
	At         int64   `cbor:"4,keyasint"`
}

// QueuesConfigured is the result of ConfigureQueues.
type QueuesConfigured struct {
	Revision uint64 `cbor:"1,keyasint,omitempty"`
	Moved    int    `cbor:"2,keyasint,omitempty"` // applications and drivers whose queue has changed
}

func (c *ConfigureQueues) apply(t *txn) (any, *Refusal) {
	var next QueueSettings
	if t.counters.Queues != nil {
		next = *t.counters.Queues
	}
	kind := history.QueuesDisabled
	switch {
	case c.IfRevision != nil && *c.IfRevision != next.Revision:
		return nil, &Refusal{CodeInvalid, RefusalQueuesChanged}
	case c.Disable && !next.Enabled:
		return QueuesConfigured{Revision: next.Revision}, nil
	case c.Disable:
	case !c.Config.wellFormed():
		return nil, &Refusal{CodeInvalid, RefusalInvalidQueues}
	default:
		next.Config, kind = c.Config, history.QueuesConfigured
	}
	next.Enabled = !c.Disable
	next.Revision++
	t.note(history.Event{Kind: kind, At: c.At})
	moved := t.setQueues(&next, c.At)
	t.emit(Event{Kind: QueuesChanged})
	return QueuesConfigured{Revision: next.Revision, Moved: moved}, nil
}

// setQueues stores the settings, fits all live work to them, and returns how much has moved.
func (t *txn) setQueues(settings *QueueSettings, at int64) (moved int) {
	t.counters.Queues = settings
	for _, d := range list(&t.drivers, nil) {
		if next := t.queued(d.QueueUser(), d.Admission); next.Queue != d.Admission.Queue {
			t.readmitDriver(d, next, at)
			moved++
		}
	}
	for _, a := range list(&t.apps, nil) {
		next := a.Admission
		if d, ok := t.drivers.Get([]byte(a.DriverID)); ok {
			next.Queue = d.Admission.Queue
		}
		if next = t.queued(a.QueueUser(), next); next.Queue != a.Admission.Queue {
			t.readmitApp(a, next, at)
			moved++
		} else if a.Yielded {
			a = copyApp(a)
			a.Yielded = false
			t.putApp(a)
		}
		a, _ = t.app(a.ID)
		t.updateCoreLoans(a, at)
	}
	t.reindexQueues() // the keys depend on the queues' orders
	return moved
}

func (t *txn) readmitApp(a *App, next Admission, at int64) *App {
	a = t.settleApp(a, at)
	a.Admission, a.Yielded = next, false
	t.putApp(a)
	t.updateCoreLoans(a, at)
	a, _ = t.app(a.ID)
	return a
}

func (t *txn) readmitDriver(old *Driver, next Admission, at int64) *Driver {
	d := t.settleDriver(old, at)
	d.Admission = next
	t.replaceDriver(old, d)
	return d
}

// replaceDriver stores a copy of a live driver whose account or holdings have changed.
func (t *txn) replaceDriver(old, d *Driver) {
	t.drivers.Insert([]byte(d.ID), d)
	if d.Waiting() {
		t.enqueue(d)
		return
	}
	t.driversOn.Insert(driverOnKey(d), d)
	t.countDriver(old, -1)
	t.countDriver(d, 1)
}

// restoreQueues takes the configuration of the snapshot if the cluster has never had one, and fits
// the restored work to the effective one.
func (r *restorer) restoreQueues() {
	settings := r.txn.counters.Queues
	if settings == nil {
		settings = r.from.counters.Queues
	}
	if settings != nil {
		r.setQueues(settings, r.c.At)
	}
}

// work is a client-mode application, or a cluster-mode driver with its applications. They are moved
// and held together.
type work struct {
	driver *Driver // nil in client mode
	apps   []*App
	event  history.Event // about it, without kind and time
}

// workOf returns the work that an application or a driver belongs to, while queues are enabled.
func (t *txn) workOf(id string) (w work, refusal *Refusal) {
	if t.counters.Queues.effective() == nil {
		return w, &Refusal{CodeInvalid, RefusalQueuesDisabled}
	}
	if a, ok := t.app(id); ok {
		w.apps, w.event.App, id = []*App{a}, a.ID, a.DriverID
	}
	if d, ok := t.driver(id); ok {
		w.driver, w.apps, w.event.Driver = d, nil, d.ID
		for _, seq := range list(&t.driverApps, driverAppPrefix(d.ID)) {
			if a, ok := t.apps.Get(seqKey(seq)); ok {
				w.apps = append(w.apps, a)
			}
		}
	} else if w.apps == nil {
		return w, &Refusal{CodeUnknownApp, RefusalUnknownWork}
	}
	return w, nil
}

func (w *work) admission() Admission {
	if w.driver != nil {
		return w.driver.Admission
	}
	return w.apps[0].Admission
}

// readmit gives all records of some work the queue, priority and hold of next.
func (t *txn) readmit(w work, next Admission, kind history.Kind, at int64) {
	if was := w.admission(); was.Queue == next.Queue && was.Priority == next.Priority && was.Hold == next.Hold {
		return
	}
	if w.driver != nil {
		t.readmitDriver(w.driver, next, at)
	}
	for _, a := range w.apps {
		own := a.Admission
		own.Queue, own.Priority, own.Hold = next.Queue, next.Priority, next.Hold
		t.emit(Event{Kind: AppChanged, App: t.readmitApp(a, own, at)})
	}
	w.event.Kind, w.event.At, w.event.Queue, w.event.Priority = kind, at, next.Queue, next.Priority
	t.note(w.event)
	t.emit(Event{Kind: QueuesChanged})
}

// MoveWork changes the queue or the priority of an application or a driver. Its executors keep
// running and count against the new queue. The caller checks access, see State.Admit.
type MoveWork struct {
	ID       string `cbor:"1,keyasint"`           // of an application or a driver
	Queue    string `cbor:"2,keyasint,omitempty"` // empty keeps the queue
	Priority *int   `cbor:"3,keyasint,omitempty"` // nil keeps the priority
	At       int64  `cbor:"4,keyasint"`
}

func (c *MoveWork) apply(t *txn) (any, *Refusal) {
	w, refusal := t.workOf(c.ID)
	if refusal != nil {
		return nil, refusal
	}
	next := w.admission()
	if c.Queue != "" {
		next.Queue = c.Queue
	}
	if c.Priority != nil {
		next.Priority = *c.Priority
	}
	switch {
	case t.queue(next.Queue) == nil:
		return nil, &Refusal{CodeInvalid, RefusalUnknownQueue}
	case !validPriority(next.Priority):
		return nil, &Refusal{CodeInvalid, RefusalInvalidAdmission}
	}
	t.readmit(w, next, history.WorkMoved, c.At)
	return nil, nil
}

// HoldWork puts an application or a driver on hold, or resumes it. A held application gets no
// executors, and those that it has are preempted unless its queue is not preemptible. A held driver is
// not started; if it is running, it keeps running and its applications are held.
type HoldWork struct {
	ID     string `cbor:"1,keyasint"` // of an application or a driver
	Resume bool   `cbor:"2,keyasint,omitempty"`
	// Operator is set if the caller is an operator. Only operators can undo the hold of an operator.
	Operator bool  `cbor:"3,keyasint,omitempty"`
	At       int64 `cbor:"4,keyasint"`
}

func (c *HoldWork) apply(t *txn) (any, *Refusal) {
	w, refusal := t.workOf(c.ID)
	if refusal != nil {
		return nil, refusal
	}
	next, kind := w.admission(), history.WorkHeld
	switch {
	case c.Resume && next.Hold == HeldByOperator && !c.Operator:
		return nil, &Refusal{CodeNotAllowed, RefusalHeldByOperator}
	case c.Resume:
		next.Hold, kind = NotHeld, history.WorkReleased
	case c.Operator:
		next.Hold = HeldByOperator
	default:
		next.Hold = max(next.Hold, HeldByOwner)
	}
	t.readmit(w, next, kind, c.At)
	return nil, nil
}

// Audit actions are the words of the clusterctl command.
func auditAction(noun, verb string) string { return noun + " " + verb }

func (c *ConfigureQueues) action(result any) (action, subject string) {
	if done, ok := result.(QueuesConfigured); ok {
		subject = "revision=" + strconv.FormatUint(done.Revision, 10)
	}
	if c.Disable {
		return auditAction("queues", "disable"), subject
	}
	return auditAction("queues", "apply"), subject
}

func (c *MoveWork) action(any) (action, subject string) {
	subject = c.ID
	if c.Queue != "" {
		subject += " queue=" + c.Queue
	}
	if c.Priority != nil {
		subject += " priority=" + strconv.Itoa(*c.Priority)
	}
	return auditAction("app", "move"), subject
}

func (c *HoldWork) action(any) (action, subject string) {
	if c.Resume {
		return auditAction("app", "resume"), c.ID
	}
	return auditAction("app", "hold"), c.ID
}
