// Package wait waits for applications, drivers and drains, across failovers.
package wait

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Drain waits until drained workers are empty. With kill, it kills what is left after the timeout.
func Drain(
	ctx context.Context, cl *client.Client, workers []*clusterpb.DrainedWorker, kill bool, o Options,
) ([]*clusterpb.DrainedWorker, error) {
	cl.Discover(ctx)
	w, limit := drainWait{cl: cl, say: o.Progress}, o.Timeout
	for _, d := range workers {
		w.ids = append(w.ids, d.GetId())
		if protected := view.ProtectedWork(d); protected != "" {
			w.say("worker %s has %s", d.GetId(), protected)
		}
	}
	left, err := w.until(ctx, limit)
	if errors.Is(err, errStillRuns) && kill {
		limit = evictTime
		left, err = w.evict(ctx)
	}
	if errors.Is(err, errStillRuns) {
		return nil, exit.Errorf(exit.Timeout, "timed out after %s; still running: %s; the workers stay drained", limit,
			busyOnes(left))
	}
	return left, err
}

const (
	// drainPoll is the interval at which workers that are being drained are looked at.
	drainPoll = 500 * time.Millisecond
	// evictTime bounds the wait for drivers that were killed: spark.worker.driverTerminateTimeout
	// is 10 s.
	evictTime = 2 * time.Minute
)

// errStillRuns is returned if drained workers were not empty in time.
var errStillRuns = errors.New("drained workers are not empty")

// drainWait waits for drained workers to become empty.
type drainWait struct {
	cl    *client.Client
	ids   []string
	last  string
	named []string                         // the IDs of the drivers that have been reported
	say   func(format string, args ...any) // progress, for people
}

// until waits until nothing runs on the workers any more. It returns errStillRuns after limit, if
// that is above 0.
func (w *drainWait) until(ctx context.Context, limit time.Duration) (left []*clusterpb.DrainedWorker, err error) {
	began := time.Now()
	heard := began
	for {
		now, err := w.look(ctx)
		switch {
		case err == nil:
			heard, left = time.Now(), now
			busy := busyOnes(left)
			if busy == "" {
				return left, nil
			}
			if busy != w.last {
				w.say("still running: %s", busy)
				w.last = busy
				w.nameDrivers(ctx)
			}
		case !errors.Is(err, client.ErrUnavailable), time.Since(heard) > client.MaxOutage:
			return nil, err
		}
		if limit > 0 && time.Since(began) >= limit {
			return left, errStillRuns
		}
		if !delay.For(ctx, drainPoll) {
			return nil, ctx.Err()
		}
	}
}

// look returns what runs on the workers. A DEAD worker is listed with its drivers for as long as they are held.
func (w *drainWait) look(ctx context.Context) ([]*clusterpb.DrainedWorker, error) {
	reply, err := w.cl.Admin().ListWorkers(ctx, &clusterpb.ListWorkersRequest{})
	if err != nil {
		return nil, err
	}
	var left []*clusterpb.DrainedWorker
	for _, id := range w.ids {
		d := &clusterpb.DrainedWorker{Id: id}
		if i := slices.IndexFunc(reply.GetWorkers(),
			func(v *clusterpb.WorkerView) bool { return v.GetId() == id }); i >= 0 {
			v := reply.GetWorkers()[i]
			if v.GetState() == "ALIVE" {
				return nil, exit.Errorf(exit.Failed, "worker %s is no longer drained: it was restarted "+
					"or undrained", id)
			}
			d.Executors, d.Drivers, d.ShuffleApps = v.GetExecutors(), v.GetDrivers(), v.GetShuffleApps()
			if v.GetState() == "DEAD" {
				d.DeadReason = v.GetReason()
			}
		}
		left = append(left, d)
	}
	return left, nil
}

// runsThere says what runs on a worker: "1 executor, 2 drivers".
func runsThere(w *clusterpb.DrainedWorker) string {
	var out []string
	if n := w.GetExecutors(); n > 0 {
		out = append(out, units.Plural(n, "executor"))
	}
	if n := w.GetDrivers(); n > 0 {
		out = append(out, units.Plural(n, "driver"))
	}
	if n := w.GetShuffleApps(); n > 0 {
		out = append(out, view.ShuffleFiles(n))
	}
	if w.GetDeadReason() != "" {
		out = append(out,
			"held for the lease of a DEAD worker; if its host is down, run clusterctl worker confirm-down")
	}
	return strings.Join(out, ", ")
}

func busyOnes(workers []*clusterpb.DrainedWorker) string {
	var out []string
	for _, w := range workers {
		if w.GetExecutors()+w.GetDrivers()+w.GetShuffleApps() > 0 {
			out = append(out, fmt.Sprintf("%s (%s)", w.GetId(), runsThere(w)))
		}
	}
	return strings.Join(out, ", ")
}

// evict ends what still runs on the workers.
func (w *drainWait) evict(ctx context.Context) ([]*clusterpb.DrainedWorker, error) {
	reply, err := w.cl.Admin().EvictWorkers(ctx, &clusterpb.EvictWorkersRequest{Ids: w.ids})
	if err != nil {
		return nil, err
	}
	w.say("killed %s and %s", units.Plural(reply.GetExecutors(), "executor"),
		units.Plural(reply.GetDrivers(), "driver"))
	return w.until(ctx, evictTime)
}
