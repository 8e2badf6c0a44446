package fsm

import (
	"iter"

	"github.com/firesteel/firesteel/fsm/history"
)

// State is the cluster at one log index. It is immutable and may be kept; its records must not be
// changed.
type State struct {
	counters counters

	workers       tree[*Worker] // by id
	liveAddresses tree[string]  // host:port of workers that are not dead -> id

	freeWorkers   tree[*Worker] // with free capacity, by free cores
	deadAddresses tree[string]  // host:port of dead workers -> id

	releaseCounts tree[int] // build -> number of ALIVE workers that run it
	memoryCounts  tree[int] // total memory -> number of ALIVE workers

	apps         tree[*App]   // live ones, by order of registration
	appSeqs      tree[uint64] // id -> order
	appsByDriver tree[uint64] // driverKey -> order
	wantingApps  tree[*App]   // live ones that want another executor, by order
	wantedShapes tree[*wanted]
	executors    tree[*Executor]
	executorsOn  tree[*Executor] // live executors by worker

	drivers        tree[*Driver] // live ones, by id
	driverRuns     tree[string]  // ids of later runs of live drivers -> driver id
	driverApps     tree[uint64]  // live applications that a driver started: driver id and order -> order
	submissionKeys tree[*submissionKey]
	keysByExpiry   tree[*submissionKey] // by time of expiry
	waitingDrivers tree[*Driver]        // those that wait for a worker, by order
	queuedDrivers  tree[*Driver]        // those of them that may be placed, by shape and order
	fencedDrivers  tree[*Driver]        // the others, by worker
	driversOn      tree[*Driver]        // running ones, by worker
	servers        tree[string]         // ServerKey and order of live servers -> driver id

	backlogs tree[Backlog] // by user
	backlog  Backlog       // of all users

	completedApps    tree[*CompletedApp] // by order of completion
	completedDrivers tree[*Driver]

	tokens  tree[*Token]              // by id
	revoked tree[*RevokedCertificate] // by serial number
	logouts tree[*Logouts]            // by user
	users   tree[*User]               // by name

	userIndex userIndex

	schedules tree[*Schedule] // by ScheduleKey
	webhooks  tree[*Webhook]  // by name
	notices   tree[*Notice]   // by webhook and number

	secrets  tree[*Secret]  // by owner and name
	catalogs tree[*Catalog] // by name

	requests []rememberedRequest // see requests.go
	keyed    keyedRequests

	history history.Log
	ledger  ledger
	queues  queueIndex
	lookups lookups

	staged *staged // pieces of a snapshot to restore; nil if there are none

	aside map[string]bool // see SettingAside; only in states for planning
}

func emptyState() *State {
	return &State{
		counters: counters{Format: 1}, ledger: newLedger(), queues: newQueueIndex(), keyed: newKeyedRequests(),
		lookups: newLookups(),

		workers:          newTree[*Worker](),
		liveAddresses:    newTree[string](),
		freeWorkers:      newTree[*Worker](),
		deadAddresses:    newTree[string](),
		releaseCounts:    newTree[int](),
		memoryCounts:     newTree[int](),
		apps:             newTree[*App](),
		appSeqs:          newTree[uint64](),
		appsByDriver:     newTree[uint64](),
		wantingApps:      newTree[*App](),
		wantedShapes:     newTree[*wanted](),
		executors:        newTree[*Executor](),
		executorsOn:      newTree[*Executor](),
		drivers:          newTree[*Driver](),
		driverRuns:       newTree[string](),
		driverApps:       newTree[uint64](),
		submissionKeys:   newTree[*submissionKey](),
		keysByExpiry:     newTree[*submissionKey](),
		waitingDrivers:   newTree[*Driver](),
		queuedDrivers:    newTree[*Driver](),
		fencedDrivers:    newTree[*Driver](),
		driversOn:        newTree[*Driver](),
		schedules:        newTree[*Schedule](),
		webhooks:         newTree[*Webhook](),
		notices:          newTree[*Notice](),
		servers:          newTree[string](),
		backlogs:         newTree[Backlog](),
		completedApps:    newTree[*CompletedApp](),
		completedDrivers: newTree[*Driver](),
		tokens:           newTree[*Token](),
		users:            newTree[*User](),
		userIndex:        newUserIndex(),
		secrets:          newTree[*Secret](),
		catalogs:         newTree[*Catalog](),
		revoked:          newTree[*RevokedCertificate](),
		logouts:          newTree[*Logouts](),
	}
}

// Index returns the log index of this state, and Term the term of that entry.
func (s *State) Index() uint64 { return s.counters.Index }
func (s *State) Term() uint64  { return s.counters.Term }

// ClusterID returns the cluster's id; empty until it is set.
func (s *State) ClusterID() string { return s.counters.ClusterID }

// Workers returns all known workers by id, including DEAD ones.
func (s *State) Workers() iter.Seq[*Worker] { return all(s.workers) }

// WorkerCount returns the number of known workers.
func (s *State) WorkerCount() int { return s.workers.Len() }

// Worker returns the worker with an id.
func (s *State) Worker(id string) (*Worker, bool) { return s.workers.Get([]byte(id)) }

// WorkerAt returns the worker at an address that is not DEAD.
func (s *State) WorkerAt(host string, port int) (*Worker, bool) {
	id, ok := s.liveAddresses.Get(addressKey(host, port))
	if !ok {
		return nil, false
	}
	return s.Worker(id)
}

// Apps returns the live applications in the order of their registration.
func (s *State) Apps() iter.Seq[*App] { return all(s.apps) }

// AppCount returns the number of live applications.
func (s *State) AppCount() int { return s.apps.Len() }

// AppsWantingExecutors returns the live applications that want another executor, in the order of
// their registration.
func (s *State) AppsWantingExecutors() iter.Seq[*App] { return all(s.wantingApps) }

// App returns the live application with an id.
func (s *State) App(id string) (*App, bool) {
	seq, ok := s.appSeqs.Get([]byte(id))
	if !ok {
		return nil, false
	}
	return s.apps.Get(seqKey(seq))
}

// AppOfDriver returns the live application of the driver at an address.
func (s *State) AppOfDriver(host string, port int) (*App, bool) {
	seq, ok := s.appsByDriver.Get(addressKey(host, port))
	if !ok {
		return nil, false
	}
	return s.apps.Get(seqKey(seq))
}

// Executors returns an application's executors by id, including the last finished ones
// (App.FinishedExecutors).
func (s *State) Executors(a *App) iter.Seq[*Executor] { return prefixed(s.executors, seqKey(a.Seq)) }

// Executor returns one executor of an application.
func (s *State) Executor(a *App, id int) (*Executor, bool) {
	return s.executors.Get(execKey(a.Seq, id))
}

// ExecutorsOn returns the live executors of a worker.
func (s *State) ExecutorsOn(workerID string) iter.Seq[*Executor] {
	return prefixed(s.executorsOn, workerExecPrefix(workerID))
}

// Drivers returns the live drivers by id.
func (s *State) Drivers() iter.Seq[*Driver] { return all(s.drivers) }

// DriverCount returns the number of live drivers, and WaitingDriverCount how many of them have no
// worker.
func (s *State) DriverCount() int        { return s.drivers.Len() }
func (s *State) WaitingDriverCount() int { return s.waitingDrivers.Len() }

// WaitingDrivers returns the drivers without a worker, in the order of their submission.
func (s *State) WaitingDrivers() iter.Seq[*Driver] { return all(s.waitingDrivers) }

// FencedDrivers returns the waiting drivers that must not be placed yet, see Driver.FenceMS.
func (s *State) FencedDrivers() iter.Seq[*Driver] { return all(s.fencedDrivers) }

// DriversOn returns the drivers that run on a worker.
func (s *State) DriversOn(workerID string) iter.Seq[*Driver] {
	return prefixed(s.driversOn, workerExecPrefix(workerID))
}

// Driver returns the live driver with an id, or with a run of that id.
func (s *State) Driver(id string) (*Driver, bool) {
	if d, ok := s.drivers.Get([]byte(id)); ok {
		return d, true
	}
	id, ok := s.driverRuns.Get([]byte(id))
	if !ok {
		return nil, false
	}
	return s.drivers.Get([]byte(id))
}

// CompletedDriver is Driver for completed drivers that are still retained.
func (s *State) CompletedDriver(id string) (*Driver, bool) {
	// The newest counts, if the id pattern has produced duplicates.
	if d, ok := lastOf(named(s.lookups.completedDrivers, s.completedDrivers, id)); ok {
		return d, true
	}
	return s.scheduleDriver(id)
}

// DriverOf returns the live driver of cluster mode that registered an application.
func (s *State) DriverOf(a *App) (*Driver, bool) {
	if a.DriverID == "" {
		return nil, false
	}
	return s.Driver(a.DriverID)
}

// AppsOfDriver returns the live applications that a driver has started.
func (s *State) AppsOfDriver(d *Driver) iter.Seq[*App] {
	return func(yield func(*App) bool) {
		for seq := range prefixed(s.driverApps, driverAppPrefix(d.ID)) {
			if a, ok := s.apps.Get(seqKey(seq)); ok && !yield(a) {
				return
			}
		}
	}
}

// CompletedApps returns the retained completed applications, oldest first, and CompletedDrivers the
// drivers.
func (s *State) CompletedApps() iter.Seq[*CompletedApp] { return all(s.completedApps) }
func (s *State) CompletedDrivers() iter.Seq[*Driver]    { return all(s.completedDrivers) }
