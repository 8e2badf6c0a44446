package fsm

import "fmt"

// restorer changes the state to that of a snapshot, as far as that is possible in a running
// cluster:
//
//   - What is live in both stays as it is now, since the snapshot is older.
//   - What is live now and unknown to the snapshot ends as KILLED, unless it is to be kept. Its
//     driver is told and its processes are ended as usual.
//   - What has ended stays ended: nothing runs a second time.
//   - What is live in the snapshot and unknown now is added as it was, if its worker has room for
//     it. Whether its processes exist is found out as after a failover.
//   - What has completed in either is remembered.
//   - The stored settings, and the queue and pool configurations, are taken only by a cluster that has never had any.
//   - Tokens and users are as they are now; unknown ones are added, and so are revocations.
//   - Schedules, webhooks and team catalogs are as they are now; unknown ones are added.
//   - Secrets are as they are now; unknown ones are added, unless their user was removed.
//   - Live work of a removed user is not added if the name has a new holder.
//   - The events and the audit trail of another cluster are put before this cluster's, once.
//     Its usage is added, once.
//
// The cluster's id, the masters and their settings, drained workers and the log's position are not
// taken from the snapshot.
type restorer struct {
	*txn
	from *State
	c    *RestoreState
	out  StateRestored

	endedApps, endedDrivers map[string]bool // ids of those that have ended in the current state
}

// executorIDGap is added to the next executor id of a restored application. Executors may have been
// started since the snapshot, and a driver refuses an id that it has seen.
const executorIDGap = 1000

// restoresHistory makes the restore of another cluster's snapshot keep its events and audit trail.
const restoresHistory behaviour = "restores history"

// RestoredFrom returns the id of the last other cluster whose snapshot was restored, or "".
func (s *State) RestoredFrom() string { return s.counters.RestoredFrom }

func (r *restorer) run() {
	r.addLedger()
	r.addHistory()
	if !r.c.Keep {
		r.endUnknown()
	}
	for _, c := range list(&r.txn.completedApps, nil) {
		r.endedApps[c.App.ID] = true
	}
	for _, d := range list(&r.txn.completedDrivers, nil) {
		r.endedDrivers[d.ID] = true
	}
	r.raiseCounters()
	r.txn.counters.CreatedFormat = r.from.counters.CreatedFormat // the restored work expects its cluster's defaults
	for w := range r.from.Workers() {
		r.addWorker(w)
	}
	schedules := r.restoreSchedules()
	for d := range r.from.Drivers() {
		r.addDriver(d)
	}
	r.failRestoredRuns(schedules)
	for a := range r.from.Apps() {
		r.addApp(a)
	}
	r.restoreSettings()
	r.restoreUpgradeRecord()
	r.restoreQueues()
	r.restorePools()
	r.addCompleted()
	r.restoreNameLinking()
	r.addAccess()
	r.addUsers()
	r.keepAccountClaims()
	r.addSecrets()
	r.addCatalogs()
	r.skipUserNumbers()
	for k := range all(r.from.submissionKeys) {
		if _, known := r.submissionKeys.Get([]byte(k.Key)); !known {
			r.keepKey(k.Key, k.DriverID, k.Expires)
		}
	}
}

func (r *restorer) addHistory() {
	own, from := &r.txn.counters, r.from.ClusterID()
	if !r.does(restoresHistory) || from == own.ClusterID || from == own.RestoredFrom {
		return
	}
	own.RestoredFrom = from
	r.history = r.history.After(r.from.history)
	r.notedBefore = r.history.LastSeq()
}

// endUnknown ends live applications and drivers that are not in the snapshot, and the applications
// of such drivers.
func (r *restorer) endUnknown() {
	known := map[string]bool{}
	for c := range r.from.CompletedApps() {
		known[c.App.ID] = true
	}
	for a := range r.from.Apps() {
		known[a.ID] = true
	}
	const why = "the cluster was restored from a snapshot that does not know it"
	for _, a := range list(&r.apps, nil) {
		if !known[a.ID] {
			r.endApp(a, AppKilled, why, r.c.At, keepAll)
			r.out.EndedApps++
		}
	}
	for _, d := range list(&r.drivers, nil) {
		if _, live := r.from.Driver(d.ID); live {
			continue
		}
		if _, over := r.from.CompletedDriver(d.ID); over {
			continue
		}
		d, _ = r.driver(d.ID)
		r.endDriver(d, DriverKilled, why, r.c.At, keepAll)
		r.out.EndedDrivers++
	}
}

// raiseCounters ensures that no id is assigned twice, neither one assigned since the snapshot nor
// one in it.
func (r *restorer) raiseCounters() {
	r.txn.counters.AppNumber = max(r.txn.counters.AppNumber, r.from.counters.AppNumber)
	r.txn.counters.ExecutorID = max(r.txn.counters.ExecutorID, r.from.counters.ExecutorID+executorIDGap)
	r.txn.counters.DriverNum = max(r.txn.counters.DriverNum, r.from.counters.DriverNum)
}

func (r *restorer) addWorker(w *Worker) {
	if w.State == WorkerDead {
		return
	}
	if _, known := r.worker(w.ID); known {
		return
	}
	key := addressKey(w.Host, w.Port)
	if _, taken := r.liveAddresses.Get(key); taken {
		return
	}
	if id, ok := r.deadAddresses.Get(key); ok {
		r.deleteWorker(id)
	}
	w = copyWorker(w)
	w.CoresUsed, w.MemoryUsedMB, w.ResourcesUsed, w.HealthRecord = 0, 0, nil, nil
	w.Reservations, w.Loans, w.CoreLoans, w.ShuffleApps = nil, nil, nil, nil
	r.putWorker(w)
	r.liveAddresses.Insert(key, w.ID)
	r.out.Workers++
}

// hasRoom returns a worker, and whether it is live and has room for something that the snapshot has
// placed there.
func (r *restorer) hasRoom(workerID string, cores, memoryMB int, res map[string][]string) (*Worker, bool) {
	w, ok := r.liveWorker(workerID, "")
	return w, ok && w.hasRoom(cores, memoryMB, res)
}

func (r *restorer) addDriver(d *Driver) {
	if _, live := r.driver(d.ID); live || r.endedDrivers[d.ID] || r.hasTakenRun(d) {
		return
	}
	if r.ofPredecessor(d.Owner, d.SecretGeneration, d.Submitted) {
		return
	}
	if d.Workload() == WorkloadServer { // its token would not be valid; another one starts on demand
		r.endServer(d)
		return
	}
	d = copyDriver(d)
	r.txn.counters.DriverSeq++
	d.Seq, d.LoanMB = r.txn.counters.DriverSeq, 0
	for _, run := range d.Runs {
		r.driverRuns.Insert([]byte(run), d.ID)
	}
	r.out.Drivers++
	if d.Waiting() {
		r.drivers.Insert([]byte(d.ID), d)
		r.enqueue(d)
		return
	}
	if w, ok := r.hasRoom(d.WorkerID, d.Cores, d.MemoryMB, d.Resources); ok {
		r.assignDriver(d, w)
		return
	}
	d.State = DriverRelaunching // on no worker, in either case
	r.drivers.Insert([]byte(d.ID), d)
	if why := "restored from a snapshot, but its worker no longer exists"; d.Supervise && !d.KillRequested {
		r.queueDriver(d, why, r.c.At)
	} else {
		r.endDriver(d, DriverError, why, r.c.At, keepAll)
	}
}

// recordsLostServers makes a restore record the on-demand servers of the snapshot as killed.
const recordsLostServers behaviour = "records lost services"

// WithdrawnRestored means that a server was lost in a restore. It is not valid in WithdrawServer.
const WithdrawnRestored Withdrawal = "restored"

// endServer records a server of the snapshot as killed, and charges what it was allocated.
func (r *restorer) endServer(d *Driver) {
	if !r.does(recordsLostServers) {
		return
	}
	d = r.settleDriver(d, r.c.At)
	service := *d.Server
	service.Withdrawn = WithdrawnRestored
	r.txn.counters.DriverSeq++
	d.Seq, d.Server, d.State, d.Ended = r.txn.counters.DriverSeq, &service, DriverKilled, r.c.At
	d.Resources, d.FenceMS, d.FencedIncarnation, d.FailedOn, d.Retry = nil, 0, "", nil, nil
	r.keepDriver(d, keepAll)
	r.emit(Event{Kind: DriverChanged, Driver: d})
	r.out.CompletedDrivers++
}

// hasTakenRun reports whether a run of the driver has the same id as another driver or run.
func (r *restorer) hasTakenRun(d *Driver) bool {
	for _, run := range d.Runs {
		if _, taken := r.driver(run); taken {
			return true
		}
	}
	return false
}

func (r *restorer) addApp(a *App) {
	if _, live := r.app(a.ID); live || r.endedApps[a.ID] || r.ofPredecessor(a.Owner, a.SecretGeneration, a.Submitted) {
		return
	}
	old := a.Seq
	r.txn.counters.AppSeq++
	a = copyApp(a)
	a.Seq, a.NextExecID, a.RegisteredAgain = r.txn.counters.AppSeq, a.NextExecID+executorIDGap, 0
	r.out.Apps++
	var executors []*Executor
	for e := range prefixed(r.from.executors, seqKey(old)) {
		e = copyExecutor(e)
		e.AppSeq = a.Seq
		executors = append(executors, e)
	}
	for _, e := range executors {
		r.addExecutor(a, e)
	}
	key := driverKey(a)
	holder, taken := r.appsByDriver.Get(key)
	r.putApp(a)
	r.appSeqs.Insert([]byte(a.ID), a.Seq)
	r.appsByDriver.Insert(key, a.Seq)
	r.indexAppOfDriver(a)
	_, starter := r.drivers.Get([]byte(a.DriverID))
	switch {
	case taken:
		r.endApp(a, AppFailed, "restored from a snapshot, but another application now has its driver's address", r.c.At,
			keepAll)
		r.appsByDriver.Insert(key, holder)
	case a.DriverID != "" && !starter:
		r.endApp(a, AppFailed, fmt.Sprintf("restored from a snapshot, but its driver %s has ended", a.DriverID), r.c.At,
			keepAll)
	}
}

// addExecutor adds an executor of a restored application. It is LOST if its worker has no room for
// it.
func (r *restorer) addExecutor(a *App, e *Executor) {
	if e.State.Finished() {
		r.executors.Insert(execKey(e.AppSeq, e.ID), e)
		return
	}
	held := e.Cores
	if saved, ok := r.from.Worker(e.WorkerID); ok {
		held = saved.CoresHeldBy(e)
	}
	if w, ok := r.hasRoom(e.WorkerID, held, e.MemoryMB, e.Resources); ok {
		if held < e.Cores {
			w = copyWorker(w)
			w.addCoreLoan(e, e.Cores-held)
		}
		r.reserve(w, e.Cores, e.MemoryMB, e.Resources)
		r.putExecutor(e)
		return
	}
	a.uncount(e, e.State)
	e.State, e.Changed, e.HostLost, e.Message = ExecutorLost, r.c.At, true,
		r.wording("restored from a snapshot, but its worker no longer exists")
	r.keepFinished(a, e)
}

// addCompleted adds the newest of the unknown completed applications and drivers, as many as are
// retained.
func (r *restorer) addCompleted() {
	var apps []*CompletedApp
	for c := range r.from.CompletedApps() {
		if _, live := r.app(c.App.ID); !live && !r.endedApps[c.App.ID] {
			apps = append(apps, c)
		}
	}
	for _, c := range newest(apps, r.c.RetainedApps, r.completedAppCount) {
		a := copyApp(c.App)
		// both referred to another log; no registration is a duplicate of Seq 0
		if !r.legacy {
			a.Seq, a.EndIndex = 0, r.txn.counters.Index
		}
		r.keepApp(&CompletedApp{App: a, Executors: c.Executors}, keepAll)
		r.out.CompletedApps++
	}
	var drivers []*Driver
	for d := range r.from.CompletedDrivers() {
		if _, live := r.driver(d.ID); !live && !r.endedDrivers[d.ID] {
			drivers = append(drivers, d)
		}
	}
	for _, d := range newest(drivers, r.c.RetainedDrivers, r.completedDriverCount) {
		r.keepDriver(copyDriver(d), keepAll)
		r.out.CompletedDrivers++
	}
}

// addAccess adds the tokens, revoked certificates and logouts that are unknown. A token that was revoked
// since the snapshot has a record, and stays revoked.
func (r *restorer) addAccess() {
	for k := range r.from.Tokens() {
		if own, known := r.tokens.Get([]byte(k.ID)); known {
			r.mergeRevocation(own, k)
		} else if r.makeRoomForToken(r.c.At) {
			r.putToken(r.restoredToken(k))
		}
	}
	for c := range r.from.RevokedCertificates() {
		r.revoked.Insert([]byte(c.Serial), c)
	}
	for l := range all(r.from.logouts) {
		r.addLogouts(l)
	}
}

// newest returns the last elements of a list, as many as fit beside those that are kept already.
func newest[T any](list []T, retained, kept int) []T {
	if retained <= 0 {
		retained = defaultRetained
	}
	return list[max(0, len(list)-max(0, retained-kept)):]
}
