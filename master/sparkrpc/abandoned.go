package sparkrpc

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/master/apps/abandoned"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

const (
	// abandonedDelay keeps the questions to drivers out of the busiest moment of a failover. It is also the pause
	// between attempts.
	abandonedDelay = 2 * time.Second
	// abandonedTimeout is Spark's default timeout of an ask.
	abandonedTimeout = 2 * time.Minute
)

// killAbandonedLater has the executors killed that a driver has given up, after its request for that may have been
// lost. ctx is that of the connection.
func (e *Endpoint) killAbandonedLater(ctx context.Context, p *rpcenv.Peer, appID string) {
	if _, due := e.abandonedDue.LoadOrStore(p, true); due {
		return
	}
	go func() {
		defer goroutines.Recover(e.deps.Log, "application "+appID)
		connected := delay.For(ctx, abandonedDelay)
		e.abandonedDue.Delete(p)
		if connected && undecided(e.killAbandoned(ctx, p, appID)) {
			e.killAbandonedLater(ctx, p, appID)
		}
	}()
}

// followUp returns the error of a driver's request about its executors, and has a lost request made up for. A kill
// that lowers the total begins with RequestExecutors, and is not sent if that fails.
func (e *Endpoint) followUp(ctx context.Context, p *rpcenv.Peer, appID string, err error) error {
	if undecided(err) {
		e.killAbandonedLater(ctx, p, appID)
	}
	return err
}

// errWorkerAway postpones the kill of an executor. A driver also offers no tasks to an executor that has died with
// its worker. That loss must reach the driver as such, or the failed tasks count against the application.
var errWorkerAway = errors.New("the executor's worker is not connected")

// killAbandoned returns the error of the proposal, if it has made one, or errWorkerAway.
func (e *Endpoint) killAbandoned(ctx context.Context, p *rpcenv.Peer, appID string) error {
	a, ok := e.appOf(p)
	if !ok || a.ID != appID {
		return nil
	}
	running := map[int]string{} // the workers, by executor
	for x := range e.deps.State().Executors(a) {
		if x.State == fsm.ExecutorRunning {
			running[x.ID] = x.WorkerID
		}
	}
	if len(running) == 0 {
		return nil
	}
	asking, cancel := context.WithTimeout(ctx, abandonedTimeout)
	defer cancel()
	ids, err := abandoned.Executors(asking, p, slices.Sorted(maps.Keys(running)))
	if err != nil {
		e.deps.Log.Debug("driver not asked for the executors that it has given up", "app", appID, "error", err)
	}
	if len(ids) == 0 {
		return nil
	}
	workers := e.deps.Workers()
	away := func(id int) bool { return workers != nil && !workers.Connected(running[id]) }
	return e.killUnlessAway(ctx, appID, ids, away)
}

// killUnlessAway kills the executors whose workers are connected. It returns errWorkerAway if any others remain.
func (e *Endpoint) killUnlessAway(ctx context.Context, appID string, ids []int, away func(id int) bool) error {
	reachable := slices.DeleteFunc(slices.Clone(ids), away)
	if len(reachable) > 0 {
		e.deps.Log.Info("killing executors that their driver has given up", "app", appID, "executors", reachable)
		if err := e.deps.Propose(ctx, &fsm.KillExecutors{AppID: appID, IDs: reachable, At: now()}, nil); err != nil {
			return err
		}
	}
	if len(reachable) < len(ids) {
		return errWorkerAway
	}
	return nil
}
