package month

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// Config configures [Run].
type Config struct {
	Out io.Writer
	// Clusterd, Next and Clusterctl are paths of programs. Next is a clusterd with a new version of
	// the state's format.
	Clusterd, Next, Clusterctl string
	// Releases are the Spark releases, each with a job that runs throughout.
	Releases []spark.Release
	// Short leaves out the further jobs at each step.
	Short bool
	// Only are the names of the steps to run; empty means all. Steps that later ones need always
	// run.
	Only []string
}

// stepTimeout is the time for one step, far more than any takes.
const stepTimeout = 10 * time.Minute

// step is one task of an operator. After do returns, all masters and workers must become alive.
type step struct {
	name   string
	always bool // later steps need it
	do     func(*month, context.Context) error
}

var steps = []step{
	{"grow-to-three", true, (*month).growToThree},
	{"lose-the-first-master", false, (*month).loseFirstMaster},
	{"grow-to-five-and-back", false, (*month).growToFiveAndBack},
	{"restart-masters", false, (*month).restartMasters},
	{"drain-a-worker", false, (*month).drainWorker},
	{"stop-a-worker", false, (*month).stopWorker},
	{"move-a-worker", false, (*month).moveWorker},
	{"fill-a-disk", false, (*month).fillDisk},
	{"snapshot-and-restore", false, (*month).snapshotAndRestore},
	{"move-all-masters", false, (*month).moveMasters},
	{"upgrade-and-back", false, (*month).upgradeAndBack},
}

// Steps returns the names of all steps in their order.
func Steps() []string {
	var names []string
	for _, s := range steps {
		names = append(names, s.name)
	}
	return names
}

type month struct {
	Config
	*cluster.Cluster
	jobs []*spark.Job
	disk *smallDisk // the second worker's, or nil
	// program is a link to the clusterd of all masters and workers.
	program string
}

// Run runs the steps. It keeps the logs if one fails.
func Run(ctx context.Context, c Config) (err error) {
	run, err := proc.NewRun("")
	if err != nil {
		return err
	}
	m := &month{Config: c}
	defer func() {
		run.Sweep()
		m.disk.close()
		if err = errors.Join(err, run.Crashes()); err != nil {
			err = fmt.Errorf("%w\n(logs in %s)", err, run.Dir)
			return
		}
		err = os.RemoveAll(run.Dir)
	}()
	if err := m.begin(ctx, run); err != nil {
		return fmt.Errorf("start a master, two workers and the jobs: %w", err)
	}
	for _, s := range steps {
		if !s.always && len(m.Only) > 0 && !slices.Contains(m.Only, s.name) {
			continue
		}
		if err := m.take(ctx, s); err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
	}
	return m.end(ctx)
}

func (m *month) say(format string, args ...any) { fmt.Fprintf(m.Out, format+"\n", args...) }

// begin starts one master, as a first try of Firesteel does, two workers and the jobs.
func (m *month) begin(ctx context.Context, run *proc.Run) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	m.program = filepath.Join(run.Dir, "clusterd")
	err := m.install(m.Clusterd)
	if err != nil {
		return err
	}
	m.Cluster, err = cluster.New(cluster.Config{
		Binary: m.program, Run: run, Masters: 1, Workers: 2, Cores: 2 * len(m.Releases), Homes: m.Releases,
		// workers are stopped every minute here
		Properties: map[string]string{"spark.firesteel.worker.quarantine.enabled": "false"},
	})
	if err != nil {
		return err
	}
	if m.disk, err = newSmallDisk(m.WorkDir(m.Workers[1])); err != nil {
		m.say("no small disk for a worker, nothing is filled: %v", err)
	}
	if err := m.Start(); err != nil {
		return err
	}
	if _, err := m.WaitWhole(ctx); err != nil {
		return err
	}
	for _, r := range m.Releases {
		j, err := m.submit(r, "throughout", "until")
		if err != nil {
			return err
		}
		m.jobs = append(m.jobs, j)
	}
	return m.progress(ctx)
}

// submit starts a job with one executor of one core.
func (m *month) submit(r spark.Release, name, rounds string) (*spark.Job, error) {
	return spark.Start(m.Cluster.Run, spark.JobConfig{
		Release: r, Program: "rounds", Args: []string{rounds}, Master: m.URL(), Name: name + "-" + r.Version,
		Conf: map[string]string{"spark.cores.max": "1", "spark.executor.cores": "1"},
	})
}

func (m *month) take(ctx context.Context, s step) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	began := time.Now()
	var further []*spark.Job
	if !m.Short {
		for _, r := range m.Releases {
			j, err := m.submit(r, s.name, "20")
			if err != nil {
				return err
			}
			further = append(further, j)
		}
	}
	if err := s.do(m, ctx); err != nil {
		return err
	}
	done := time.Since(began)
	if err := m.check(ctx); err != nil {
		return fmt.Errorf("afterwards: %w", err)
	}
	for _, j := range further {
		if _, err := j.WaitResult(ctx); err != nil {
			return err
		}
	}
	m.say("%-24s %5.1f s, all well after %5.1f s", s.name, done.Seconds(), time.Since(began).Seconds())
	return nil
}

// check waits until all masters and workers are alive, the masters have the same state, the workers
// run what it says, and the jobs make progress.
func (m *month) check(ctx context.Context) error {
	if _, err := m.WaitWhole(ctx); err != nil {
		return err
	}
	if err := m.progress(ctx); err != nil {
		return err
	}
	if err := m.WaitSameState(ctx); err != nil {
		return err
	}
	return m.WaitWorkersAgree(ctx)
}

// progress waits until every job has completed a round that began after the call.
func (m *month) progress(ctx context.Context) error {
	marks := make([]int, len(m.jobs))
	for i, j := range m.jobs {
		marks[i] = j.Mark()
	}
	for i, j := range m.jobs {
		line, err := j.WaitNext(ctx, marks[i], spark.Round)
		if err == nil { // it may have been under way
			_, err = j.WaitNext(ctx, line.N+1, spark.Round)
		}
		if err != nil {
			return fmt.Errorf("job %s makes no progress: %w; its log ends with\n%s", j.Name, err, j.Tail(20))
		}
	}
	return nil
}

// end ends the jobs, checks their results and stops the cluster.
func (m *month) end(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	for _, j := range m.jobs {
		j.Tell("stop")
	}
	for _, j := range m.jobs {
		line, err := j.WaitResult(ctx)
		if err != nil {
			return err
		}
		m.say("%s: %s", j.Name, line.Text)
	}
	b, err := m.WaitState(ctx, "all applications completed", func(b client.MasterState) error {
		if len(b.ActiveApps) > 0 {
			return errors.New("some are active")
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, a := range b.CompletedApps {
		if a.State != "FINISHED" {
			return fmt.Errorf("application %s %q is %s", a.ID, a.Name, a.State)
		}
	}
	if err := m.WaitQuiet(ctx); err != nil {
		return err
	}
	return m.Stop(ctx)
}

func (m *month) members(n int) string {
	var s string
	for i := range n {
		s += " m" + strconv.Itoa(i+1)
	}
	return s[1:]
}
