package worker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/internal/util/lease"
	"github.com/firesteel/firesteel/internal/util/limits"
	"github.com/firesteel/firesteel/internal/util/ownlog"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/metrics"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/authority"
	"github.com/firesteel/firesteel/security/join"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
	"github.com/firesteel/firesteel/worker/account"
	"github.com/firesteel/firesteel/worker/discovery"
	"github.com/firesteel/firesteel/worker/fetch"
	"github.com/firesteel/firesteel/worker/guard"
	"github.com/firesteel/firesteel/worker/internal/diskguard"
	"github.com/firesteel/firesteel/worker/internal/eventlogs"
	"github.com/firesteel/firesteel/worker/internal/exitstore"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/logupload"
	"github.com/firesteel/firesteel/worker/measure"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/programs"
	"github.com/firesteel/firesteel/worker/resources"
	"github.com/firesteel/firesteel/worker/session"
	"github.com/firesteel/firesteel/worker/shuffle"
	"github.com/firesteel/firesteel/worker/ui"
	"github.com/firesteel/firesteel/worker/workdir"
)

// mastersFile is in the data directory, and has the addresses of the learned masters.
const mastersFile = "masters.json"

// Config configures a Worker.
type Config struct {
	ID            string   // "": made from Spark.IDPattern
	Bind          string   // address to listen on; "": the advertised host
	Masters       []string // host:port of the masters' Spark ports, see ParseMasterURL
	Homes         []string // Spark homes; without any, only native programs run here
	DataDir       string   // keeps the worker's id and its masters over restarts; "": nothing is kept
	Drained       bool     // start drained, see Worker.Decommission
	Spark         config.Worker
	Env           config.Env
	HomeSetups    map[string]config.HomeSetup // of config.LoadHomeSetups; a home without one has Env
	GossipKey     []byte                      // of the cluster; without a key gossip works on loopback only
	GossipProfile string
	// GossipKeyShared says that GossipKey came with Credentials, and is replaced with them.
	GossipKeyShared bool
	Credentials     *authority.Credentials // of this machine; nil: connections to masters are plain
	Logger          *slog.Logger           // default slog.Default()
	OwnLog          *ownlog.Log            // what Logger writes, for the log page; nil: the page is empty
	// Supervisor makes this worker an agent, whose executors and drivers outlive it; nil for none. After an
	// error of Open the process must exit.
	Supervisor *Supervisor
	// DrainSignal is the signal that the supervisor reports as a request to drain; 0 for none.
	DrainSignal syscall.Signal
	// ExitWithoutLeader is the time without a leader and without processes after which Serve returns
	// ErrNoLeader; 0 for never.
	ExitWithoutLeader time.Duration
	// BusyFile is the path of a file that exists unless the worker is drained and empty; "" for none.
	BusyFile string
	// LocalStorage replaces the default directory for saved tables on a cluster with one host; "" keeps that.
	LocalStorage string
}

// Worker is a running worker.
type Worker struct {
	cfg         Config
	log         *slog.Logger
	id          string
	incarnation string // of this process or its supervisor: masters tell it by this from an earlier one
	homes       *launch.SparkHomes
	resources   map[string][]string // addresses by name
	address     net.Addr            // of Spark's RPC
	port        int                 // of address
	identity    launch.Identity

	auth      *auth.Authenticator // of Spark's RPC
	env       *rpcenv.Env
	guard     *guard.Guard // nil under a supervisor, which has it
	inherited inheritance
	launcher  *process.Launcher
	accounts  *account.Accounts
	memory    launch.MemoryLimits
	records   *workdir.Records // nil if the work directory cannot keep any
	classData *classdata.Cache
	temporary *launch.Temporary
	noView    error // why processes get no private view; nil if they do
	noHiding  error // why they see the processes of other accounts; nil if they do not
	executors *launch.Executors
	drivers   *launch.Drivers
	shuffle   *shuffle.Service // nil without spark.shuffle.service.enabled
	relay     *shuffle.Relay   // to shuffle, for programs with several secrets; nil if there is one
	owners    sync.Map         // users by the ids of applications that have had executors here
	secrets   ownerSecrets
	lease     *lease.Lease
	metrics   *metrics.Worker
	ui        *ui.Server
	gossip    *membership.Gossip // nil until the first master has been found
	masters   *discovery.MasterList
	session   *session.Session
	meter     *measure.Meter
	disks     *diskguard.Guard
	uploader  *logupload.Uploader
	eventLogs *eventlogs.Keeper // nil if drivers write none by default
	pool      *rpc.Pool         // to masters, for uploader
	outbox    *session.Outbox
	dataDir   io.Closer // its lock; nil without a data directory
	terms     session.Terms
	drain     drain
	leaving   atomic.Bool   // the goodbye has been sent, no session is opened any more
	examining chan struct{} // full while maxExaminations run

	storageCommands atomic.Int32  // those that are running
	storageDevice   atomic.Uint64 // of the shared storage, when it was last examined

	userNumbers userNumbers
	exits       *exitstore.Store
	journals    sync.Map // has the IDs of runs with undelivered tasks, see deliverJournals
	logMark     logMark

	awaitingTurn atomic.Bool // between two sessions of a large cluster; any message ends the wait

	mu      sync.Mutex
	welcome *clusterpb.Welcome // of the open session; nil if there is none
	cluster string             // id from the last welcome

	leaderAddr string        // gRPC address of the last session
	ended      chan struct{} // closed when the open session ends

	ctx    context.Context
	cancel context.CancelCauseFunc
	wg     sync.WaitGroup
	failed chan error
	close  func() error
}

// Open starts a worker. It looks for a leader until Close, or until Done returns an error because
// the masters refuse it.
func Open(ctx context.Context, cfg Config) (*Worker, error) {
	w := &Worker{
		cfg: cfg, log: cmp.Or(cfg.Logger, slog.Default()), incarnation: rand.Text(), outbox: session.NewOutbox(),
		failed: make(chan error, 1), masters: discovery.NewMasterList(cfg.Masters),
		examining: make(chan struct{}, maxExaminations),
	}
	w.metrics = metrics.NewWorker(metrics.WorkerDeps{Figures: w.figures, Servlets: w.cfg.Spark.MetricsServlets(),
		Credentials: cfg.Credentials})
	if cfg.Drained && !cfg.Supervisor.Resumed() {
		w.drain.request()
	}
	w.close = sync.OnceValue(w.closeAll)
	w.ctx, w.cancel = context.WithCancelCause(context.Background())
	if err := w.open(ctx); err != nil {
		if cfg.Supervisor.Resumed() {
			return nil, err // everything is left to the next agent
		}
		return nil, errors.Join(err, w.Close())
	}
	w.wg.Go(func() { w.disks.Run(w.ctx) })
	w.disks.Check() // before the first hello
	w.startBusyFile()
	w.wg.Go(w.followLeader)
	w.wg.Go(w.exitWithoutLeader)
	w.wg.Go(func() { w.lease.Watch(w.ctx, w.drivers.ExpireLease) })
	w.wg.Go(w.runCleanup)
	w.wg.Go(func() { w.meter.Run(w.ctx) })
	w.wg.Go(func() { w.uploader.Run(w.ctx) })
	w.wg.Go(func() { w.eventLogs.Run(w.ctx) })
	if cfg.Credentials != nil {
		renewer := &join.Renewer{Log: w.log, Credentials: cfg.Credentials, Renew: w.renew,
			Revoked: w.revoked}
		w.wg.Go(func() { renewer.Run(w.ctx) })
	}
	return w, nil
}

func (w *Worker) open(ctx context.Context) error {
	spark := &w.cfg.Spark
	var err error
	if w.homes, err = launch.NewSparkHomes(w.cfg.Homes); err != nil {
		return err
	}
	if len(w.homes.List()) == 0 {
		w.log.Warn("no Spark home given, only native programs run here", "flag", "--spark-home")
	} else if err := w.homes.CheckJava(w.cfg.Env, w.cfg.HomeSetups); err != nil {
		return err
	}
	if err := w.userNumbers.load(w.cfg.DataDir); err != nil {
		w.log.Warn("highest user number not read", "path", w.userNumbers.path, "error", err)
	}
	if err := w.logMark.load(w.cfg.DataDir); err != nil {
		w.log.Warn("log mark not read", "path", w.logMark.path, "error", err)
	}
	w.checkSparkHomes(ctx)
	warnOfPlugins(w.log, spark.UnsupportedPlugins)
	go warnOfMissingStorage(w.log, spark.StorageDir) // a hung mount must delay neither the start nor Close
	if spark.Auth.HasUsers() && !spark.Isolation.RunAs.Set() {
		w.log.Warn("programs can read the secrets of all users, set spark.firesteel.worker.runAs")
	}
	if err := w.takeOver(ctx); err != nil {
		return err
	}
	if !w.cfg.Supervisor.Resumed() {
		if w.resources, err = resources.Discover(ctx, spark.ResourcesFile, spark.Resources); err != nil {
			return err
		}
	}
	if err := w.openRPC(); err != nil {
		return err
	}
	if err := w.lockDataDir(); err != nil {
		return err
	}
	if w.id, err = w.chooseID(); err != nil {
		return err
	}
	if w.cfg.DataDir != "" {
		if err := w.masters.Load(filepath.Join(w.cfg.DataDir, mastersFile)); err != nil {
			w.log.Warn("learned masters not loaded, using those of the command line", "error", err)
		}
	}
	if err := w.openWorkDir(); err != nil {
		return err
	}
	w.openExits()
	if err := w.openAccounts(w.address); err != nil {
		return err
	}
	if err := w.openCgroups(); err != nil {
		return err
	}
	w.logIsolation()
	pages, err := w.listenForPages(cmp.Or(w.inherited.WebUIPort, spark.UI.Port))
	if err != nil {
		return err
	}
	w.identity = launch.NewIdentity(*spark, w.id, w.port, pages.Addr().(*net.TCPAddr).Port)
	listening := w.address.(*net.TCPAddr).IP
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
	w.masters.Routes.Log, w.masters.Routes.PreferConfigured = w.log, spark.Masters.PreferConfigured
	dial := w.masters.Routes.Dialer(w.cfg.Credentials.Dialer())
	w.pool = rpc.NewPoolTo(dial)
	if err := w.servePages(pages, w.listenForPages); err != nil {
		return errors.Join(err, pages.Close())
	}
	// After the scratch directories exist, and before the worker offers itself to a master.
	if err := w.startShuffleService(ctx); err != nil {
		return err
	}
	w.openUploader()
	w.openEventLogs()
	w.session = &session.Session{Log: w.log, Worker: commands{w}, Terms: &w.terms, Outbox: w.outbox, Lease: w.lease,
		Usage: w.meter.Last, Dial: dial, LeaderTerm: w.leaderTerm, Storage: w.storageCommand,
		Marked: w.logMark.last.Store}
	return w.becomeAgent(ctx)
}

// openLease starts the lease of supervised drivers, or continues that of an earlier agent. When it expires,
// the worker ends them with a grace period. The reaper kills them after it.
func (w *Worker) openLease() {
	term, grace, c := w.cfg.Spark.DriverLease, w.cfg.Spark.DriverTerminateTimeout, w.cfg.Supervisor
	if c == nil {
		w.lease = lease.New(term, func(left time.Duration) { w.guard.Renew(left + grace) })
		return
	}
	left := term
	if c.Resumed() {
		left = time.Duration(c.InheritedLease()-guard.Now()) - grace
	}
	w.lease = lease.Resume(term, left, func(left time.Duration) { c.RenewLease(guard.Now().Add(left + grace)) })
}

// warnOfPlugins reports settings that Spark's own Worker would use to discover resources.
func warnOfPlugins(log *slog.Logger, classes []string) {
	if len(classes) > 0 {
		log.Warn("spark.resources.discoveryPlugin not supported, use a discoveryScript", "plugins", classes)
	}
}

func (w *Worker) bindAddress() string { return cmp.Or(w.cfg.Bind, w.cfg.Spark.Host) }

func (w *Worker) openRPC() error {
	spark := &w.cfg.Spark
	listener, err := w.cfg.Supervisor.Listen(listenerKey, func() (net.Listener, error) {
		return rpc.Listen("worker", w.bindAddress(), spark.Port, spark.PortMaxRetries)
	})
	if err != nil {
		return err
	}
	w.address = listener.Addr()
	w.port = listener.Addr().(*net.TCPAddr).Port
	if w.cfg.Credentials != nil && spark.Auth.Enabled() {
		spark.Auth.Managed = w.secrets.all
	}
	w.auth = auth.New(spark.Auth)
	w.env = rpcenv.New(rpcenv.Config{
		Address: wire.Address{Host: spark.Host, Port: w.port}, MaxFrame: maxRPCFrame, Logger: w.log,
		Endpoints: w.endpoints(), Auth: w.auth,
	})
	limited := limits.Listen
	if spark.Auth.Enabled() {
		limited = limits.ListenAuthenticated
	}
	w.env.Serve(limited(listener, limits.Connections(0.4, 10_000), "worker", w.log))
	return nil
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
	return limits.Listen(listener, limits.Connections(0.1, 2000), "worker web UI", w.log), nil
}

func (w *Worker) openRegistries() (err error) {
	spark := &w.cfg.Spark
	common := launch.Config{
		WorkDir: spark.WorkDir, Identity: w.identity, Env: w.cfg.Env, Redaction: spark.Redaction,
		Auth: w.auth, NodeSSL: spark.NodeSSL, Logs: spark.Logs, HomeSetups: w.cfg.HomeSetups,
		WorkRecords: w.records, Launcher: w.launcher, Accounts: w.accounts, Memory: w.memory,
		Migrate: spark.MigrateBlocks, Logger: w.log, Supervisor: w.cfg.Supervisor,
		StorageDir: spark.StorageDir, LocalStorage: w.localStorage,
	}
	if err := w.openTemporary(&common); err != nil {
		return err
	}
	w.openCaches(&common)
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
		OnExit:   w.storeExit, OnJobStopped: w.jobStopped,
		Lease: w.lease, EventLogs: spark.EventLogBytes > 0,
		Fetch: fetch.New(fetch.Config{
			Worker: w.id, Properties: spark.Conf.Raw, PropertyKeys: spark.Conf.Keys(),
			SystemProperties: spark.Conf.JVMProperties(), Env: w.cfg.Env, Auth: w.auth, ReadUpload: w.readUpload,
		}).Fetch,
	}
	drivers.Retained, drivers.KillGrace = spark.RetainedDrivers, spark.DriverTerminateTimeout
	w.drivers, err = launch.NewDrivers(drivers)
	return err
}

// ID returns the worker's id.
func (w *Worker) ID() string { return w.id }

// Port returns the port of Spark's RPC.
func (w *Worker) Port() int { return w.port }

// WebUIPort returns the port of the web pages.
func (w *Worker) WebUIPort() int { return w.ui.Port() }

// Done returns a channel with the error that ends the worker: the masters refuse it.
func (w *Worker) Done() <-chan error { return w.failed }

// goodbyeTimeout bounds how long Close waits for the leader to take the goodbye.
const goodbyeTimeout = 500 * time.Millisecond

// Close has the leader drain the worker, ends everything that runs, says goodbye to the leader, and
// stops.
func (w *Worker) Close() error { return w.close() }

// closeAll also cleans up after an open that has failed halfway.
func (w *Worker) closeAll() error {
	if w.cfg.Supervisor != nil {
		w.cfg.Supervisor.Exiting()
	}
	var errs []error
	if w.executors != nil && w.drivers != nil {
		w.drainBeforeStop()
	}
	if w.drivers != nil {
		w.drivers.Close()
	}
	if w.relay != nil {
		w.relay.Close()
	}
	if w.shuffle != nil {
		w.shuffle.Close()
	}
	if w.executors != nil {
		errs = append(errs, w.executors.Close())
		w.sayGoodbye()
	}
	if w.uploader != nil {
		w.flushLogs()
		w.flushEventLogs()
	}
	w.cancel(errors.New("the worker is stopping"))
	w.wg.Wait()
	w.exits.Flush()
	if w.pool != nil {
		w.pool.Close()
	}
	if w.gossip != nil {
		errs = append(errs, w.gossip.Close())
	}
	if w.ui != nil {
		errs = append(errs, w.ui.Close())
	}
	if w.env != nil {
		errs = append(errs, w.env.Close())
	}
	w.temporary.Close()
	errs = append(errs, w.memory.Groups.Close(), w.closeWorkDir())
	if w.dataDir != nil {
		errs = append(errs, w.dataDir.Close())
	}
	return errors.Join(errs...)
}

// sayGoodbye tells the leader that this worker is stopping, so that it need not be detected.
func (w *Worker) sayGoodbye() {
	w.mu.Lock()
	open, ended := w.welcome != nil, w.ended
	w.mu.Unlock()
	if !open {
		return
	}
	w.leaving.Store(true)
	w.outbox.Put(&clusterpb.WorkerMessage{
		Message: &clusterpb.WorkerMessage_Goodbye{Goodbye: &clusterpb.Goodbye{Reason: "shutdown requested"}},
	})
	select {
	case <-ended: // the leader closes the session once it has taken the goodbye
	case <-time.After(goodbyeTimeout):
	}
}

// leasePromise is how long after the last message from a leader supervised drivers may still be
// running here: the lease, the grace period of a kill, and a second for the kill itself.
func (w *Worker) leasePromise() time.Duration {
	return w.cfg.Spark.DriverLease + w.cfg.Spark.DriverTerminateTimeout + time.Second
}

// processes returns the processes of executors and drivers, to be measured.
func (w *Worker) processes() (all []measure.Process) {
	for _, e := range w.executors.Running() {
		if e.PID != 0 {
			all = append(all, measure.Process{PID: e.PID, AppID: e.Spec.AppID, ExecutorID: e.Spec.ExecID,
				BorrowsAbove: e.BorrowsAbove, HeapBorrowsAbove: e.HeapBorrowsAbove, NonHeap: e.Spec.NonHeap})
		}
	}
	for _, d := range w.drivers.Running() {
		if d.PID != 0 {
			all = append(all, measure.Process{PID: d.PID, RunID: d.Spec.RunID, BorrowsAbove: d.BorrowsAbove,
				HeapBorrowsAbove: d.HeapBorrowsAbove, NonHeap: d.Spec.NonHeap})
		}
	}
	return all
}

// Status returns what the web pages show.
func (w *Worker) Status() ui.Status {
	s := ui.Status{
		ID: w.id, Host: w.cfg.Spark.Host, ReverseProxy: w.cfg.Spark.UI.ReverseProxy,
		Cores: w.cfg.Spark.Cores, MemoryMiB: w.cfg.Spark.MemoryMiB, Resources: w.resources,
		Running: w.executors.Running(), Finished: w.executors.Finished(),
		Drivers: w.allocatedDrivers(), FinishedDrivers: w.drivers.Finished(), Usage: w.meter.Last(),
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.welcome != nil {
		s.MasterURL, s.MasterWebUIURL = w.welcome.GetMasterUrl(), w.welcome.GetMasterWebUiUrl()
	}
	return s
}
