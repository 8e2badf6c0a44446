package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/process"
)

// executorRun takes one executor from its launch to its final report (Spark: ExecutorRunner).
type executorRun struct {
	*Executors
	entry *executorEntry
	spec  ExecutorSpec
	log   *slog.Logger
	prep  *preparation

	adopted *child // the process that an earlier agent has started; nil if there is none

	cleaning sync.WaitGroup
}

func (r *executorRun) newPreparation() *preparation {
	s, kind := &r.spec, sparkExecutor
	if s.Tasks != nil {
		kind = taskExecutor
	}
	return &preparation{ctx: r.entry.ctx, cfg: &r.cfg.Config, log: r.log, kind: kind,
		executor: &executorInput{spec: s, scratch: r.scratch},
		name:     s.Key().String(), owner: s.Owner, ownerSecret: s.OwnerSecret, sparkHome: s.SparkHome,
		memoryMiB: s.MemoryMiB, resources: s.Resources, command: driverspec.Command(s.Command)}
}

// adopt takes over the executor's process, if it has one, so that the first hello lists it as running.
func (r *executorRun) adopt() {
	p := r.cfg.adopt(r.entry.key, r.log)
	if p == nil {
		return
	}
	r.adopted, r.prep.runAs, r.prep.dir = p, p.note.Account, p.note.Dir
	r.prep.sparkHome = cmp.Or(p.note.Driver.SparkHome, r.prep.sparkHome)
	r.log.Info("executor adopted", "pid", p.PID(), "dir", p.note.Dir)
	r.setProcess(r.entry, p)
	r.setState(fsm.ExecutorRunning, "", nil)
}

func (r *executorRun) run() {
	defer r.cleaning.Wait()
	if r.adopted == nil {
		r.launch()
		return
	}
	defer r.setProcess(r.entry, nil)
	memory := newMemoryWatch(r.cfg.VMStat)
	defer memory.stop()
	// The driver is not probed again.
	r.await(r.adopted, probeDriver(r.entry.ctx, messages.Command{}, nil), memory)
}

func (r *executorRun) launch() {
	err := r.prep.selectInstallation(r.spec.Release)
	if err != nil {
		r.failed(err.Error(), err)
		return
	}
	r.spec.SparkHome = r.prep.sparkHome
	if r.prep.runAs, err = r.cfg.Accounts.ForUser(r.spec.Owner, r.spec.OwnerNumber); err != nil {
		r.failed(err.Error(), err)
		return
	}
	dir, err := r.makeDir()
	if err != nil {
		r.failed(err.Error(), err)
		return
	}
	r.prep.runAs, r.prep.dir = r.prep.runAs.In(dir), dir
	if r.entry.ctx.Err() != nil {
		r.setState(fsm.ExecutorKilled, context.Cause(r.entry.ctx).Error(), nil)
		return
	}
	memory := newMemoryWatch(r.cfg.VMStat)
	defer memory.stop()
	p, err := r.start()
	if err != nil {
		err = r.prep.startError(err)
		r.failed(fmt.Sprintf("Error running executor: %v", err), err)
		return
	}
	r.log.Info("executor started", "pid", p.PID(), "dir", dir)
	r.setProcess(r.entry, p)
	defer r.setProcess(r.entry, nil)
	r.setState(fsm.ExecutorRunning, "", nil)
	ctx, cancel := context.WithCancel(r.entry.ctx)
	driver := probeDriver(ctx, r.spec.Command, func(problem error) { r.driverUnreachable(r.entry, problem, true) })
	r.await(p, driver, memory)
	cancel()
	<-driver.tried
}

func (r *executorRun) await(p *child, driver *driverProbe, memory *memoryWatch) {
	defer r.watchPrivateFiles()()
	defer r.watchDeniedPaths()()
	defer r.prep.serveSessionPython(r.spec.Command.Environment, r.spec.AppID)()
	r.prep.rank(p)
	limit := time.NewTicker(memoryLimitInterval)
	defer limit.Stop()
	for {
		select {
		case <-memory.tick.C:
			memory.look()
		case <-limit.C:
			if r.spec.Tasks != nil || p.memory.problem() == "" {
				continue // a task executor reports the task whose process was killed
			}
			// The kernel has killed a worker of Python, say. Its driver would not learn why.
			if err := p.Terminate(0); err != nil {
				r.log.Warn("signal to executor failed", "error", err)
			}
		case <-p.Exited():
			if p == r.adopted && r.entry.ctx.Err() != nil { // an earlier agent has killed it
				r.kill(p)
			} else {
				r.exited(p, driver, memory)
			}
			return
		case <-r.entry.ctx.Done():
			r.kill(p)
			return
		}
	}
}

// kill stops the executor and reports that.
func (r *executorRun) kill(p *child) {
	reason := context.Cause(r.entry.ctx).Error()
	r.log.Info("killing executor", "reason", reason)
	if err := p.Terminate(r.cfg.killGrace(r.entry.ctx)); err != nil {
		r.log.Warn("signal to executor failed", "error", err)
	}
	// The application may have failed of it before the next tick.
	if problem := p.ended(r.log); problem != "" {
		r.log.Warn("executor ran out of memory", "reason", problem)
		reason += "; before that, " + problem
	}
	if p.processProblem != "" {
		reason += "; before that, " + p.processProblem
	}
	code := p.ExitCode()
	if code == outOfMemoryCode && p.processProblem == "" {
		if problem := r.prep.outOfMemory(p.memory); problem != "" {
			reason += "; before that, " + problem
		}
	}
	r.setState(fsm.ExecutorKilled, reason, &code)
}

// exited reports an executor that has ended by itself, with what is known of the reason.
func (r *executorRun) exited(p *child, driver *driverProbe, memory *memoryWatch) {
	code := p.ExitCode()
	message := fmt.Sprintf("Command exited with code %d", code)
	noMemory := code == killedCode && memory.killed()
	reason := p.ended(r.log)
	if code != 0 && reason == "" && !noMemory && p.processProblem == "" {
		reason = r.prep.outOfMemory(p.memory)
	}
	switch {
	case code != 0 && reason != "":
		message += ": " + reason
	case noMemory:
		message += ": out of memory (killed by the OOM killer)"
	case code != 0 && p.processProblem != "":
		message += ": " + p.processProblem
	case code != 0:
		if problem := cmp.Or(driver.result(), r.spec.Tasks.driverProblem(code)); problem != nil {
			r.driverUnreachable(r.entry, problem, false)
			message += ": " + problem.Error()
		}
	}
	r.log.Info("executor exited", "code", code, "no_memory", noMemory || reason != "")
	r.cleanUp()
	r.report(r.entry, func(rep *ExecutorReport) bool {
		rep.State, rep.Message, rep.ExitCode, rep.At = fsm.ExecutorExited, message, &code, time.Now()
		rep.UserFault = code != 0 && p.processProblem != "" // it must not count as a failed start of this worker
		return true
	})
}

// cleanUpTimeout is how long the removal of an executor's files may delay its final report.
const cleanUpTimeout = 2 * time.Second

// cleanUp precedes the final report, after which no later agent would clean up. On a slow or hung disk it
// continues in the background.
func (r *executorRun) cleanUp() {
	ctx, done := context.WithTimeout(context.Background(), cleanUpTimeout)
	r.cleaning.Go(func() { defer done(); r.notePrivateFiles(); r.prep.cleanUp() })
	<-ctx.Done()
}

func (r *executorRun) setState(state fsm.ExecutorState, message string, exitCode *int) {
	if state.Finished() {
		r.cleanUp()
	}
	r.report(r.entry, func(rep *ExecutorReport) bool {
		rep.State, rep.Message, rep.ExitCode, rep.At = state, message, exitCode, time.Now()
		return true
	})
}

// outagePause delays the report of an executor whose source is unavailable, because the leader replaces it at once.
const outagePause = 2 * time.Second

// failed reports that the executor could not be started.
func (r *executorRun) failed(message string, err error) {
	f := classify(err, r.prep.runAs)
	r.log.Error("executor not started", "error", err, "worker_fault", f.worker, "transient", f.transient)
	r.cleanUp()
	if f.transient && !f.worker {
		delay.For(r.entry.ctx, outagePause)
	}
	r.report(r.entry, func(rep *ExecutorReport) bool {
		rep.State, rep.Message, rep.At = fsm.ExecutorFailed, message, time.Now()
		rep.WorkerFault, rep.UserFault, rep.InstallationFault = f.worker, f.user, f.installation
		rep.Transient = f.transient
		return true
	})
}

// makeDir makes <work>/<app>/<executor>. It must not exist: an executor directory belongs to one
// run only.
func (r *executorRun) makeDir() (string, error) {
	if err := r.spec.validate(); err != nil {
		return "", err
	}
	app, err := claimDir(r.cfg.WorkRecords, workdir.Application, r.cfg.WorkDir, r.spec.AppID)
	if err != nil {
		return "", fmt.Errorf("Failed to create directory %s: %w", app, err) //nolint:staticcheck // Spark's text
	}
	dir := filepath.Join(app, fmt.Sprint(r.spec.ExecID))
	err = os.Mkdir(dir, 0o700)
	switch {
	case errors.Is(err, fs.ErrExist) && r.entry.resumed: // an earlier agent has begun this run
	case errors.Is(err, fs.ErrExist):
		return "", fmt.Errorf("Failed to create directory %s: this executor ran here before", dir) //nolint:staticcheck
	case err != nil:
		return "", fmt.Errorf("Failed to create directory %s: %w", dir, err) //nolint:staticcheck
	}
	return dir, r.prep.runAs.Give(dir)
}

// claimDir makes <work>/<name> if it is missing, and records that this worker uses it.
func claimDir(records *workdir.Records, kind workdir.Kind, work, name string) (string, error) {
	if records != nil {
		return records.Claim(kind, name)
	}
	dir := filepath.Join(work, name)
	return dir, trusted.MkdirAll(dir, 0o755)
}

func (r *executorRun) start() (*child, error) {
	p := r.prep
	err := p.prepare()
	if err != nil {
		return nil, err
	}
	line, release, title := CommandLine{}, func() {}, "Spark Executor Command"
	if spec := r.spec; p.kind == taskExecutor {
		title = "Executor Command"
		line, release, err = spec.Tasks.command(p, r.cfg.Programs)
	} else {
		spec.Command, spec.MemoryMiB = messages.Command(p.command), p.heap.maxMiB(p.memoryMiB)
		err = p.runAs.Do(func() error { line, err = ExecutorCommandLine(spec, p.commandConfig()); return err })
	}
	if err != nil {
		return nil, err
	}
	defer release()
	if err := p.verifyInstallation(); err != nil {
		return nil, err
	}
	quoted := withoutHashes(quoteArgs(RedactArgs(r.cfg.Redaction, line.Args)))
	r.log.Info("launching executor", "command", quoted, "run_as", p.runAs)
	return r.cfg.start(launchRequest{
		name: p.name, line: line, privacy: p.privacy(), heapMiB: p.memoryMiB, cores: r.spec.Cores, dir: p.dir,
		header: launchHeader(title, quoted) + p.notice, runAs: p.runAs, start: process.Start, key: r.entry.key,
		temporary: p.name, view: p.view, heap: p.heap, nonHeap: p.nonHeap(), secrets: r.spec.Secrets, logs: p.logs,
		driver: driverNote{SparkHome: p.sparkHome},
	}, r.log)
}
