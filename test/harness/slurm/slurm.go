// Package slurm runs the installed Slurm, with one node, on a host of a test's own network. It needs root.
package slurm

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/reference"
)

// Slurm is a controller and a node with 8 cores and 16 GiB, in the partitions "batch", "hidden"
// (Hidden=YES) and "short" (one hour).
type Slurm struct{ dir string }

// In returns a Slurm that keeps its files in a directory.
func In(dir string) Slurm { return Slurm{dir} }

// Env returns the environment in which Slurm's commands find it.
func (s Slurm) Env() []string { return []string{"SLURM_CONF=" + filepath.Join(s.dir, "slurm.conf")} }

// Setup returns a script for the provider's option "setup", for masters that run as root. It makes a job's
// processes part of a run.
func Setup(run *proc.Run) string {
	return fmt.Sprintf("export %s=%s FIRESTEEL_CLASS_DATA=false SPARK_WORKER_OPTS=%s\n", proc.Marker,
		shell.Quote(run.ID), "-Dspark.firesteel.worker.allowRoot=true")
}

const configuration = `ClusterName=test
SlurmctldHost=HOST(ADDRESS)
SlurmUser=root
AuthType=auth/none
CredType=cred/none
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
MpiDefault=none
SelectType=select/cons_tres
SelectTypeParameters=CR_Core_Memory
SlurmdParameters=config_overrides
StateSaveLocation=DIR
SlurmdSpoolDir=DIR/spool
SlurmctldPidFile=DIR/slurmctld.pid
SlurmdPidFile=DIR/slurmd.pid
NodeName=node NodeAddr=ADDRESS CPUs=8 RealMemory=16384
PartitionName=batch Nodes=node Default=YES State=UP
PartitionName=hidden Nodes=node Hidden=YES State=UP
PartitionName=short Nodes=node MaxTime=60 State=UP
`

// Start starts the daemons on a new host, and waits until the node accepts jobs. They end with the run.
func (s Slurm) Start(ctx context.Context, run *proc.Run, network *netns.Net) error {
	host, err := network.Host("slurm")
	if err != nil {
		return err
	}
	name, _ := os.Hostname()
	name, _, _ = strings.Cut(name, ".")
	return s.start(ctx, run, name, host.IP.String(), host.Place)
}

// StartOn is Start for a host of the reference deployment. The clients find Slurm through /etc/slurm.
func (s Slurm) StartOn(ctx context.Context, run *proc.Run, node *reference.Host, clients ...*reference.Host) error {
	for _, h := range clients {
		h.Write("/etc/slurm/slurm.conf", s.configuration(node.Name, node.IP), 0o644)
	}
	return s.start(ctx, run, node.Name, node.IP, func(c proc.Config) proc.Config {
		line := node.Sudo("root", slices.Concat([]string{"env"}, c.Env, []string{c.Path}, c.Args)...).Args
		return proc.Config{Name: c.Name, Path: line[0], Args: line[1:]}
	})
}

func (s Slurm) configuration(host, address string) string {
	return strings.NewReplacer("HOST", host, "ADDRESS", address, "DIR", s.dir).Replace(configuration)
}

func (s Slurm) start(ctx context.Context, run *proc.Run, host, address string, place func(proc.Config) proc.Config,
) error {
	if err := os.WriteFile(filepath.Join(s.dir, "slurm.conf"), []byte(s.configuration(host, address)),
		0o644); err != nil {
		return err
	}
	for _, command := range [][]string{{"slurmctld", "-D"}, {"slurmd", "-D", "-N", "node"}} {
		if _, err := run.Start(place(proc.Config{Name: command[0], Path: command[0], Args: command[1:],
			Env: s.Env()})); err != nil {
			return fmt.Errorf("%w; scripts/setup --providers installs Slurm", err)
		}
	}
	return client.Poll(ctx, "Slurm's node", func(ctx context.Context) error {
		state, err := s.Run(ctx, "sinfo", "--noheader", "--partition=batch", "--format=%T")
		if err == nil && strings.TrimSpace(state) != "idle" {
			return fmt.Errorf("the node is %s", state)
		}
		return err
	})
}

// Run runs a command of Slurm, and returns its output.
func (s Slurm) Run(ctx context.Context, command string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, command, args...)
	cmd.Env = append(os.Environ(), s.Env()...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", command, err, out)
	}
	return string(out), nil
}
