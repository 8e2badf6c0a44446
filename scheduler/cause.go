package scheduler

import (
	"fmt"
	"slices"
)

// Cause is the type of reason why something waits.
type Cause uint8

const (
	// WaitsForRoom: all workers that are large enough are in use.
	WaitsForRoom Cause = iota
	// NoWorkers: no worker is ALIVE.
	NoWorkers
	// NoRelease: no ALIVE worker runs the needed release of Spark.
	NoRelease
	// TooLarge: no ALIVE worker with the release is large enough, even if it were empty.
	TooLarge
	// WorkersUnconfirmed: the workers that are large enough are suspected to have failed, or have
	// not reported yet what they run.
	WorkersUnconfirmed
	// TooManyDrivers: as many drivers run as spark.deploy.maxDrivers allows.
	TooManyDrivers
	// DriverUnreachable: the executors of an application cannot connect to its driver.
	DriverUnreachable
	// SetAside: the scheduler panics over the record, see Fault.
	SetAside
	// LastRunMayLive: the last run of a supervised driver may still be alive.
	LastRunMayLive
	// CoresMaxTooSmall: the application may have fewer cores than one of its executors takes.
	CoresMaxTooSmall
	// WaitsForPredecessor: a job was submitted to run after something that has not ended.
	WaitsForPredecessor
	// NoLabels: no ALIVE worker with the release has the labels that it or its queue requires.
	NoLabels
	// Held: it is on hold.
	Held
	// QueueMax: its queue would exceed its maximum.
	QueueMax
	// UserMax: its user would exceed the queue's maximum per user.
	UserMax
	// UserMaxApps: its user runs as many applications as the queue allows.
	UserMaxApps
	// DriverShare: cluster-mode drivers hold as much as the queue allows.
	DriverShare
	// Reserved: capacity is reserved for it, which preempted executors still hold.
	Reserved
	// Headroom: the application was preempted recently, and leaves the last free cores to others.
	Headroom
	// Idle: the application has no work, and gets executors when it has some. Only Explain returns it.
	Idle
	// DiskFull: the workers that could run it are low on disk space.
	DiskFull
	// WaitsForPool: a pool is starting a worker that can run it.
	WaitsForPool
	// PoolFailing: the pools that could run it fail to start workers.
	PoolFailing
	// CrashLoop: the executors of an application keep crashing, and the next one is delayed.
	CrashLoop
	// NoRoomForExecutor: a driver fits, but would leave no capacity for a first executor.
	NoRoomForExecutor
	// Deadlocked: drivers hold the capacity that their first executors need, see Deadlock.
	Deadlocked
	// StartFailed: the last start of a driver has failed, and the next attempt is delayed.
	StartFailed
	// OtherUsersAccount: the suitable workers cannot switch accounts, and their account belongs to another user.
	OtherUsersAccount
)

var causes = [...]string{
	WaitsForRoom: "WAITS_FOR_ROOM", NoWorkers: "NO_WORKERS", NoRelease: "NO_RELEASE", TooLarge: "TOO_LARGE",
	WorkersUnconfirmed: "WORKERS_UNCONFIRMED", TooManyDrivers: "TOO_MANY_DRIVERS",
	DriverUnreachable: "DRIVER_UNREACHABLE", SetAside: "SET_ASIDE", LastRunMayLive: "LAST_RUN_MAY_LIVE",
	CoresMaxTooSmall: "CORES_MAX_TOO_SMALL", WaitsForPredecessor: "WAITS_FOR_PREDECESSOR",
	NoLabels: "NO_LABELS", Held: "HELD", QueueMax: "QUEUE_MAX", UserMax: "USER_MAX", UserMaxApps: "USER_MAX_APPS",
	DriverShare: "DRIVER_SHARE", Reserved: "RESERVED", Headroom: "HEADROOM", Idle: "IDLE",
	DiskFull: "DISK_FULL", WaitsForPool: "WAITS_FOR_POOL", PoolFailing: "POOL_FAILING", CrashLoop: "CRASH_LOOP",
	NoRoomForExecutor: "NO_ROOM_FOR_EXECUTOR", Deadlocked: "DEADLOCK", StartFailed: "START_FAILED",
	OtherUsersAccount: "OTHER_USERS_ACCOUNT",
}

// Causes returns all causes.
func Causes() []Cause {
	all := make([]Cause, len(causes))
	for i := range all {
		all[i] = Cause(i)
	}
	return all
}

// String returns the cause's name in the HTTP and gRPC interfaces.
func (c Cause) String() string {
	if int(c) >= len(causes) {
		return fmt.Sprintf("Cause(%d)", uint8(c))
	}
	return causes[c]
}

// isOwn reports whether the cause lies in the request itself, so that the workers make no difference.
func (c Cause) isOwn() bool {
	return slices.Contains([]Cause{LastRunMayLive, WaitsForPredecessor, Held, CoresMaxTooSmall, Idle, CrashLoop,
		StartFailed}, c)
}

// NeedsOtherWorkers reports whether only other workers can help, not waiting.
func (c Cause) NeedsOtherWorkers() bool {
	return c == NoWorkers || c == NoRelease || c == NoLabels || c == TooLarge || c == OtherUsersAccount
}
