package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// preemptionRows measure how long a second user waits on one worker.
func preemptionRows() []Row {
	const limit = 20 * time.Minute
	return []Row{
		{Name: "preempt-idle", Title: "a second user behind an idle shell, with queues after two minutes",
			Goal: "executor granted <= 5 s; the shell's next query succeeds", Limit: limit, Run: idleShellRow},
		{Name: "preempt-busy", Title: "a second user behind a busy job of short tasks, spark.task.maxFailures=1",
			Goal: "executor granted <= 30 s; both results right, also with leader kills", Limit: limit,
			Run: busyJobRow},
		{Name: "preempt-array", Title: "clusterctl run -- true behind an array of 0.5 s tasks",
			Goal: "<= 2 s", Limit: limit, Run: arrayRow},
		idleServers(),
	}
}

const (
	sharedCores = 4
	withQueues  = "Firesteel, queues enabled"
	withFIFO    = "Firesteel, FIFO"
	// patience is how long the second user waits before the row gives up.
	patience = 45 * time.Second
)

// contest is two users who want all cores of a cluster.
type contest struct {
	subject string
	idle    time.Duration // of the first user; 0 if that user keeps working
	goal    time.Duration // 0 if there is none
	fault   func() error  // called when the first user is preempted; may be nil
	run     *proc.Run
	url     string
}

var preempted = regexp.MustCompile(`Executor updated: .*preempted for`)

// withSharedCluster calls f with a cluster of one worker, and the path of clusterctl.
func (b *Bench) withSharedCluster(ctx context.Context, queues bool, f func(*cluster.Cluster, string) error) error {
	config := cluster.Config{Workers: 1, Cores: sharedCores, Homes: []spark.Release{b.Release}}
	return b.withCluster(ctx, config, func(c *cluster.Cluster) error {
		control, err := cluster.BuildControl(ctx, b.Dir) // linked once for all clusters
		if err == nil && queues {
			_, _, err = timeProgram(ctx, c, control, "queues", "enable")
		}
		if err != nil {
			return err
		}
		return f(c, control)
	})
}

func idleShellRow(ctx context.Context, b *Bench) ([]Line, error) {
	return b.compareContests(ctx, contest{idle: 2 * time.Minute, goal: 5 * time.Second})
}

func busyJobRow(ctx context.Context, b *Bench) ([]Line, error) {
	k := contest{goal: 30 * time.Second}
	lines, err := b.compareContests(ctx, k)
	err = errors.Join(err, b.withSharedCluster(ctx, true, func(c *cluster.Cluster, _ string) error {
		k.subject, k.run, k.url = withQueues+", two leader kills", c.Run, c.URL()
		k.fault = func() error { return cmp.Or(tasks.KillLeader(ctx, c), tasks.KillLeader(ctx, c)) }
		return b.measureContest(ctx, k, &lines)
	}))
	return lines, err
}

// compareContests measures a contest with queues, without them, and on stock Spark.
func (b *Bench) compareContests(ctx context.Context, k contest) (lines []Line, err error) {
	for _, k.subject = range []string{withQueues, withFIFO} {
		err = errors.Join(err, b.withSharedCluster(ctx, k.goal > 0, func(c *cluster.Cluster, _ string) error {
			k.run, k.url = c.Run, c.URL()
			return b.measureContest(ctx, k, &lines)
		}))
		// Only queues reclaim the executors of a shell, so the others are not left idle for long.
		k.goal, k.idle = 0, min(k.idle, time.Second)
	}
	if !b.Original {
		return lines, err
	}
	config := original.Config{Workers: 1, Cores: sharedCores}
	err = errors.Join(err, b.withOriginal(ctx, config, func(c *original.Cluster) error {
		k.subject, k.run, k.url = b.Release.String(), c.Run, c.URL()
		return b.measureContest(ctx, k, &lines)
	}))
	return lines, err
}

func (b *Bench) startNotebook(k contest, user, command string) (*spark.Job, error) {
	j, err := spark.Start(k.run, spark.JobConfig{Release: b.Release, Master: k.url, Program: "notebook", Name: user,
		Args: []string{user}, Python: true,
		Conf: map[string]string{"spark.ui.enabled": "true", "spark.ui.port": "0", "spark.task.maxFailures": "1"}})
	if err == nil {
		j.Tell(command)
	}
	return j, err
}

// measureContest appends the time from the second user's registration to its first executor.
func (b *Bench) measureContest(ctx context.Context, k contest, lines *[]Line) error {
	b.Say("    measuring %s", k.subject)
	command := "work"
	if k.idle > 0 {
		command = "query"
	}
	first, err := b.startNotebook(k, "ana", command)
	if err != nil {
		return err
	}
	if _, err := first.WaitFor(ctx, spark.Round); err != nil {
		return err
	}
	if err := sleep(ctx, k.idle); err != nil {
		return err
	}
	second, err := b.startNotebook(k, "ben", "work")
	if err != nil {
		return err
	}
	waited, err := k.awaitGrant(ctx, first, second)
	if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
		line := Line{Subject: k.subject, Figure: fmt.Sprintf("no executor after %v", patience), Runs: 1}
		if k.goal > 0 {
			line.Rating = Missed
		}
		*lines = append(*lines, line)
		return nil
	}
	if err != nil {
		return err
	}
	*lines = append(*lines, Most(k.subject+", executor granted", "wait_s", "s", waited.Seconds(), k.goal.Seconds(), 1))
	next, err := k.finish(ctx, first, second)
	if err == nil && k.idle > 0 {
		*lines = append(*lines, Most(k.subject+", the shell's next query", "query_s", "s", next.Seconds(), 0, 1))
	}
	return err
}

func (k contest) awaitGrant(ctx context.Context, first, second *spark.Job) (time.Duration, error) {
	registered, err := second.WaitFor(ctx, spark.Connected)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	if k.fault != nil {
		if _, err := first.WaitFor(ctx, preempted); err != nil {
			return 0, err
		}
		if err := k.fault(); err != nil {
			return 0, err
		}
	}
	granted, err := second.WaitFor(ctx, spark.ExecutorAdded)
	return granted.At.Sub(registered.At), err
}

// finish returns how long the first user's next query takes while the second user is working, and checks
// the results of both.
func (k contest) finish(ctx context.Context, first, second *spark.Job) (time.Duration, error) {
	if _, err := second.WaitFor(ctx, spark.Round); err != nil {
		return 0, err
	}
	mark, began := first.Mark(), time.Now()
	first.Tell("query") // ignored by a user who keeps working
	next, err := first.WaitNext(ctx, mark, spark.Round)
	for _, j := range []*spark.Job{first, second} {
		if err == nil {
			j.Tell("stop")
			_, err = j.WaitResult(ctx)
		}
	}
	return next.At.Sub(began), err
}

func arrayRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	for _, mode := range []struct {
		subject  string
		commands int
		goal     time.Duration
	}{{withQueues, 10, 2 * time.Second}, {withFIFO, 1, 0}} {
		err = errors.Join(err, b.withSharedCluster(ctx, mode.goal > 0, func(c *cluster.Cluster, control string) error {
			samples, err := behindArray(ctx, c, control, mode.commands)
			lines = append(lines, samples.Line(mode.subject, Bounds{P99: mode.goal}))
			return err
		}))
	}
	return lines, err
}

// behindArray returns how long single commands take while an array of 30 s holds all cores.
func behindArray(ctx context.Context, c *cluster.Cluster, control string, commands int) (Samples, error) {
	const count = 60 * sharedCores
	run := func(args ...string) *exec.Cmd {
		cmd := exec.CommandContext(ctx, control, append([]string{"run", "--quiet"}, args...)...)
		cmd.Env = tasks.Env(c, c.Masters[0])
		return cmd
	}
	var out strings.Builder
	array := run("--retries", "0", "--each", fmt.Sprint("1..", count), "--shell", "--", "echo {}; sleep 0.5")
	array.Stdout = &out
	if err := array.Start(); err != nil {
		return nil, err
	}
	var samples Samples
	var err error
	for len(samples) < commands && err == nil {
		_, err = c.WaitState(ctx, "the array holds all cores", func(s client.MasterState) error {
			if len(s.ActiveApps) != 1 || s.CoresUsed < sharedCores {
				return fmt.Errorf("%d cores are in use", s.CoresUsed)
			}
			return nil
		})
		if err = cmp.Or(err, sleep(ctx, 700*time.Millisecond)); err == nil { // until its tasks are running
			began := time.Now()
			err = run("--", "true").Run()
			samples = append(samples, time.Since(began))
		}
	}
	return samples, cmp.Or(err, array.Wait(), tasks.EachOnce(out.String(), count))
}
