package launch

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/task/command/detached"
	"github.com/firesteel/firesteel/worker/disk/workdir"
)

// DriverSpec describes a run of a driver to launch (Spark: DriverDescription).
type DriverSpec struct {
	ID        string // of the driver
	RunID     string // of this run; names its directory
	Attempt   int    // 1 for the first run; each relaunch has a higher one
	Program   string // for people: the main class, or the file name of a Python or R program
	AppName   string // "" if the submission does not say
	User      string // likewise
	Resource  string // URL of the jar or program, fetched into the driver's directory; "" for none
	Cores     int
	MemoryMiB int // JVM heap
	NonHeap   fsm.NonHeap
	Supervise bool // restart it here if it exits with another code than 0
	Leased    bool // stop it when the lease expires, like a supervised one
	Command   messages.Command
	Resources map[string][]string // addresses assigned to this driver, by resource name
	SparkHome string              // of the driver's release, see SparkHomes
	Release   string              `cbor:"Build"` // if set, this label selects SparkHome and ModuleOptions at the launch
	// Extension lets a leased driver outlast the lease.
	Extension lease.Extension
	// ModuleOptions are JVM options that this release needs on Java 9 and later, see releases.Home.
	ModuleOptions []string
	// Owner is the user who has submitted it; "" if all programs have one secret.
	Owner string
	// UserDir is the submitter's directory, relative to the storage directory.
	UserDir string
	// Scheduled is set for a run of a schedule.
	Scheduled bool
	// DefaultJobDir, HasJobDir, HasJobBase, HasOwnDir and ServerDir are as in clusterpb.LaunchDriver.
	DefaultJobDir string
	HasJobDir     bool
	HasJobBase    bool
	HasOwnDir     bool
	ServerDir     string
	// EarlierRuns, EarlierOutput, Retried and HasSucceeded are as in clusterpb.LaunchDriver.
	EarlierRuns   []string
	EarlierOutput fsm.JobOutput
	Retried       bool
	HasSucceeded  bool
	// OwnerSecret is the Spark secret of a managed user; empty for other owners.
	OwnerSecret string
	// OwnerNumber is the number of a managed user; 0 for other owners.
	OwnerNumber uint32
	// OwnerGroups are the groups of a managed user.
	OwnerGroups []string
	// SeveralHosts is set if the cluster has several worker hosts.
	SeveralHosts bool
	FormerFiles  FormerFiles
	// Secrets are added to the environment of its process.
	Secrets SecretVariables
	// Catalogs are the stored team catalogs that it can select, and Catalog names its own; "" for none.
	Catalogs []*clusterpb.TeamCatalog
	Catalog  string
	// UIToken is the bearer token that the driver's web UI requires; "" leaves it open.
	UIToken string
	// Server is nil unless the driver is an on-demand server.
	Server *ServerSpec `cbor:"Service"`
	// Client is nil unless the driver is a client of a Spark Connect server.
	Client *ClientSpec
	// Job is set for the driver of a detached job, in place of a command and a Spark home. It is called
	// at each start of the process, since the masters may have changed.
	Job func() detached.Identity
}

// Workload returns the kind of the driver, as fsm.Driver.Workload does.
func (s DriverSpec) Workload() fsm.Workload {
	switch {
	case s.Job != nil:
		return fsm.WorkloadDetachedJob
	case s.Server != nil:
		return fsm.WorkloadServer
	case s.Client != nil:
		return fsm.WorkloadConnectJob
	}
	return fsm.WorkloadSpark
}

// MainClass returns the user's main class: the third argument of Spark's DriverWrapper.
func (s DriverSpec) MainClass() string {
	if len(s.Command.Arguments) > 2 {
		return s.Command.Arguments[2]
	}
	return s.Command.MainClass
}

// validate checks what came over the network, see ExecutorSpec.validate.
func (s DriverSpec) validate() error {
	switch {
	case !workdir.ValidName(s.RunID):
		return fmt.Errorf("invalid driver ID %q: it is not a valid directory name", s.RunID)
	case s.MemoryMiB < 1:
		return fmt.Errorf("invalid memory for driver %s: %d MiB, must be at least 1", s.RunID, s.MemoryMiB)
	case s.Job != nil:
	case s.Command.MainClass == "":
		return fmt.Errorf("driver %s has no main class to run", s.RunID)
	case s.Client == nil && driverspec.CommandOf(&s.Command).Get(appconf.ConnectClientKey) != "":
		return fmt.Errorf("the master sent no token for the Spark Connect client %s", s.RunID)
	case s.SparkHome == "":
		return fmt.Errorf("no Spark home selected for driver %s", s.RunID)
	}
	return nil
}

// DriverReport is the state of one run of a driver. It is RUNNING from the launch on, while its jar
// is fetched and between restarts. RELAUNCHING is final here: a supervised run ended because the
// worker's lease has expired, or the worker shuts down.
type DriverReport struct {
	RunID       string
	State       fsm.DriverState
	Message     string    // the reason, if known; always set for ERROR
	WorkerFault bool      // ERROR because of this machine, see workerFault
	UserFault   bool      // ERROR for a reason that concerns only its owner, see startFailure
	At          time.Time // of the last change
	ServerPort  int       `cbor:"ServicePort"` // at which masters reach an on-demand server; 0 until it is ready
	// InstallationFault is set with WorkerFault if its Spark home or JDK is broken or was replaced.
	InstallationFault bool
	// Transient and NotFound classify an ERROR, see startFailure.
	Transient, NotFound bool
	// Restarts counts those in place, for RUNNING and ERROR. While it is RUNNING, Message has the last reason.
	Restarts int
	// Started is set for RUNNING once a process of a run other than the first has started.
	Started bool
	// Unsignaled is set for FINISHED and FAILED if the process exited before the worker asked it to.
	Unsignaled bool
	// NeverStarted is set for RELAUNCHING if the run had no process. It applies to any driver.
	NeverStarted bool
	// Rejected is set for FAILED and ERROR if every other run would end in the same way, see rejection.go.
	Rejected bool
	// Output is zero until a driver whose later runs need its files has written any.
	Output fsm.JobOutput
	// The rest is as in fsm.NoteRun, while it is RUNNING.
	LibrariesChanged bool
	FailedStreams    int
	StreamFailure    string
}

// Final reports whether the run has ended.
func (r DriverReport) Final() bool { return r.State != fsm.DriverRunning }

// Proto returns the report as it is sent to the leader.
func (r DriverReport) Proto() *clusterpb.DriverReport {
	return &clusterpb.DriverReport{
		RunId: r.RunID, State: convert.ToProtoDriverState(r.State), Message: r.Message, WorkerFault: r.WorkerFault,
		UserFault: r.UserFault, ServicePort: int32(r.ServerPort), Restarts: int32(r.Restarts),
		Unsignaled: r.Unsignaled, NeverStarted: r.NeverStarted, InstallationFault: r.InstallationFault,
		Transient: r.Transient, NotFound: r.NotFound, Started: r.Started, Rejected: r.Rejected,
		LibrariesChanged: r.LibrariesChanged, FailedStreams: int32(r.FailedStreams), StreamFailure: r.StreamFailure,
		Output: convert.ToProtoJobOutput(r.Output),
	}
}
