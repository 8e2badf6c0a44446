package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/poolfile"
	"github.com/firesteel/firesteel/internal/jvm/canary"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/test/bench/sharesim"
	"github.com/firesteel/firesteel/test/e2e/tasks"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/slurm"
)

// poolRows measure worker pools.
func poolRows() []Row {
	return []Row{
		{Name: "pools-start", Title: "clusterctl run on an empty cluster -> the start of the pool's provider",
			Goal: "<= 1 s", Limit: 5 * time.Minute, Run: poolStartRow},
		{Name: "pools-slurm", Title: "a small Spark application on Slurm, from zero workers and with a running one",
			Goal: "<= 10 s longer", Limit: 20 * time.Minute, Run: poolSlurmRow},
		{Name: "pools-trace", Title: "the SWIM trace of -trace on a pool and on ten static workers, simulated",
			Goal: "<= 0.75x the worker hours at no worse mean job time; no map output lost", Limit: 20 * time.Minute,
			Run: poolTraceRow},
	}
}

// poolControl runs clusterctl on a cluster.
type poolControl struct {
	path string
	*cluster.Cluster
}

func (b *Bench) withPools(ctx context.Context, c cluster.Config, f func(poolControl) error) error {
	path, err := cluster.BuildControl(ctx, b.Dir)
	if err != nil {
		return err
	}
	return b.withCluster(ctx, c, func(cl *cluster.Cluster) error { return f(poolControl{path, cl}) })
}

func (p poolControl) run(ctx context.Context, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, p.path, args...)
	cmd.Env, cmd.Stdin = tasks.Env(p.Cluster, p.Masters[0]), strings.NewReader(input)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("clusterctl %s: %w: %s", strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

// recordingProvider starts nothing. It creates a file with the name of the pool.
const recordingProvider = "#!/bin/sh\n[ \"$1\" != start ] || : >\"$(dirname \"$0\")/${2%%-*}\"\n"

func poolStartRow(ctx context.Context, b *Bench) ([]Line, error) {
	dir, err := os.MkdirTemp(b.Dir, "providers")
	if err = errors.Join(err,
		os.WriteFile(filepath.Join(dir, "record"), []byte(recordingProvider), 0o755)); err != nil {
		return nil, err
	}
	var times Samples
	err = b.withPools(ctx, cluster.Config{MasterArgs: []string{"--provider-dir", dir}}, func(p poolControl) error {
		for i := range b.Losses {
			name := fmt.Sprint("round", i)
			if _, err := p.run(ctx,
				"pools: [{name: "+name+", provider: record, max: 1, worker: {cores: 1, memory: 4g}}]",
				"pools", "apply", "-"); err != nil {
				return err
			}
			round, cancel := context.WithCancel(ctx)
			began, ended := time.Now(), make(chan struct{})
			go func() { defer close(ended); _, _ = p.run(round, "", "run", "--", "true") }() // it is interrupted
			err := client.Poll(ctx, "the provider's start", func(context.Context) error {
				_, err := os.Stat(filepath.Join(dir, name))
				return err
			})
			times = append(times, time.Since(began))
			cancel()
			if <-ended; err != nil {
				return err
			}
		}
		return nil
	})
	return []Line{times.Line("until the provider starts", Bounds{P99: time.Second})}, err
}

func poolSlurmRow(ctx context.Context, b *Bench) ([]Line, error) {
	dir, err := os.MkdirTemp(b.Dir, "slurm")
	if err != nil {
		return nil, err
	}
	batch := slurm.In(dir)
	var cold, warm Samples
	err = withNet(func(n *netns.Net) error {
		return b.withPools(ctx, cluster.Config{Net: n, Env: batch.Env()}, func(p poolControl) error {
			setup := filepath.Join(dir, "setup")
			err := errors.Join(batch.Start(ctx, p.Run, n), os.WriteFile(setup, []byte(slurm.Setup(p.Run)), 0o644))
			if err == nil {
				_, err = p.run(ctx, fmt.Sprintf("pools: [{name: batch, provider: slurm, max: 1, idleAfter: 3s, "+
					"worker: {cores: 2, memory: 2g, spark: [%s]}, "+
					"options: {clusterd: %q, sparkHome: %q, dir: %q, setup: %q}}]",
					b.Release.Version, b.Binary, b.Release.Home, dir, setup), "pools", "apply", "-")
			}
			for i := 0; i < b.Jobs && err == nil; i++ {
				err = errors.Join(p.awaitEmpty(ctx), p.timeCanary(ctx, &cold), p.timeCanary(ctx, &warm))
			}
			return err
		})
	})
	if err != nil {
		return nil, err
	}
	line := Most("from zero workers, longer by", "s", "s", (cold.Median() - warm.Median()).Seconds(), 10, b.Jobs)
	line.Figure += fmt.Sprintf(" (%.1f s against %.1f s)", cold.Median().Seconds(), warm.Median().Seconds())
	return []Line{line}, nil
}

func (p poolControl) awaitEmpty(ctx context.Context) error {
	return client.Poll(ctx, "an empty pool", func(ctx context.Context) error {
		out, err := p.run(ctx, "", "pools", "list")
		if err == nil && strings.Contains(out, "batch-") {
			return errors.New(out)
		}
		return err
	})
}

// timeCanary adds the duration of an application whose only job has two empty tasks.
func (p poolControl) timeCanary(ctx context.Context, times *Samples) error {
	began := time.Now()
	_, err := p.run(ctx, "", "driver", "submit", "--wait", "--class", jars.Canary.Class, "--conf",
		"spark.driver.memory=512m", "--conf", "spark.executor.memory=512m", p.Masters[0].Web()+canary.Path)
	*times = append(*times, time.Since(began))
	return err
}

func poolTraceRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	if b.Trace == "" {
		return []Line{{Subject: "not measured", Figure: "-trace is not set"}}, nil
	}
	text, err := os.ReadFile(b.Trace)
	if err != nil {
		return nil, err
	}
	jobs, err := sharesim.ParseTrace(string(text))
	if err != nil || len(jobs) == 0 {
		return nil, errors.Join(err, errors.New("the trace has no jobs"))
	}
	const staticWorkers, maxWorkers, lastJobs = 10, 50, 600
	for _, queues := range []*fsm.QueueConfig{nil, new(fsm.DefaultQueueConfig())} {
		static, pooled := sharesim.New(staticWorkers, simulatedCores, queues), sharesim.New(0, 0, queues)
		spec := poolfile.Default()
		spec.Name, spec.Max, spec.Worker.Cores = "burst", maxWorkers, simulatedCores
		pooled.AddPool(spec)
		until := jobs[len(jobs)-1].Submitted + lastJobs
		if err := errors.Join(ctx.Err(), static.Run(jobs, until), pooled.Run(jobs, until)); err != nil {
			return lines, err
		}
		subject := "FIFO"
		if queues != nil {
			subject = "queues"
		}
		lines = append(lines, traceLines(subject, static, pooled)...)
	}
	return lines, nil
}

func traceLines(subject string, static, pooled *sharesim.Cluster) []Line {
	summary := func(c *sharesim.Cluster) (mean float64, p95 int) {
		times := c.JobTimes()
		for _, t := range times {
			mean += float64(t) / float64(len(times))
		}
		return mean, times[len(times)*95/100]
	}
	staticMean, staticP95 := summary(static)
	mean, p95 := summary(pooled)
	hours := Most(subject+", worker hours", "ratio", "times static", pooled.WorkerHours()/static.WorkerHours(), 0.75, 1)
	hours.Figure += fmt.Sprintf(" (%.0f h against %.0f h)", pooled.WorkerHours(), static.WorkerHours())
	times := Most(subject+", mean job time", "s", "s", mean, staticMean, len(pooled.Apps))
	times.Figure += fmt.Sprintf(" (p95 %d s against %d s)", p95, staticP95)
	lost := Most(subject+", map outputs of running jobs lost", "tasks", "tasks", float64(pooled.LostOutputs), 0, 1)
	lost.Goal, lost.Rating = "none", rating(pooled.LostOutputs == 0)
	return []Line{hours, times, lost}
}
