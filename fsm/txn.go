package fsm

import "github.com/firesteel/firesteel/fsm/history"

// txn is the change of the state by one log entry. It sees its own writes and becomes a State at
// the end. Records are copied before they are changed (copyApp and others), so earlier States do
// not change.
type txn struct {
	counters counters
	ledger   ledgerEdit
	queues   queueEdit
	lookups  lookupEdits
	ownPools *poolState      // see editPools
	aside    map[string]bool // see State.SettingAside

	workers          edit[*Worker]
	liveAddresses    edit[string]
	freeWorkers      edit[*Worker]
	releaseCounts    edit[int]
	memoryCounts     edit[int]
	deadAddresses    edit[string]
	apps             edit[*App]
	appSeqs          edit[uint64]
	appsByDriver     edit[uint64]
	wantingApps      edit[*App]
	wantedShapes     edit[*wanted]
	executors        edit[*Executor]
	executorsOn      edit[*Executor]
	drivers          edit[*Driver]
	driverRuns       edit[string]
	servers          edit[string]
	driverApps       edit[uint64]
	submissionKeys   edit[*submissionKey]
	keysByExpiry     edit[*submissionKey]
	waitingDrivers   edit[*Driver]
	queuedDrivers    edit[*Driver]
	fencedDrivers    edit[*Driver]
	driversOn        edit[*Driver]
	schedules        edit[*Schedule]
	webhooks         edit[*Webhook]
	notices          edit[*Notice]
	backlogs         edit[Backlog]
	backlog          Backlog
	completedApps    edit[*CompletedApp]
	completedDrivers edit[*Driver]
	tokens           edit[*Token]
	secrets          edit[*Secret]
	catalogs         edit[*Catalog]
	users            edit[*User]
	userIndex        userIndexEdit
	revoked          edit[*RevokedCertificate]
	logouts          edit[*Logouts]
	requests         []rememberedRequest
	requestIndex     requestIndex
	keyed            keyedRequestsEdit
	staged           *staged

	completedAppCount, completedDriverCount, submissionKeyCount, tokenCount int

	history     history.Log
	notedBefore uint64          // number of the last event of earlier log entries
	origin      *history.Origin // of the command that is being applied; nil if no client asked for it

	legacy, noHistory bool // an early version wrote the command that is being applied: see legacy.go

	events     []Event
	checkpoint bool  // see CheckpointState
	fatal      error // set if this release cannot continue, because the log is of a newer one
}

func (s *State) begin() *txn {
	t := &txn{
		counters: s.counters, requests: s.requests, staged: s.staged, keyed: s.keyed.begin(),
		history: s.history, notedBefore: s.history.LastSeq(), ledger: s.ledger.begin(), queues: s.queues.begin(),
		aside: s.aside,

		workers:          editOf(s.workers),
		liveAddresses:    editOf(s.liveAddresses),
		freeWorkers:      editOf(s.freeWorkers),
		deadAddresses:    editOf(s.deadAddresses),
		releaseCounts:    editOf(s.releaseCounts),
		memoryCounts:     editOf(s.memoryCounts),
		apps:             editOf(s.apps),
		appSeqs:          editOf(s.appSeqs),
		appsByDriver:     editOf(s.appsByDriver),
		wantingApps:      editOf(s.wantingApps),
		wantedShapes:     editOf(s.wantedShapes),
		executors:        editOf(s.executors),
		executorsOn:      editOf(s.executorsOn),
		drivers:          editOf(s.drivers),
		driverRuns:       editOf(s.driverRuns),
		servers:          editOf(s.servers),
		driverApps:       editOf(s.driverApps),
		submissionKeys:   editOf(s.submissionKeys),
		keysByExpiry:     editOf(s.keysByExpiry),
		waitingDrivers:   editOf(s.waitingDrivers),
		queuedDrivers:    editOf(s.queuedDrivers),
		fencedDrivers:    editOf(s.fencedDrivers),
		driversOn:        editOf(s.driversOn),
		schedules:        editOf(s.schedules),
		webhooks:         editOf(s.webhooks),
		notices:          editOf(s.notices),
		backlogs:         editOf(s.backlogs),
		backlog:          s.backlog,
		completedApps:    editOf(s.completedApps),
		completedDrivers: editOf(s.completedDrivers),
		tokens:           editOf(s.tokens),
		secrets:          editOf(s.secrets),
		catalogs:         editOf(s.catalogs),
		users:            editOf(s.users),
		userIndex:        s.userIndex.begin(),
		revoked:          editOf(s.revoked),
		logouts:          editOf(s.logouts),

		completedAppCount:    s.completedApps.Len(),
		completedDriverCount: s.completedDrivers.Len(),
		submissionKeyCount:   s.submissionKeys.Len(),
		tokenCount:           s.tokens.Len(),
	}
	t.maintain(s.lookups)
	return t
}

func (t *txn) commit() *State {
	return &State{
		counters: t.counters, requests: t.requests, staged: t.staged, history: t.history, ledger: t.ledger.commit(),
		queues: t.queues.commit(t.counters.Queues), keyed: t.keyed.commit(), aside: t.aside,
		lookups: t.lookups.commit(),

		workers:          t.workers.commit(),
		liveAddresses:    t.liveAddresses.commit(),
		freeWorkers:      t.freeWorkers.commit(),
		deadAddresses:    t.deadAddresses.commit(),
		releaseCounts:    t.releaseCounts.commit(),
		memoryCounts:     t.memoryCounts.commit(),
		apps:             t.apps.commit(),
		appSeqs:          t.appSeqs.commit(),
		appsByDriver:     t.appsByDriver.commit(),
		wantingApps:      t.wantingApps.commit(),
		wantedShapes:     t.wantedShapes.commit(),
		executors:        t.executors.commit(),
		executorsOn:      t.executorsOn.commit(),
		drivers:          t.drivers.commit(),
		driverRuns:       t.driverRuns.commit(),
		servers:          t.servers.commit(),
		driverApps:       t.driverApps.commit(),
		submissionKeys:   t.submissionKeys.commit(),
		keysByExpiry:     t.keysByExpiry.commit(),
		waitingDrivers:   t.waitingDrivers.commit(),
		queuedDrivers:    t.queuedDrivers.commit(),
		fencedDrivers:    t.fencedDrivers.commit(),
		driversOn:        t.driversOn.commit(),
		schedules:        t.schedules.commit(),
		webhooks:         t.webhooks.commit(),
		notices:          t.notices.commit(),
		backlogs:         t.backlogs.commit(),
		backlog:          t.backlog,
		completedApps:    t.completedApps.commit(),
		completedDrivers: t.completedDrivers.commit(),
		tokens:           t.tokens.commit(),
		secrets:          t.secrets.commit(),
		catalogs:         t.catalogs.commit(),
		users:            t.users.commit(),
		userIndex:        t.userIndex.commit(),
		revoked:          t.revoked.commit(),
		logouts:          t.logouts.commit(),
	}
}

func (t *txn) emit(e Event) {
	t.events = append(t.events, e)
	t.noteEvent(&e)
}

func (t *txn) worker(id string) (*Worker, bool) { return t.workers.Get([]byte(id)) }

// liveWorker returns a worker that is not DEAD. It must be of the given incarnation, unless that is
// empty.
func (t *txn) liveWorker(id, incarnation string) (*Worker, bool) {
	w, ok := t.worker(id)
	if !ok || w.State == WorkerDead || incarnation != "" && incarnation != w.Incarnation {
		return nil, false
	}
	return w, true
}

// copyWorker returns a copy to change; putWorker stores it.
func copyWorker(w *Worker) *Worker {
	c := *w
	return &c
}

func (t *txn) app(id string) (*App, bool) {
	seq, ok := t.appSeqs.Get([]byte(id))
	if !ok {
		return nil, false
	}
	return t.apps.Get(seqKey(seq))
}

// appWithDriver returns a live application. It must have the given Seq, unless that is 0, and its
// driver the given address, unless the port is 0.
func (t *txn) appWithDriver(id string, seq uint64, host string, port int) (*App, bool) {
	a, ok := t.app(id)
	if !ok || seq != 0 && seq != a.Seq || port != 0 && (host != a.DriverHost || port != a.DriverPort) {
		return nil, false
	}
	return a, true
}

// copyApp copies the profiles too, since their counts change with every executor.
func copyApp(a *App) *App {
	c := *a
	c.Profiles = append([]Profile(nil), a.Profiles...)
	return &c
}

func (t *txn) putApp(a *App) {
	key := seqKey(a.Seq)
	old, _ := t.apps.Insert(key, a)
	t.indexWants(old, a)
	if a.WantsExecutor() {
		t.wantingApps.Insert(key, a)
	} else {
		t.wantingApps.Delete(key)
	}
}

func copyExecutor(e *Executor) *Executor {
	c := *e
	return &c
}

// putExecutor stores a live executor under its application and its worker.
func (t *txn) putExecutor(e *Executor) {
	t.executors.Insert(execKey(e.AppSeq, e.ID), e)
	t.executorsOn.Insert(workerExecKey(e), e)
}

func copyDriver(d *Driver) *Driver {
	c := *d
	return &c
}

// reserve takes cores, memory and resources from a worker; release returns them, and ends the holder's loans.
func (t *txn) reserve(w *Worker, cores, memoryMB int, res map[string][]string) {
	w = copyWorker(w)
	w.CoresUsed += cores
	w.MemoryUsedMB += memoryMB
	w.ResourcesUsed = addResources(w.ResourcesUsed, res)
	t.putWorker(w)
}

func (t *txn) release(workerID string, holder Borrower, cores, memoryMB int, res map[string][]string) {
	w, ok := t.worker(workerID)
	if !ok {
		return // a DEAD worker that was pruned
	}
	w = copyWorker(w)
	w.endCoreLoan(holder)
	w.CoresUsed -= cores
	w.returnRecalledCores()
	w.MemoryUsedMB -= memoryMB
	w.ResourcesUsed = subtractResources(w.ResourcesUsed, res)
	w.Loans = withoutLoan(w.Loans, holder)
	t.putWorker(w)
}
