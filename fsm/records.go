package fsm

import (
	"math"

	"github.com/firesteel/firesteel/fsm/history"
)

// Unlimited is the value of limits that are not set (scala.Int.MaxValue).
const Unlimited = math.MaxInt32

// Worker is a registered worker. Memory is in MiB; times are in milliseconds since the Unix epoch,
// as set by commands.
type Worker struct {
	ID          string              `cbor:"1,keyasint"`
	Host        string              `cbor:"2,keyasint"`
	Port        int                 `cbor:"3,keyasint"` // of its Spark RPC endpoint "Worker"
	Cores       int                 `cbor:"4,keyasint"`
	MemoryMB    int                 `cbor:"5,keyasint"`
	WebUIURL    string              `cbor:"6,keyasint"`
	Kind        WorkerKind          `cbor:"7,keyasint"`
	Releases    []string            `cbor:"8,keyasint,omitempty"` // Spark releases it can run; sorted
	Resources   map[string][]string `cbor:"9,keyasint,omitempty"` // custom resources: name -> addresses
	Incarnation string              `cbor:"10,keyasint"`          // changes whenever the worker's process starts
	Ref         []byte              `cbor:"11,keyasint,omitempty"`
	Registered  int64               `cbor:"12,keyasint"`
	State       WorkerState         `cbor:"13,keyasint"`
	Since       int64               `cbor:"14,keyasint"` // when State was entered
	Reason      string              `cbor:"15,keyasint,omitempty"`
	DiedDrained bool                `cbor:"21,keyasint,omitempty"` // it is DEAD and was DECOMMISSIONED before
	// its last drain was ended, which it may not have been told
	Recommissioned bool `cbor:"22,keyasint,omitempty"`

	CoresUsed     int                 `cbor:"16,keyasint,omitempty"`
	MemoryUsedMB  int                 `cbor:"17,keyasint,omitempty"`
	ResourcesUsed map[string][]string `cbor:"18,keyasint,omitempty"`
	// Reservations keep capacity for the claimants of preemptions. States share them, so they are
	// replaced, not changed.
	Reservations []Reservation `cbor:"55,keyasint,omitempty"`

	// HealthRecord is what leaders have found out about its health; nil if nothing. States share
	// it, so it is replaced, not changed.
	HealthRecord *WorkerHealth `cbor:"19,keyasint,omitempty"`

	// DriverLeaseMS is how long a supervised driver may run on after the worker's last contact with
	// a leader; 0 if the worker does not limit it.
	DriverLeaseMS int64 `cbor:"20,keyasint,omitempty"`

	Version string `cbor:"23,keyasint,omitempty"` // of its program; empty for Spark's own Worker
	// Hostname is the name of its machine, if it has reported one. Host is often an IP address.
	Hostname string `cbor:"24,keyasint,omitempty"`
	// OnePython is set if a Connect server and its executors get one Python environment there, at their start. Only
	// the records of workers before 0.7.0 have it.
	OnePython bool `cbor:"96,keyasint,omitempty"`
	// SettingsDigest identifies the stored settings with which it has started, see config.WorkerDigest.
	SettingsDigest string `cbor:"392,keyasint,omitempty"`
	// IsolatesUsers is set if it runs each managed user under a separate Unix account. IsolationProblem is
	// why it does not, if it has reported that.
	IsolatesUsers    bool   `cbor:"80,keyasint,omitempty"`
	IsolationProblem string `cbor:"81,keyasint,omitempty"`
	// SharedAccount is the UID under which it runs all work, if it may serve only one user. AccountUser is that user;
	// empty until there is one. See AccountClaim.
	SharedAccount string `cbor:"500,keyasint,omitempty"`
	AccountUser   string `cbor:"501,keyasint,omitempty"`
	// Labels are what queues and applications can require of it; sorted.
	Labels []string `cbor:"45,keyasint,omitempty"`

	// Pool is the name of the pool that has started it; empty for a static worker.
	Pool string `cbor:"180,keyasint,omitempty"`
	// ShuffleService is set if it runs Spark's external shuffle service. ShuffleApps has the App.Seq of the
	// applications that may have files there, see State.ShuffleUsers. States share it, so it is replaced.
	ShuffleService bool     `cbor:"181,keyasint,omitempty"`
	ShuffleApps    []uint64 `cbor:"182,keyasint,omitempty"`

	Agent WorkerAgent  `cbor:"110,keyasint,omitempty"`
	Disk  DiskPressure `cbor:"160,keyasint,omitempty"`
	// Broken is replaced, not changed, since states share it.
	Broken BrokenInstallation `cbor:"360,keyasint,omitempty"`
	// Loans are what its processes hold above their requests. States share them, so they are replaced, not
	// changed.
	Loans []Loan `cbor:"175,keyasint,omitempty"`
	// CoreLoans are the cores that its executors have lent. States share them, so they are replaced, not changed.
	CoreLoans []CoreLoan `cbor:"420,keyasint,omitempty"`
}

// CoresFree returns the number of unused cores.
func (w *Worker) CoresFree() int { return w.Cores - w.CoresUsed }

// MemoryFreeMB returns the unused memory in MiB.
func (w *Worker) MemoryFreeMB() int { return w.MemoryMB - w.MemoryUsedMB }

// ResourcesFree returns the number of unused addresses of a custom resource.
func (w *Worker) ResourcesFree(name string) int {
	return len(w.Resources[name]) - len(w.ResourcesUsed[name])
}

// Runs reports whether the worker can run applications of a release.
func (w *Worker) Runs(build string) bool {
	for _, b := range w.Releases {
		if b == build {
			return true
		}
	}
	return false
}

// ResourceAmount is a number of addresses of a custom resource
// (org.apache.spark.resource.ResourceRequirement).
type ResourceAmount struct {
	Name   string `cbor:"1,keyasint" json:"name"`
	Amount int    `cbor:"2,keyasint" json:"amount"`
}

// Profile is the part of a resource profile that the master needs
// (org.apache.spark.resource.ResourceProfile).
type Profile struct {
	ID        int              `cbor:"1,keyasint"`
	Cores     int              `cbor:"2,keyasint,omitempty"` // per executor; 0: one executor takes all available cores
	MemoryMB  int              `cbor:"3,keyasint,omitempty"` // per executor
	Resources []ResourceAmount `cbor:"4,keyasint,omitempty"` // sorted by name
	Target    int              `cbor:"5,keyasint"`           // total number of executors wanted; Unlimited by default
	Live      int              `cbor:"6,keyasint,omitempty"` // executors that count against Target
	// TaskCPUs is spark.task.cpus if it is above 1. With fewer cores, an executor runs no task.
	TaskCPUs int `cbor:"45,keyasint,omitempty"`
	// NonHeap is part of MemoryMB if it is counted.
	NonHeap NonHeap `cbor:"190,keyasint,omitempty"`
}

// App is an application.
type App struct {
	Seq               uint64    `cbor:"1,keyasint"` // order of registration
	ID                string    `cbor:"2,keyasint"`
	Name              string    `cbor:"3,keyasint"`
	User              string    `cbor:"4,keyasint"`
	UIURL             string    `cbor:"5,keyasint,omitempty"`
	MaxCores          int       `cbor:"6,keyasint"` // the application's spark.cores.max, else spark.deploy.defaultCores
	Release           string    `cbor:"7,keyasint"`
	DriverHost        string    `cbor:"8,keyasint"` // of a task driver: for display, empty if it has no address
	DriverPort        int       `cbor:"9,keyasint"`
	DriverRef         []byte    `cbor:"10,keyasint,omitempty"` // the driver's endpoint ref, as an object stream
	Description       []byte    `cbor:"11,keyasint,omitempty"` // its ApplicationDescription, as an object stream
	Profiles          []Profile `cbor:"12,keyasint"`           // sorted by id; the first is the default profile, 0
	Submitted         int64     `cbor:"13,keyasint"`
	State             AppState  `cbor:"14,keyasint"`
	Ended             int64     `cbor:"15,keyasint,omitempty"`
	Message           string    `cbor:"16,keyasint,omitempty"` // why it ended, if known
	Failures          int       `cbor:"17,keyasint,omitempty"` // executor failures in a row without a RUNNING one
	NextExecID        int       `cbor:"18,keyasint,omitempty"`
	Cores             int       `cbor:"19,keyasint,omitempty"` // currently assigned
	DriverID          string    `cbor:"20,keyasint,omitempty"` // the cluster-mode driver that started it
	FinishedExecutors []int     `cbor:"21,keyasint,omitempty"` // ids of its last finished executors, oldest first
	Running           int       `cbor:"22,keyasint,omitempty"` // executors in state RUNNING

	DescriptionSum uint32 `cbor:"23,keyasint,omitempty"` // checksum of the Description, which ended ones do not keep
	// DriverGone is set if the application ended because its driver had gone, so that no driver
	// needs to be told.
	DriverGone bool `cbor:"24,keyasint,omitempty"`
	// RegisteredAgain is the log index of the last duplicate of its registration, EndIndex that of
	// its end.
	RegisteredAgain uint64 `cbor:"25,keyasint,omitempty"`
	EndIndex        uint64 `cbor:"26,keyasint,omitempty"`
	// FailedOn are the workers on which its last executor failed to start, oldest first. States
	// share it, so it is replaced.
	FailedOn []FailedStart `cbor:"27,keyasint,omitempty"`
	// Preempted has the times of its last rounds of preemption since it was last idle, oldest first.
	// States share it, so it is replaced.
	Preempted []int64 `cbor:"55,keyasint,omitempty"`
	// Yielded is set by a preemption. It is cleared when the application requests more executors, changes its
	// activity, queue or priority, or loses an executor in another way, and when the queues are configured.
	Yielded bool `cbor:"390,keyasint,omitempty"`
	// Correction is added to its Holdings.
	Correction Correction `cbor:"420,keyasint,omitempty"`
	// Activity says whether it is idle.
	Activity Activity `cbor:"56,keyasint,omitempty"`
	// ActivitySince is when it last became idle or stopped being idle; 0 if that is not known.
	ActivitySince int64 `cbor:"149,keyasint,omitempty"`
	// DriverUnreachableFrom is 1 + the id of the last executor whose worker could not connect to
	// the driver; 0 if there is none. The reason is in the executor's Message.
	DriverUnreachableFrom int `cbor:"28,keyasint,omitempty"`
	// RegisteredFrom is the machine from which the driver registered: its IP address, or the host
	// of the master that runs on the same machine. Unlike DriverHost, the driver cannot choose it.
	RegisteredFrom string `cbor:"29,keyasint,omitempty"`
	// Started is when its first executor was RUNNING; 0 if none was.
	Started int64 `cbor:"30,keyasint,omitempty"`
	// EndedBy says who asked for its end; nil if no client did.
	EndedBy *history.Origin `cbor:"31,keyasint,omitempty"`
	// Owner is the account whose secret the driver has used; empty if it needed none. Unlike User,
	// the driver cannot choose it.
	Owner string `cbor:"32,keyasint,omitempty"`
	// SecretGeneration says which secret of Owner that is; 0 unless it is one of a managed user.
	SecretGeneration int `cbor:"40,keyasint,omitempty"`
	// ChargedUntil is the time up to which its live executors have been charged, see settleApp.
	ChargedUntil int64 `cbor:"60,keyasint,omitempty"`
	// Session identifies the driver of a task application, see SessionHash; empty for Spark's.
	Session []byte `cbor:"33,keyasint,omitempty"`
	// EventLogDir is the URI of the directory of its event log; empty if it writes none.
	EventLogDir string `cbor:"70,keyasint,omitempty"`
	// Peaks are the highest among its executors of the default profile; nil if none was measured.
	Peaks *MemoryPeaks `cbor:"170,keyasint,omitempty"`
	// PrivateFiles is output that its driver cannot see; nil if none was reported.
	PrivateFiles *PrivateFiles `cbor:"195,keyasint,omitempty"`
	// Rejection is its last rejected request; nil once a request of that kind has been accepted.
	Rejection *Rejection `cbor:"350,keyasint,omitempty"`
	// Demand is recorded only while there are pools.
	Demand AppDemand `cbor:"180,keyasint,omitempty"`
	// Admission is empty for applications that registered before format 4.
	Admission Admission `cbor:"34,keyasint,omitempty"`
}

// CoresLeft returns how many more cores the application may get (ApplicationInfo.coresLeft).
func (a *App) CoresLeft() int { return a.MaxCores - a.Cores }

// Profile returns the profile with an id.
func (a *App) Profile(id int) (*Profile, bool) {
	for i := range a.Profiles {
		if a.Profiles[i].ID == id {
			return &a.Profiles[i], true
		}
	}
	return nil, false
}

// WantsExecutor reports whether the application wants another executor, whether or not there is
// room for it.
func (a *App) WantsExecutor() bool {
	for i := range a.Profiles {
		if a.wantsExecutorOf(&a.Profiles[i]) {
			return true
		}
	}
	return false
}

// Executor is one executor of an application.
type Executor struct {
	AppSeq     uint64              `cbor:"1,keyasint"`
	AppID      string              `cbor:"2,keyasint"`
	ID         int                 `cbor:"3,keyasint"`
	Profile    int                 `cbor:"4,keyasint,omitempty"`
	WorkerID   string              `cbor:"5,keyasint"`
	WorkerHost string              `cbor:"6,keyasint"`
	WorkerPort int                 `cbor:"7,keyasint"`
	Cores      int                 `cbor:"8,keyasint"`
	MemoryMB   int                 `cbor:"9,keyasint"`
	Resources  map[string][]string `cbor:"10,keyasint,omitempty"`
	State      ExecutorState       `cbor:"11,keyasint"`
	Launched   int64               `cbor:"12,keyasint"`
	Changed    int64               `cbor:"13,keyasint"`
	Message    string              `cbor:"14,keyasint,omitempty"`
	ExitStatus *int                `cbor:"15,keyasint,omitempty"`
	// HostLost is set if the whole worker was lost or is unreachable. The driver then drops the
	// shuffle output of that host.
	HostLost bool `cbor:"16,keyasint,omitempty"`
	// WorkerFault is set if it ended through a fault of its worker, see ExecutorStateChanged.
	WorkerFault bool `cbor:"17,keyasint,omitempty"`
	// MayStillRun is set if it was given up without evidence that its process has ended.
	MayStillRun bool `cbor:"85,keyasint,omitempty"`
	// Peaks is nil unless it was measured.
	Peaks *MemoryPeaks `cbor:"170,keyasint,omitempty"`
	// Preemption is nil unless it was preempted.
	Preemption *Preemption `cbor:"55,keyasint,omitempty"`
	// Loss is what its loss would cost, as last reported.
	Loss Loss `cbor:"420,keyasint,omitempty"`
	// LendsCores is set while other work may use its cores, see CoreLoan.
	LendsCores bool `cbor:"421,keyasint,omitempty"`
	// NonHeap is part of MemoryMB if it is counted.
	NonHeap NonHeap `cbor:"190,keyasint,omitempty"`
}

// Key returns what identifies the executor.
func (e *Executor) Key() ExecutorKey { return ExecutorKey{AppID: e.AppID, ID: e.ID} }

// CompletedApp is an ended application with its last executors.
type CompletedApp struct {
	App       *App        `cbor:"1,keyasint"`
	Executors []*Executor `cbor:"2,keyasint,omitempty"`
	EndSeq    uint64      `cbor:"3,keyasint"` // order of completion
}

// Driver is a driver in cluster mode.
type Driver struct {
	Seq         uint64              `cbor:"1,keyasint"`
	ID          string              `cbor:"2,keyasint"`
	Cores       int                 `cbor:"3,keyasint"`
	MemoryMB    int                 `cbor:"4,keyasint"`
	Supervise   bool                `cbor:"5,keyasint,omitempty"`
	Needs       []ResourceAmount    `cbor:"6,keyasint,omitempty"`
	MainClass   string              `cbor:"7,keyasint,omitempty"`
	Description []byte              `cbor:"8,keyasint,omitempty"`
	Release     string              `cbor:"9,keyasint,omitempty" json:"Build"`
	Submitted   int64               `cbor:"10,keyasint"`
	State       DriverState         `cbor:"11,keyasint"`
	WorkerID    string              `cbor:"12,keyasint,omitempty"`
	Resources   map[string][]string `cbor:"13,keyasint,omitempty"`
	Started     int64               `cbor:"14,keyasint,omitempty"`
	Ended       int64               `cbor:"15,keyasint,omitempty"`
	Exception   string              `cbor:"16,keyasint,omitempty"`
	Attempt     int                 `cbor:"17,keyasint,omitempty"`
	EndSeq      uint64              `cbor:"18,keyasint,omitempty"`
	// KillRequested is set from the request to kill a running driver until its worker reports the
	// end. A new leader repeats the kill, and a supervised driver whose worker is lost meanwhile is
	// not started again.
	KillRequested bool `cbor:"19,keyasint,omitempty"`
	// RunID is the id of the present or last run, by which workers and operators know it. The first
	// run has the driver's id; each later one has an id of its own.
	RunID string `cbor:"20,keyasint,omitempty"`
	// Runs are the ids of the runs after the first, oldest first; at most maxRuns.
	Runs []string `cbor:"21,keyasint,omitempty"`
	// FenceMS is set while the driver is fenced: its worker was declared DEAD, but its last run may
	// still be alive. It is placed again when the leader has waited for this many milliseconds
	// (ReleaseDriver), or when the worker reports that the run has ended.
	FenceMS int64 `cbor:"22,keyasint,omitempty" json:"HoldMS"`
	// FencedUntil is when the leader will end the present fence, for display; 0 if that is not known.
	FencedUntil int64 `cbor:"391,keyasint,omitempty" json:"HeldUntil"`
	// WorkerAddr is host:port of the worker of the present or last run.
	WorkerAddr string `cbor:"23,keyasint,omitempty"`
	// Fences is the number of fences so far. If a worker is lost repeatedly, the same run is fenced
	// again for the whole time.
	Fences int `cbor:"24,keyasint,omitempty" json:"Holds"`
	// FencedIncarnation is the incarnation of the worker that may still run a fenced driver. Reports of
	// other incarnations do not end the fence.
	FencedIncarnation string `cbor:"25,keyasint,omitempty" json:"HeldIncarnation"`
	// EvictRequested is set while the present run is being ended because its worker is evicted. A
	// supervised driver is started again elsewhere.
	EvictRequested bool `cbor:"26,keyasint,omitempty"`
	// Sessions are those that Connect clients have on a server. States share them, so they are replaced.
	Sessions []ClientSession `cbor:"80,keyasint,omitempty"`
	// Program, AppName and User describe the driver to operators, if the submission has them.
	Program string `cbor:"27,keyasint,omitempty"`
	AppName string `cbor:"28,keyasint,omitempty"`
	User    string `cbor:"29,keyasint,omitempty"`
	// FailedOn are the workers on which a run failed to start, oldest first. States share it, so it
	// is replaced.
	FailedOn []FailedStart `cbor:"30,keyasint,omitempty"`
	// SubmittedBy says who submitted it and how; nil if that is not known. KilledBy says who asked
	// for its end; nil if no client did.
	SubmittedBy *history.Origin `cbor:"31,keyasint,omitempty"`
	KilledBy    *history.Origin `cbor:"32,keyasint,omitempty"`
	// EndedRuns are the runs before the present or last one, oldest first; at most maxEndedRuns.
	// States share them, so they are replaced.
	EndedRuns []DriverRun `cbor:"33,keyasint,omitempty"`
	// Owner is the account that has submitted it, by the credential; empty if none was asked for.
	// Its applications belong to the same account.
	Owner string `cbor:"34,keyasint,omitempty"`
	// SecretGeneration says which secret of Owner all its runs get; 0 unless Owner is a managed user.
	SecretGeneration int `cbor:"40,keyasint,omitempty"`
	// ChargedUntil is the time up to which it has been charged, see settleDriver.
	ChargedUntil int64 `cbor:"60,keyasint,omitempty"`
	// Peaks are the highest of all its runs; nil if none was measured.
	Peaks *MemoryPeaks `cbor:"170,keyasint,omitempty"`
	// Job is nil for the drivers of Spark.
	Job *DetachedJob `cbor:"35,keyasint,omitempty"`
	// Uploads is nil unless it was submitted with uploaded files.
	Uploads *Uploads `cbor:"45,keyasint,omitempty"`
	// Admission is empty for drivers that were submitted before format 4.
	Admission Admission `cbor:"36,keyasint,omitempty"`
	// Server is nil unless the masters run the driver as an on-demand server.
	Server *Server `cbor:"100,keyasint,omitempty" json:"Service"`
	// Client is nil unless the driver is a client of a Spark Connect server.
	Client *ConnectClient `cbor:"220,keyasint,omitempty"`
	// NonHeap is part of MemoryMB if it is counted.
	NonHeap NonHeap `cbor:"190,keyasint,omitempty"`
	// LoanMB repeats its entry in Worker.Loans, for Holdings.
	LoanMB int `cbor:"191,keyasint,omitempty"`
	// Restarts is nil until it has been restarted in place.
	Restarts *Restarts `cbor:"200,keyasint,omitempty"`
	// Retry is nil unless it is live, and its previous run has failed to start.
	Retry *StartRetry `cbor:"400,keyasint,omitempty"`
	// Unstarted counts the attempts that have ended before they had a process.
	Unstarted int `cbor:"401,keyasint,omitempty"`
	// Notes may be nil, or about an earlier run; see RunNotes.
	Notes *RunNotes `cbor:"370,keyasint,omitempty"`
	// Output is nil unless a run has written files that later runs need. States share it.
	Output *JobOutput `cbor:"410,keyasint,omitempty"`
	// Rejected is as in the DriverStateChanged that has ended it. A schedule does not retry such a driver.
	Rejected bool `cbor:"610,keyasint,omitempty"`
	// Requires is what the submission declares, see Requirements. States share it.
	Requires []Requirement `cbor:"390,keyasint,omitempty"`
	// Scheduled is nil unless a schedule has submitted it.
	Scheduled *ScheduledBy `cbor:"230,keyasint,omitempty"`
}

// DriverRun is an earlier run of a driver.
type DriverRun struct {
	ID         string `cbor:"1,keyasint"`
	WorkerID   string `cbor:"2,keyasint,omitempty"`
	WorkerAddr string `cbor:"3,keyasint,omitempty"` // host:port
	Started    int64  `cbor:"4,keyasint,omitempty"`
	Ended      int64  `cbor:"5,keyasint,omitempty"` // when it was known to have ended
	Reason     string `cbor:"6,keyasint,omitempty"` // why it ended
}

// WaitingSince returns since when a waiting driver has been waiting.
func (d *Driver) WaitingSince() int64 {
	if n := len(d.EndedRuns); n > 0 {
		return d.EndedRuns[n-1].Ended
	}
	return d.Submitted
}

// Waiting reports whether the driver has no worker and is queued for one.
func (d *Driver) Waiting() bool { return d.State == DriverSubmitted || d.State == DriverRelaunching }

// Ending reports whether the present run is to be ended.
func (d *Driver) Ending() bool { return d.KillRequested || d.EvictRequested }

// rememberedRequest is the result of a request, which a retry gets too.
type rememberedRequest struct {
	ID     string `cbor:"1,keyasint"`
	Seq    uint64 `cbor:"2,keyasint"`
	Result []byte `cbor:"3,keyasint"`
}

// counters are the cluster's sequence numbers and settings. Numbers never decrease, so no id is
// assigned twice.
type counters struct {
	ClusterID  string `cbor:"1,keyasint,omitempty"`
	AppSeq     uint64 `cbor:"2,keyasint,omitempty"`
	AppNumber  uint64 `cbor:"3,keyasint,omitempty"`
	DriverSeq  uint64 `cbor:"4,keyasint,omitempty"`
	DriverNum  uint64 `cbor:"5,keyasint,omitempty"`
	EndSeq     uint64 `cbor:"6,keyasint,omitempty"`
	RequestSeq uint64 `cbor:"7,keyasint,omitempty"`
	Index      uint64 `cbor:"8,keyasint,omitempty"` // of the last log entry applied
	Term       uint64 `cbor:"9,keyasint,omitempty"`
	// Quorum is shared by States, so it is replaced, not changed.
	Quorum *Quorum `cbor:"10,keyasint,omitempty"`
	// RemovalPause likewise.
	RemovalPause *RemovalPause `cbor:"11,keyasint,omitempty"`
	// Format is the version of the format in force, from 1. Snapshots have it in their header.
	Format int `cbor:"-"`
	// ExecutorID is greater than the ids of all executors of ended applications, see
	// IDPattern.reusesIDs.
	ExecutorID int `cbor:"12,keyasint,omitempty"`
	// The ledger has dropped the usage before UsageSince, and merged the hours before UsageHoursSince.
	UsageSince      int64 `cbor:"60,keyasint,omitempty"`
	UsageHoursSince int64 `cbor:"61,keyasint,omitempty"`
	// Queues is nil if queues were never configured. States share it, so it is replaced.
	Queues *QueueSettings `cbor:"45,keyasint,omitempty"`
	// Pools is nil if pools were never configured.
	Pools *poolState `cbor:"180,keyasint,omitempty"`
	// NameLinking is the setting behind State.LinksByName.
	NameLinking nameLinking `cbor:"120,keyasint,omitempty"`
	// UserNumberFloor is below the numbers of all new users, see restorer.skipUserNumbers.
	UserNumberFloor int `cbor:"121,keyasint,omitempty"`
	// Uptime has the times of RecordUptime, in ascending order. States share it, so it is replaced.
	Uptime []int64 `cbor:"122,keyasint,omitempty"`
	// Revert is nil if none was noticed.
	Revert *Revert `cbor:"75,keyasint,omitempty"`
	// ConfirmedTerm is the last term with a ConfirmHistory, or in which user numbers were skipped without one.
	ConfirmedTerm uint64 `cbor:"76,keyasint,omitempty"`
	// ConnectUses is shared by States, so it is replaced. See NoteConnectUse.
	ConnectUses []ConnectUse `cbor:"90,keyasint,omitempty"`
	// AccountClaims is shared by States, so it is replaced.
	AccountClaims []AccountClaim `cbor:"500,keyasint,omitempty"`
	// Settings is nil until one has been stored.
	Settings *SiteSettings `cbor:"392,keyasint,omitempty"`
	// CreatedFormat is the format with which the cluster was created, and decides its defaults; 0 before format 9.
	CreatedFormat int `cbor:"91,keyasint,omitempty"`
	// Upgrade is nil until a FinishUpgrade.
	Upgrade *UpgradeRecord `cbor:"600,keyasint,omitempty"`
	// TicketKey is secret, see SetTicketKey.
	TicketKey []byte `cbor:"13,keyasint,omitempty"`
	// RestoredFrom is the id of the last other cluster whose snapshot was restored.
	RestoredFrom string   `cbor:"14,keyasint,omitempty"`
	Next         nextKeys `cbor:"1000,keyasint,omitempty"` // empty in releases
}
