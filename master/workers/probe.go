package workers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"syscall"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/workers/health"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// Prober asks workers whether they are there, on new connections.
type Prober struct {
	Log  *slog.Logger
	Dial func(ctx context.Context, a wire.Address, d rpcenv.Dialect) (*rpcenv.Peer, error)
	// Ask, if set, replaces the question whether a worker has an endpoint. Tests in virtual time
	// have no connections.
	Ask func(ctx context.Context, w *fsm.Worker, endpoint string) (bool, error)
}

// Probe asks a worker's Spark port for the endpoint Worker, which Spark's own workers and ours
// have. The answer comes from the process, not from its kernel. It returns health.ErrRestarting if the
// worker's supervisor answers instead, and health.ErrExited if its reaper does.
func (p *Prober) Probe(ctx context.Context, w *fsm.Worker) error {
	err := p.probeAgent(ctx, w)
	if err == nil || w.Kind != fsm.WorkerFiresteel || p.Ask != nil || ctx.Err() != nil ||
		errors.Is(err, syscall.ECONNREFUSED) {
		return err
	}
	return p.probeSupervisor(ctx, w, err)
}

func (p *Prober) probeAgent(ctx context.Context, w *fsm.Worker) error {
	exists, err := p.askForEndpoint(ctx, w, peers.Worker)
	return workerExists(w, exists, err)
}

// askForEndpoint reports whether the process at a worker's address has an endpoint.
func (p *Prober) askForEndpoint(ctx context.Context, w *fsm.Worker, name string) (exists bool, err error) {
	if p.Ask != nil {
		return p.Ask(ctx, w, name)
	}
	defer func() {
		if cause := recover(); cause != nil {
			goroutines.Report(p.Log, "worker "+w.ID, cause)
			err = fmt.Errorf("ask worker %s: %v", w.ID, cause)
		}
	}()
	dialect, err := peers.WorkerDialect(w)
	if err != nil {
		return false, err
	}
	peer, err := p.Dial(ctx, wire.Address{Host: w.Host, Port: w.Port}, dialect)
	if err != nil {
		return false, err
	}
	defer peer.Close()
	peer.HideAddress() // or Spark's own worker would take this master for lost, and register again
	return peers.Exists(ctx, peer, name)
}

// Ping is Probe on the open connection of one of Spark's own workers. For any other it returns
// health.ErrNoPing.
func (m *Manager) Ping(ctx context.Context, w *fsm.Worker) error {
	conn, ok := m.deps.Dispatcher.Conn(w.ID)
	if !ok {
		return health.ErrNoPing
	}
	spark, ok := conn.(*sparkWorkerConn)
	if !ok {
		return health.ErrNoPing
	}
	exists, err := peers.Exists(ctx, spark.peer, peers.Worker)
	return workerExists(w, exists, err)
}

func workerExists(w *fsm.Worker, exists bool, err error) error {
	if err == nil && !exists {
		return fmt.Errorf("%s:%d is no longer a Spark worker", w.Host, w.Port)
	}
	return err
}
