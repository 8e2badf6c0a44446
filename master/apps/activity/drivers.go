package activity

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	requestTimeout = 5 * time.Second
	maxRequests    = 64 // concurrent ones
	// A driver is unobservable after maxFailures failed requests in a row, which are at most retryInterval apart.
	// It is then asked every unobservableInterval.
	maxFailures                         = 3
	retryInterval, unobservableInterval = time.Second, 10 * time.Second
	// maxResponseAge is how long a response counts if nothing asks for another.
	maxResponseAge = 3 * unobservableInterval
)

// driver is what the driver of an application has responded.
type driver struct {
	load     scheduler.Load
	loadAt   time.Time // when the request for load began; zero if there is none
	askedAt  time.Time
	asking   bool
	failures int // in a row
}

func (d *driver) isOutdated() bool { return time.Since(d.askedAt) >= maxResponseAge }

type request struct {
	app    *fsm.App
	driver *driver
}

// Load returns the last response of an application's driver, and when it was requested; the zero time if there
// is none yet. It has the driver asked again if the last request is older than interval, and does not wait.
func (o *Observer) Load(a *fsm.App, interval time.Duration) (load scheduler.Load, requested time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	d := o.drivers[a.Seq]
	if d == nil || !d.asking && d.isOutdated() {
		d = &driver{}
		o.drivers[a.Seq] = d
	}
	if d.failures >= maxFailures {
		interval = max(interval, unobservableInterval)
	} else if d.failures > 0 {
		interval = min(interval, retryInterval)
	}
	if !d.asking && o.asking < maxRequests && time.Since(d.askedAt) >= interval {
		d.asking, d.askedAt = true, time.Now()
		o.asking++
		o.requests <- request{a, d}
	}
	return d.load, d.loadAt
}

func (o *Observer) ask(ctx context.Context, r request) {
	bounded, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	load, err := o.deps.Load(bounded, r.app)
	o.mu.Lock()
	defer o.mu.Unlock()
	d := r.driver
	d.asking = false
	o.asking--
	if err == nil {
		d.load, d.loadAt, d.failures = load, d.askedAt, 0
		return
	}
	if d.failures++; d.failures == maxFailures && ctx.Err() == nil && r.app.Workload().RunsSpark() {
		o.deps.Log.Info("driver cannot be asked for jobs", "app", r.app.ID, "error", err)
	}
	if d.failures >= maxFailures {
		d.load, d.loadAt = scheduler.Load{Unobservable: true}, d.askedAt
	}
}
