package bench

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// taskRows measure clusterctl run and package task, on three masters and two workers of two cores.
func taskRows() []Row {
	const limit = 15 * time.Minute
	return []Row{
		{Name: "tasks-latency", Title: "clusterctl run -- true, from its start to its end, idle cluster",
			Goal: "p50 <= 60 ms", Limit: limit, Run: taskLatencyRow},
		{Name: "tasks-rate", Title: "tasks without work on 4 executors; the driver's memory with 100,000 queued",
			Goal: ">= 20,000/s and >= 5x the best of Ray, Dask and Spark; <= 150 MB", Limit: limit, Run: taskRateRow},
		{Name: "tasks-processes", Title: "processes (true) through --each, 4 at a time",
			Goal: ">= 0.9x GNU parallel on one machine", Limit: limit, Run: taskProcessesRow},
		{Name: "tasks-faults", Title: "10,000 tasks of 10 ms while executors and leaders are killed",
			Goal: "every result exactly once, no task fails", Limit: limit, Run: taskFaultsRow},
	}
}

const (
	ourTasks = "Firesteel"
	// taskRuns is how many runs the median of a rate is taken of.
	taskRuns    = 3
	queuedTasks = 100_000
)

// withProgram builds a program and calls f with a cluster for it.
func (b *Bench) withProgram(ctx context.Context, source string, f func(c *cluster.Cluster, path string) error) error {
	return b.withCluster(ctx, cluster.Config{Workers: 2}, func(c *cluster.Cluster) error {
		path, err := cluster.BuildProgram(ctx, c.Run.Dir, source)
		if err != nil {
			return err
		}
		return f(c, path)
	})
}

// timeProgram runs a program when the cluster is idle, and returns its output and how long it took.
func timeProgram(ctx context.Context, c *cluster.Cluster, path string, args ...string) ([]byte, time.Duration, error) {
	if err := c.WaitQuiet(ctx); err != nil {
		return nil, 0, err
	}
	var said strings.Builder
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env, cmd.Stderr = tasks.Env(c, c.Masters[0]), &said
	begin := time.Now()
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", filepath.Base(path), err, &said)
	}
	return out, time.Since(begin), err
}

func taskLatencyRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withProgram(ctx, "./cmd/clusterctl", func(c *cluster.Cluster, control string) error {
		var samples Samples
		for range 100 {
			_, took, err := timeProgram(ctx, c, control, "run", "--", "true")
			if err != nil {
				return err
			}
			samples = append(samples, took)
		}
		lines = append(lines, samples.Line(ourTasks, Bounds{P50: 60 * time.Millisecond}))
		return nil
	})
	if err != nil || !b.Original {
		return lines, err
	}
	for _, name := range []string{"Ray", "Dask"} {
		seconds, err := b.measurePeer(ctx, name, "latency", 10)
		if err != nil {
			return lines, err
		}
		var samples Samples
		for _, s := range seconds {
			samples = append(samples, time.Duration(s*float64(time.Second)))
		}
		lines = append(lines, samples.Line(name+", a new Python client", Bounds{}))
	}
	return lines, nil
}

func taskRateRow(ctx context.Context, b *Bench) ([]Line, error) {
	var rates, sizes []float64
	err := b.withProgram(ctx, "./test/cmd/taskbench", func(c *cluster.Cluster, program string) error {
		for range taskRuns {
			var m struct {
				Rate float64 `json:"tasks_per_second"`
				MiB  float64 `json:"driver_mib"`
			}
			out, _, err := timeProgram(ctx, c, program, "-queued", strconv.Itoa(queuedTasks))
			if err = cmp.Or(err, json.Unmarshal(out, &m)); err != nil {
				return err
			}
			rates, sizes = append(rates, m.Rate), append(sizes, m.MiB*(1<<20)/1e6)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	lines := []Line{Least(ourTasks, "per_s", "tasks/s", middle(rates), 20_000, taskRuns),
		Most(ourTasks+", driver", "mb", "MB", slices.Max(sizes), 150, taskRuns)}
	if !b.Original {
		return lines, nil
	}
	best := 0.0
	for _, name := range []string{"Ray", "Dask", "Spark"} {
		theirs, err := b.measurePeer(ctx, name, "rate", 5000)
		if err != nil {
			return lines, err
		}
		size, err := b.measurePeer(ctx, name, "queue", queuedTasks)
		if err != nil {
			return lines, err
		}
		best = max(best, middle(theirs))
		lines = append(lines, Least(name, "per_s", "tasks/s", middle(theirs), 0, len(theirs)),
			Most(name+", driver", "mb", "MB", size[0], 0, 1))
	}
	return append(lines, Least("Firesteel / the best of them", "ratio", "x", middle(rates)/best, 5, taskRuns)), nil
}

// middle returns the median.
func middle(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func taskProcessesRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	const tasks = 3000
	err = b.withProgram(ctx, "./cmd/clusterctl", func(c *cluster.Cluster, control string) error {
		list := filepath.Join(c.Run.Dir, "inputs")
		if err := os.WriteFile(list, bytes.Repeat([]byte("x\n"), tasks), 0o600); err != nil {
			return err
		}
		var rates [2][]float64
		for range taskRuns {
			for i, line := range [][]string{
				{control, "run", "--each", "@" + list, "--", "true"}, {"parallel", "-j4", "-a", list, "true"},
			} {
				_, took, err := timeProgram(ctx, c, line[0], line[1:]...)
				if err != nil {
					return err
				}
				rates[i] = append(rates[i], tasks/took.Seconds())
			}
		}
		ours, theirs := middle(rates[0]), middle(rates[1])
		lines = []Line{
			Least(ourTasks, "per_s", "processes/s", ours, 0, taskRuns),
			Least("GNU parallel", "per_s", "processes/s", theirs, 0, taskRuns),
			Least("Firesteel / GNU parallel", "ratio", "x", ours/theirs, 0.9, taskRuns),
		}
		return nil
	})
	return lines, err
}

func taskFaultsRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	const leaderKills = 10
	err = b.withProgram(ctx, "./cmd/clusterctl", func(c *cluster.Cluster, control string) error {
		var killed atomic.Int32
		leaders := make(chan error, 1)
		killLeaders := sync.OnceFunc(func() {
			go func() {
				var err error
				for ; err == nil && killed.Load() < leaderKills; killed.Add(1) {
					err = cmp.Or(sleep(ctx, time.Second), tasks.KillLeader(ctx, c))
				}
				leaders <- err
			}()
		})
		_, said, err := tasks.Disturbed{Control: control, Tasks: 10_000,
			Fault: func(ctx context.Context, c *cluster.Cluster) error {
				killLeaders()
				return tasks.KillExecutor(ctx, c)
			}}.Run(ctx, c)
		if err != nil {
			return err
		}
		n := killed.Load()
		lines = []Line{{Subject: ourTasks, Runs: 1, Goal: "each once", Rating: rating(n == leaderKills),
			Figure: fmt.Sprintf("each result once; %d executors and %d leaders killed",
				strings.Count(said, "executor lost"), n)}}
		return <-leaders
	})
	return lines, err
}

//go:embed peers.py
var peersScript []byte

var figuresLine = regexp.MustCompile(`^FIGURES (.+)`)

// measurePeer returns the figures of peers.py. scripts/setup --bench installs Ray and Dask.
func (b *Bench) measurePeer(ctx context.Context, name, what string, number int) (figures []float64, err error) {
	measure := func(run *proc.Run, python string, env []string, more ...string) error {
		script := filepath.Join(run.Dir, "peers.py")
		if err := os.WriteFile(script, peersScript, 0o600); err != nil {
			return err
		}
		p, err := run.Start(proc.Config{Name: name, Path: python, Env: env,
			Args: append([]string{script, strings.ToLower(name), what, strconv.Itoa(number)}, more...)})
		if err != nil {
			return err
		}
		line, err := p.WaitFor(ctx, figuresLine)
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(line.Match[1]), &figures)
	}
	if name == "Spark" {
		config := cluster.Config{Workers: 2, Homes: []spark.Release{b.Release}}
		err = b.withCluster(ctx, config, func(c *cluster.Cluster) error {
			env, err := spark.Environment(c.Run.Dir)
			if err != nil {
				return err
			}
			return measure(c.Run, b.Release.Python, append(env, b.Release.Env()...), c.URL())
		})
		return figures, err
	}
	cache, err := spark.CacheDir()
	if err == nil {
		err = b.withRun(func(run *proc.Run) error {
			// Ray's workers would overwrite their environment with a title, and could not be found by it.
			return measure(run, filepath.Join(cache, "peers", "bin", "python"), []string{"SPT_NOENV=1"})
		})
	}
	return figures, err
}
