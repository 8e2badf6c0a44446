package wait

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Options control a wait.
type Options struct {
	Timeout  time.Duration // 0: no limit
	Running  bool          // wait only until an application has an executor, or a driver has a worker
	Progress func(format string, args ...any)
}

var errTimeout = errors.New("--wait-timeout expired")

// run calls f within the timeout. f reports the current state, which is printed if it has changed.
func (o Options) run(
	ctx context.Context, cl *client.Client, kind, id string, f func(ctx context.Context, report func(string)) error,
) error {
	if o.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, o.Timeout, errTimeout)
		defer cancel()
	}
	cl.Discover(ctx)
	last := ""
	err := f(ctx, func(state string) {
		if state != last {
			o.Progress("%s %s", id, state)
		}
		last = state
	})
	if err == nil || !errors.Is(context.Cause(ctx), errTimeout) {
		return err
	}
	event := "completed"
	if o.Running {
		event = "started"
	}
	return exit.Errorf(exit.Timeout, "timed out after %s: %s %s has not %s; it was not killed", o.Timeout, kind, id,
		event)
}

// appPoll is the interval at which an awaited application is polled.
const appPoll = 500 * time.Millisecond

// App waits until an application that is known to exist has completed, and returns it.
func App(ctx context.Context, cl *client.Client, id string, o Options) (a *view.AppDetail, err error) {
	err = o.run(ctx, cl, "application", id, func(ctx context.Context, report func(string)) (err error) {
		for heard := time.Now(); ; {
			switch a, err = objects.FindApp(ctx, cl, id, false); {
			case err != nil:
				if !errors.Is(err, client.ErrUnavailable) || time.Since(heard) > client.MaxOutage {
					return err
				}
			case a.Ended != 0, o.Running && a.RunningExecutors > 0:
				return nil
			case len(a.Waiting) > 0:
				heard = time.Now()
				report(a.State + ": " + a.Waiting[0].Reason)
			default:
				heard = time.Now()
				report(a.State + " with " + units.Plural(a.RunningExecutors, "executor"))
			}
			if !delay.For(ctx, appPoll) {
				return ctx.Err()
			}
		}
	})
	if status.Code(err) == codes.NotFound {
		err = notRetained("application", id, appconf.DeployRetainedApplicationsKey)
	}
	return a, err
}

// Driver waits until a driver has completed, and returns it. If the driver is known to have existed and is
// not found, it has completed and is no longer retained.
func Driver(ctx context.Context, cl *client.Client, id string, known bool, o Options) (d view.Driver, err error) {
	open := func(ctx context.Context, conn *grpc.ClientConn) (
		grpc.ServerStreamingClient[clusterpb.WatchDriverReply], error) {
		return clusterpb.NewAdminClient(conn).WatchDriver(ctx, &clusterpb.WatchDriverRequest{Id: id})
	}
	err = o.run(ctx, cl, "driver", id, func(ctx context.Context, report func(string)) error {
		return client.Watch(ctx, cl.Within(client.MaxOutage), open, func(reply *clusterpb.WatchDriverReply) bool {
			switch d, known = view.DriverOf(reply.GetDriver()), true; {
			case d.Ended != 0:
				return false
			case d.State == "RUNNING":
				report("RUNNING on " + d.Worker)
				return !o.Running
			case d.WaitsFor != "":
				report(d.State + ": " + d.WaitsFor)
			default:
				report(d.State)
			}
			return true
		})
	})
	if status.Code(err) == codes.NotFound && known {
		err = notRetained("driver", id, appconf.DeployRetainedDriversKey)
	}
	return d, err
}

func notRetained(kind, id, setting string) error {
	return exit.Errorf(exit.DriverUnknown, "%s %s has completed, but its result is no longer retained (see %s)",
		kind, id, setting)
}

var exitCodes = map[string]int{"FAILED": exit.DriverFailed, "KILLED": exit.DriverKilled, "ERROR": exit.DriverError}

// AppResult returns an error with the exit code of an application that has failed or was killed.
func AppResult(a view.App) error {
	if code, failed := exitCodes[a.State]; failed {
		return exit.Errorf(code, "application %s %s%s", a.ID, a.State, output.Because(output.FirstLine(a.Message)))
	}
	return nil
}

// DriverResult returns an error with the exit code of a driver that has completed without success.
func DriverResult(d view.Driver) error {
	code := cmp.Or(exitCodes[d.State], exit.DriverUnknown)
	switch {
	case d.Ended == 0, d.State == "FINISHED":
		return nil
	case d.Exception != "":
		return exit.Errorf(code, "driver %s %s: %s", d.ID, d.State, output.FirstLine(d.Exception))
	}
	return exit.Errorf(code, "driver %s %s", d.ID, d.State)
}
