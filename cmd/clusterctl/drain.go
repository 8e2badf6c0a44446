package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func drainCommand() *cli.Command {
	return &cli.Command{
		Name: "drain", Usage: "decommission workers: their executors are told to leave, and nothing is placed there " +
			"any more", ArgsUsage: "WORKER...",
		Description: "A drained worker gets no work again, also after a failover, until it restarts or is\n" +
			"undrained. Drain those that have to go together with one command: what leaves one of them is\n" +
			"not placed on the next.\n\n" +
			"WORKER is an ID, a full or short hostname, or the address that the web UI shows.\n\n" +
			"   clusterctl worker drain --wait --wait-timeout 10m --then-kill w1 w2 w3",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "wait", Usage: "wait until nothing runs on them any more"},
			&cli.DurationFlag{Name: "wait-timeout",
				Usage: "stop waiting after `TIME`; they stay drained (default: no limit)"},
			&cli.BoolFlag{Name: "then-kill",
				Usage: "after --wait-timeout, end what still runs there; supervised drivers start again elsewhere"},
		},
		Action: runDrain,
	}
}

func runDrain(c *cli.Context) error {
	limit, kill := c.Duration("wait-timeout"), c.Bool("then-kill")
	switch {
	case limit < 0:
		return usage.Errorf(c, "--wait-timeout %s: give a time above 0, such as 10m", limit)
	case limit > 0 && !c.Bool("wait"):
		return usage.Errorf(c, "--wait-timeout needs --wait")
	case kill && limit == 0:
		return usage.Errorf(c, "--then-kill needs --wait and --wait-timeout, after which it ends what still runs")
	}
	return with(c, 1, -1, "the ID or hostname of a worker", func(ctx context.Context, cl *client) error {
		reply, err := ask(ctx, cl, func(ctx context.Context, m master) (*clusterpb.DrainWorkersReply, error) {
			return m.admin.DrainWorkers(ctx, &clusterpb.DrainWorkersRequest{Ids: c.Args().Slice()})
		})
		if err != nil {
			return err
		}
		if !c.Bool("wait") {
			return show(c, drained(reply.GetWorkers()))
		}
		cl.learn(ctx)
		w := drainWait{client: cl, say: progress(c)}
		for _, d := range reply.GetWorkers() { // the arguments may be hostnames
			w.ids = append(w.ids, d.GetId())
		}
		left, err := w.until(ctx, limit)
		if errors.Is(err, errStillRuns) && kill {
			limit = evictTime
			left, err = w.evict(ctx)
		}
		if errors.Is(err, errStillRuns) {
			return exit(exitTimeout, "after %s there still run: %s; the workers stay drained", limit, busyOnes(left))
		}
		if err != nil {
			return err
		}
		return show(c, drained(left))
	})
}

func drained(workers []*clusterpb.DrainedWorker) *results {
	out := &results{Results: []*done{}}
	for _, w := range workers {
		note := "nothing runs there"
		if w.GetExecutors()+w.GetDrivers() > 0 {
			note = "still there: " + runsThere(w)
		}
		out.Results = append(out.Results, &done{ID: w.GetId(), Done: "drained", Note: note})
	}
	return out
}

const (
	// drainPoll is the interval at which workers that are being drained are looked at.
	drainPoll = 500 * time.Millisecond
	// evictTime bounds the wait for drivers that were killed: spark.worker.driverTerminateTimeout
	// is 10 s.
	evictTime = 2 * time.Minute
)

// errStillRuns is returned if drained workers were not empty in time.
var errStillRuns = errors.New("something still runs on drained workers")

// drainWait waits for drained workers to become empty.
type drainWait struct {
	*client
	ids  []string
	last string
	say  func(format string, args ...any) // progress, for people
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
			}
		case !errors.Is(err, errNoMaster), time.Since(heard) > maxOutage:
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

// look returns the workers on which something runs. One that is not listed any more, or is DEAD,
// runs nothing.
func (w *drainWait) look(ctx context.Context) ([]*clusterpb.DrainedWorker, error) {
	reply, err := ask(ctx, w.client, func(ctx context.Context, m master) (*clusterpb.ListWorkersReply, error) {
		return m.admin.ListWorkers(ctx, &clusterpb.ListWorkersRequest{})
	})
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
				return nil, exit(exitFailed, "worker %s takes work again: it was restarted or undrained", id)
			}
			d.Executors, d.Drivers = v.GetExecutors(), v.GetDrivers()
		}
		left = append(left, d)
	}
	return left, nil
}

// runsThere says what runs on a worker: "1 executor, 2 drivers".
func runsThere(w *clusterpb.DrainedWorker) string {
	var out []string
	if n := w.GetExecutors(); n > 0 {
		out = append(out, plural(n, "executor"))
	}
	if n := w.GetDrivers(); n > 0 {
		out = append(out, plural(n, "driver"))
	}
	return strings.Join(out, ", ")
}

func busyOnes(workers []*clusterpb.DrainedWorker) string {
	var out []string
	for _, w := range workers {
		if w.GetExecutors()+w.GetDrivers() > 0 {
			out = append(out, fmt.Sprintf("%s (%s)", w.GetId(), runsThere(w)))
		}
	}
	return strings.Join(out, ", ")
}

// evict ends what still runs on the workers.
func (w *drainWait) evict(ctx context.Context) ([]*clusterpb.DrainedWorker, error) {
	reply, err := ask(ctx, w.client, func(ctx context.Context, m master) (*clusterpb.EvictWorkersReply, error) {
		return m.admin.EvictWorkers(ctx, &clusterpb.EvictWorkersRequest{Ids: w.ids})
	})
	if err != nil {
		return nil, err
	}
	w.say("ended %s and %s", plural(reply.GetExecutors(), "executor"), plural(reply.GetDrivers(), "driver"))
	return w.until(ctx, evictTime)
}
