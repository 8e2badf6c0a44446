// Package tasks runs clusterctl run and programs of package task on clusters of real processes, and
// kills executors and leaders under them. Its tests need no Spark; package bench uses it at full size.
package tasks

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// Env returns the environment of a user of the cluster, who knows one master.
func Env(c *cluster.Cluster, m *cluster.Master) []string {
	return append(os.Environ(), userlogin.AddressVariable+"="+m.RPC(), proc.Marker+"="+c.Run.ID,
		"XDG_CONFIG_HOME="+c.Run.Dir)
}

// IsExecutor reports whether a process is an executor of clusterctl run.
func IsExecutor(i proc.Info) bool { return i.Command == "clusterd executor" }

// Fault disturbs a cluster once.
type Fault func(context.Context, *cluster.Cluster) error

// KillExecutor kills the oldest executor by SIGKILL.
func KillExecutor(_ context.Context, c *cluster.Cluster) error {
	all, err := c.Run.Alive()
	if at := slices.IndexFunc(all, IsExecutor); at >= 0 {
		_ = syscall.Kill(all[at].PID, syscall.SIGKILL) // it may have ended
	}
	return err
}

// KillLeader kills the leader by SIGKILL, and starts it again when another master leads.
func KillLeader(ctx context.Context, c *cluster.Cluster) error {
	leader, err := c.WaitWhole(ctx)
	if err != nil {
		return err
	}
	if err := leader.Master.Kill(); err != nil {
		return err
	}
	if _, err := c.WaitLeader(ctx, leader.Term+1); err != nil {
		return err
	}
	return leader.Master.Start()
}

// Disturbed is a job of tasks of 10 ms, each of which prints its number, with faults.
type Disturbed struct {
	Control string   // the path of clusterctl
	Env     []string // of clusterctl, besides that of the cluster
	Tasks   int
	// Fault is repeated with a pause of a second: until the job has ended, or Faults times if that is not
	// 0. The last input is held back until then.
	Fault  Fault
	Faults int
}

// Run returns how many faults there were and what clusterctl has said. It fails unless the job succeeds
// with each number exactly once in its output.
func (d Disturbed) Run(ctx context.Context, c *cluster.Cluster) (faults int, messages string, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, d.Control, "run", "--quiet", "--each", fmt.Sprint("1..", d.Tasks-1), "--each", "-",
		"--", "sh", "-c", "echo {}; exec sleep 0.01")
	var out, said strings.Builder
	cmd.Env, cmd.Stdout, cmd.Stderr = append(Env(c, c.Masters[0]), d.Env...), &out, &said
	inputs, err := cmd.StdinPipe()
	if err = cmp.Or(err, cmd.Start()); err != nil {
		return 0, "", err
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	_, err = c.WaitState(ctx, "the job has executors", func(s client.MasterState) error {
		if s.CoresUsed == 0 {
			return errors.New("no core is in use")
		}
		return nil
	})
	for ; err == nil && len(ended) == 0; faults++ {
		if faults == d.Faults {
			fmt.Fprintln(inputs, d.Tasks)
			if inputs.Close(); d.Faults > 0 {
				break
			}
		}
		delay.For(ctx, time.Second)
		err = d.Fault(ctx, c)
	}
	if err != nil {
		return faults, "", err
	}
	if err := <-ended; err != nil {
		return faults, "", fmt.Errorf("clusterctl run: %w: %s", err, &said)
	}
	return faults, said.String(), EachOnce(out.String(), d.Tasks)
}

// EachOnce returns an error unless a text has the numbers from 1 to n, each once, and nothing else.
func EachOnce(text string, n int) error {
	seen := map[string]int{}
	for word := range strings.FieldsSeq(text) {
		seen[word]++
	}
	for i := 1; i <= n; i++ {
		if times := seen[strconv.Itoa(i)]; times != 1 || len(seen) > n {
			return fmt.Errorf("the output has %d different words for %d tasks, and %d %d times", len(seen), n, i, times)
		}
	}
	return nil
}
