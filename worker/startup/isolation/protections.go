package isolation

import (
	"errors"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
)

// Protections returns what separates users on this worker, in the order in which doctor prints it.
func (i *Isolation) Protections() []*clusterpb.Protection {
	return []*clusterpb.Protection{
		i.separateAccounts(),
		i.privateTemporary(),
		protection("hidden processes", "", i.noHiding),
		i.privateView(),
		i.cpuWeights(),
		i.cpuLimit(),
		i.processLimit(),
		i.memoryLimitOfEach(),
		i.memoryLimitOfAll(),
		i.memoryBorrowing(),
		i.diskGuard(),
		i.diskLimit(),
	}
}

// protection returns a protection that is in effect unless there is a problem. setting describes it while it
// is in effect, and may be empty.
func protection(name, setting string, problem error) *clusterpb.Protection {
	if problem != nil {
		return &clusterpb.Protection{Name: name, Detail: strings.ToValidUTF8(problem.Error(), "?")}
	}
	return &clusterpb.Protection{Name: name, InEffect: true, Detail: strings.ToValidUTF8(setting, "?")}
}

// unlessSet returns the problem of a protection whose setting is missing; nil if it is set.
func unlessSet(set bool, key string) error {
	if set {
		return nil
	}
	return errors.New("not enabled by " + key)
}

func (i *Isolation) separateAccounts() *clusterpb.Protection {
	const name = "separate accounts"
	problem := i.Accounts.IsolationProblem()
	switch {
	case i.deps.ManagedUsers && problem == nil:
		return protection(name, "", nil)
	case i.deps.Spark.Isolation.RunAs.ByUser():
		return protection(name, "only as mapped by spark.firesteel.worker.runAs", nil)
	case !i.deps.ManagedUsers:
		problem = errors.New("the cluster has no managed users")
	}
	return protection(name, "", problem)
}

func (i *Isolation) memoryLimitOfEach() *clusterpb.Protection {
	set := i.Memory.Overhead != config.MemorySize{}
	return protection("memory limit per process", "", unlessSet(set, appconf.WorkerMemoryOverheadKey))
}

func (i *Isolation) memoryLimitOfAll() *clusterpb.Protection {
	problem := unlessSet(i.Memory.All > 0, appconf.WorkerMemoryLimitKey)
	if i.deps.Spark.Isolation.MemoryLimitAuto {
		problem = i.Memory.Groups.Problem(cgroups.Memory)
	}
	return protection("total memory limit", units.Bytes(i.Memory.All), problem)
}

var errNoMemoryLimit = errors.New("it requires spark.firesteel.worker.memoryLimit, which is not in effect")

func (i *Isolation) memoryBorrowing() *clusterpb.Protection {
	problem := unlessSet(i.deps.Spark.Isolation.MemoryBurst > 0, config.KeyMemoryBurst)
	if problem == nil && i.Memory.Burst == 0 {
		problem = errNoMemoryLimit
	} else if problem == nil {
		problem = i.deps.Homes.CheckElasticJava(i.deps.Env, i.deps.HomeSetups)
	}
	setting := fmt.Sprintf("up to %.4g times the request", i.Memory.Burst)
	if i.Memory.Overhead != (config.MemorySize{}) {
		setting += ", within spark.firesteel.worker.memoryOverhead"
	}
	return protection("memory borrowing", setting, problem)
}

func (i *Isolation) diskGuard() *clusterpb.Protection {
	const name = "free disk space"
	if i.deps.Spark.Disk.Unguarded {
		return protection(name, "", errors.New("spark.firesteel.worker.disk.minFree is 0"))
	}
	return protection(name, "", nil)
}

func (i *Isolation) diskLimit() *clusterpb.Protection {
	limit := i.deps.Spark.Disk.AppLimit
	return protection("disk limit per application", units.Bytes(limit),
		unlessSet(limit > 0, appconf.WorkerDiskAppLimitKey))
}
