package worker

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/internal/metrics"
	"github.com/firesteel/firesteel/lib/ownlog"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/disk/diskguard"
	"github.com/firesteel/firesteel/worker/installation"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/measure"
	"github.com/firesteel/firesteel/worker/shuffle/shufflehost"
	"github.com/firesteel/firesteel/worker/startup/caches"
	"github.com/firesteel/firesteel/worker/startup/examine"
	"github.com/firesteel/firesteel/worker/startup/isolation"
	"github.com/firesteel/firesteel/worker/startup/workerdata"
	"github.com/firesteel/firesteel/worker/startup/workspace"
	"github.com/firesteel/firesteel/worker/storage/hoststorage"
	"github.com/firesteel/firesteel/worker/ui"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"github.com/firesteel/firesteel/worker/uplink/exitstore"
	"github.com/firesteel/firesteel/worker/uplink/journals"
	"github.com/firesteel/firesteel/worker/uplink/logcopies"
	"github.com/firesteel/firesteel/worker/uplink/masterclient"
	"github.com/firesteel/firesteel/worker/uplink/session"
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

// Worker is a running worker. It connects its parts, which do not know it.
type Worker struct {
	cfg         Config
	log         *slog.Logger
	id          string
	incarnation string // distinguishes this process, or its supervisor, from earlier ones
	homes       *launch.SparkHomes
	resources   map[string][]string // addresses by name
	identity    launch.Identity
	inherited   inheritance

	// The host.
	data      *workerdata.Dir
	workspace *workspace.Workspace
	isolation *isolation.Isolation
	caches    caches.Caches
	storage   *hoststorage.Storage
	disks     *diskguard.Guard
	examiner  *examine.Examiner

	installations *installation.Set // the current state of homes
	hasSettings   atomic.Bool       // see learnSettings

	addsShuffleService bool // this reload starts the service
	keepsShufflePort   bool // the running service has another port than the settings

	// The processes.
	executors *launch.Executors
	drivers   *launch.Drivers
	shuffle   *shufflehost.Host // nil without spark.shuffle.service.enabled
	secrets   ownerSecrets
	lease     *lease.Lease
	meter     *measure.Meter
	exits     *exitstore.Store
	journals  *journals.Journals
	copies    logcopies.Copies

	// The ports.
	sparkPort sparkPort
	ui        *ui.Server
	metrics   *metrics.Worker
	gossip    *membership.Gossip // nil until the first master has been found

	// The masters.
	masters *discovery.MasterList
	client  *masterclient.Client
	session *session.Session
	leader  leaderLink
	outbox  *session.Outbox
	terms   session.Terms
	drain   drain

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
	w.installations.Resume(w.cfg.Supervisor)
	w.checkSavedSettings() // before the first hello
	w.run(w.installations.Run)
	w.run(w.disks.Run)
	w.disks.Check() // before the first hello
	w.startBusyFile()
	w.wg.Go(w.followLeader)
	w.wg.Go(w.exitWithoutLeader)
	w.wg.Go(func() { w.lease.Watch(w.ctx, w.drivers.ExpireLease) })
	w.run(w.isolation.Temporary.RunExpiry)
	w.run(w.workspace.RunCleanup)
	w.run(w.meter.Run)
	w.run(w.copies.Tails.Run)
	w.run(w.copies.EventLogs.Run)
	if cfg.Credentials != nil {
		renewer := &join.Renewer{Log: w.log, Credentials: cfg.Credentials, Renew: w.renew,
			Revoked: w.revoked}
		w.run(renewer.Run)
	}
	return w, nil
}

func (w *Worker) bindAddress() string { return cmp.Or(w.cfg.Bind, w.cfg.Spark.Host) }

// run calls a function in the background, with a context that ends when the worker stops. Close waits for it.
func (w *Worker) run(f func(context.Context)) { w.wg.Go(func() { f(w.ctx) }) }

// fail ends the worker through Done, unless another error has.
func (w *Worker) fail(err error) {
	select {
	case w.failed <- err:
	default:
	}
}

// running returns the number of executors and drivers.
func (w *Worker) running() int { return len(w.executors.Running()) + len(w.drivers.Running()) }

// ID returns the worker's id.
func (w *Worker) ID() string { return w.id }

// Port returns the port of Spark's RPC.
func (w *Worker) Port() int { return w.sparkPort.address.Port }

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
	w.shuffle.Close()
	if w.executors != nil {
		errs = append(errs, w.executors.Close())
		w.sayGoodbye()
	}
	w.copies.Flush(w.ctx)
	w.cancel(errors.New("the worker is stopping"))
	w.wg.Wait()
	w.exits.Flush()
	if w.client != nil {
		w.client.Pool.Close()
	}
	if w.gossip != nil {
		errs = append(errs, w.gossip.Close())
	}
	if w.ui != nil {
		errs = append(errs, w.ui.Close())
	}
	if w.sparkPort.env != nil {
		errs = append(errs, w.sparkPort.env.Close())
	}
	if w.isolation != nil {
		errs = append(errs, w.isolation.Close())
	}
	if w.workspace != nil {
		errs = append(errs, w.workspace.Close())
	}
	if w.data != nil {
		errs = append(errs, w.data.Close())
	}
	return errors.Join(errs...)
}

// sayGoodbye tells the leader that this worker is stopping, so that it need not be detected.
func (w *Worker) sayGoodbye() {
	s := w.leader.session()
	if s.welcome == nil {
		return
	}
	w.leader.leaving.Store(true)
	w.outbox.Put(&clusterpb.WorkerMessage{
		Message: &clusterpb.WorkerMessage_Goodbye{Goodbye: &clusterpb.Goodbye{Reason: "shutdown requested"}},
	})
	select {
	case <-s.ended: // the leader closes the session once it has taken the goodbye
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
	welcome := w.leader.session().welcome
	s.MasterURL, s.MasterWebUIURL = welcome.GetMasterUrl(), welcome.GetMasterWebUiUrl()
	return s
}
