package isolation

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"syscall"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/helper"
	"github.com/firesteel/firesteel/worker/sandbox/cgroups"
	"github.com/firesteel/firesteel/worker/sandbox/oomrank"
)

// OpenCgroups prepares the control groups of executors and drivers. A limit that the operator has set and the
// host does not permit is an error. A default is left out with a warning.
func (i *Isolation) OpenCgroups() error {
	isolation := i.deps.Spark.Isolation
	i.Memory = launch.MemoryLimits{
		All: isolation.MemoryLimit.Of(config.MachineMemory()), Overhead: isolation.MemoryOverhead,
		Burst: isolation.MemoryBurst, Offered: int64(i.deps.Spark.MemoryMiB) * config.MiB,
	}
	cfg := cgroups.Config{
		Cores: i.deps.Spark.Cores, Memory: i.Memory.All,
		LimitMemory: i.Memory.All > 0 || isolation.MemoryOverhead != config.MemorySize{},
		Weights:     !isolation.CPU.NoWeights, CPULimit: isolation.CPU.PerCore,
		MemoryOptional: isolation.MemoryLimitAuto && isolation.MemoryOverhead == config.MemorySize{},
	}
	if isolation.CPU.MaxProcesses != config.NoProcessLimit {
		cfg.Processes = cmp.Or(isolation.CPU.MaxProcesses, cgroups.DefaultProcesses)
	}
	if c := i.deps.Supervisor; c != nil {
		cfg.Supervisor = c.PID
	}
	groups := cgroups.OpenAvailable(cfg)
	i.Memory.Groups = groups
	cpu, processes := groups.Problem(cgroups.CPU), groups.Problem(cgroups.Processes)
	switch memory := groups.Problem(cgroups.Memory); {
	case cfg.LimitMemory && !cfg.MemoryOptional && memory != nil:
		return fmt.Errorf("spark.firesteel.worker.memoryLimit, spark.firesteel.worker.memoryOverhead: %w: %w; run it "+
			"as root, or under systemd with Delegate=yes", cgroups.ErrUnavailable, memory)
	case cfg.CPULimit > 0 && cpu != nil:
		return fmt.Errorf("%s: this worker cannot limit CPU time: %w", config.KeyCPULimit, cpu)
	case cfg.Processes > 0 && processes != nil:
		return fmt.Errorf("%s: this worker cannot limit processes: %w", config.KeyMaxProcesses, processes)
	}
	if memory := groups.Problem(cgroups.Memory); cfg.MemoryOptional && memory != nil {
		i.Memory.All = 0
		i.deps.Log.Warn("memory limit not in effect", "error", memory)
	}
	if i.Memory.Burst > 0 && i.Memory.All == 0 { // also after a reload, which cannot add a limit
		i.Memory.Burst = 0
		i.deps.Log.Warn("memory borrowing not in effect", "error", errNoMemoryLimit)
	}
	i.Memory.Ranker = oomrank.New(min(i.Memory.All, config.MachineMemory()), i.deps.Log)
	if cfg.Weights && cpu != nil {
		i.deps.Log.Warn("CPU weights not in effect", "error", cpu)
	}
	if cfg.Processes != 0 && processes != nil {
		i.deps.Log.Warn("process limit not in effect", "error", processes)
	}
	return nil
}

func (i *Isolation) cpuWeights() *clusterpb.Protection {
	problem := i.Memory.Groups.Problem(cgroups.CPU)
	if i.deps.Spark.Isolation.CPU.NoWeights {
		problem = errors.New(config.KeyCPUWeights + " is false")
	}
	return protection("CPU weights", "", problem)
}

func (i *Isolation) cpuLimit() *clusterpb.Protection {
	limit := i.Memory.Groups.CPULimitOf(1)
	return protection("CPU limit", fmt.Sprintf("%.4g CPUs per core", limit), unlessSet(limit > 0, config.KeyCPULimit))
}

func (i *Isolation) processLimit() *clusterpb.Protection {
	groups := i.Memory.Groups
	problem := groups.Problem(cgroups.Processes)
	if i.deps.Spark.Isolation.CPU.MaxProcesses == config.NoProcessLimit {
		problem = errors.New(config.KeyMaxProcesses + " is unlimited")
	}
	return protection("process limit",
		fmt.Sprintf("%d with one core, %d in total", groups.ProcessesOf(1), groups.TotalProcesses()), problem)
}

// StartInBackground starts a program of the worker itself that yields the CPU to executors and drivers.
func (i *Isolation) StartInBackground(launcher *process.Launcher, cmd *exec.Cmd) (p helper.Process, err error) {
	group, err := i.Memory.Groups.Background()
	if err != nil {
		return nil, err
	}
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{})
	err = group.Start(cmd.SysProcAttr, func() (int, error) {
		started, err := helper.InBackground(helper.With(launcher))(cmd)
		if err != nil {
			return 0, err
		}
		p = started
		return p.PID(), nil
	})
	if err != nil && p != nil {
		return nil, errors.Join(err, p.Terminate(0))
	}
	return p, err
}
