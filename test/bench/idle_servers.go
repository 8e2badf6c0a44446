package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

const (
	notebookCores   = 6
	idleServersGoal = 5 * time.Second
)

var (
	notebookUsers = []string{"ana", "ben", "cy"}
	cellsDone     = regexp.MustCompile(`^CELLS \d+ ok$`)
)

// idleServers returns the row that measures how idle Spark Connect servers with cached data lend their cores.
func idleServers() Row {
	return Row{
		Name: "idle-servers", Title: "a job behind three idle Spark Connect servers on six cores",
		Goal:  "all six cores granted <= 5 s; each notebook's next cell succeeds with its temporary view",
		Limit: 20 * time.Minute, Run: idleServersRow,
	}
}

// notebooks is a cluster whose cores are all held by the servers and executors of notebookUsers.
type notebooks struct {
	*Bench
	cluster *cluster.Cluster
	control string // the path of clusterctl
	client  *proc.Process
}

// idleServersRow measures without queues, and then with queues under a new leader.
func idleServersRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	client, err := spark.FindConnectClient()
	if err != nil {
		return nil, err
	}
	same := *b
	same.Release = client.Server
	config := cluster.Config{Workers: 1, Cores: notebookCores, Memory: 16 << 10, Homes: []spark.Release{client.Server},
		MasterArgs: cluster.ConnectArgs}
	err = b.withCluster(ctx, config, func(c *cluster.Cluster) (err error) {
		n := notebooks{Bench: &same, cluster: c}
		if err := n.open(ctx, client); err != nil {
			return err
		}
		for _, subject := range []string{withFIFO, withQueues + ", after a leader kill"} {
			measured, err := n.measure(ctx, subject, subject != withFIFO)
			if lines = append(lines, measured...); err != nil {
				return err
			}
		}
		return nil
	})
	return lines, err
}

// open starts the notebooks, and waits for their first cells.
func (n *notebooks) open(ctx context.Context, client spark.ConnectClient) (err error) {
	if n.control, err = cluster.BuildControl(ctx, n.cluster.Run.Dir); err != nil {
		return err
	}
	gateways, err := n.cluster.ConnectBalancer(ctx)
	if err != nil {
		return err
	}
	args := append([]string{"sc://" + gateways}, notebookUsers...)
	n.client, err = client.Start(n.cluster.Run, "connect_notebooks", args...)
	if err == nil {
		_, err = n.client.WaitFor(ctx, cellsDone)
	}
	return err
}

func (n *notebooks) measure(ctx context.Context, subject string, queues bool) (lines []Line, err error) {
	if err := n.awaitIdle(ctx); err != nil {
		return nil, err
	}
	if queues {
		if _, err := n.clusterctl(ctx, "queues", "enable"); err != nil {
			return nil, err
		}
		if err := tasks.KillLeader(ctx, n.cluster); err != nil {
			return nil, err
		}
	}
	job, err := spark.Start(n.cluster.Run, spark.JobConfig{Release: n.Release, Master: n.cluster.URL(),
		Program: "notebook", Name: fmt.Sprint("job-queues-", queues), Args: []string{"dan"}, Python: true})
	if err != nil {
		return nil, err
	}
	waited, err := awaitAllCores(ctx, job)
	if err != nil {
		return nil, err
	}
	lines = append(lines, Most(subject+", all cores granted", "wait_s", "s", waited.Seconds(),
		idleServersGoal.Seconds(), 1))

	mark, began := n.client.Mark(), time.Now()
	if err := n.client.Signal(syscall.SIGUSR1); err != nil {
		return lines, err
	}
	done, err := n.client.WaitNext(ctx, mark, cellsDone)
	if err != nil {
		return lines, err
	}
	job.Tell("stop")
	_, err = job.WaitResult(ctx)
	return append(lines, Most(subject+", the next cells", "cell_s", "s", done.At.Sub(began).Seconds(), 0, 1)), err
}

// clusterctl runs a command, and returns its output.
func (n *notebooks) clusterctl(ctx context.Context, args ...string) ([]byte, error) {
	var masters []string
	for _, m := range n.cluster.Masters {
		masters = append(masters, m.RPC())
	}
	cmd := exec.CommandContext(ctx, n.control, append([]string{"--address", strings.Join(masters, ",")}, args...)...)
	cmd.Env, cmd.Stderr = tasks.Env(n.cluster, n.cluster.Masters[0]), os.Stderr
	return cmd.Output()
}

// awaitIdle waits until all servers are idle.
func (n *notebooks) awaitIdle(ctx context.Context) error {
	for {
		out, err := n.clusterctl(ctx, "connect", "list", "-o", "json")
		if err != nil {
			return err
		}
		var list view.ServerList
		if err := json.Unmarshal(out, &list); err != nil {
			return fmt.Errorf("decode the list of servers: %w", err)
		}
		if len(list.Servers) != len(notebookUsers) {
			return fmt.Errorf("want %d servers, got %s", len(notebookUsers), out)
		}
		if !slices.ContainsFunc(list.Servers, func(d view.Driver) bool { return !d.Service.Idle() }) {
			return nil
		}
		if err := sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// awaitAllCores returns the time from a job's registration until its executors have all cores.
func awaitAllCores(ctx context.Context, job *spark.Job) (time.Duration, error) {
	registered, err := job.WaitFor(ctx, spark.Connected)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for {
		mark, cores := job.Mark(), 0
		for _, added := range job.Find(spark.ExecutorAdded) {
			n, _ := strconv.Atoi(added.Match[4]) // the pattern matches digits
			if cores += n; cores >= notebookCores {
				return added.At.Sub(registered.At), nil
			}
		}
		if _, err := job.WaitNext(ctx, mark, spark.ExecutorAdded); err != nil {
			return 0, fmt.Errorf("the job has %d cores: %w", cores, err)
		}
	}
}
