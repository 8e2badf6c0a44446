package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Goals of elastic memory.
const (
	curesGoal         = 8
	elasticCPUGoal    = 1.03
	returnGoalSeconds = 90
	mixGoal           = 1.5
)

// noOptimizer saves CPU time in JVMs whose speed is not measured.
const noOptimizer = "-XX:TieredStopAtLevel=1"

// heapKind indexes the two sides of a comparison.
type heapKind int

const (
	fixedHeap heapKind = iota
	elasticHeap
)

func (k heapKind) String() string { return [...]string{"fixed heap", "elastic heap"}[k] }

// outgrowingJobs are the commands of the job "elastic" that fail with a heap of 512 MiB. Those that exhaust the
// driver's heap come last.
var outgrowingJobs = []string{"collect_list", "group_by_key", "explode", "percentile", "wide_rows", "json_document",
	"python_udf", "hash_join", "broadcast_join", "driver_collect"}

var (
	commandDone = regexp.MustCompile(`(?m)^DONE \d+ (ok|failed) ?(.*)`)
	outOfMemory = regexp.MustCompile(`OutOfMemoryError|Java heap space|code 52|Not enough memory|Can't acquire`)
	// errCommand means that a command of the job "elastic" has failed, while its driver keeps running.
	errCommand = errors.New("command failed")
)

func elasticRows() []Row {
	return []Row{
		{
			Name: "elastic-cures", Title: "ten jobs that fail with a fixed heap of 512 MiB, in cluster mode",
			Goal: fmt.Sprintf(">= %d finish with no failed task", curesGoal), Limit: 40 * time.Minute, Run: curesRow,
		},
		{
			Name: "elastic-cpu", Title: "an executor's CPU time in ordinary jobs, with an elastic and a fixed heap",
			Goal: fmt.Sprintf("<= %vx", elasticCPUGoal), Limit: 90 * time.Minute, Run: elasticCPURow,
		},
		{
			Name: "elastic-overloads", Title: "a borrower exhausts the worker's memory limit beside a larger executor",
			Goal: "no process within its request is killed", Limit: 30 * time.Minute, Run: overloadsRow,
		},
		{
			Name: "elastic-victims", Title: "heap, off-heap and Python memory exhaust a worker beside two neighbors",
			Goal: "0 wrong victims", Limit: 45 * time.Minute, Run: victimsRow,
		},
		{
			Name: "elastic-return", Title: "end of the last task -> the executor is within its request and overhead",
			Goal: fmt.Sprintf("<= %d s", returnGoalSeconds), Limit: 20 * time.Minute, Run: returnRow,
		},
		{
			Name: "elastic-mix", Title: "applications that queue for memory, with halved requests against a fixed heap",
			Goal:  fmt.Sprintf(">= %vx the throughput, no failed job", mixGoal),
			Limit: 15 * time.Minute, Run: mixRow,
		},
	}
}

// heapSetup describes a cluster with one master and one worker. Sizes are in MiB.
type heapSetup struct {
	release       spark.Release
	javaHome      string // of the worker; "" is the default JDK
	memory, limit int
}

func (s heapSetup) config(kind heapKind) cluster.Config {
	c := cluster.Config{Masters: 1, Workers: 1, Cores: 8, Memory: s.memory, Homes: []spark.Release{s.release},
		Properties: map[string]string{
			"spark.firesteel.worker.memoryLimit": fmt.Sprint(s.limit, "m"),
			"spark.firesteel.worker.memoryBurst": [...]string{"1", "4"}[kind],
		}}
	if s.javaHome != "" {
		c.Env = []string{"JAVA_HOME=" + s.javaHome}
	}
	return c
}

// withBothHeaps calls f with two clusters, indexed by heapKind.
func (b *Bench) withBothHeaps(ctx context.Context, s heapSetup, f func([2]*cluster.Cluster) error) error {
	return b.withCluster(ctx, s.config(fixedHeap), func(fixed *cluster.Cluster) error {
		return b.withCluster(ctx, s.config(elasticHeap), func(elastic *cluster.Cluster) error {
			return f([2]*cluster.Cluster{fixed, elastic})
		})
	})
}

// strictSettings give an application one executor, and make the first failed task fail its job.
var strictSettings = map[string]string{
	"spark.cores.max": "1", "spark.task.maxFailures": "1", "spark.sql.shuffle.partitions": "2",
	"spark.ui.enabled": "false", "spark.executor.memory": "512m",
	"spark.driver.extraJavaOptions": noOptimizer, "spark.executor.extraJavaOptions": noOptimizer,
}

// heapDriver is a client-mode driver of the job "elastic". It runs one application at a time.
type heapDriver struct {
	job      *spark.Job
	cluster  *cluster.Cluster // of the current application
	app      string
	commands int
}

func startHeapDriver(c *cluster.Cluster, r spark.Release, name string) (*heapDriver, error) {
	job, err := spark.Start(c.Run, spark.JobConfig{Release: r, Program: "elastic", Name: name, Master: c.URL(),
		Conf: strictSettings})
	return &heapDriver{job: job}, err
}

// do runs a command, and returns its result.
func (d *heapDriver) do(ctx context.Context, command string) (string, error) {
	d.commands++
	d.job.Tell(command)
	line, err := d.job.WaitFor(ctx, regexp.MustCompile(fmt.Sprintf(`^DONE %d (ok|failed) ?(.*)`, d.commands)))
	if err != nil {
		return "", err
	}
	if line.Match[1] != "ok" {
		return "", fmt.Errorf("%w: %s: %.600s", errCommand, command, line.Match[2])
	}
	return line.Match[2], nil
}

// run starts an application whose executor requests some MiB, and runs commands until one fails.
func (d *heapDriver) run(ctx context.Context, c *cluster.Cluster, request int, settings string,
	commands ...string) (err error) {
	d.cluster = c
	d.app, err = d.do(ctx, fmt.Sprintf("application spark.master=%s spark.executor.memory=%dm %s", c.URL(), request,
		settings))
	for _, command := range commands {
		if err == nil {
			_, err = d.do(ctx, command)
		}
	}
	return err
}

// executor returns the PID of the application's only executor.
func (d *heapDriver) executor() (int, error) {
	all, err := d.cluster.Executors()
	for _, e := range all {
		if cluster.ExecutorOf(d.app)(e) {
			return e.PID, nil
		}
	}
	return 0, cmp.Or(err, fmt.Errorf("application %s has no executor", d.app))
}

func curesRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	releases, err := spark.Chosen()
	if err != nil {
		return nil, err
	}
	for _, r := range releases {
		setup := heapSetup{release: r, memory: 5120, limit: 5632}
		err := b.withBothHeaps(ctx, setup, func(c [2]*cluster.Cluster) error {
			found, err := b.compareCures(ctx, c, r)
			lines = append(lines, found...)
			return err
		})
		if err != nil {
			return lines, err
		}
	}
	return lines, nil
}

func (b *Bench) compareCures(ctx context.Context, clusters [2]*cluster.Cluster, r spark.Release) ([]Line, error) {
	var failures [2]map[string]string
	var runErrs [2]error
	var group sync.WaitGroup
	for kind, c := range clusters {
		group.Go(func() { failures[kind], runErrs[kind] = runOutgrowingJobs(ctx, c, r) })
	}
	group.Wait()
	if err := errors.Join(runErrs[:]...); err != nil {
		return nil, err
	}
	var uncured []string
	var errs []error
	for _, job := range outgrowingJobs {
		if !outOfMemory.MatchString(failures[fixedHeap][job]) {
			errs = append(errs, fmt.Errorf("%v: %s must run out of memory with a fixed heap, but its error is %.300q",
				r, job, failures[fixedHeap][job]))
		}
		if failure, failed := failures[elasticHeap][job]; failed {
			uncured = append(uncured, job)
			b.Say("    %v, %v: %s: %.400s", r, elasticHeap, job, failure)
		}
	}
	finished := func(kind heapKind, goal float64) Line {
		return Least(fmt.Sprint(r, ", ", kind), "finished", "jobs", float64(len(outgrowingJobs)-len(failures[kind])),
			goal, len(outgrowingJobs))
	}
	elastic := finished(elasticHeap, curesGoal)
	if len(uncured) > 0 {
		elastic.Figure += " (not " + strings.Join(uncured, ", ") + ")"
	}
	return []Line{elastic, finished(fixedHeap, 0)}, errors.Join(errs...)
}

// runOutgrowingJobs runs the jobs in one cluster-mode driver, and returns the errors by job.
func runOutgrowingJobs(ctx context.Context, c *cluster.Cluster, r spark.Release) (map[string]string, error) {
	control, errControl := cluster.BuildControl(ctx, c.Run.Dir)
	program, errProgram := spark.ProgramPath(c.Run, "elastic")
	if err := errors.Join(errControl, errProgram); err != nil {
		return nil, err
	}
	args := []string{"driver", "submit", "--follow", "--spark-version", r.Version, "--driver-memory", "512m",
		"--env", "PYSPARK_PYTHON=" + r.Python}
	for key, value := range strictSettings {
		args = append(args, "--conf", key+"="+value)
	}
	args = append(args, program)
	for _, job := range outgrowingJobs {
		args = append(args, "attempt "+job)
	}
	cmd := exec.CommandContext(ctx, control, args...)
	cmd.Env = tasks.Env(c, c.Masters[0])
	out, err := cmd.CombinedOutput()
	done := commandDone.FindAllStringSubmatch(string(out), -1)
	if len(done) != len(outgrowingJobs) {
		return nil, fmt.Errorf("the driver exited after %d commands (%v): %s", len(done), err,
			out[max(len(out)-2000, 0):])
	}
	failures := map[string]string{}
	for i, job := range outgrowingJobs {
		if result := done[i]; result[1] != "ok" {
			failures[job] = result[2]
		}
	}
	return failures, nil
}
