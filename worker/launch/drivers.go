package launch

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/lease"
)

// DriversConfig configures Drivers.
type DriversConfig struct {
	Config
	LocalDirs []string // scratch directories, see config.Worker.LocalDirs
	EventLogs bool     // drivers write event logs by default, see logEvents
	// Archives bounds spark.archives; default config.DefaultArchiveLimits.
	Archives config.ArchiveLimits
	// MaxBackOff is the longest wait before a supervised driver is restarted; default 60 s (Spark:
	// unlimited).
	MaxBackOff time.Duration
	// Fetch downloads a driver's resource into its directory and returns the file's path, see
	// fetch.Fetcher. properties are the driver's Spark properties. Required.
	Fetch func(ctx context.Context, url, dir string, properties map[string]string) (path string, err error)
	// UpdateMasters makes the command of a driver name the current masters, before each start. It may be nil.
	UpdateMasters func(*driverspec.Command)
	// OnReport receives all reports, in order for each driver. It must not call Start. Required.
	OnReport func(DriverReport)
	// OnExit receives the final report as soon as the last process has exited, before the cleanup and OnReport. It is
	// not called for a driver that the worker's shutdown has stopped. It may be nil.
	OnExit func(DriverReport)
	// OnJobStopped is called before the final report of a detached job's run is listed or sent. It may be nil.
	OnJobStopped func(runID string)
	// Lease expires when the leader may launch supervised drivers elsewhere; nil if it never does.
	// Watch calls ExpireLease then.
	Lease *lease.Lease
	// Prepare is for tests in virtual time, which have neither files nor processes. It returns a
	// function that runs the driver once and returns the exit code.
	Prepare func(ctx context.Context, spec DriverSpec) (run func() (code int, err error), err error)
}

// Drivers runs the drivers of one worker. Processes are identified by run: a driver that is
// launched again, because its worker was lost, has another run id. At most one run of a driver is
// alive here at any time.
type Drivers struct {
	registry[string, DriverSpec, DriverReport]
	cfg DriversConfig
	log *slog.Logger
}

// DriverInfo describes one run of a driver.
type DriverInfo = Info[DriverSpec, DriverReport]

type driverEntry = entry[DriverSpec, DriverReport]

// NewDrivers returns a worker's drivers.
func NewDrivers(cfg DriversConfig) (*Drivers, error) {
	if cfg.OnReport == nil || cfg.Prepare == nil && (cfg.Fetch == nil || cfg.Launcher == nil) {
		return nil, errors.New("drivers: OnReport, Fetch and Launcher are required")
	}
	cfg.setDefaults()
	cfg.MaxBackOff = max(cmp.Or(cfg.MaxBackOff, time.Minute), firstBackOff)
	cfg.Archives = cmp.Or(cfg.Archives, config.DefaultArchiveLimits)
	return &Drivers{
		registry: newRegistry[string, DriverSpec](&cfg.Config, DriverKey, cfg.OnReport),
		cfg:      cfg, log: cfg.Logger,
	}, nil
}

// Reasons for ending a process without a command from the master.
var (
	errSuperseded = errors.New("a later run of this driver was launched")
	errShutdown   = errors.New("Worker shutting down")
	// ErrLeaseExpired is the reason why supervised drivers end when the worker has heard from no
	// master for its lease: they may be launched elsewhere then.
	ErrLeaseExpired = errors.New("driver lease expired: its worker stopped it after hearing from no leader for " +
		appconf.WorkerDriverLeaseKey)
)

// Start launches a run of a driver and returns at once. If the run is known already, nothing is
// launched and its state is reported again. Earlier runs of the same driver are ended first; a run
// that is older than a known one is reported KILLED. While the worker shuts down nothing is
// launched, and the leader places the driver elsewhere.
//
// A supervised driver is not started after the lease has expired: if this process was stopped or
// cut off, a launch command may be read long after the leader has given up waiting for it.
func (d *Drivers) Start(spec DriverSpec) {
	if d.Inherited(spec.RunID) {
		d.Adopt(spec)
		return
	}
	if spec.needsLease() && d.leaseExpired() && !d.Listed(spec.RunID) {
		d.log.Warn("driver not launched, lease expired", "driver", spec.ID, "run", spec.RunID)
		d.cfg.OnReport(notStarted(spec, ErrLeaseExpired))
		return
	}
	d.start(spec)
	if d.leaseExpired() { // it may have expired since the first check
		d.ExpireLease()
	}
}

// notStarted returns the report of a run that the worker has given back before it had a process.
func notStarted(spec DriverSpec, cause error) DriverReport {
	return DriverReport{RunID: spec.RunID, State: fsm.DriverRelaunching, Message: cause.Error(), NeverStarted: true,
		At: time.Now()}
}

// Adopt continues a run that an earlier agent has started. A supervised one is stopped if the lease has
// expired, so call it before a session renews the lease.
func (d *Drivers) Adopt(spec DriverSpec) { d.start(spec) }

func (d *Drivers) start(spec DriverSpec) {
	first := DriverReport{RunID: spec.RunID, State: fsm.DriverRunning, At: time.Now()}
	always := func(*DriverReport) bool { return true }
	d.mu.Lock()
	if known := d.entries[spec.RunID]; known != nil {
		d.mu.Unlock()
		d.report(known, always)
		return
	}
	earlier, superseded := d.otherRuns(spec)
	if superseded || d.closed {
		closed := d.closed
		d.mu.Unlock()
		if closed {
			d.cfg.OnReport(notStarted(spec, errShutdown))
		} else {
			first.State, first.Message = fsm.DriverKilled, errSuperseded.Error()
			d.cfg.OnReport(first)
		}
		return
	}
	ent := d.add(spec.RunID, spec, first)
	signaled := ent.saved.cause() != nil // by an earlier agent
	if ent.resumed {                     // the replayed launch would extend the lease again
		spec.Extension = ent.saved.Extension
		ent.info.Spec = spec
	} else if spec.Extension.Max > 0 {
		ent.saved.Extension = spec.Extension
		d.save(ent)
	}
	if d.extended(spec) {
		go d.watchExtension(spec, ent.done)
	} else if spec.needsLease() && d.leaseExpired() {
		d.stopEntry(ent, ErrLeaseExpired)
	}
	for _, e := range earlier {
		d.stopEntry(e, errSuperseded)
	}
	inherited := ent.info.Report
	if !inherited.Final() {
		ent.info.Report.ServerPort = ent.saved.ServerPort
		ent.info.Report.Restarts, ent.info.Report.Message = ent.saved.Restarts, ent.saved.RestartReason
	}
	d.mu.Unlock()
	if inherited.Final() { // the earlier agent may not have stored it
		d.exited(spec, inherited, true)
		d.finish(ent)
		return
	}
	adopted := d.cfg.adopt(ent.key, d.log.With("driver", spec.ID, "run", spec.RunID))
	go func() {
		defer d.finish(ent)
		for _, e := range earlier {
			<-e.done
		}
		d.report(ent, always)
		d.run(ent, adopted, signaled)
	}()
}

// otherRuns returns the earlier runs of a driver, and whether there is a later one. The caller
// holds mu.
func (d *Drivers) otherRuns(spec DriverSpec) (earlier []*driverEntry, superseded bool) {
	for _, e := range d.entries {
		if e.info.Spec.ID != spec.ID {
			continue
		}
		if e.info.Spec.Attempt > spec.Attempt {
			superseded = true
		} else {
			earlier = append(earlier, e)
		}
	}
	return earlier, superseded
}

func (d *Drivers) run(ent *driverEntry, adopted *child, signaled bool) {
	spec := ent.info.Spec
	input := driverInput{spec: spec, cfg: &d.cfg, log: d.log.With("driver", spec.ID, "run", spec.RunID)}
	r := &driverRun{driverInput: input, ctx: ent.ctx}
	r.setProcess = func(p *child) {
		d.setScratchDirs(ent, r.prep.localDirs)
		d.setProcess(ent, p)
	}
	r.adopted, r.signaled, r.restarts = adopted, signaled, ent.saved.Restarts
	r.setServerPort = func(port int) {
		d.report(ent, func(rep *DriverReport) bool {
			rep.ServerPort, ent.saved.ServerPort = port, port
			d.save(ent)
			return true
		})
	}
	r.noteRestart = func(reason string) {
		d.report(ent, func(rep *DriverReport) bool {
			rep.Restarts, rep.Message = rep.Restarts+1, reason
			rep.LibrariesChanged = false // the next process has the current ones
			ent.saved.Restarts, ent.saved.RestartReason = rep.Restarts, reason
			r.restarts = rep.Restarts
			d.save(ent)
			return true
		})
	}
	r.amendReport = func(change func(*DriverReport) bool) { d.report(ent, change) }
	end := r.run()
	end.RunID, end.At = spec.RunID, time.Now()
	// What becomes of the drivers that a worker's shutdown stops is decided by the leader.
	decided := end.Unsignaled || end.NeverStarted || !errors.Is(context.Cause(ent.ctx), errShutdown)
	d.exited(spec, end, decided)
	r.prep.warnOfStrayTables()
	r.prep.endState = end.State
	r.prep.cleanUp()
	if end.Transient {
		r.discardDownloads()
	}
	d.report(ent, func(rep *DriverReport) bool {
		end.Output = rep.Output
		*rep = end
		return decided
	})
}

// exited calls the hooks for the end of a run.
func (d *Drivers) exited(spec DriverSpec, end DriverReport, decided bool) {
	if decided && d.cfg.OnExit != nil {
		d.cfg.OnExit(end)
	}
	if spec.Workload() == fsm.WorkloadDetachedJob && d.cfg.OnJobStopped != nil {
		d.cfg.OnJobStopped(spec.RunID)
	}
}

// InUse reports whether a run has not ended.
func (d *Drivers) InUse(runID string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	ent := d.entries[runID]
	return ent != nil && !ent.info.Report.Final()
}

// Close refuses new launches, ends all drivers and waits for them.
func (d *Drivers) Close() { d.close(errShutdown) }
