package bench

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/harness/traffic"
)

const (
	supervisorMiB = 10
	// supervisorSettle is the idle time before memory is read. The supervisor frees memory once a second.
	supervisorSettle = 3 * time.Second
	// reloadExecutors is how many executors the worker has to keep.
	reloadExecutors = 100
)

var reloadBounds = Bounds{P99: time.Second}

func reloadRows() []Row {
	return []Row{
		{
			Name:  "reload-time",
			Title: "reload signal to a worker with 100 executors -> the leader can place work on it",
			Goal:  "p99 <= 1 s", Limit: 5 * time.Minute, Run: reloadTimeRow,
		},
		{
			Name: "reload-memory", Title: "private memory (Private_Dirty) that the supervisor adds to a worker",
			Goal:  fmt.Sprintf("<= %d MiB, whatever the number of executors", supervisorMiB),
			Limit: 5 * time.Minute, Run: reloadMemoryRow,
		},
	}
}

func (b *Bench) withLargeWorker(ctx context.Context, f func(*cluster.Cluster, *cluster.Worker) error) error {
	cfg := cluster.Config{Workers: 1, Homes: []spark.Release{b.Release}, Cores: reloadExecutors, Memory: 256 << 10}
	return b.withCluster(ctx, cfg, func(c *cluster.Cluster) error { return f(c, c.Workers[0]) })
}

// sleepingJava stands in for the JVM of an executor: the worker does the same for any process.
const sleepingJava = "#!/bin/sh\ncase \"$*\" in *none*) exec sleep 3600 ;; esac\n"

// fillWorker starts an application with reloadExecutors executors, and waits until they are running.
func (b *Bench) fillWorker(ctx context.Context, c *cluster.Cluster) (*client.App, error) {
	home := filepath.Join(c.Run.Dir, "java")
	if err := os.MkdirAll(filepath.Join(home, "bin"), 0o755); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(home, "bin", "java"), []byte(sleepingJava), 0o755); err != nil {
		return nil, err
	}
	table, err := traffic.TableOf(b.scala())
	if err != nil {
		return nil, err
	}
	app, err := client.NewApp(client.AppConfig{Table: table, Cores: reloadExecutors,
		Environment: map[string]string{"JAVA_HOME": home}})
	if err != nil {
		return nil, err
	}
	var masters []string
	for _, m := range c.Masters {
		masters = append(masters, m.Spark())
	}
	if _, _, err = app.Register(ctx, "kept", masters, time.Second); err == nil {
		err = client.Poll(ctx, "the executors", func(context.Context) error { return allKept(c, app) })
	}
	if err != nil {
		_ = app.Close() // the first error counts
		return nil, err
	}
	return app, nil
}

// allKept returns an error unless the first reloadExecutors executors of an application are running.
func allKept(c *cluster.Cluster, app *client.App) error {
	if n := len(app.Placements()); n > reloadExecutors {
		return fmt.Errorf("%w: %d executors were replaced", client.ErrImpossible, n-reloadExecutors)
	}
	all, err := c.Run.Alive()
	running := 0
	for _, p := range all {
		if p.Command == "sleep 3600" {
			running++
		}
	}
	if err == nil && running != reloadExecutors {
		err = fmt.Errorf("%d executors are running", running)
	}
	return err
}

// replaceAgent returns the time from a signal until the leader has the session of the next agent.
func replaceAgent(ctx context.Context, c *cluster.Cluster, w *cluster.Worker, signal func() error) (time.Duration,
	error) {
	before, err := c.WaitAgent(ctx, w, 0)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if err := signal(); err != nil {
		return 0, err
	}
	_, err = c.WaitAgent(ctx, w, before.Generation)
	return time.Since(began), err
}

func reloadTimeRow(ctx context.Context, b *Bench) ([]Line, error) {
	var reloads, crash Samples
	err := b.withLargeWorker(ctx, func(c *cluster.Cluster, w *cluster.Worker) error {
		app, err := b.fillWorker(ctx, c)
		if err != nil {
			return err
		}
		defer app.Close()
		for range b.Kills {
			took, err := replaceAgent(ctx, c, w, w.Reload)
			if err != nil {
				return err
			}
			reloads = append(reloads, took)
		}
		// Once: the supervisor delays the restart after repeated crashes.
		took, err := replaceAgent(ctx, c, w, func() error { return w.KillAgent(ctx) })
		if err != nil {
			return err
		}
		crash = append(crash, took)
		return allKept(c, app)
	})
	return []Line{reloads.Line("Firesteel, reload", reloadBounds),
		crash.Line("Firesteel, SIGKILL of the agent", Bounds{})}, err
}

func reloadMemoryRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withLargeWorker(ctx, func(c *cluster.Cluster, w *cluster.Worker) error {
		measure := func(when string) error {
			if err := sleep(ctx, supervisorSettle); err != nil {
				return err
			}
			text := procField("/proc/"+strconv.Itoa(w.Process().PID())+"/smaps_rollup", "Private_Dirty")
			kb, err := strconv.ParseFloat(strings.TrimSuffix(text, " kB"), 64)
			if err != nil {
				return fmt.Errorf("the private memory of the supervisor is %q", text)
			}
			lines = append(lines, Most("Firesteel, supervisor "+when, "private_MiB", "MiB", kb/1024, supervisorMiB, 1))
			return nil
		}
		if err := measure("without executors"); err != nil {
			return err
		}
		app, err := b.fillWorker(ctx, c)
		if err != nil {
			return err
		}
		defer app.Close()
		if err := measure(fmt.Sprintf("with %d executors", reloadExecutors)); err != nil {
			return err
		}
		for range b.Losses {
			if _, err := replaceAgent(ctx, c, w, w.Reload); err != nil {
				return err
			}
		}
		if err := allKept(c, app); err != nil {
			return err
		}
		return measure(fmt.Sprintf("with %d executors, after %d reloads", reloadExecutors, b.Losses))
	})
	return lines, err
}
