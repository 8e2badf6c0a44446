package fsm

// EventKind is the type of an Event.
type EventKind uint8

const (
	// WorkerChanged: the worker has registered, or was decommissioned or recommissioned.
	WorkerChanged EventKind = iota + 1
	// WorkerRemoved: the worker is DEAD. Message is the reason.
	WorkerRemoved
	// AppChanged: the application has registered or has new targets.
	AppChanged
	// AppRegisteredAgain: the driver of a live application has registered again and may lack the
	// first answer.
	AppRegisteredAgain
	// AppEnded: App is the final record with the driver's endpoint ref; Executors are all that are
	// still known.
	AppEnded
	// ExecutorPlaced: the executor must be started on its worker (state LAUNCHING).
	ExecutorPlaced
	// ExecutorChanged: the executor has any later state. A finished one must not run on its worker
	// any more.
	ExecutorChanged
	// ExecutorKillRequested: the executor must be killed on its worker. The application asked for
	// it and is not told.
	ExecutorKillRequested
	// DriverPlaced, DriverChanged and DriverKillRequested are the same for drivers.
	DriverPlaced
	DriverChanged
	DriverKillRequested
	// StateReplaced: an operator has restored a snapshot. Other events do not cover all changes.
	StateReplaced
	// QueuesChanged: the queue configuration has changed, or work was moved, held or resumed.
	QueuesChanged
	// PoolsChanged: a pool, one of its instances, or the demand of an application has changed.
	PoolsChanged
	// PrivateFilesNoted: the live application has its first PrivateFiles.
	PrivateFilesNoted
	// DriverRestarted: the supervised driver has failed, and its worker restarts it in place.
	DriverRestarted
	// SchedulesChanged: a schedule or one of its runs has changed.
	SchedulesChanged
	// WebhooksChanged: a webhook has a new URL or a new notice.
	WebhooksChanged
	// SettingsChanged: the stored settings have a new revision.
	SettingsChanged
)

// Event is one consequence of a command that the leader acts on. Its records are those of the new
// state.
type Event struct {
	Index     uint64
	Kind      EventKind
	Worker    *Worker
	App       *App
	Executor  *Executor
	Executors []*Executor
	Driver    *Driver
	Message   string
	// Registered is set for WorkerChanged if a new incarnation has registered, or a worker that was
	// declared DEAD.
	Registered bool
}
