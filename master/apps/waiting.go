package apps

import (
	"context"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/scheduler"
)

// WaitReporter reports applications and drivers that no worker could run, not even an empty one,
// and applications whose executors cannot reach their driver. It logs when that begins and when it
// ends, and tells the application's driver. GET /v1/waiting lists everything that waits.
type WaitReporter struct {
	log      *slog.Logger
	look     func() view.Waiting // the first of the drivers that wait for the same is enough: there may be thousands
	tell     func(appID, text string)
	wake     chan struct{}
	reported map[waitingKey]string // the cause that was reported last
}

// waitingKey names what waits: a profile of an application, or all drivers with the same needs.
type waitingKey struct {
	app, drivers string
	profile      int
}

func waitingKeyOf(w view.Wait) waitingKey {
	if w.Driver != "" {
		return waitingKey{drivers: w.Release + ", " + w.Needs}
	}
	return waitingKey{app: w.App, profile: w.Profile}
}

// NewWaitReporter returns a WaitReporter for one term. tell sends the reason to an application's
// driver.
func NewWaitReporter(log *slog.Logger, state func() *fsm.State, hasSession func(workerID string) bool,
	tell func(a *fsm.App, reason string)) *WaitReporter {
	return &WaitReporter{
		log: log, wake: make(chan struct{}, 1), reported: map[waitingKey]string{},
		look: func() view.Waiting {
			return web.WaitingKinds(state(), func(id string) bool { return !hasSession(id) })
		},
		tell: func(appID, text string) {
			if a, ok := state().App(appID); ok {
				tell(a, text)
			}
		},
	}
}

// driverUnreachable is the cause of an application whose executors cannot connect to its driver.
var driverUnreachable = scheduler.DriverUnreachable.String()

// checkInterval is the least time between two checks. It is also how long something waits before it
// is reported: workers that come and go together with an application are not worth a report.
const checkInterval = time.Second

// Trigger requests another check within checkInterval.
func (r *WaitReporter) Trigger() { mailbox.Signal(r.wake) }

// Run checks after each change until the term ends.
func (r *WaitReporter) Run(ctx context.Context) {
	for delay.For(ctx, checkInterval) {
		func() {
			defer goroutines.Recover(r.log, "what waits")
			r.report(r.look())
		}()
		select {
		case <-r.wake:
		case <-ctx.Done():
		}
	}
}

// report reports what is new.
func (r *WaitReporter) report(now view.Waiting) {
	still := map[waitingKey]string{}
	for _, w := range now.Waiting {
		if !w.Nowhere && w.Cause != driverUnreachable && w.Cause != scheduler.Deadlocked.String() {
			continue
		}
		key := waitingKeyOf(w)
		still[key] = w.Cause
		switch {
		case r.reported[key] == w.Cause:
		case w.Driver != "":
			r.log.Warn("no worker can run driver", "driver", w.Driver, "needs", key.drivers, "reason", w.Reason)
		case w.Cause == driverUnreachable:
			r.log.Warn("executors cannot reach their driver", "app", w.App, "name", w.Name, "reason", w.Reason)
			r.tell(w.App, "executors cannot connect to this driver: "+w.Reason)
		case w.Cause == scheduler.Deadlocked.String():
			r.log.Warn("drivers are deadlocked", "app", w.App, "name", w.Name, "reason", w.Reason)
			r.tell(w.App, "waiting: "+w.Reason)
		default:
			r.log.Warn("no worker can run application", "app", w.App, "name", w.Name, "profile", w.Profile,
				"needs", w.Release, "reason", w.Reason)
			r.tell(w.App, "waiting: "+w.Reason)
		}
	}
	for key, cause := range r.reported {
		if _, ok := still[key]; !ok {
			r.log.Info("no longer waiting for a worker that can run it", "app", key.app, "profile", key.profile,
				"needs", key.drivers, "cause", cause)
		}
	}
	r.reported = still
}
