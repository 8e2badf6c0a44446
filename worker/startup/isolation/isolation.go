// Package isolation sets up what separates the executors and drivers of a worker: accounts, cgroups, temporary
// directories and the private view. It reports each of these protections to clusterctl doctor.
package isolation

import (
	"log/slog"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// Deps are what an Isolation needs of its worker.
type Deps struct {
	Log        *slog.Logger
	Spark      *config.Worker
	Env        config.Env
	HomeSetups map[string]config.HomeSetup
	Homes      *launch.SparkHomes
	Supervisor *supervisor.Client // nil for none
	// ManagedUsers is set on a cluster with certificates.
	ManagedUsers bool
	// Dirs are the worker's directories that Spark does not have, which a private view must keep.
	Dirs []string
}

// Isolation has the means by which a worker separates its processes. Each field is empty until it is opened.
type Isolation struct {
	Accounts  *account.Accounts
	Memory    launch.MemoryLimits
	Temporary *launch.Temporary

	deps     Deps
	noView   error // why processes get no private view; nil if they do
	noHiding error // why they see the processes of other accounts; nil if they do not
}

// New returns an Isolation with nothing opened.
func New(deps Deps) *Isolation { return &Isolation{deps: deps} }

// Close removes the temporary directories and the cgroups, after all processes have exited.
func (i *Isolation) Close() error {
	i.Temporary.Close()
	return i.Memory.Groups.Close()
}
