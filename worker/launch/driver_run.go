package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/starterror"
)

// driverRun takes one run of a driver from its launch to its end (Spark: DriverRunner).
type driverRun struct {
	driverInput
	ctx context.Context // ends when the driver has to; its cause is the reason

	adopted *child // the process that an earlier agent has started; nil if there is none

	prep *preparation
	// problem is the limit or the missing permission that the last process has met, or else its exception; "" for
	// none.
	problem string
	// rejected is set if that exception comes from a check, see rejection.go.
	rejected bool
	logs     driverLogs
	// outage is set if the process has exited before the application began, see setupOutage.
	outage error
	// signaled is set once the driver's process or its script has been sent SIGTERM, by any agent.
	signaled bool
	restarts int // in this run, by any agent
	// clientHandler serves the gateways on clientPort. It is nil unless the driver is a Connect client.
	clientHandler *clientHandler
	libraries     homeLibraries // at the start of the process
	// dirUnused is set if this agent has created the run's directory, and no application has run in it.
	dirUnused bool

	setProcess func(*child) // notes the driver's process; nil when it has ended
	// setServerPort reports that an on-demand server is ready.
	setServerPort func(port int)
	// noteRestart reports that a supervised driver has failed, and is restarted in place.
	noteRestart func(reason string)
}

// Supervision of a driver (DriverRunner.runCommandWithRetry).
const (
	firstBackOff = time.Second
	// goodRun is how long a process must have run to reset the back-off.
	goodRun = 5 * time.Second
)

// run returns the final state, without id and time. The caller cleans up.
func (r *driverRun) run() DriverReport {
	r.prep = r.newPreparation()
	code, err := r.prepareAndRun()
	err = cmp.Or(err, r.outage)
	cause := context.Cause(r.ctx)
	neverStarted := err != nil && !r.spec.Supervise // only a supervised run has several processes
	switch {
	case err == nil && code == 0: // see exitCode
		return DriverReport{State: fsm.DriverFinished, Unsignaled: true}
	case err == nil && r.failedByItself(code):
		return DriverReport{State: fsm.DriverFailed, Message: r.failure(code), Unsignaled: true, Rejected: r.rejected}
	case errors.Is(cause, ErrLeaseExpired), errors.Is(err, process.ErrLeaseExpired):
		return DriverReport{State: fsm.DriverRelaunching, Message: ErrLeaseExpired.Error(), NeverStarted: neverStarted}
	case errors.Is(cause, errShutdown) && neverStarted:
		return notStarted(r.spec, cause)
	case errors.Is(cause, errShutdown) && r.spec.needsLease():
		// A new leader may get this in the worker's list before the worker has left.
		return DriverReport{State: fsm.DriverRelaunching, Message: cause.Error()}
	case cause != nil:
		return DriverReport{State: fsm.DriverKilled, Message: cause.Error()}
	case err == nil && r.needsNewRun(code):
		return DriverReport{State: fsm.DriverRelaunching, Message: "its secret is outdated, as after a restore"}
	case err == nil:
		return DriverReport{State: fsm.DriverFailed, Message: r.failure(code)}
	}
	err = r.prep.startError(err)
	f := classify(err, r.prep.runAs)
	r.log.Error("driver not started", "error", err, "worker_fault", f.worker, "transient", f.transient)
	return DriverReport{State: fsm.DriverError, Message: err.Error(), WorkerFault: f.worker, UserFault: f.user,
		InstallationFault: f.installation, Transient: f.transient, NotFound: f.notFound, Restarts: r.restarts,
		Rejected: errors.Is(err, errRejected)}
}

// failedByItself reports whether an exit code other than 0 ends the driver regardless of a later request to stop.
// For a driver with a lease, SIGKILL may have come from the reaper at the end of the lease.
func (r *driverRun) failedByItself(code int) bool {
	byReaper := code == killedCode && r.spec.needsLease()
	isFinal := !r.spec.Supervise || r.jobFailed(code) || r.rejected
	return !r.signaled && !byReaper && isFinal
}

// failure returns why the driver's last process has exited with a code other than 0.
func (r *driverRun) failure(code int) string {
	message := fmt.Sprintf("exit code %d", code)
	if r.jobFailed(code) {
		message = "the job has failed: see clusterctl run logs " + r.spec.ID
	}
	if r.problem != "" {
		message += ": " + r.problem
	}
	return message
}

func (r *driverRun) newPreparation() *preparation {
	s := &r.spec
	kind := driverKinds[s.Workload()]
	return &preparation{ctx: r.ctx, cfg: &r.cfg.Config, log: r.log, kind: kind, driver: &r.driverInput, name: s.RunID,
		owner: s.Owner, ownerSecret: s.OwnerSecret, sparkHome: s.SparkHome, memoryMiB: s.MemoryMiB,
		resources: s.Resources, command: driverspec.Command(s.Command)}
}

func (r *driverRun) prepareAndRun() (code int, err error) {
	stopRelay, relayErr := r.relayToGateway()
	defer stopRelay()
	stopServing, serveErr := r.serveGateways()
	defer stopServing()
	err = cmp.Or(relayErr, serveErr)
	if r.adopted != nil { // its process is supervised even without a relay
		return r.supervise(r.resume())
	} else if err != nil {
		return 0, starterror.Mark(err)
	}
	prepare := r.cfg.Prepare
	if prepare == nil {
		prepare = r.prepare
	}
	runOnce, err := prepare(r.ctx, r.spec)
	if err != nil {
		return 0, err
	}
	code, err = r.supervise(runOnce)
	if r.cfg.Prepare != nil { // it stops its own processes
		r.signaled = r.ctx.Err() != nil
	}
	return code, err
}

// resume is prepare for a driver that has an adopted process. The first call of runOnce waits for that.
func (r *driverRun) resume() (runOnce func() (code int, err error)) {
	note := r.adopted.note
	r.prep.restore(note)
	r.libraries = note.Driver.Libraries
	r.prep.holdJobDir()
	line := note.Driver.Line
	line.wrapper = note.Driver.Limits
	return func() (int, error) {
		if p := r.adopted; p != nil {
			r.adopted = nil
			r.log.Info("driver adopted", "pid", p.PID(), "dir", note.Dir)
			return r.await(p, note.Dir), nil
		}
		return r.runProcess(line)
	}
}

// prepare makes the driver's directory and its command. It returns a function that runs the command
// once and returns the exit code.
func (r *driverRun) prepare(context.Context, DriverSpec) (runOnce func() (code int, err error), err error) {
	if err := r.prep.selectInstallation(r.spec.Release); err != nil {
		return nil, err
	}
	if r.spec.Release != "" {
		r.spec.SparkHome, r.spec.ModuleOptions = r.prep.sparkHome, r.prep.home.ModuleOptions
	}
	if err := r.spec.validate(); err != nil {
		return nil, err
	}
	if err := r.makeDir(); err != nil {
		return nil, starterror.Mark(err)
	}
	p := r.prep
	var line CommandLine
	if err = p.prepare(); err == nil && p.kind == connectClient {
		err = p.runAs.Do(func() error { line, err = p.clientCommandLine(); return err })
	} else if err == nil && p.kind != jobDriver {
		spec := r.spec
		spec.Command, spec.MemoryMiB = messages.Command(p.command), p.heap.maxMiB(p.memoryMiB)
		err = p.runAs.Do(func() error { line, err = DriverCommandLine(spec, p.userJar, p.commandConfig()); return err })
	}
	line = p.startIn(line)
	return func() (int, error) { return r.runProcess(line) }, err
}

// makeDir chooses the account of the run, and makes its directory.
func (r *driverRun) makeDir() error {
	runAs, err := r.cfg.Accounts.ForUser(r.spec.Owner, r.spec.OwnerNumber)
	if err != nil {
		return err
	}
	dir := filepath.Join(r.cfg.WorkDir, r.spec.RunID)
	_, err = os.Lstat(dir)
	r.dirUnused = errors.Is(err, fs.ErrNotExist)
	claimed, err := claimDir(r.cfg.WorkRecords, workdir.Driver, r.cfg.WorkDir, r.spec.RunID)
	if err != nil {
		return fmt.Errorf("Failed to create directory %s: %w", dir, err) //nolint:staticcheck // Spark's text
	}
	r.prep.runAs, r.prep.dir = runAs.In(claimed), claimed
	return errors.Join(os.Chmod(claimed, 0o700), r.prep.runAs.Give(claimed))
}

// discardDownloads removes all but the logs from a directory in which no application has run. Every attempt during a
// long outage would otherwise leave a copy of the driver's files.
func (r *driverRun) discardDownloads() {
	if !r.dirUnused || r.prep.dir == "" {
		return
	}
	err := r.prep.runAs.Do(func() error {
		entries, err := os.ReadDir(r.prep.dir)
		for _, e := range entries {
			if isLog := strings.HasPrefix(e.Name(), "stdout") || strings.HasPrefix(e.Name(), "stderr"); !isLog {
				err = errors.Join(err, os.RemoveAll(filepath.Join(r.prep.dir, e.Name())))
			}
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.log.Warn("files of process not removed", "error", err)
	}
}

// supervise runs the driver's process. A supervised driver is restarted until it exits with 0 or
// has to end.
func (r *driverRun) supervise(runOnce func() (code int, err error)) (code int, err error) {
	r.clientHandler.follow(r.prep)
	backoff := delay.Backoff{First: firstBackOff, Max: r.cfg.MaxBackOff}
	for {
		started := time.Now()
		if code, err = runOnce(); err != nil || code == 0 || !r.spec.Supervise || r.ctx.Err() != nil {
			return code, err
		}
		if r.jobFailed(code) || r.rejected || r.needsNewRun(code) {
			return code, nil
		}
		if time.Since(started) > goodRun {
			backoff.Reset()
		}
		wait := backoff.Next()
		r.log.Info("restarting driver", "code", code, "wait", wait)
		r.noteRestart(r.failure(code))
		if !delay.For(r.ctx, wait) {
			return code, nil
		}
	}
}

// runProcess runs a driver once. line is empty for a job, whose command is built for each start.
func (r *driverRun) runProcess(line CommandLine) (code int, err error) {
	unavailable := r.verifyPreparation()
	r.libraries = librariesOf(r.ctx, cmp.Or(r.prep.home.Dir, r.libraries.Home, r.prep.sparkHome))
	if err := cmp.Or(context.Cause(r.ctx), unavailable); err != nil {
		return 0, err
	}
	dir, runAs := r.prep.dir, r.prep.runAs
	line = r.withCurrentMasters(line)
	note := r.prep.driverNote()
	note.Libraries = r.libraries
	if r.prep.kind == jobDriver {
		line, note.JobEnv = r.prep.jobCommand(), r.prep.command.Environment
	} else if r.spec.Supervise {
		note.Line, note.Limits, note.Installation = line, line.wrapper, r.prep.installationID
	}
	if r.prep.kind == connectClient && r.restarts > 0 {
		line.Env = withRestarts(line.Env, r.restarts)
	}
	quoted := withoutHashes(quoteArgs(RedactArgs(r.cfg.Redaction, line.Args)))
	r.log.Info("launching driver", "command", quoted, "run_as", runAs)
	start, extension := process.Start, r.reaperExtension()
	if r.spec.needsLease() {
		start = func(l *process.Launcher, cmd *exec.Cmd) (*process.Process, error) {
			return process.StartExtended(l, cmd, extension)
		}
	}
	p, err := r.cfg.start(launchRequest{
		name: r.spec.RunID, line: line, privacy: r.prep.privacy(), dir: dir, secrets: r.spec.Secrets,
		heapMiB: r.spec.MemoryMiB, heap: r.prep.heap, cores: r.spec.Cores, runAs: runAs, start: start,
		header: launchHeader(driverLaunchTitle, quoted) + r.spec.droppedEnvNotice() + r.prep.notice,
		keep:   true, // of the process before a restart
		key:    DriverKey(r.spec.RunID), supervised: r.spec.needsLease(), extension: extension, driver: note,
		temporary: r.prep.name, view: r.prep.view, nonHeap: r.prep.nonHeap(), logs: r.prep.logs,
		readOnly: r.prep.readOnly,
	}, r.log)
	if err != nil {
		return 0, markHostError(err)
	}
	r.log.Info("driver started", "pid", p.PID(), "dir", dir)
	return r.await(p, dir), nil
}

// verifyPreparation returns an error if something that the next process needs has gone since the steps have run.
func (r *driverRun) verifyPreparation() error {
	p := r.prep
	if err := p.verifyInstallation(); err != nil {
		return err
	}
	if p.kind&storageUsers != 0 {
		if err := checkStorage(p); err != nil {
			return err
		}
	}
	if p.userJar == "" {
		return nil
	}
	err := p.runAs.Do(func() error { _, err := os.Lstat(p.userJar); return err })
	if errors.Is(err, fs.ErrNotExist) {
		return starterror.Mark(fmt.Errorf("application file %s was deleted", p.userJar))
	}
	return nil
}

// await returns the exit code of a started or adopted process, which it stops if the driver has to end.
func (r *driverRun) await(p *child, dir string) (code int) {
	r.setProcess(p)
	defer r.setProcess(nil)
	if r.spec.Attempt > 1 { // earlier runs may have failed to start
		r.amendReport(func(report *DriverReport) bool {
			isNews := !report.Started
			report.Started = true
			return isNews
		})
	}
	defer r.watchServer(dir, r.setServerPort)()
	defer r.watchNotes(dir)()
	defer r.prep.watchOutput()()
	defer r.prep.watchPackages()()
	defer r.prep.serveSessionPython(r.spec.Command.Environment, r.spec.RunID)()
	r.prep.rank(p)
	r.waitOrKill(p)
	memoryProblem := p.ended(r.log)
	r.problem = cmp.Or(memoryProblem, p.processProblem)
	failed := p.ExitCode() != 0 && !r.signaled
	if r.problem == "" && failed {
		r.problem = cmp.Or(r.prep.outOfMemory(p.memory), r.prep.accessProblem(r.ctx))
	}
	r.log.Info("driver exited", "code", p.ExitCode(), "reason", r.problem) // without the user's exception
	if failed {
		r.problem = cmp.Or(r.problem, r.exception(p.ExitCode()))
	}
	r.rejected = failed && isRejection(r.problem)
	r.dirUnused = r.dirUnused && r.outage != nil
	return r.exitCode(p)
}

// waitOrKill returns when the process has exited.
func (r *driverRun) waitOrKill(p *child) {
	select {
	case <-p.Exited():
	case <-r.ctx.Done():
		if hasExited(p) {
			<-p.Exited()
			return
		}
		r.signaled = true
		r.log.Info("killing driver", "reason", context.Cause(r.ctx))
		if err := r.terminate(p); err != nil {
			r.log.Warn("signal to driver failed", "error", err)
		}
	}
}
