package launch

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/fetch/programs"
)

// ExecutorsConfig configures Executors.
type ExecutorsConfig struct {
	Config
	LocalDirs []string // scratch directories, see config.Worker.LocalDirs
	Blocks    BlockCleanup
	// OnReport receives all reports, in order for each executor. It must not call Start. Required.
	OnReport func(ExecutorReport)
	Programs *programs.Store // of the drivers of task applications
	VMStat   string          // the kernel's counters; "": /proc/vmstat
}

// BlockCleanup determines what happens to the block files of ended executors if a shuffle service serves
// some of them. The zero value keeps them until the application ends.
type BlockCleanup struct {
	Clean   bool // delete those that it does not serve
	KeepRDD bool // it serves cached blocks as well
	Shared  bool // it runs as the worker's own account, which is not root and must be able to read the files
}

// Executors runs the executors of one worker. It launches an id at most once. For each executor it
// sends RUNNING once the process has started, then one final report.
type Executors struct {
	registry[fsm.ExecutorKey, ExecutorSpec, ExecutorReport]
	cfg          ExecutorsConfig
	log          *slog.Logger
	scratch      *scratch
	finishedApps map[string]bool // whose scratch directories are removed after their last executor; guarded by mu
}

// ExecutorInfo describes an executor.
type ExecutorInfo = Info[ExecutorSpec, ExecutorReport]

type executorEntry = entry[ExecutorSpec, ExecutorReport]

// NewExecutors makes the work directory and the scratch directories.
func NewExecutors(cfg ExecutorsConfig) (*Executors, error) {
	if cfg.OnReport == nil || cfg.Launcher == nil {
		return nil, errors.New("executors: OnReport and Launcher are required")
	}
	cfg.setDefaults()
	cfg.VMStat = cmp.Or(cfg.VMStat, "/proc/vmstat")
	if err := workdir.Prepare(cfg.WorkDir); err != nil {
		return nil, err
	}
	dirs, err := openScratch(cfg.LocalDirs, cfg.Supervisor, cfg.Logger)
	if err != nil {
		return nil, err
	}
	dirs.shared = cfg.Blocks.Shared
	if cfg.WorkRecords != nil && !cfg.Supervisor.Resumed() {
		for _, root := range dirs.roots {
			if err := cfg.WorkRecords.AddScratch(root); err != nil {
				cfg.Logger.Warn("scratch directory not recorded", "dir", root, "error", err)
			}
		}
	}
	return &Executors{
		registry: newRegistry[fsm.ExecutorKey, ExecutorSpec](&cfg.Config, ExecutorKey, cfg.OnReport),
		cfg:      cfg, log: cfg.Logger, scratch: dirs, finishedApps: map[string]bool{},
	}, nil
}

// Start launches an executor and returns at once. If the executor is known already, in whatever
// state, nothing is launched and its state is reported again. While the worker shuts down the
// report is LOST. An executor that an earlier agent has launched is adopted.
func (e *Executors) Start(spec ExecutorSpec) {
	key := spec.Key()
	launching := ExecutorReport{AppID: key.AppID, ExecID: key.ID, State: fsm.ExecutorLaunching, At: time.Now()}
	e.mu.Lock()
	if known := e.entries[key]; known != nil {
		e.mu.Unlock()
		// The report of one that is being launched is about to be sent.
		e.report(known, func(r *ExecutorReport) bool { return r.State != fsm.ExecutorLaunching })
		return
	}
	if e.closed {
		e.mu.Unlock()
		refused := launching
		refused.State, refused.Message = fsm.ExecutorLost, errShutdown.Error()
		e.cfg.OnReport(refused)
		return
	}
	ent := e.add(key, spec, launching)
	delete(e.finishedApps, key.AppID)
	ended := ent.info.Report.Final()
	e.mu.Unlock()
	if ended { // under an earlier agent
		e.finish(ent)
		return
	}
	run := executorRun{Executors: e, entry: ent, spec: spec, log: e.log.With("app", key.AppID, "executor", key.ID)}
	run.prep = run.newPreparation()
	run.adopt()
	go func() {
		defer e.finish(ent)
		run.run()
		e.removeScratchIfFinished(key.AppID)
		e.cleanBlocks(key.AppID)
		e.removeCachedDownloads(spec)
	}()
}

// driverUnreachable notes that an executor's driver cannot be reached from this machine. If now is
// set, a running executor is reported at once: it will wait for its driver for minutes.
func (e *Executors) driverUnreachable(ent *executorEntry, problem error, now bool) {
	e.log.Warn("driver unreachable", "app", ent.info.Spec.AppID, "executor", ent.info.Spec.ExecID, "error", problem)
	e.report(ent, func(r *ExecutorReport) bool {
		r.DriverUnreachable = r.DriverUnreachable || !r.Final()
		if !now || r.State != fsm.ExecutorRunning {
			return false
		}
		r.Message = problem.Error()
		return true
	})
}

// ApplicationFinished removes the application's scratch directories after its last executor has
// ended.
func (e *Executors) ApplicationFinished(appID string) {
	e.mu.Lock()
	e.finishedApps[appID] = true
	closed := e.closed
	if !closed {
		e.wg.Add(1)
	}
	e.mu.Unlock()
	if closed {
		e.removeScratchIfFinished(appID)
		return
	}
	go func() { // the caller is the session, and removing many files takes long
		defer e.wg.Done()
		e.removeScratchIfFinished(appID)
	}()
}

func (e *Executors) removeScratchIfFinished(appID string) {
	e.mu.Lock()
	finished := e.finishedApps[appID]
	for key, ent := range e.entries {
		if key.AppID == appID && !ent.info.Report.Final() {
			finished = false
		}
	}
	var dirs []string
	if finished {
		delete(e.finishedApps, appID)
		dirs = e.scratch.take(appID) // under the lock, so that an executor launched from now on gets new ones
	}
	e.mu.Unlock()
	e.scratch.remove(appID, dirs)
}

// Applications returns, sorted, the applications with scratch directories here. A master uses it to
// tell the worker which of them have finished.
func (e *Executors) Applications() []string { return e.scratch.owners() }

// ScratchRoot returns a private directory of this worker on a local disk. It is removed by Close.
func (e *Executors) ScratchRoot() string { return e.scratch.roots[0] }

// InUse reports whether an application has executors or scratch directories here.
func (e *Executors) InUse(appID string) bool {
	return slices.Contains(e.scratch.owners(), appID) ||
		slices.ContainsFunc(e.Running(), func(i ExecutorInfo) bool { return i.Spec.AppID == appID })
}

// Close refuses new launches, kills all executors, waits for them and removes the scratch
// directories. Work directories, which contain the logs, stay.
func (e *Executors) Close() error {
	e.close(errShutdown)
	e.scratch.close()
	return nil
}
