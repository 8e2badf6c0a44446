package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// poolPoll is the interval at which a pool's worker is looked at.
const poolPoll = 250 * time.Millisecond

// poolCheck is one run of CheckPool.
type poolCheck struct {
	*doctor
	pools   clusterpb.PoolsClient
	name    string
	workers []string      // that it has started
	limit   time.Duration // of each step
	before  view.Pool     // at the start
}

// CheckPool starts workers of a pool, runs the test job on them, and stops them, also after a failure or an
// interrupt. o.CanaryTimeout limits each of these steps.
func CheckPool(ctx context.Context, cl *client.Client, name string, o Options) (view.Result, error) {
	status, err := overview.Fetch(ctx, cl, false)
	if err != nil {
		return view.Result{}, err
	}
	cl.Discover(ctx)
	c := &poolCheck{doctor: &doctor{cl: cl, status: status, say: o.Progress}, pools: clusterpb.NewPoolsClient(cl),
		name: name, limit: o.CanaryTimeout}
	if c.before, err = c.look(ctx); err != nil {
		return view.Result{}, err
	}
	note := ""
	if err = c.start(ctx); err == nil {
		note, err = c.use(ctx)
	}
	stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), canaryKillTimeout)
	defer cancel()
	for _, worker := range c.workers {
		_, stopErr := c.pools.StopPoolWorker(stopping, &clusterpb.StopPoolWorkerRequest{Worker: worker})
		err = cmp.Or(err, stopErr)
	}
	if err == nil {
		err = c.await(ctx, "stop", func(in *view.Instance) bool { return in == nil })
	}
	if len(c.workers) > 1 {
		return view.Result{ID: name, Done: "checked", Note: note + ", and they have stopped"}, err
	}
	return view.Result{ID: name, Done: "checked", Note: note + ", and it has stopped"}, err
}

// sparkProcessMB is the memory of the Spark job's driver, and of each executor. Each also needs a core.
const sparkProcessMB = 512

// fitsOneWorker reports whether a worker of the pool can run the Spark job's driver and an executor.
func (c *poolCheck) fitsOneWorker() bool {
	return len(c.before.Spark) > 0 && c.before.Cores >= 2 && c.before.MemoryMB >= 2*sparkProcessMB
}

// wantedWorkers returns how many workers give the Spark job two with an executor, or 1 if the pool cannot start
// that many.
func (c *poolCheck) wantedWorkers() int {
	p, wanted := c.before, 3
	if c.fitsOneWorker() {
		wanted = 2
	}
	if len(p.Spark) == 0 || p.MemoryMB < sparkProcessMB || int(p.Max)-len(p.Workers) < wanted {
		return 1
	}
	return wanted
}

// start requests the workers. They are kept for their registration and the job.
func (c *poolCheck) start(ctx context.Context) error {
	for range c.wantedWorkers() {
		started, err := clusterpb.NewPoolsClient(c.cl.Once()).StartPoolWorker(ctx,
			&clusterpb.StartPoolWorkerRequest{Pool: c.name, KeepMs: 2 * c.limit.Milliseconds()})
		if err != nil {
			return err
		}
		c.workers = append(c.workers, started.GetWorker())
	}
	return nil
}

// use waits for the workers, and runs the test job on them.
func (c *poolCheck) use(ctx context.Context) (note string, err error) {
	began := time.Now()
	err = c.await(ctx, "register", func(in *view.Instance) bool {
		return in != nil && in.State == fsm.InstanceRunning.String()
	})
	if err != nil {
		return "", err
	}
	who := "worker " + c.workers[0]
	run := canaryRun{doctor: c.doctor, limit: c.limit, label: fsm.InstanceLabel(c.workers[0]), abort: c.failure}
	if len(c.workers) > 1 {
		who = "workers " + strings.Join(c.workers, ", ")
		run.label, run.shuffleCores = "pool="+c.name, int(c.before.Cores)+1 // more than one worker has
	}
	note = fmt.Sprintf("%s registered after %.1f s, ", who, time.Since(began).Seconds())
	var found diagnose.Finding
	if run.shuffleCores > 0 || c.fitsOneWorker() {
		run.version = c.before.Spark[len(c.before.Spark)-1]
		_, found = run.run(ctx)
	} else {
		found = run.runCommand(ctx)
	}
	if err := c.failure(ctx); err != nil {
		return "", err
	}
	if found.Level != diagnose.OK {
		return "", exit.Errorf(exit.Failed, "%s: %s; %s", who, found.Text, found.Advice)
	}
	return note + found.Text, nil
}

// look returns the pool; the zero value if there is none.
func (c *poolCheck) look(ctx context.Context) (view.Pool, error) {
	reply, err := c.pools.ListPools(ctx, &clusterpb.ListPoolsRequest{})
	for _, p := range view.PoolListOf(reply).Pools {
		if p.Name == c.name {
			return p, nil
		}
	}
	return view.Pool{}, err
}

// failure returns the error of the pool if it has failed since the start of the check.
func (c *poolCheck) failure(ctx context.Context) error {
	if p, err := c.look(ctx); err == nil && p.ErrorAt > c.before.ErrorAt {
		return exit.Errorf(exit.Failed, "pool %s failed: %s", c.name, p.Error)
	}
	return nil
}

// await reports the states of the workers until done has returned true for each. It gets nil for one that the pool
// no longer has.
func (c *poolCheck) await(ctx context.Context, verb string, done func(*view.Instance) bool) error {
	deadline := time.Now().Add(c.limit)
	for _, worker := range c.workers {
		if err := c.awaitWorker(ctx, worker, deadline, verb, done); err != nil {
			return err
		}
	}
	return nil
}

func (c *poolCheck) awaitWorker(ctx context.Context, worker string, deadline time.Time, verb string,
	done func(*view.Instance) bool) error {
	for said := ""; ; {
		p, err := c.look(ctx)
		var in *view.Instance
		if i := slices.IndexFunc(p.Workers, func(in view.Instance) bool { return in.Name == worker }); i >= 0 {
			in = &p.Workers[i]
		}
		switch {
		case errors.Is(err, client.ErrUnavailable):
		case err != nil:
			return err
		case done(in):
			return nil
		case in != nil && in.State+output.Because(in.Detail) != said:
			said = in.State + output.Because(in.Detail)
			c.say("worker %s: %s", worker, said)
		}
		if failure := c.failure(ctx); failure != nil {
			return failure
		}
		if err == nil && in == nil {
			return exit.Errorf(exit.Failed, "worker %s was stopped before it could %s; see clusterctl events",
				worker, verb)
		}
		if time.Now().After(deadline) {
			return exit.Errorf(exit.Timeout, "worker %s did not %s within %s; it is %s", worker, verb, c.limit, said)
		}
		if !delay.For(ctx, poolPoll) {
			return ctx.Err()
		}
	}
}

// poolStates returns a finding for each pool, and whether one can start workers.
func (d *doctor) poolStates(ctx context.Context) (out []diagnose.Finding, canGrow bool) {
	reply, _ := clusterpb.NewPoolsClient(d.cl).ListPools(ctx, &clusterpb.ListPoolsRequest{})
	for _, p := range view.PoolListOf(reply).Pools {
		found := diagnose.Finding{Check: "pools", Level: diagnose.OK, Where: "pool " + p.Name,
			Text: fmt.Sprintf("%d of at most %d workers are running", p.Running, p.Max)}
		switch p.State {
		case view.PoolFailing:
			found.Level, found.Text, found.Advice = diagnose.Problem, p.Error, "clusterctl pools check "+p.Name
		case view.PoolBlocked:
			found.Level, found.Advice = diagnose.Warning, "clusterctl pools list shows the provider's reason"
			found.Text = "a worker has exceeded the pool's queueTimeout, so other pools are tried first"
		}
		out, canGrow = append(out, found), canGrow || p.Max > 0
	}
	return out, canGrow
}
