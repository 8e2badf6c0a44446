package fsm

import (
	"math"

	"github.com/firesteel/firesteel/fsm/history"
)

// newServer returns the marker of a submitted driver, or the live server that has its key. Both are nil
// for an ordinary driver.
func (t *txn) newServer(in *Driver) (service *Server, live *Driver, refusal *Refusal) {
	switch {
	case in.Server == nil:
		return nil, nil, nil
	case !in.Server.Key.valid() || !in.Server.StoredRole.valid() || in.Supervise || in.Job != nil:
		return nil, nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	}
	live, _ = t.liveServer(in.Server.Key)
	return &Server{Key: in.Server.Key, StoredRole: in.Server.StoredRole}, live, nil
}

// putServer stores a live server with another marker, and returns it.
func (t *txn) putServer(d *Driver, service Server) *Driver {
	t.unindexServer(d)
	d = copyDriver(d)
	d.Server = &service
	t.indexServer(d)
	t.drivers.Insert([]byte(d.ID), d)
	if d.Waiting() {
		t.enqueue(d)
	} else {
		t.driversOn.Insert(driverOnKey(d), d)
	}
	return d
}

// ReportServer records the port of a running server, or that it has been warmed up.
type ReportServer struct {
	ID       string `cbor:"1,keyasint"`           // of the run
	WorkerID string `cbor:"2,keyasint,omitempty"` // the reporting worker; empty for the leader
	Port     int    `cbor:"3,keyasint,omitempty"` // 0 keeps the port
	Warm     bool   `cbor:"4,keyasint,omitempty"`
}

func (c *ReportServer) apply(t *txn) (any, *Refusal) {
	d, ok := t.run(c.ID, c.WorkerID)
	switch {
	case !ok || d.Workload() != WorkloadServer || d.State != DriverRunning:
		return nil, &Refusal{CodeUnknownDriver, RefusalUnknownServer}
	case c.Port < 0 || c.Port > math.MaxUint16:
		return nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	}
	service := *d.Server
	if c.Port != 0 {
		service.Port = c.Port
	}
	service.Warm = service.Warm || c.Warm
	t.putServer(d, service)
	return nil, nil
}

// AssignSpare makes a running spare the server of a user, in that user's queue. The result is a
// DriverSubmittedResult; if the key has a server already, it is that one.
type AssignSpare struct {
	ID  string    `cbor:"1,keyasint"`
	Key ServerKey `cbor:"2,keyasint"`
	// Owner is what Driver.Owner of a new server would be. A process cannot change its account or secret.
	Owner     string     `cbor:"3,keyasint,omitempty"`
	Admission Admission  `cbor:"4,keyasint,omitempty"`
	At        int64      `cbor:"5,keyasint"`
	Limits    Limits     `cbor:"130,keyasint,omitempty"`
	Role      ServerRole `cbor:"90,keyasint,omitempty"`
}

func (c *AssignSpare) apply(t *txn) (any, *Refusal) {
	if !c.Key.valid() || c.Key.Spare() || !c.Role.valid() || !c.Admission.bounded() {
		return nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	}
	if live, ok := t.liveServer(c.Key); ok {
		return DriverSubmittedResult{DriverID: live.ID, Duplicate: true}, nil
	}
	if refusal := t.checkLimits(c.Limits, c.demand(t)); refusal != nil {
		return nil, refusal
	}
	d, ok := t.driver(c.ID)
	if !ok || d.Workload() != WorkloadServer {
		return nil, &Refusal{CodeUnknownDriver, RefusalUnknownServer}
	}
	next := c.Admission
	next.Hold = NotHeld
	to := driverAccount(&Driver{Admission: next, Owner: c.Owner, User: c.Key.User})
	next = t.queued(to.user, next)
	to.queue = next.Queue
	apps := t.appsOf(d)
	if !t.mayAssign(d, c) || !t.fitsAccount(d, apps, to, next.Labels) {
		return nil, &Refusal{CodeInvalid, RefusalSpareUnusable}
	}

	t.nameOrigin(c.Key.User)
	t.countDriver(d, -1)
	d = t.settleDriver(d, c.At)
	d.Admission, d.User, d.SubmittedBy = next, c.Key.User, t.origin
	t.countDriver(d, 1)
	service := *d.Server
	service.Key, service.StoredRole, service.Assigned = c.Key, c.Role, c.At
	d = t.putServer(d, service)
	for _, a := range apps {
		t.emit(Event{Kind: AppChanged, App: t.readmitApp(a, next, c.At)})
	}
	t.emit(Event{Kind: DriverChanged, Driver: d})
	return DriverSubmittedResult{DriverID: d.ID}, nil
}

func (t *txn) appsOf(d *Driver) (apps []*App) {
	for _, seq := range list(&t.driverApps, driverAppPrefix(d.ID)) {
		if a, ok := t.apps.Get(seqKey(seq)); ok {
			apps = append(apps, a)
		}
	}
	return apps
}

// mayAssign reports whether a server is a usable spare with the account and secret that a new one would get.
func (t *txn) mayAssign(d *Driver, c *AssignSpare) bool {
	generation, revoked := t.secretOfDriver(c.Owner)
	if len(c.Admission.Secrets)+len(d.Admission.Secrets) > 0 { // a process gets its secrets at launch
		return false
	}
	return d.Server.Key.Spare() && d.Server.Key.Kind == c.Key.Kind && d.State == DriverRunning && !d.Ending() &&
		d.Admission.Hold == NotHeld && d.Owner == c.Owner && revoked == nil && d.SecretGeneration == generation
}

// fitsAccount reports whether a running driver and its applications could have been placed where they are
// for another user and queue. A request for labels never fits: it would change the shapes of live applications.
func (t *txn) fitsAccount(d *Driver, apps []*App, to account, labels []string) bool {
	if len(labels)+len(d.Admission.Labels) > 0 {
		return false
	}
	q := t.queue(to.queue)
	if q == nil {
		return true
	}
	held, workers := d.Holdings(), []string{d.WorkerID}
	for _, a := range apps {
		held = held.Plus(1, a.Holdings())
		for _, e := range list(&t.executors, seqKey(a.Seq)) {
			if !e.State.Finished() {
				workers = append(workers, e.WorkerID)
			}
		}
	}
	for _, id := range workers {
		if w, ok := t.worker(id); !ok || !w.HasLabels(q.Labels) {
			return false
		}
	}
	st := Standing{Capacity: t.counters.Pools.grown(t.queues.capacity), All: t.queues.all.Plus(-1, held)}
	st.Queue, _ = t.queues.holdings.Get(queueHoldingsKey(to.queue))
	st.User, _ = t.queues.holdings.Get(userHoldingsKey(to.queue, to.user))
	from := driverAccount(d)
	if from.queue == to.queue {
		st.Queue = st.Queue.Plus(-1, held)
	}
	if from == to {
		st.User = st.User.Plus(-1, held)
	}
	return q.Exceeded(&st, held) == WithinLimits
}

func (c *AssignSpare) action(result any) (action, subject string) {
	if done, ok := result.(DriverSubmittedResult); ok && !done.Duplicate {
		return auditAction("driver", "submit"), done.DriverID + " (spare)"
	}
	return "", ""
}

// stopsFormerMembers allows WithdrawnLeftGroup.
const stopsFormerMembers behaviour = "servers of former group members are withdrawn"

// WithdrawServer stops a server on the masters' own initiative. A reason applies either to spares or to other servers,
// so that a spare which was assigned meanwhile keeps running.
type WithdrawServer struct {
	ID       string     `cbor:"1,keyasint"`
	Reason   Withdrawal `cbor:"2,keyasint"`
	At       int64      `cbor:"3,keyasint"`
	Retained int        `cbor:"4,keyasint"`
}

func (c *WithdrawServer) apply(t *txn) (any, *Refusal) {
	d, ok := t.driver(c.ID)
	switch {
	case !ok || d.Workload() != WorkloadServer:
		return nil, &Refusal{CodeUnknownDriver, RefusalUnknownServer}
	case c.Reason == "" || len(c.Reason) > MaxServerText:
		return nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	case d.Server.Key.Spare() == t.stopsAssigned(c.Reason):
		return nil, &Refusal{CodeInvalid, RefusalSpareUnusable}
	case c.Reason == WithdrawnReplaced && len(d.Sessions) > 0,
		c.Reason == WithdrawnRunEnded && len(d.Sessions) > 0 && d.Server.StoredRole.Purpose != ForOneRun:
		return nil, &Refusal{CodeInvalid, RefusalServerBusy}
	case d.KillRequested:
		return nil, nil
	}
	return nil, t.withdraw(d, c.Reason, c.At, c.Retained)
}

// stopsAssigned reports whether a reason is meant for servers that are not spares.
func (t *txn) stopsAssigned(reason Withdrawal) bool {
	switch reason {
	case WithdrawnLeftGroup:
		return t.does(stopsFormerMembers)
	case WithdrawnReplaced:
		return t.does(replacesServers)
	case WithdrawnRunEnded:
		return t.does(separatesRuns)
	}
	return reason == WithdrawnUnplaced
}

// withdraw kills a server, and records why the masters have stopped it.
func (t *txn) withdraw(d *Driver, reason Withdrawal, at int64, retained int) *Refusal {
	service := *d.Server
	service.Withdrawn = reason
	t.putServer(d, service)
	_, refusal := (&KillDriver{ID: d.ID, At: at, Retained: retained}).apply(t)
	return refusal
}

// notesWithdrawals makes events say why the masters have stopped a server.
const notesWithdrawals behaviour = "events have the reason of a withdrawal"

func (t *txn) withdrawalOf(d *Driver) (reason history.Withdrawal) {
	if d.Server != nil && t.does(notesWithdrawals) {
		reason = history.Withdrawal(d.Server.Withdrawn)
	}
	return reason
}
