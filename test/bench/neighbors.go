package bench

import (
	"cmp"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Goals as ratios to running alone, and to running without protections.
const (
	busyNeighborGoal = 1.2
	protectionsGoal  = 1.02
)

//go:embed neighbors.pl
var neighborsScript []byte

func neighborRows() []Row {
	return []Row{
		{
			Name:  "neighbor-cpu",
			Title: "a one-core CPU-bound task beside a one-core neighbor with 16 busy loops, against running alone",
			Goal:  fmt.Sprintf("<= %vx", busyNeighborGoal), Limit: 20 * time.Minute, Run: busyNeighborRow,
		},
		{
			Name: "neighbor-forks", Title: "tasks beside a neighbor that has forked up to its process limit",
			Goal: "no task lost; the worker is schedulable within 30 s", Limit: 5 * time.Minute,
			Run: forkingNeighborRow,
		},
		{
			Name: "protections", Title: "a small Spark job alone on a worker, with all protections against none",
			Goal: fmt.Sprintf("<= %vx, medians", protectionsGoal), Limit: 20 * time.Minute, Run: protectionsRow,
		},
	}
}

// oneCore runs a command line as a task with one core, and returns its output.
type oneCore func(ctx context.Context, line ...string) (string, error)

// neighbors are two applications on one worker.
type neighbors struct {
	dir           string // of the run
	victim, other oneCore
}

func newNeighbors(run *proc.Run, victim, other oneCore) (neighbors, error) {
	n := neighbors{dir: run.Dir, victim: victim, other: other}
	return n, os.WriteFile(n.script(), neighborsScript, 0o644)
}

func (n neighbors) script() string { return filepath.Join(n.dir, "neighbors.pl") }

// work returns how long the victim's computation takes, without the start of its task.
func (n neighbors) work(ctx context.Context) (time.Duration, error) {
	out, err := n.victim(ctx, "perl", n.script(), "work")
	if err != nil {
		return 0, err
	}
	return time.ParseDuration(out + "ns")
}

// beside calls f while the other application runs a mode of the script. It returns the errors of both.
func (n neighbors) beside(ctx context.Context, mode string, f func() error) (other, err error) {
	dir, err := os.MkdirTemp(n.dir, mode)
	if err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	go func() {
		_, err := n.other(ctx, "perl", n.script(), mode, dir)
		ended <- err
	}()
	for _, err := os.Stat(filepath.Join(dir, "ready")); err != nil; _, err = os.Stat(filepath.Join(dir, "ready")) {
		select {
		case other = <-ended:
			return other, errors.Join(errors.New("the neighbor exited early"), other)
		case <-time.After(20 * time.Millisecond):
		}
	}
	err = errors.Join(f(), os.WriteFile(filepath.Join(dir, "stop"), nil, 0o644))
	return <-ended, err
}

// slowdown measures the victim alone and beside busy loops, in turns.
func (n neighbors) slowdown(ctx context.Context, subject string, rounds int, goal float64) (Line, error) {
	var alone, crowded Samples
	measure := func(into *Samples) error {
		took, err := n.work(ctx)
		*into = append(*into, took)
		return err
	}
	for range rounds {
		if err := measure(&alone); err != nil {
			return Line{}, err
		}
		if err := errors.Join(n.beside(ctx, "spin", func() error { return measure(&crowded) })); err != nil {
			return Line{}, err
		}
	}
	return ratioLine(subject, crowded, alone, goal), nil
}

// ratioLine compares the medians of two series.
func ratioLine(subject string, measured, base Samples, goal float64) Line {
	l := Most(subject, "ratio", "x", ms(measured.Median())/ms(base.Median()), goal, len(measured))
	l.Figure += fmt.Sprintf(" (%s ms against %s ms)", millis(measured.Median()), millis(base.Median()))
	return l
}

// clusterctlRun runs "clusterctl run" with arguments, and returns its output.
type clusterctlRun func(ctx context.Context, args ...string) (string, error)

// withNeighbors calls f with two users of "clusterctl run" on a worker with two cores.
func (b *Bench) withNeighbors(
	ctx context.Context, properties map[string]string, f func(neighbors, clusterctlRun) error,
) error {
	cfg := cluster.Config{Masters: 1, Workers: 1, Properties: properties}
	return b.withCluster(ctx, cfg, func(c *cluster.Cluster) error {
		control, err := cluster.BuildControl(ctx, c.Run.Dir)
		if err != nil {
			return err
		}
		run := func(ctx context.Context, args ...string) (string, error) {
			var said strings.Builder
			cmd := exec.CommandContext(ctx, control, append([]string{"run", "-q"}, args...)...)
			cmd.Env, cmd.Stderr = tasks.Env(c, c.Masters[0]), &said
			out, err := cmd.Output()
			if err != nil || strings.Contains(said.String(), "lost") {
				return "", fmt.Errorf("clusterctl run: %v: %s", err, &said)
			}
			return strings.TrimSpace(string(out)), nil
		}
		task := func(ctx context.Context, line ...string) (string, error) {
			return run(ctx, append([]string{"--max-processes", "0", "--"}, line...)...)
		}
		n, err := newNeighbors(c.Run, task, task)
		if err != nil {
			return err
		}
		return f(n, run)
	})
}

func busyNeighborRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	measure := func(n neighbors, subject string, rounds int, goal float64) error {
		line, err := n.slowdown(ctx, subject, rounds, goal)
		if err == nil {
			lines = append(lines, line)
		}
		return err
	}
	err = b.withNeighbors(ctx, nil, func(n neighbors, _ clusterctlRun) error {
		return measure(n, ourTasks, b.Jobs, busyNeighborGoal)
	})
	if err != nil || !b.Original {
		return lines, err
	}
	err = b.withOriginal(ctx, original.Config{Workers: 1}, func(c *original.Cluster) error {
		victim, errVictim := b.sparkTasks(ctx, c, "victim")
		other, errOther := b.sparkTasks(ctx, c, "neighbor")
		n, err := newNeighbors(c.Run, victim, other)
		if err = errors.Join(errVictim, errOther, err); err != nil {
			return err
		}
		return measure(n, b.Release.String(), b.Originals, 0)
	})
	return lines, err
}

// sparkTasks starts a PySpark application with one core, and waits until it has run a task.
func (b *Bench) sparkTasks(ctx context.Context, c *original.Cluster, name string) (oneCore, error) {
	job, err := spark.Start(c.Run, spark.JobConfig{Release: b.Release, Program: "commands", Name: name,
		Master: c.URL(), Conf: map[string]string{"spark.cores.max": "1"}})
	if err != nil {
		return nil, err
	}
	count := 0
	task := func(ctx context.Context, line ...string) (string, error) {
		count++
		command := fmt.Sprintf("printf '%d ';", count)
		for _, word := range line {
			command += " " + shell.Quote(word)
		}
		job.Tell(command)
		found, err := job.WaitFor(ctx, regexp.MustCompile(fmt.Sprintf(`^OUTPUT %d\b ?(.*)`, count)))
		if err != nil {
			return "", err
		}
		return found.Match[1], nil
	}
	_, err = task(ctx, "true")
	return task, err
}

func forkingNeighborRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	const count = 200
	err = b.withNeighbors(ctx, nil, func(n neighbors, run clusterctlRun) error {
		var out string
		other, err := n.beside(ctx, "fork", func() (err error) {
			out, err = run(ctx, "--each", "1.."+strconv.Itoa(count), "--", "echo")
			return err
		})
		if err = cmp.Or(err, tasks.EachOnce(out+"\n", count)); err != nil {
			return err
		}
		if other == nil || !strings.Contains(other.Error(), "process limit reached") {
			return fmt.Errorf("the neighbor has not reported its process limit: %v", other)
		}
		begin := time.Now()
		if _, err := run(ctx, "--cores", "2", "--", "true"); err != nil {
			return err
		}
		lines = []Line{
			{Subject: ourTasks, Goal: "each once", Figure: fmt.Sprintf("each of %d results once", count), Runs: 1,
				Rating: Reached},
			Most(ourTasks+", a task with all cores afterwards", "s", "s", time.Since(begin).Seconds(), 30, 1),
		}
		return nil
	})
	return lines, err
}

// protectionsRow runs jobs on two clusters in turns, so that other load on the machine affects both.
func protectionsRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	const prefix = "spark.firesteel.worker."
	config := func(properties map[string]string) cluster.Config {
		return cluster.Config{Masters: 1, Workers: 1, Homes: []spark.Release{b.Release}, Properties: properties}
	}
	all := config(map[string]string{
		prefix + "privateView": "true", prefix + "memoryLimit": "4g", prefix + "memoryOverhead": "2g",
	})
	none := config(map[string]string{prefix + "cpuWeights": "false", prefix + "maxProcesses": "unlimited"})
	err = b.withCluster(ctx, all, func(protected *cluster.Cluster) error {
		return b.withCluster(ctx, none, func(plain *cluster.Cluster) error {
			var took [2]Samples
			for i := range 2 * b.Jobs {
				side := (i + 1) / 2 % 2 // the order changes from pair to pair
				c := []*cluster.Cluster{protected, plain}[side]
				d, err := b.runJob(ctx, c.Run, c.URL(), calm)
				if err = cmp.Or(err, c.WaitQuiet(ctx)); err != nil {
					return err
				}
				took[side] = append(took[side], d)
			}
			lines = []Line{ratioLine(ourTasks, took[0], took[1], protectionsGoal)}
			return nil
		})
	})
	return lines, err
}
