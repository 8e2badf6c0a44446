// Package workspace opens the work directory of a worker. It has the records of what is in there, the reaper and the
// launcher of the worker's processes, and the cleanup after this worker and after killed ones.
package workspace

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"github.com/firesteel/firesteel/worker/process/supervisor"
)

// workDirKey is where the supervisor holds the lock of the records. Agents of other versions use it too.
const workDirKey = "worker/work-dir-lock"

// Deps are what a Workspace needs of its worker.
type Deps struct {
	Log        *slog.Logger
	Spark      *config.Worker
	Supervisor *supervisor.Client // nil for none
	Metrics    *metrics.Worker
	WorkerID   string
	// Incarnation is that of the records of an earlier agent, if the supervisor has had one.
	Incarnation string
	// InUse reports whether an application or driver is running.
	InUse func(name string) bool
	// LargestActive returns the most bytes that a running application or driver has in a directory.
	LargestActive func(dir string) int64
	// Go runs a function in the background. Its context ends when the worker stops.
	Go func(func(context.Context))
}

// Workspace is the work directory of a worker. Its fields are set by Open.
type Workspace struct {
	Records  *workdir.Records // nil if the work directory cannot keep any
	Reaper   *reaper.Reaper   // nil under a supervisor, which has it
	Launcher *process.Launcher

	deps Deps
}

// New returns a Workspace that is not open yet.
func New(deps Deps) *Workspace { return &Workspace{deps: deps} }

// Open prepares the work directory, cleans up after killed workers, and starts the reaper and
// the launcher.
func (s *Workspace) Open(ctx context.Context) error {
	if err := workdir.Prepare(s.deps.Spark.WorkDir); err != nil {
		return err
	}
	if err := trusted.CheckPrivate(s.deps.Spark.WorkDir); err != nil {
		s.deps.Log.Warn("other accounts can tamper with the work directory", "error", err)
	}
	guardConfig := reaper.Config{Logger: s.deps.Log}
	records, err := s.openRecords()
	if err != nil {
		s.deps.Log.Warn("no records in the work directory, nothing is cleaned up", "error", err)
	} else {
		s.Records = records
		s.removeLeftovers()
		guardConfig.Incarnation, guardConfig.Records = records.Incarnation(), records.ProcessRecords()
	}
	if s.deps.Supervisor != nil {
		return s.openSupervisorReaper(ctx, guardConfig)
	}
	if s.Reaper, err = reaper.New(guardConfig); err != nil {
		return err
	}
	s.Launcher = process.NewLauncher(s.Reaper)
	return nil
}

// openRecords starts the records of the work directory, or continues those of an earlier agent.
func (s *Workspace) openRecords() (*workdir.Records, error) {
	if !s.deps.Supervisor.Resumed() {
		return workdir.Open(s.deps.Spark.WorkDir, s.deps.WorkerID, s.deps.Log)
	}
	lock := s.deps.Supervisor.TakeFile(workDirKey)
	if lock == nil {
		return nil, errors.New("they could not be created when the worker started")
	}
	return workdir.Resume(s.deps.Spark.WorkDir, s.deps.Incarnation, lock, s.deps.Log)
}

// openSupervisorReaper leaves the reaper and the lock of the records to the supervisor. The agent's own
// launcher starts only helpers that exit with the agent.
func (s *Workspace) openSupervisorReaper(ctx context.Context, cfg reaper.Config) error {
	c := s.deps.Supervisor
	if s.Records != nil {
		if err := c.Hold(workDirKey, s.Records.Lock()); err != nil {
			return err
		}
	}
	tag, err := c.OpenReaper(ctx, cmp.Or(cfg.Incarnation, rand.Text()), cfg.Records)
	if err == nil {
		s.Launcher = process.NewTaggingLauncher(tag, c.StartReaper)
	}
	return err
}

// Close is called after everything that the worker has started or made has ended or been
// removed.
func (s *Workspace) Close() error {
	var errs []error
	if s.Launcher != nil {
		s.Launcher.Close()
	}
	if s.Reaper != nil {
		errs = append(errs, s.Reaper.Close())
	}
	if s.Records != nil {
		errs = append(errs, s.Records.Close())
	}
	return errors.Join(errs...)
}
