package launch

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/disk/workdir"
)

// ExecutorSpec describes an executor to launch.
type ExecutorSpec struct {
	AppID     string
	ExecID    int
	ProfileID int // of the resource profile; 0 is the default one
	Cores     int
	MemoryMiB int // JVM heap
	NonHeap   fsm.NonHeap
	Command   messages.Command
	App       AppDescription
	Resources map[string][]string // addresses assigned to this executor, by resource name
	SparkHome string              // of the application's release, see SparkHomes
	Release   string              `cbor:"Build"` // if set, this label selects SparkHome at the launch
	// in place of Command and SparkHome, if the application is not Spark's
	Tasks *TaskExecutor `cbor:"Native"`
	// Owner is the user whose secret the driver has authenticated with; "" is the cluster's own.
	Owner string
	// OwnerSecret is that secret if the leader has sent it, as it does for managed users.
	OwnerSecret string
	// OwnerNumber is the number of a managed user; 0 for other owners.
	OwnerNumber uint32
	// OwnerGroups are the groups of a managed user.
	OwnerGroups []string
	// SeveralHosts is set with OwnerGroups if the cluster has several worker hosts.
	SeveralHosts bool
	FormerFiles  FormerFiles
	// Secrets are added to the environment of its process.
	Secrets SecretVariables
}

// AppDescription is what the worker's pages show of an application.
type AppDescription struct {
	Name                 string
	User                 string
	UIURL                string // of the application's driver; "" if it has no web UI
	MaxCores             int    // 0: unlimited
	MemoryPerExecutorMiB int    // of the default resource profile
	ResourcesPerExecutor []fsm.ResourceAmount
}

// Key returns the executor's key.
func (s ExecutorSpec) Key() fsm.ExecutorKey { return fsm.ExecutorKey{AppID: s.AppID, ID: s.ExecID} }

// validate checks what came over the network: the ids must not lead out of the work directory, and
// a JVM must be able to run.
func (s ExecutorSpec) validate() error {
	switch {
	case !workdir.ValidName(s.AppID):
		return fmt.Errorf("invalid application ID %q: it is not a valid directory name", s.AppID)
	case s.ExecID < 0:
		return fmt.Errorf("executor id %d is negative", s.ExecID)
	case s.Cores < 1:
		return fmt.Errorf("invalid cores for executor %s: %d, must be at least 1", s.Key(), s.Cores)
	case s.MemoryMiB < 1:
		return fmt.Errorf("invalid memory for executor %s: %d MiB, must be at least 1", s.Key(), s.MemoryMiB)
	case s.Tasks != nil:
		return nil
	case s.Command.MainClass == "":
		return fmt.Errorf("executor %s has no main class to run", s.Key())
	case s.SparkHome == "":
		return fmt.Errorf("no Spark home selected for executor %s", s.Key())
	}
	return nil
}

// ExecutorReport is the state of an executor (Spark: ExecutorStateChanged).
type ExecutorReport struct {
	AppID   string
	ExecID  int
	State   fsm.ExecutorState
	Message string
	// ExitCode is nil if no process was started. After signal n it is 128+n, as for
	// java.lang.Process.
	ExitCode          *int
	At                time.Time // of the last change
	WorkerFault       bool      // FAILED because of this machine, see workerFault
	UserFault         bool      // FAILED for a reason that concerns only its owner, see startFailure
	DriverUnreachable bool      // this machine cannot reach the application's driver; Message says why
	PrivateFile       string    // output in the private /tmp or /var/tmp; "" for none
	DeniedAccount     string    // if set, PrivateFile is instead a path that this account may not use
	// InstallationFault is set with WorkerFault if its Spark home or JDK is broken or was replaced.
	InstallationFault bool
	Transient         bool // FAILED for a transient reason
}

// Final reports whether the executor has ended.
func (r ExecutorReport) Final() bool { return r.State.Finished() }

// Proto returns the report as it is sent to the leader.
func (r ExecutorReport) Proto() *clusterpb.ExecutorReport {
	m := &clusterpb.ExecutorReport{
		AppId: r.AppID, ExecutorId: int32(r.ExecID), State: convert.ToProtoExecutorState(r.State), Message: r.Message,
		WorkerFault: r.WorkerFault, UserFault: r.UserFault, DriverUnreachable: r.DriverUnreachable,
		PrivateFile: r.PrivateFile, DeniedAccount: r.DeniedAccount, InstallationFault: r.InstallationFault,
		Transient: r.Transient,
	}
	if r.ExitCode != nil {
		code := int32(*r.ExitCode)
		m.ExitStatus = &code
	}
	return m
}

// Key returns the executor's key.
func (r ExecutorReport) Key() fsm.ExecutorKey { return fsm.ExecutorKey{AppID: r.AppID, ID: r.ExecID} }
