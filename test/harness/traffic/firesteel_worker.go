package traffic

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"github.com/firesteel/firesteel/worker/uplink/session"
)

// FiresteelWorker simulates clusterd worker with its real leader search and session. It starts no
// processes: an executor is RUNNING as soon as it is launched. It runs no drivers and does not gossip.
type FiresteelWorker struct {
	config     WorkerConfig
	addr       wire.Address
	env        *rpcenv.Env // responds to probes
	outbox     *session.Outbox
	terms      session.Terms
	registered chan struct{} // closed when the first session is open
	stop       context.CancelFunc
	wg         sync.WaitGroup

	mu        sync.Mutex
	executors map[fsm.ExecutorKey]*clusterpb.ExecutorReport // running, or exited and not acknowledged
	usage     *clusterpb.WorkerUsage
	measured  time.Time
}

// measureInterval is how often a worker measures its utilization, as in worker/measure.
const measureInterval = 2 * time.Second

// StartFiresteelWorker starts a worker, which registers in the background. Of the configuration it uses
// Host, Port, Masters, SparkPorts, Table and Cores.
func StartFiresteelWorker(ctx context.Context, c WorkerConfig) (*FiresteelWorker, error) {
	c.Host, c.Cores = cmp.Or(c.Host, "127.0.0.1"), cmp.Or(c.Cores, workerCores)
	ln, err := net.Listen("tcp", net.JoinHostPort(c.Host, strconv.Itoa(c.Port)))
	if err != nil {
		return nil, fmt.Errorf("start a simulated worker: %w", err)
	}
	w := &FiresteelWorker{
		config: c, addr: wire.Address{Host: c.Host, Port: ln.Addr().(*net.TCPAddr).Port},
		outbox: session.NewOutbox(), registered: make(chan struct{}),
		executors: map[fsm.ExecutorKey]*clusterpb.ExecutorReport{},
	}
	w.env = rpcenv.New(rpcenv.Config{
		Address: w.addr, Endpoints: map[string]rpcenv.Endpoint{"Worker": client.NoEndpoint{}},
		ProbeSUID: c.Table.Newest().ProbeSUID, Logger: client.DiscardLog,
	})
	w.env.Serve(ln)
	ctx, w.stop = context.WithCancel(context.WithoutCancel(ctx))
	w.wg.Go(func() { w.followLeader(ctx) })
	return w, nil
}

// WaitRegistered waits for the first session.
func (w *FiresteelWorker) WaitRegistered(ctx context.Context) error {
	select {
	case <-w.registered:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("simulated worker %s was not registered: %w", w.addr, context.Cause(ctx))
	}
}

// Close stops the worker without notice to the masters.
func (w *FiresteelWorker) Close() {
	w.stop()
	_ = w.env.Close() // closes the connections either way
	w.wg.Wait()
}

// followLeader keeps a session open.
func (w *FiresteelWorker) followLeader(ctx context.Context) {
	search := discovery.NewLeaderSearch(func(ctx context.Context) ([]string, error) {
		view, err := discovery.RequestView(ctx, w.config.Masters, nil, "")
		return discovery.LeaderFirst(view), err
	}, client.DiscardLog)
	s := &session.Session{
		Log: client.DiscardLog, Worker: firesteelCommands{w}, Terms: &w.terms, Outbox: w.outbox,
		Lease: lease.New(5*time.Minute, func(time.Duration) {}), Usage: w.measure,
	}
	registered := sync.OnceFunc(func() { close(w.registered) })
	for addr, ok := search.Next(ctx); ok; addr, ok = search.Next(ctx) {
		opened := false
		err := s.Run(ctx, cmp.Or(w.config.SparkPorts[addr], addr), func(*clusterpb.Welcome, uint64) {
			opened = true
			registered()
		})
		if opened {
			s.AwaitReconnect(ctx)
		}
		search.Result(addr, opened, err)
	}
}

// measure returns the latest utilization sample, in which every executor is busy.
func (w *FiresteelWorker) measure() *clusterpb.WorkerUsage {
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.measured) < measureInterval {
		return w.usage
	}
	w.usage, w.measured = &clusterpb.WorkerUsage{}, time.Now()
	for key := range w.executors {
		w.usage.Executors = append(w.usage.Executors, &clusterpb.ExecutorUsage{
			AppId: key.AppID, ExecutorId: int32(key.ID), Activity: &clusterpb.ExecutorActivity{Busy: true, Used: true},
			Usage: &clusterpb.ProcessUsage{Cores: 1, MemoryBytes: 400 << 20},
		})
	}
	return w.usage
}

// firesteelCommands implements session.Commands.
type firesteelCommands struct{ w *FiresteelWorker }

func (c firesteelCommands) Hello() *clusterpb.Hello {
	w, version := c.w, c.w.config.Table.Newest().Version
	w.mu.Lock()
	defer w.mu.Unlock()
	id := fmt.Sprintf("worker-%s-%d", w.addr.Host, w.addr.Port)
	return &clusterpb.Hello{
		Id: id, Incarnation: id, Host: w.addr.Host, Port: int32(w.addr.Port), WebUiUrl: "http://" + w.addr.String(),
		Cores: int32(w.config.Cores), MemoryMb: workerMemory, SeenTerm: w.terms.Highest(),
		Homes: []*clusterpb.SparkHome{{Version: version, Build: releases.Label(w.config.Table.Build(), version)},
			{Version: version, Build: releases.AnySpark}},
		Executors: slices.Collect(maps.Values(w.executors)), Protocol: rpc.Protocol,
	}
}

func (c firesteelCommands) LaunchExecutor(l *clusterpb.LaunchExecutor) {
	c.report(l.GetAppId(), l.GetExecutorId(), clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING)
}

func (c firesteelCommands) KillExecutor(k *clusterpb.KillExecutor) {
	c.report(k.GetAppId(), k.GetExecutorId(), clusterpb.ExecutorState_EXECUTOR_STATE_KILLED)
}

func (c firesteelCommands) report(app string, id int32, state clusterpb.ExecutorState) {
	r := &clusterpb.ExecutorReport{AppId: app, ExecutorId: id, State: state}
	c.w.mu.Lock()
	defer c.w.mu.Unlock()
	c.w.executors[fsm.ExecutorKey{AppID: app, ID: int(id)}] = r
	c.w.outbox.Put(&clusterpb.WorkerMessage{Message: &clusterpb.WorkerMessage_Executor{Executor: r}})
}

func (c firesteelCommands) ExecutorAcknowledged(a *clusterpb.ExecutorAck) {
	if a.GetState() == clusterpb.ExecutorState_EXECUTOR_STATE_KILLED {
		c.w.mu.Lock()
		defer c.w.mu.Unlock()
		delete(c.w.executors, fsm.ExecutorKey{AppID: a.GetAppId(), ID: int(a.GetExecutorId())})
	}
}

func (firesteelCommands) ApplicationFinished(string)               {}
func (firesteelCommands) LaunchDriver(*clusterpb.LaunchDriver)     {}
func (firesteelCommands) KillDriver(string)                        {}
func (firesteelCommands) DriverAcknowledged(string)                {}
func (firesteelCommands) Decommission()                            {}
func (firesteelCommands) Recommission()                            {}
func (firesteelCommands) LearnMasters(*clusterpb.MasterList)       {}
func (firesteelCommands) ExamineMachine(*clusterpb.ExamineMachine) {}
