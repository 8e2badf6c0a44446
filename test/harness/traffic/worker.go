package traffic

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
	"github.com/firesteel/firesteel/test/harness/check"
	"github.com/firesteel/firesteel/test/harness/client"
)

// Worker speaks as Spark's own Worker does (org.apache.spark.deploy.worker.Worker) and starts no
// processes: an executor is RUNNING as soon as it is launched, a driver is FINISHED.
//
// It behaves as masters expect of a Worker: it accepts commands only from the master that it is
// registered with, lists its executors when a master asks, registers again when it loses its
// master, and repeats reports until a master answers.
type Worker struct {
	ID string

	config     WorkerConfig
	addr       wire.Address
	env        *rpcenv.Env
	masters    []wire.Address
	registered chan struct{} // closed at the first registration
	once       sync.Once
	lost       chan struct{} // has a token when the worker must register

	ctx  context.Context
	stop context.CancelFunc
	wg   sync.WaitGroup

	mu        sync.Mutex
	peers     map[wire.Address]*rpcenv.Peer // connections that the worker opened
	master    *rpcenv.Peer                  // nil without a master
	masterURL string
	executors map[fsm.ExecutorKey]*messages.WorkerExecutorState
	ended     map[fsm.ExecutorKey]bool // a second launch is recorded, and then ignored
}

// WorkerConfig configures a [Worker].
type WorkerConfig struct {
	// Host is the address to listen on and to announce; "" is 127.0.0.1.
	Host string
	// Port is the port to listen on; 0 is any free port.
	Port int
	// Masters are host:port of the masters' Spark ports.
	Masters []string
	// SparkPorts maps the gRPC addresses of masters to their Spark ports. A [FiresteelWorker] opens its session
	// there, since that port has a larger share of a master's descriptors. May be nil.
	SparkPorts map[string]string
	// Table is of the Spark build that the worker speaks as.
	Table *releases.Table
	// Auth is how it authenticates; the zero value: not at all.
	Auth auth.Settings
	// Cores is how many it offers; 0 is 64.
	Cores int
	// Heartbeat is the time between two heartbeats; 0 is 15 s, as in Spark.
	Heartbeat time.Duration
	// Retry is the time between two registrations without an answer; 0 is 10 s. Spark draws 5 to 15
	// s.
	Retry time.Duration
	// Exits, if set, makes a quarter of the executors exit by themselves within 3 s.
	Exits *rand.Rand
	// DriverLaunched, if set, is called for every driver that is launched.
	DriverLaunched func(id string)
	// Recorder, if set, records what the worker is told to do.
	Recorder *check.Recorder
	// Problem, if set, reports a refused registration, after which a real Worker exits.
	Problem func(format string, args ...any)
}

const (
	workerCores   = 64
	workerMemory  = 1 << 16 // MiB, more than tests use
	reportTimeout = 5 * time.Second
	reportTries   = 10
)

// StartWorker starts a worker, which registers in the background; see [Worker.WaitRegistered].
func StartWorker(ctx context.Context, c WorkerConfig) (*Worker, error) {
	if c.Host == "" {
		c.Host = "127.0.0.1"
	}
	if c.Cores == 0 {
		c.Cores = workerCores
	}
	if c.Heartbeat == 0 {
		c.Heartbeat = 15 * time.Second
	}
	if c.Retry == 0 {
		c.Retry = 10 * time.Second
	}
	w := &Worker{
		config: c, registered: make(chan struct{}), lost: make(chan struct{}, 1),
		peers:     map[wire.Address]*rpcenv.Peer{},
		executors: map[fsm.ExecutorKey]*messages.WorkerExecutorState{}, ended: map[fsm.ExecutorKey]bool{},
	}
	for _, m := range c.Masters {
		addr, err := client.ParseAddress(m)
		if err != nil {
			return nil, err
		}
		w.masters = append(w.masters, addr)
	}
	ln, err := net.Listen("tcp", net.JoinHostPort(c.Host, strconv.Itoa(c.Port)))
	if err != nil {
		return nil, fmt.Errorf("start a simulated worker: %w", err)
	}
	w.addr = wire.Address{Host: c.Host, Port: ln.Addr().(*net.TCPAddr).Port}
	w.ID = fmt.Sprintf("worker-20260101000000-%s-%d", c.Host, w.addr.Port)
	w.record(func(r *check.Recorder) { r.WorkerCores(w.ID, c.Cores) })
	w.ctx, w.stop = context.WithCancel(context.WithoutCancel(ctx))
	w.env = rpcenv.New(rpcenv.Config{
		Address: w.addr, Endpoints: map[string]rpcenv.Endpoint{"Worker": workerEndpoint{w}},
		ProbeSUID: c.Table.Newest().ProbeSUID, Logger: client.DiscardLog, Auth: auth.New(c.Auth),
	})
	w.env.Serve(ln)
	w.needMaster()
	w.wg.Go(w.run)
	return w, nil
}

// StartWorkers starts workers that are equal, and waits until all are registered.
func StartWorkers(ctx context.Context, n int, c WorkerConfig) ([]*Worker, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	started := make([]*Worker, n)
	errs := make([]error, n)
	limit := make(chan struct{}, 32)
	var wg sync.WaitGroup
	for i := range started {
		limit <- struct{}{}
		wg.Go(func() {
			defer func() { <-limit }()
			if started[i], errs[i] = StartWorker(ctx, c); errs[i] == nil {
				errs[i] = started[i].WaitRegistered(ctx)
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		closeWorkers(started)
		return nil, err
	}
	return started, nil
}

func closeWorkers(all []*Worker) {
	var wg sync.WaitGroup
	for _, w := range all {
		if w != nil {
			wg.Go(w.Close)
		}
	}
	wg.Wait()
}

// WaitRegistered waits for the first registration.
func (w *Worker) WaitRegistered(ctx context.Context) error {
	select {
	case <-w.registered:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("simulated worker %s was not registered: %w", w.ID, context.Cause(ctx))
	}
}

// Close ends the worker without notice to the master, as a loss of power does.
func (w *Worker) Close() {
	w.stop()
	_ = w.env.Close() // closes the connections either way
	w.wg.Wait()
}

// Running returns how many executors the worker runs, and their cores.
func (w *Worker) Running() (executors, cores int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.executors {
		cores += e.Executor.Cores
	}
	return len(w.executors), cores
}

func (w *Worker) record(f func(*check.Recorder)) {
	if w.config.Recorder != nil {
		f(w.config.Recorder)
	}
}

// run registers whenever the worker has no master, and sends heartbeats.
func (w *Worker) run() {
	beat := time.NewTicker(w.config.Heartbeat)
	defer beat.Stop()
	retry := time.NewTicker(w.config.Retry)
	defer retry.Stop()
	for {
		select {
		case <-w.ctx.Done():
			return
		case <-beat.C:
			if p := w.activeMaster(); p != nil {
				// Disconnected handles a lost master
				_ = p.Send("Master", &messages.Heartbeat{WorkerID: w.ID, Worker: w.ref()})
			}
		case <-w.lost:
			w.registerAll()
		case <-retry.C:
			if w.activeMaster() == nil {
				w.registerAll()
			}
		}
	}
}

func (w *Worker) activeMaster() *rpcenv.Peer {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.master
}

// registerAll registers with all masters at once, as Worker.tryRegisterAllMasters does. Only a
// leader answers.
func (w *Worker) registerAll() {
	var wg sync.WaitGroup
	for _, m := range w.masters {
		wg.Go(func() { _ = w.register(m) }) // it is repeated while the worker has no master
	}
	wg.Wait()
}

func (w *Worker) register(m wire.Address) error {
	ctx, cancel := context.WithTimeout(w.ctx, 2*w.config.Retry)
	defer cancel()
	p, err := w.connect(ctx, m)
	if err != nil {
		return err
	}
	return p.Send("Master", &messages.RegisterWorker{
		ID: w.ID, Host: w.addr.Host, Port: w.addr.Port, Worker: w.ref(), Cores: w.config.Cores, MemoryMB: workerMemory,
		WebUIURL: "http://" + w.addr.String(), MasterAddress: m,
	})
}

// connect returns the open connection to a master, or a new one.
func (w *Worker) connect(ctx context.Context, m wire.Address) (*rpcenv.Peer, error) {
	w.mu.Lock()
	p := w.peers[m]
	w.mu.Unlock()
	if p != nil {
		select {
		case <-p.Done():
		default:
			return p, client.VerifyMaster(ctx, p)
		}
	}
	p, err := client.DialMaster(ctx, w.env, w.config.Table, m.String())
	if err != nil {
		return nil, err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.peers[m] = p
	return p, nil
}

func (w *Worker) ref() messages.Ref {
	return messages.Ref{Name: "Worker", Host: w.addr.Host, Port: w.addr.Port}
}

func (w *Worker) needMaster() {
	select {
	case w.lost <- struct{}{}:
	default:
	}
}

// workerEndpoint is the endpoint named Worker.
type workerEndpoint struct{ w *Worker }

func (e workerEndpoint) Receive(p *rpcenv.Peer, m messages.Message) {
	w := e.w
	w.mu.Lock()
	defer w.mu.Unlock()
	switch m := m.(type) {
	case *messages.RegisteredWorker:
		w.changeMaster(p, m.Master)
		w.once.Do(func() { close(w.registered) })
		state := &messages.WorkerLatestState{ID: w.ID}
		for _, e := range w.executors {
			state.Executors = append(state.Executors, e.Executor)
		}
		_ = p.Send("Master", state)
	case *messages.MasterChanged:
		w.changeMaster(p, m.Master)
		state := &messages.WorkerSchedulerStateResponse{ID: w.ID}
		for _, e := range w.executors {
			state.Executors = append(state.Executors, *e)
		}
		_ = p.Send("Master", state)
	case *messages.RegisterWorkerFailed:
		if w.config.Problem != nil {
			w.config.Problem("worker %s was refused, after which a Spark Worker exits: %s", w.ID, m.Reason)
		}
	case *messages.ReconnectWorker:
		w.needMaster()
	case *messages.LaunchExecutor:
		if m.MasterURL == w.masterURL {
			w.launch(m)
		}
	case *messages.KillExecutor:
		if m.MasterURL == w.masterURL {
			w.kill(fsm.ExecutorKey{AppID: m.AppID, ID: m.ExecID})
		}
	case *messages.LaunchDriver:
		if w.config.DriverLaunched != nil {
			w.config.DriverLaunched(m.DriverID)
		}
		_ = p.Send("Master", &messages.DriverStateChanged{DriverID: m.DriverID, State: messages.DriverFinished})
	}
}

// changeMaster is Worker.changeMaster.
func (w *Worker) changeMaster(p *rpcenv.Peer, master messages.Ref) {
	w.master, w.masterURL = p, "spark://"+master.Address().String()
}

// Disconnected is Worker.onDisconnected.
func (e workerEndpoint) Disconnected(p *rpcenv.Peer, _ error) {
	w := e.w
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.master == p {
		w.master = nil
		w.needMaster()
	}
}

func (workerEndpoint) ReceiveAndReply(*rpcenv.Peer, messages.Message) (messages.Message, error) {
	return nil, client.ErrNoReply
}

func (w *Worker) launch(m *messages.LaunchExecutor) {
	k := fsm.ExecutorKey{AppID: m.AppID, ID: m.ExecID}
	w.record(func(r *check.Recorder) { r.ExecutorLaunched(k.AppID, k.ID, w.ID, r.Exact()) })
	if w.executors[k] != nil || w.ended[k] {
		return
	}
	w.record(func(r *check.Recorder) { r.CoresTaken(w.ID, k.AppID, k.ID, m.Cores) })
	w.executors[k] = &messages.WorkerExecutorState{Executor: messages.ExecutorDescription{
		AppID: m.AppID, ExecID: m.ExecID, RPID: m.RPID, Cores: m.Cores, MemoryMB: m.MemoryMB,
		State: messages.ExecutorRunning,
	}, Resources: m.Resources}
	w.report(&messages.ExecutorStateChanged{AppID: k.AppID, ExecID: k.ID, State: messages.ExecutorRunning})
	if w.config.Exits == nil || w.config.Exits.IntN(4) > 0 {
		return
	}
	after, code := between(w.config.Exits, 100*time.Millisecond, 3*time.Second), w.config.Exits.IntN(2)
	w.wg.Go(func() {
		if delay.For(w.ctx, after) {
			w.exit(k, code)
		}
	})
}

// exit ends an executor that was not told to end.
func (w *Worker) exit(k fsm.ExecutorKey, code int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.executors[k] == nil {
		return
	}
	w.record(func(r *check.Recorder) { r.ExecutorMayEnd(k.AppID, k.ID, "it exits") })
	w.remove(k)
	w.report(&messages.ExecutorStateChanged{AppID: k.AppID, ExecID: k.ID, State: messages.ExecutorExited,
		ExitStatus: &code})
}

func (w *Worker) kill(k fsm.ExecutorKey) {
	if w.executors[k] == nil {
		return
	}
	w.record(func(r *check.Recorder) { r.ExecutorKilled(k.AppID, k.ID, w.ID, r.Exact()) })
	w.remove(k)
	code := 143
	w.report(&messages.ExecutorStateChanged{AppID: k.AppID, ExecID: k.ID, State: messages.ExecutorKilled,
		ExitStatus: &code})
}

func (w *Worker) remove(k fsm.ExecutorKey) {
	cores := w.executors[k].Executor.Cores
	w.record(func(r *check.Recorder) { r.CoresFreed(w.ID, k.AppID, k.ID, cores) })
	delete(w.executors, k)
	w.ended[k] = true
}

// report sends a state to the master, and to the next one if it does not answer
// (Worker.syncExecutorStateWithMaster).
func (w *Worker) report(m *messages.ExecutorStateChanged) {
	p := w.master
	w.wg.Go(func() {
		for range reportTries {
			if p != nil {
				ctx, cancel := context.WithTimeout(w.ctx, reportTimeout)
				_, err := p.Ask(ctx, "Master", m)
				cancel()
				if err == nil {
					return
				}
			}
			if !delay.For(w.ctx, w.config.Retry) {
				return
			}
			p = w.activeMaster()
		}
	})
}
