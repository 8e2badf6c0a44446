package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/util/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
)

const (
	// watchSilence is how long a master that reports on a driver may be silent: it sends a message
	// every second.
	watchSilence = 3 * time.Second
	// maxOutage is how long a wait goes on while no master answers. A failover takes a second or
	// two.
	maxOutage = 2 * time.Minute
)

func waitTimeoutFlag() cli.Flag {
	return &cli.DurationFlag{Name: "wait-timeout",
		Usage: "stop waiting after `TIME`; what is waited for goes on (default: no limit)"}
}

func waitCommand() *cli.Command {
	return &cli.Command{
		Name: "wait", Usage: "wait until an application or a driver has ended, and exit with its result",
		ArgsUsage: "ID",
		Description: "Failovers are waited out. Exit codes: 0 FINISHED, 10 FAILED, 11 KILLED, 12 ERROR, 13\n" +
			"not known any more, 5 --wait-timeout.",
		Flags: []cli.Flag{waitTimeoutFlag(), &cli.BoolFlag{Name: "running",
			Usage: "only until it runs: an application with an executor, a driver on a worker"}},
		Action: runWait,
	}
}

func runWait(c *cli.Context) error {
	return with(c, 1, 1, "the ID of an application or a driver", func(ctx context.Context, cl *client) error {
		return waitForEither(c, ctx, cl, c.Args().First())
	})
}

// waitForEither waits for the application or the driver with an id.
func waitForEither(c *cli.Context, ctx context.Context, cl *client, id string) error {
	_, err := findApp(ctx, cl, id, false)
	if err == nil {
		return waitForApp(c, ctx, cl, id)
	}
	if codeOf(err) != codes.NotFound {
		return err
	}
	if err = waitFor(c, ctx, cl, id, false); codeOf(err) == codes.NotFound {
		return exit(exitNotFound,
			"there is no application or driver %s; ended ones are remembered only for a while", id)
	}
	return err
}

func runDriverWait(c *cli.Context) error {
	return with(c, 1, 1, "the ID of a driver", func(ctx context.Context, cl *client) error {
		return waitFor(c, ctx, cl, c.Args().First(), false)
	})
}

var errWaitTimeout = errors.New("--wait-timeout has passed")

// boundWait applies --wait-timeout.
func boundWait(c *cli.Context, ctx context.Context) (context.Context, context.CancelFunc, error) {
	switch d := c.Duration("wait-timeout"); {
	case d < 0:
		return nil, nil, usage.Errorf(c, "--wait-timeout %s: give a time above 0", d)
	case d > 0:
		ctx, cancel := context.WithTimeoutCause(ctx, d, errWaitTimeout)
		return ctx, cancel, nil
	}
	return ctx, func() {}, nil
}

// appPoll is the interval at which an application that is waited for is looked at.
const appPoll = 500 * time.Millisecond

// waitForApp waits until an application has ended, shows it, and returns its result as the exit code.
func waitForApp(c *cli.Context, ctx context.Context, cl *client, id string) error {
	ctx, cancel, err := boundWait(c, ctx)
	if err != nil {
		return err
	}
	defer cancel()
	cl.learn(ctx)
	say, last, heard := progress(c), "", time.Now()
	for {
		a, err := findApp(ctx, cl, id, false)
		switch {
		case errors.Is(context.Cause(ctx), errWaitTimeout):
			return exit(exitTimeout, "application %s has not %s after %s, and goes on", id, waitedFor(c),
				c.Duration("wait-timeout"))
		case codeOf(err) == codes.NotFound:
			return exit(exitDriverUnknown,
				"application %s has ended, and its result is not retained any more (spark.deploy.retainedApplications)",
				id)
		case err != nil && (!errors.Is(err, errNoMaster) || time.Since(heard) > maxOutage):
			return err
		case err == nil && a.Ended != 0:
			if err := show(c, a); err != nil {
				return err
			}
			return resultOfApp(a)
		case err == nil && c.Bool("running") && a.appJSON.Executors > 0:
			return show(c, a)
		case err == nil:
			heard = time.Now()
			if now := a.progress(); now != last {
				say("%s %s", id, now)
				last = now
			}
		}
		if !delay.For(ctx, appPoll) && !errors.Is(context.Cause(ctx), errWaitTimeout) {
			return ctx.Err()
		}
	}
}

func waitedFor(c *cli.Context) string {
	if c.Bool("running") {
		return "begun"
	}
	return "ended"
}

// progress describes a live application in a line.
func (a *appShownJSON) progress() string {
	if len(a.Waiting) > 0 {
		return a.State + ": " + a.Waiting[0].Reason
	}
	return fmt.Sprintf("%s with %d executors", a.State, a.appJSON.Executors)
}

func resultOfApp(a *appShownJSON) error {
	code := map[string]int{"FAILED": exitDriverFailed, "KILLED": exitDriverKilled}[a.State]
	if code == exitOK {
		return nil
	}
	return exit(code, "application %s %s%s", a.ID, a.State, because(firstLine(a.Message)))
}

// waitFor follows a driver to its end, shows it, and returns its result as the exit code. ours is
// set for a driver that was just submitted: if no master has it any more, it has ended and is not
// retained.
func waitFor(c *cli.Context, ctx context.Context, cl *client, id string, ours bool) error {
	ctx, cancel, err := boundWait(c, ctx)
	if err != nil {
		return err
	}
	defer cancel()
	cl.learn(ctx)
	w := watcher{client: cl, id: id, known: ours, say: progress(c), untilRunning: c.Bool("running")}
	d, err := w.run(ctx)
	switch {
	case errors.Is(context.Cause(ctx), errWaitTimeout):
		return exit(exitTimeout, "driver %s has not %s after %s, and goes on", id, waitedFor(c),
			c.Duration("wait-timeout"))
	case codeOf(err) == codes.NotFound && w.known:
		return exit(exitDriverUnknown,
			"driver %s has ended, and its result is not retained any more (spark.deploy.retainedDrivers)", id)
	case err != nil:
		return err
	}
	if err := show(c, &driverShownJSON{driverJSON: d}); err != nil || d.Ended == 0 {
		return err
	}
	return resultOf(d)
}

// resultOf returns the exit code for a driver's final state.
func resultOf(d driverJSON) error {
	code, ok := map[string]int{"FAILED": exitDriverFailed, "KILLED": exitDriverKilled,
		"ERROR": exitDriverError}[d.State]
	switch {
	case d.State == "FINISHED":
		return nil
	case !ok:
		code = exitDriverUnknown
	}
	if d.Exception != "" {
		return exit(code, "driver %s %s: %s", d.ID, d.State, firstLine(d.Exception))
	}
	return exit(code, "driver %s %s", d.ID, d.State)
}

// watcher follows one driver, also when masters fail.
type watcher struct {
	*client
	id    string
	known bool // some master has known it
	last  string
	say   func(format string, args ...any) // what changes, for people
	// untilRunning ends the wait when the driver runs on a worker.
	untilRunning bool
}

// run waits until the driver has ended, and returns it.
func (w *watcher) run(ctx context.Context) (driverJSON, error) {
	heard := time.Now()
	for {
		var failed []*failure
		for _, addr := range w.list() {
			d, got, err := w.follow(ctx, addr)
			if err == nil {
				return d, nil
			}
			if ctx.Err() != nil {
				return d, ctx.Err()
			}
			if final(err) {
				return d, err
			}
			w.avoid(addr)
			if failed = append(failed, &failure{addr: addr, err: err}); got {
				heard = time.Now()
				break // it answered until now: start again with the others
			}
		}
		if time.Since(heard) > maxOutage {
			return driverJSON{}, noMaster(failed, true, maxOutage)
		}
		if !delay.For(ctx, roundPause) {
			return driverJSON{}, ctx.Err()
		}
	}
}

// follow receives reports of one master until the driver has ended or the master is silent.
func (w *watcher) follow(ctx context.Context, addr string) (d driverJSON, got bool, err error) {
	m, err := w.master(addr)
	if err != nil {
		return d, false, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(watchSilence, func() { cancel(errSilent) })
	defer silence.Stop()
	stream, err := m.admin.WatchDriver(ctx, &clusterpb.WatchDriverRequest{Id: w.id})
	for err == nil {
		var reply *clusterpb.WatchDriverReply
		if reply, err = stream.Recv(); err != nil {
			break
		}
		silence.Reset(watchSilence)
		d, got, w.known = driverOf(reply.GetDriver()), true, true
		w.tell(d)
		if d.Ended != 0 || w.untilRunning && d.State == "RUNNING" {
			return d, true, nil
		}
	}
	if errors.Is(context.Cause(ctx), errSilent) {
		err = errSilent
	}
	return d, got, err
}

func (w *watcher) tell(d driverJSON) {
	now := d.State
	if d.State == "RUNNING" {
		now += " on " + d.Worker
	} else if d.WaitsFor != "" {
		now += ": " + d.WaitsFor
	}
	if now != w.last && d.Ended == 0 {
		w.say("%s %s", d.ID, now)
	}
	w.last = now
}
