// Package reload replaces the agents of workers in batches, across failovers.
package reload

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Options control a reload.
type Options struct {
	BatchSize int           // workers that are reloaded at once
	Timeout   time.Duration // for each worker
	// SkipUnsupported leaves out workers without a supervisor. Otherwise they prevent the whole reload.
	SkipUnsupported bool
	Progress        func(format string, args ...any)
}

const (
	// retryPause is the pause before a pending request is repeated. The leader itself waits for a second.
	retryPause = 20 * time.Millisecond
	// checksAtOnce limits the concurrent requests that check workers.
	checksAtOnce = 32
	// namedWorkers limits the workers that an error lists.
	namedWorkers = 10
)

// LiveWorkers returns the IDs of all workers that are not DEAD.
func LiveWorkers(ctx context.Context, cl *client.Client) (ids []string, _ error) {
	reply, err := cl.Admin().ListWorkers(ctx, &clusterpb.ListWorkersRequest{})
	if err != nil {
		return nil, err
	}
	for _, w := range reply.GetWorkers() {
		if w.GetState() != "DEAD" {
			ids = append(ids, w.GetId())
		}
	}
	if len(ids) == 0 {
		return nil, errors.New("no live workers to reload")
	}
	return ids, nil
}

// Run checks all workers, then reloads them in batches. It starts no batch after a failure. The results
// cover the workers that were reloaded or skipped, also if there is an error.
func Run(ctx context.Context, cl *client.Client, names []string, o Options) (*view.Results, error) {
	cl.Discover(ctx)
	r := &rollout{cl: cl, Options: o, results: view.ResultsOf()}
	ids, err := r.checkAll(ctx, names)
	if err != nil {
		return r.results, err
	}
	reloaded := map[string]*reply{}
	for batch := range slices.Chunk(ids, o.BatchSize) {
		r.Progress("reloading %s (%d of %d done)", list(batch), len(reloaded), len(ids))
		replies, errs := concurrently(batch, func(id string) (*reply, error) { return r.reload(ctx, id) })
		for i, w := range replies {
			if errs[i] == nil {
				reloaded[w.GetId()] = w
				r.results.Results = append(r.results.Results, view.WorkerReloaded(w))
			}
		}
		err := errors.Join(errs...)
		if err == nil && len(ids) > 1 {
			err = r.checkEarlier(ctx, reloaded)
		}
		if err != nil {
			if len(ids) > 1 {
				err = fmt.Errorf("%w; stopped with %d of %d workers reloaded", err, len(reloaded), len(ids))
			}
			return r.results, err
		}
	}
	return r.results, nil
}

type reply = clusterpb.ReloadWorkerReply

type rollout struct {
	Options
	cl      *client.Client
	results *view.Results
}

// checkAll returns the IDs of the workers to reload, each once.
func (r *rollout) checkAll(ctx context.Context, names []string) (ids []string, _ error) {
	var unsupported []*reply
	seen := map[string]bool{}
	for some := range slices.Chunk(names, checksAtOnce) {
		replies, errs := concurrently(some, func(name string) (*reply, error) {
			return r.await(ctx, &clusterpb.ReloadWorkerRequest{Id: name})
		})
		for i, w := range replies {
			switch {
			case errs[i] != nil:
				return nil, errs[i]
			case seen[w.GetId()]:
			case w.GetState() == clusterpb.ReloadWorkerReply_STATE_UNSUPPORTED:
				unsupported = append(unsupported, w)
			default:
				ids = append(ids, w.GetId())
			}
			seen[w.GetId()] = true
		}
	}
	if len(unsupported) > 0 && !r.SkipUnsupported {
		return nil, unsupportedError(unsupported, len(ids))
	}
	for _, w := range unsupported {
		r.results.Results = append(r.results.Results, view.WorkerSkipped(w))
	}
	return ids, nil
}

func unsupportedError(workers []*reply, supported int) error {
	text := fmt.Sprintf("cannot reload worker %s: %s", workers[0].GetId(), workers[0].GetProblem())
	if others := workers[1:]; len(others) > 0 {
		var ids []string
		for _, w := range others {
			ids = append(ids, w.GetId())
		}
		text += fmt.Sprintf(" (also without a supervisor: %s)", list(ids))
	}
	if supported > 0 {
		text += "; nothing was reloaded: use --skip-unsupported to reload the rest"
	}
	return errors.New(text)
}

// checkEarlier fails if a new agent that had connected has since been rolled back.
func (r *rollout) checkEarlier(ctx context.Context, reloaded map[string]*reply) error {
	list, err := r.cl.Admin().ListWorkers(ctx, &clusterpb.ListWorkersRequest{})
	if err != nil {
		return err
	}
	return rolledBack(list.GetWorkers(), reloaded)
}

func rolledBack(workers []*clusterpb.WorkerView, reloaded map[string]*reply) error {
	for _, w := range workers {
		was, agent := reloaded[w.GetId()], w.GetAgent()
		if was != nil && agent.GetStart() == "rolled-back" && agent.GetGeneration() > was.GetGeneration() {
			return fmt.Errorf("worker %s was rolled back after its reload: %s", w.GetId(), agent.GetDetail())
		}
	}
	return nil
}

// reload replaces the agent that a worker has now: it may have had a crash since checkAll.
func (r *rollout) reload(ctx context.Context, id string) (*reply, error) {
	w, err := r.await(ctx, &clusterpb.ReloadWorkerRequest{Id: id})
	if err == nil && w.GetState() == clusterpb.ReloadWorkerReply_STATE_READY {
		w, err = r.await(ctx, &clusterpb.ReloadWorkerRequest{Id: id, Incarnation: w.GetIncarnation(),
			Generation: w.GetGeneration(), RequestId: rand.Text()})
	}
	if err == nil && w.GetState() != clusterpb.ReloadWorkerReply_STATE_RELOADED {
		err = unsupportedError([]*reply{w}, 0)
	}
	return w, err
}

// await repeats a request while it is pending. A failed reload is an error.
func (r *rollout) await(ctx context.Context, request *clusterpb.ReloadWorkerRequest) (*reply, error) {
	for began := time.Now(); ; {
		w, err := r.cl.Admin().ReloadWorker(ctx, request)
		switch {
		case err != nil:
			return nil, err
		case w.GetState() == clusterpb.ReloadWorkerReply_STATE_FAILED:
			return nil, fmt.Errorf("reload of worker %s failed: %s", w.GetId(), w.GetProblem())
		case w.GetState() != clusterpb.ReloadWorkerReply_STATE_PENDING:
			return w, nil
		case time.Since(began) < r.Timeout:
		case request.GetGeneration() == 0:
			return nil, exit.Errorf(exit.Timeout, "timed out after %s: worker %s is not connected to the leader; "+
				"see clusterctl events %s and the worker's log", r.Timeout, w.GetId(), w.GetId())
		default:
			return nil, exit.Errorf(exit.Timeout, "timed out after %s: the reload of worker %s has not finished; "+
				"see clusterctl events %s", r.Timeout, w.GetId(), w.GetId())
		}
		if !delay.For(ctx, retryPause) {
			return nil, ctx.Err()
		}
	}
}

func concurrently(names []string, f func(name string) (*reply, error)) ([]*reply, []error) {
	replies, errs := make([]*reply, len(names)), make([]error, len(names))
	var all sync.WaitGroup
	for i, name := range names {
		all.Go(func() { replies[i], errs[i] = f(name) })
	}
	all.Wait()
	return replies, errs
}

func list(ids []string) string {
	if more := len(ids) - namedWorkers; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(ids[:namedWorkers], ", "), more)
	}
	return strings.Join(ids, ", ")
}
