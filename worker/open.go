package worker

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/fetch/programs"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/launch/resources"
	"github.com/firesteel/firesteel/worker/measure"
	"github.com/firesteel/firesteel/worker/process/greeter"
	"github.com/firesteel/firesteel/worker/process/helper"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"github.com/firesteel/firesteel/worker/shuffle/shufflehost"
	"github.com/firesteel/firesteel/worker/startup/caches"
	"github.com/firesteel/firesteel/worker/startup/examine"
	"github.com/firesteel/firesteel/worker/startup/isolation"
	"github.com/firesteel/firesteel/worker/startup/workerdata"
	"github.com/firesteel/firesteel/worker/startup/workspace"
	"github.com/firesteel/firesteel/worker/storage/hoststorage"
	"github.com/firesteel/firesteel/worker/uplink/journals"
	"github.com/firesteel/firesteel/worker/uplink/logcopies"
	"github.com/firesteel/firesteel/worker/uplink/masterclient"
	"github.com/firesteel/firesteel/worker/uplink/session"
)

// open opens the parts of a worker, each after those that it needs.
func (w *Worker) open(ctx context.Context) (err error) {
	if err := w.checkHost(ctx); err != nil {
		return err
	}
	w.loadData()
	w.newIsolation()
	if err := w.takeOver(ctx); err != nil {
		return err
	}
	if !w.cfg.Supervisor.Resumed() {
		if w.resources, err = resources.Discover(ctx, w.cfg.Spark.ResourcesFile, w.cfg.Spark.Resources); err != nil {
			return err
		}
	}
	if err := w.openSparkPort(); err != nil {
		return err
	}
	if err := w.openDataDir(); err != nil {
		return err
	}
	w.newClient()
	if err := w.openHost(); err != nil {
		return err
	}
	if err := w.openProcesses(); err != nil {
		return err
	}
	// After the scratch directories exist, and before the worker offers itself to a master.
	if err := w.startShuffleService(ctx); err != nil {
		return err
	}
	w.copies = logcopies.New(logcopies.Deps{Log: w.log, Spark: &w.cfg.Spark, WorkerID: w.id, Logs: w.ui.Logs(),
		Masters: w.client, Executors: w.executors, Drivers: w.drivers, EarlierRuns: w.workspace.EarlierRuns})
	w.examiner = examine.New(examine.Deps{Host: w.host(), Storage: w.storage, Disks: w.disks,
		ClassData: w.caches.ClassData, SavedTables: w.workspace.SavedTables, Protections: w.isolation.Protections,
		Send: w.outbox.Put, Go: w.run})
	w.session = &session.Session{Log: w.log, Worker: commands{w}, Terms: &w.terms, Outbox: w.outbox, Lease: w.lease,
		Usage: w.meter.Last, Dial: w.client.Dial, LeaderTerm: w.leaderTerm, Storage: w.storage.Handle,
		Marked: w.data.SetLogMark}
	return w.becomeAgent(ctx)
}

func (w *Worker) host() examine.Host {
	return examine.Host{Log: w.log, Spark: &w.cfg.Spark, Env: w.cfg.Env, HomeSetups: w.cfg.HomeSetups, Homes: w.homes}
}

// checkHost reads the Spark homes, and logs what will not work on this host.
func (w *Worker) checkHost(ctx context.Context) (err error) {
	spark := &w.cfg.Spark
	if err := w.openHomes(); err != nil {
		return err
	}
	w.host().CheckSparkHomes(ctx)
	warnOfPlugins(w.log, spark.UnsupportedPlugins)
	go hoststorage.WarnIfMissing(w.log, spark.StorageDir) // a hung mount must delay neither the start nor Close
	if spark.Auth.HasUsers() && !spark.Isolation.RunAs.Set() {
		w.log.Warn("programs can read the secrets of all users, set spark.firesteel.worker.runAs")
	}
	return nil
}

func (w *Worker) loadData() {
	w.data = workerdata.Load(workerdata.Deps{Log: w.log, Path: w.cfg.DataDir, Supervisor: w.cfg.Supervisor, Go: w.run})
}

func (w *Worker) newIsolation() {
	w.isolation = isolation.New(isolation.Deps{Log: w.log, Spark: &w.cfg.Spark, Env: w.cfg.Env,
		HomeSetups: w.cfg.HomeSetups, Homes: w.homes, Supervisor: w.cfg.Supervisor,
		ManagedUsers: w.cfg.Credentials != nil, Dirs: []string{w.cfg.LocalStorage, w.cfg.DataDir}})
}

func (w *Worker) openSparkPort() error {
	spark := &w.cfg.Spark
	listener, err := w.cfg.Supervisor.Listen(listenerKey, func() (net.Listener, error) {
		if listener, err := rpc.Listen("worker", w.bindAddress(), spark.Port, 0); !errors.Is(err, rpc.ErrPortInUse) {
			return listener, err
		}
		// The reaper of a worker that was killed holds its port for a few seconds.
		greeter.Dismiss(config.HostPort(w.bindAddress(), spark.Port), rpc.ExitGreetingPrefix)
		return rpc.Listen("worker", w.bindAddress(), spark.Port, spark.PortMaxRetries)
	})
	if err != nil {
		return err
	}
	if w.cfg.Credentials != nil && spark.Auth.Enabled() {
		spark.Auth.Managed = w.secrets.all
	}
	w.sparkPort = serveSparkPort(w.log, listener, spark, w.incarnation)
	return nil
}

// openDataDir locks the data directory, and reads the worker's ID and its masters.
func (w *Worker) openDataDir() (err error) {
	if err := w.data.Lock(w.isolation.AcceptAccountDirs); err != nil {
		return err
	}
	if w.id = w.inherited.ID; w.id == "" {
		if w.id, err = w.data.ChooseID(w.cfg.ID, &w.cfg.Spark, w.Port()); err != nil {
			return err
		}
	}
	if w.cfg.DataDir != "" {
		if err := w.masters.Load(filepath.Join(w.cfg.DataDir, mastersFile)); err != nil {
			w.log.Warn("learned masters not loaded, using those of the command line", "error", err)
		}
	}
	return nil
}

// newClient prepares the calls to masters outside the session.
func (w *Worker) newClient() {
	w.masters.Routes.Log, w.masters.Routes.PreferConfigured = w.log, w.cfg.Spark.Masters.PreferConfigured
	w.client = masterclient.New(masterclient.Deps{Masters: w.masters, Credentials: w.cfg.Credentials, WorkerID: w.id,
		Host: w.cfg.Spark.Host})
	w.journals = journals.New(journals.Deps{Log: w.log, WorkDir: w.cfg.Spark.WorkDir, Masters: w.client,
		FindMasters: w.findMasters, Connected: w.leader.connected, Go: w.run,
		InUse: func(runID string) bool { return w.drivers.InUse(runID) }})
}

// openHost prepares the directories, accounts and cgroups of executors and drivers.
func (w *Worker) openHost() error {
	spark := &w.cfg.Spark
	w.isolation.AcceptAccountDirs(append([]string{spark.WorkDir}, spark.LocalDirs...)...)
	if err := w.openWorkspace(); err != nil {
		return err
	}
	w.openExits()
	if err := w.isolation.OpenAccounts(w.sparkPort.address); err != nil {
		return err
	}
	if err := w.isolation.OpenCgroups(); err != nil {
		return err
	}
	w.isolation.Log()
	w.storage = hoststorage.New(hoststorage.Deps{Log: w.log, Spark: spark, Env: w.cfg.Env,
		HasSpark: func() bool { return len(w.homes.List()) > 0 },
		Accounts: w.isolation.Accounts, LocalDir: w.cfg.LocalStorage, DataDir: w.cfg.DataDir,
		Cluster: w.leader.cluster, Send: w.outbox.Put, Go: w.run})
	return nil
}

func (w *Worker) openWorkspace() error {
	w.workspace = workspace.New(workspace.Deps{Log: w.log, Spark: &w.cfg.Spark, Supervisor: w.cfg.Supervisor,
		Metrics: w.metrics, WorkerID: w.id, Incarnation: w.inherited.Records, Go: w.run,
		InUse:         func(name string) bool { return w.executors.InUse(name) || w.drivers.InUse(name) },
		LargestActive: func(dir string) int64 { return w.disks.LargestActive(dir) }})
	return w.workspace.Open(w.ctx)
}

// openProcesses prepares for executors and drivers, and serves the web UI, whose address they get.
func (w *Worker) openProcesses() error {
	spark := &w.cfg.Spark
	pages, err := w.listenForPages(cmp.Or(w.inherited.WebUIPort, spark.UI.Port))
	if err != nil {
		return err
	}
	w.identity = launch.NewIdentity(*spark, w.id, w.Port(), pages.Addr().(*net.TCPAddr).Port)
	listening := w.sparkPort.address.IP
	w.identity.Host, w.identity.Loopback = processHost(spark.Host, w.cfg.Bind, listening), listening.IsLoopback()
	w.openLease()
	if err := w.detachWatchers(); err != nil {
		return errors.Join(err, pages.Close())
	}
	if err := w.openRegistries(); err != nil {
		return errors.Join(err, pages.Close())
	}
	w.openDiskGuard()
	w.meter = measure.New(measure.Config{Log: w.log, WorkDir: spark.WorkDir, GPUs: w.resources["gpu"],
		Running: w.processes, DiskConsumers: w.diskUsage})
	if err := w.servePages(pages, w.listenForPages); err != nil {
		return errors.Join(err, pages.Close())
	}
	return nil
}

func (w *Worker) startShuffleService(ctx context.Context) (err error) {
	w.shuffle, err = shufflehost.Start(ctx, shufflehost.Deps{Log: w.log, Spark: &w.cfg.Spark, Env: w.cfg.Env,
		HomeSetups: w.cfg.HomeSetups, Homes: w.homes, Supervisor: w.cfg.Supervisor, Launcher: w.workspace.Launcher,
		Auth: w.sparkPort.auth, Bind: w.bindAddress(), Dir: w.executors.ScratchRoot(), Added: w.addsShuffleService,
		Owner: func(appID string) (string, bool) { // without users, earlier applications have no owner either
			owner, known := w.secrets.ownerOf(appID)
			return owner, known || !w.cfg.Spark.Auth.HasUsers()
		}})
	if err == nil || ctx.Err() != nil {
		return err
	}
	// Neither a stored setting nor a reload may stop a worker. The masters report that it has no service.
	conf := w.cfg.Spark.Conf
	isFromCluster := conf != nil && conf.FromCluster(appconf.ShuffleServiceEnabledKey) != ""
	if isOptional := w.addsShuffleService || isFromCluster && !w.cfg.Supervisor.Resumed(); !isOptional {
		return err
	}
	w.log.Error("shuffle service not started", "error", err)
	w.shuffle.Close()
	w.shuffle, w.cfg.Spark.Shuffle.Enabled = nil, false
	return nil
}

// openLease starts the lease of supervised drivers, or continues that of an earlier agent. When it expires,
// the worker ends them with a grace period. The reaper kills them after it.
func (w *Worker) openLease() {
	term, grace, c := w.cfg.Spark.DriverLease, w.cfg.Spark.DriverTerminateTimeout, w.cfg.Supervisor
	if c == nil {
		w.lease = lease.New(term, func(left time.Duration) { w.workspace.Reaper.Renew(left + grace) })
		return
	}
	left := term
	if c.Resumed() {
		left = time.Duration(c.InheritedLease()-reaper.Now()) - grace
	}
	w.lease = lease.Resume(term, left, func(left time.Duration) { c.RenewLease(reaper.Now().Add(left + grace)) })
}

// warnOfPlugins reports settings that Spark's own Worker would use to discover resources.
func warnOfPlugins(log *slog.Logger, classes []string) {
	if len(classes) > 0 {
		log.Warn("spark.resources.discoveryPlugin not supported, use a discoveryScript", "plugins", classes)
	}
}

func (w *Worker) listenForPages(port int) (net.Listener, error) {
	listen := rpc.ListenHere
	if w.cfg.Bind != "" {
		listen = rpc.Listen
	}
	listener, err := listen("worker web UI", w.bindAddress(), port, w.cfg.Spark.PortMaxRetries)
	if err != nil {
		return nil, err
	}
	if err := w.cfg.Supervisor.ReleaseAtExit(listener); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return limits.Listen(listener, limits.Connections(0.1, 2000), "worker web UI", w.log), nil
}

func (w *Worker) openRegistries() (err error) {
	spark := &w.cfg.Spark
	common := launch.Config{
		WorkDir: spark.WorkDir, Identity: w.identity, Env: w.cfg.Env, Redaction: spark.Redaction,
		Auth: w.sparkPort.auth, NodeSSL: spark.NodeSSL, Logs: spark.Logs, HomeSetups: w.cfg.HomeSetups,
		WorkRecords: w.workspace.Records, Launcher: w.workspace.Launcher, Homes: w.homes,
		Accounts: w.isolation.Accounts, Memory: w.isolation.Memory,
		Migrate: spark.MigrateBlocks, Logger: w.log, Supervisor: w.cfg.Supervisor,
		StorageDir: spark.StorageDir, LocalStorage: w.storage.OpenLocal, DiskFull: w.diskFull,
		CurrentStorage: w.storage.Dir,
	}
	if err := w.isolation.OpenTemporary(&common); err != nil {
		return err
	}
	w.caches = caches.Open(caches.Deps{Log: w.log, Spark: spark, RunningDirs: w.workspace.RunningDirs, Go: w.run,
		Homes: w.homes.ClassDataHomes(w.cfg.Env, w.cfg.HomeSetups),
		Start: func(cmd *exec.Cmd) (helper.Process, error) {
			return w.isolation.StartInBackground(w.workspace.Launcher, cmd)
		}})
	common.ClassData, common.Python, common.Packages = w.caches.ClassData, w.caches.Python, w.caches.Packages
	executors := launch.ExecutorsConfig{
		Config: common, LocalDirs: spark.LocalDirs,
		OnReport: func(r launch.ExecutorReport) { w.noteReport(r.WorkerFault); w.reportExecutor(r) },
		Programs: programs.Open(programs.Config{
			Dir: workdir.Programs(spark.WorkDir), MaxBytes: maxPrograms, Log: w.log,
		}),
		Blocks: launch.BlockCleanup{
			Clean: spark.Shuffle.Enabled && spark.Shuffle.Cleanup, KeepRDD: spark.Shuffle.FetchRDD,
			Shared: spark.Shuffle.Enabled && os.Geteuid() != 0,
		},
	}
	executors.Retained = spark.RetainedExecutors
	if w.executors, err = launch.NewExecutors(executors); err != nil {
		return err
	}
	drivers := launch.DriversConfig{
		Config: common, LocalDirs: spark.LocalDirs, MaxBackOff: spark.DriverMaxBackOff, Archives: spark.Archives,
		OnReport: func(r launch.DriverReport) { w.noteReport(r.WorkerFault); w.reportDriver(r) },
		OnExit:   w.storeExit, OnJobStopped: func(runID string) { w.journals.JobStopped(w.ctx, runID) },
		Lease: w.lease, EventLogs: spark.EventLogBytes > 0, UpdateMasters: w.updateMasters,
		Fetch: fetch.New(fetch.Config{
			Worker: w.id, Properties: spark.Conf.Raw, PropertyKeys: spark.Conf.Keys(),
			SystemProperties: spark.Conf.JVMProperties(), Env: w.cfg.Env, Auth: w.sparkPort.auth,
			ReadUpload: w.client.ReadUpload,
		}).Fetch,
	}
	drivers.Retained, drivers.KillGrace = spark.RetainedDrivers, spark.DriverTerminateTimeout
	w.drivers, err = launch.NewDrivers(drivers)
	return err
}
