package bench

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/bench/tpch"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// The worker of each side.
const tpchCores, tpchMemoryMiB = 2, 8192

// tpchSide is a cluster, and the shell of its user.
type tpchSide struct {
	run    *proc.Run
	env    []string
	master []string // the options of spark-submit that select the cluster
}

// tpchVariant is one way to run the application, with its measurements.
type tpchVariant struct {
	name    string
	side    *tpchSide
	options []string                 // of spark-submit
	check   func(*tpch.Result) error // verifies that the options had their effect; may be nil
	runs    []tpchRun
}

// tpchRun is one run of the application. Both times begin with spark-submit.
type tpchRun struct {
	*tpch.Result
	start, total time.Duration
}

// tpchBench has a Firesteel cluster whose archives are built, and a stock one unless it is left
// out.
type tpchBench struct {
	*Bench
	workload         *tpch.Workload
	firesteel, stock *tpchSide
	warmUp           tpchRun // on Firesteel, with the default options
}

// withTPCH calls f with clusters that have run the application once. Firesteel has the memory
// settings of a first installation.
func (b *Bench) withTPCH(ctx context.Context, release spark.Release, stock bool, f func(*tpchBench) error) error {
	b.Say("    preparing the data of scale factor %v", b.TPCHScale)
	workload, errLoad := tpch.Load(ctx, b.TPCHScale)
	properties, err := cachedClassData()
	if err := errors.Join(errLoad, err); err != nil {
		return err
	}
	properties["spark.firesteel.worker.memoryLimit"] = fmt.Sprint(tpchMemoryMiB, "m")
	properties["spark.firesteel.worker.memoryBurst"] = "4"
	properties["spark.firesteel.submission.countNonHeapMemory"] = "true"
	withRelease := *b
	withRelease.Release = release
	t := &tpchBench{Bench: &withRelease, workload: workload}
	config := cluster.Config{Workers: 1, Cores: tpchCores, Memory: tpchMemoryMiB, Homes: []spark.Release{release},
		Properties: properties}
	return b.withCluster(ctx, config, func(c *cluster.Cluster) error {
		if err := t.prepareFiresteel(ctx, c); err != nil {
			return err
		}
		if !stock {
			return f(t)
		}
		config := original.Config{Workers: 1, Cores: tpchCores, Memory: tpchMemoryMiB}
		return t.withOriginal(ctx, config, func(o *original.Cluster) error {
			env, err := spark.Environment(o.Run.Dir)
			if err != nil {
				return err
			}
			t.stock = &tpchSide{run: o.Run, env: append(env, release.Env()...), master: []string{"--master", o.URL()}}
			if _, err := t.run(ctx, t.bothSides()[1], 1, appQueries[:1]); err != nil {
				return err
			}
			return f(t)
		})
	})
}

// prepareFiresteel runs clusterctl env and a first application, and waits for the archive builds
// that they cause.
func (t *tpchBench) prepareFiresteel(ctx context.Context, c *cluster.Cluster) error {
	env, err := t.clusterctlEnv(ctx, c)
	if err != nil {
		return err
	}
	t.firesteel = &tpchSide{run: c.Run, env: env}
	t.warmUp, err = t.run(ctx, &tpchVariant{name: ours, side: t.firesteel}, 1, appQueries[:1])
	if err != nil || t.warmUp.Executors[0].Archive {
		return err
	}
	return t.awaitWorkerArchive(ctx, c)
}

// bothSides returns a variant with default options for Firesteel, and then one for stock Spark if
// it is measured.
func (t *tpchBench) bothSides() []*tpchVariant {
	variants := []*tpchVariant{{name: ours, side: t.firesteel, check: usedArchives}}
	if t.stock != nil {
		variants = append(variants, &tpchVariant{name: t.Release.String(), side: t.stock})
	}
	return variants
}

func usedArchives(r *tpch.Result) error {
	if !r.Driver.Archive || !r.Executors[0].Archive {
		return fmt.Errorf("class data archive not used by both JVMs: driver %t, executor %t", r.Driver.Archive,
			r.Executors[0].Archive)
	}
	return nil
}

// measure runs the variants in turn, Options.Jobs times. Every other turn has the reverse order, so
// that a drift in the host's speed favors none.
func (t *tpchBench) measure(ctx context.Context, variants []*tpchVariant, rounds int, queries []int) error {
	order := slices.Clone(variants)
	for turn := range t.Jobs {
		for _, v := range order {
			run, err := t.run(ctx, v, rounds, queries)
			if err != nil {
				return err
			}
			v.runs = append(v.runs, run)
			t.Say("    %s: %.1f s (%d of %d)", v.name, run.total.Seconds(), turn+1, t.Jobs)
		}
		slices.Reverse(order)
	}
	return nil
}

// run runs the application in client mode, and checks its answers.
func (t *tpchBench) run(ctx context.Context, v *tpchVariant, rounds int, queries []int) (run tpchRun, err error) {
	side := v.side
	job, err := t.workload.NewJob(side.run.Dir, rounds, queries)
	if err != nil {
		return run, err
	}
	began := time.Now()
	p, err := side.run.Start(proc.Config{Name: "tpch", Env: side.env,
		Path: filepath.Join(t.Release.Home, "bin", "spark-submit"),
		Args: slices.Concat(side.master, []string{"--conf", "spark.driver.host=127.0.0.1"}, v.options, job.Args)})
	if err != nil {
		return run, err
	}
	if code, err := p.Wait(ctx); err != nil || code != 0 {
		return run, errors.Join(fmt.Errorf("%s: exit code %d:\n%s", v.name, code, p.Tail(20)), err)
	}
	run.total = time.Since(began)
	run.Result, err = job.Result()
	if err == nil {
		err = checkOneExecutor(run.Result)
	}
	if err == nil && v.check != nil {
		err = v.check(run.Result)
	}
	if err != nil {
		return run, fmt.Errorf("%s: %w", v.name, err)
	}
	run.start = time.Unix(0, run.Ready).Sub(began)
	return run, side.run.WaitGone(ctx, cluster.IsExecutor)
}

// checkOneExecutor returns an error if the application ran in local mode or lost its first
// executor, whose CPU time would then be missing.
func checkOneExecutor(r *tpch.Result) error {
	if len(r.Executors) != 1 || !strings.Contains(r.Executors[0].Command, " --executor-id 0 ") {
		return fmt.Errorf("application %s did not run on one executor throughout", r.AppID)
	}
	return nil
}
