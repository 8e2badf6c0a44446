package schedules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/mailbox"
	"github.com/firesteel/firesteel/rpc/access"
	"golang.org/x/sync/errgroup"
)

// Deps is what a Controller needs.
type Deps struct {
	fsm.Replica
	Log *slog.Logger
	// Now returns the time of the majority of the masters.
	Now func() time.Time
	// Elapsed returns the age of the term, by a monotonic clock. If it is nil, durations follow Now.
	Elapsed func() time.Duration
	// Informed reports whether the leader has heard its workers and the other clocks, or has given up. Until
	// then, what was due before the term waits. It may be nil.
	Informed func() bool
	// Prepare returns the command of a submission by the caller of ctx, which has these uploads. An error other
	// than driverspec.ErrUnavailable is a rejection.
	Prepare func(ctx context.Context, r *driverspec.Request, uploads *fsm.Uploads) (*fsm.SubmitDriver, error)
	// Secured is set if the cluster has authentication.
	Secured         bool
	RetainedDrivers int
}

// Controller starts the runs of all schedules during one leader term.
type Controller struct {
	deps Deps
	wake chan struct{}
	// As of the last pass:
	idle     map[fsm.ScheduleKey]idle
	attempts map[fsm.ScheduleKey]attempts
}

// idle is a period in which a version of a schedule needs no decision.
type idle struct {
	version     uint64
	from, until int64
	waiting     bool // for Deps.Informed
}

// New returns a Controller.
func New(d Deps) *Controller { return &Controller{deps: d, wake: make(chan struct{}, 1)} }

// Handle receives the events of the state machine.
func (c *Controller) Handle(ev fsm.Event) {
	if ev.Kind == fsm.SchedulesChanged {
		mailbox.Signal(c.wake)
	}
}

const (
	// maxSleep bounds how late a jump of the wall clock is noticed, and a failed proposal repeated.
	maxSleep = time.Second
	// proposalsAtOnce is enough for the log to commit the runs of one minute in few batches.
	proposalsAtOnce = 256
	// maxIdle bounds how late a change of the time zone data is noticed.
	maxIdle = 30 * time.Second
	// waitInterval is how often an overdue action checks whether the leader is informed.
	waitInterval = 100 * time.Millisecond
	// waitMargin is how long before the next due time it stops waiting, so that the wait misses no run.
	waitMargin = 5 * time.Second
)

// Run returns when ctx ends.
func (c *Controller) Run(ctx context.Context) {
	for ctx.Err() == nil {
		var due <-chan time.Time
		if next := c.pass(ctx); c.deps.State().ScheduleCount() > 0 {
			due = time.After(time.Duration(min(next-c.deps.Now().UnixMilli(), maxSleep.Milliseconds())) *
				time.Millisecond)
		}
		select {
		case <-ctx.Done():
		case <-c.wake:
		case <-due:
		}
	}
}

// pass carries out one decision for each schedule that needs one. It returns when the next is due.
func (c *Controller) pass(ctx context.Context) (next int64) {
	informed := c.deps.Informed == nil || c.deps.Informed() // first, so that the state has what was heard
	s, now, elapsed := c.deps.State(), c.deps.Now().UnixMilli(), int64(0)
	if c.deps.Elapsed != nil {
		elapsed = c.deps.Elapsed().Milliseconds()
	}
	before, observed := c.idle, c.attempts
	c.idle, next = make(map[fsm.ScheduleKey]idle, len(before)), never
	c.attempts = make(map[fsm.ScheduleKey]attempts, len(observed))
	var proposals errgroup.Group
	proposals.SetLimit(proposalsAtOnce)
	for sc := range s.Schedules() {
		c.attempts[sc.Key] = observed[sc.Key]
		period, known := before[sc.Key]
		if !known || period.version != sc.Version || now < period.from || now >= period.until ||
			period.waiting && informed {
			if c.deps.Elapsed != nil {
				sc, c.attempts[sc.Key] = observed[sc.Key].observe(sc, now, elapsed)
			}
			d := c.decide(sc, now)
			period = idle{version: sc.Version, from: now, until: min(d.next, nextReview(now))}
			if d.step != nil || d.expired != "" {
				lastChance := d.next - waitMargin.Milliseconds()
				if informed || d.since > now-elapsed || now >= lastChance {
					proposals.Go(func() error { c.carryOut(ctx, s, sc, d); return nil })
					continue
				}
				period.until, period.waiting = min(period.until, lastChance), true
			}
		}
		c.idle[sc.Key], next = period, min(next, period.until)
		if period.waiting {
			next = min(next, now+waitInterval.Milliseconds())
		}
	}
	_ = proposals.Wait() // no proposal returns an error
	return next
}

// nextReview returns when idle schedules are decided again. It is the same for all, so that they need only one pass.
func nextReview(now int64) int64 {
	period := maxIdle.Milliseconds()
	return now - now%period + period
}

func (c *Controller) decide(sc *fsm.Schedule, now int64) (d decision) {
	d.next = never // the result after a panic
	p := planner{Schedule: sc, now: now}
	defer goroutines.Recover(c.deps.Log, "schedule "+sc.Key.String())
	if !sc.Paused {
		var err error
		if p.times, err = schedulefile.Times(sc.Spec); err != nil {
			c.deps.Log.Error("schedule not evaluated", "schedule", sc.Key.String(), "error", err)
		}
	}
	return p.decide()
}

// carryOut proposes a decision. After a failure, a later pass decides again.
func (c *Controller) carryOut(ctx context.Context, s *fsm.State, sc *fsm.Schedule, d decision) {
	defer goroutines.Recover(c.deps.Log, "schedule "+sc.Key.String())
	var err error
	switch at := c.deps.Now().UnixMilli(); {
	case d.expired != "":
		err = c.deps.Propose(ctx,
			&fsm.ExpireRun{Kill: fsm.KillDriver{ID: d.expired, At: at, Retained: c.deps.RetainedDrivers}}, nil)
	case !d.step.Starts() || s.OwnerRemoved(sc):
		err = c.deps.Propose(ctx, &fsm.AdvanceSchedule{Step: *d.step, At: at}, nil)
	default:
		var rejection error
		if rejection, err = c.submit(ctx, s, sc, d); rejection != nil {
			c.deps.Log.Warn("scheduled run rejected", "schedule", sc.Key.String(), "error", rejection)
			err = c.deps.Propose(ctx,
				&fsm.AdvanceSchedule{Step: *d.step, Rejection: driverspec.Explain(rejection), At: at}, nil)
		}
	}
	if err != nil && !outdated(err) && ctx.Err() == nil {
		c.deps.Log.Warn("schedule not advanced, will retry", "schedule", sc.Key.String(), "error", err)
	}
}

func outdated(err error) bool {
	refusal, ok := errors.AsType[*fsm.Refusal](err)
	return ok && refusal.Message == fsm.ScheduleChanged
}

// submit submits the driver of a step as the schedule's owner would now. It returns why the submission is
// rejected, or else an error that may pass.
func (c *Controller) submit(ctx context.Context, s *fsm.State, sc *fsm.Schedule, d decision) (rejection, err error) {
	origin := &history.Origin{User: sc.Admission.Principal, Via: history.ViaSchedule}
	if c.deps.Secured {
		owner, rejection := access.OwnerOfSchedule(s, sc, c.deps.Now())
		if rejection != nil {
			return rejection, nil
		}
		origin.User, origin.Checked = owner.User, true
		ctx = access.WithCaller(ctx, owner)
	}
	ctx = history.WithOrigin(ctx, origin)
	request, rejection := schedulefile.Request(sc.Spec, wallTime(sc, d))
	if rejection != nil {
		return rejection, nil
	}
	catalog := jobconf.CatalogOfSchedule(sc)
	if run := sc.Run(d.step.Run); run != nil && run.Catalog != nil {
		catalog = run.Catalog
	}
	command, err := c.prepare(ctx, driverspec.FromProto(request), sc, catalog)
	if errors.Is(err, driverspec.ErrUnavailable) {
		return nil, err
	} else if err != nil {
		return err, nil
	}
	catalog = cmp.Or(catalog, &fsm.FixedCatalog{Name: command.Driver.Admission.Catalog})
	if catalog.Listed && command.Driver.Admission.Catalog == "" {
		// The driver would look for a directory of that name, which has other tables.
		return fmt.Errorf("team catalog %s was removed: create it again, or select another", catalog.Name), nil
	}
	step := *d.step
	step.Catalog = catalog
	command.Step, command.Driver.Submitted = &step, c.deps.Now().UnixMilli()
	if command.Driver.AppName == schedulefile.Program(sc.Spec) {
		command.Driver.AppName = sc.Key.Name // the application keeps the name that Spark gives it
	}
	if readers := &command.Driver.Admission.ViewGroups; sc.Spec.Group != "" {
		*readers = slices.Compact(slices.Sorted(slices.Values(append(*readers, sc.Spec.Group))))
	}
	var done fsm.DriverSubmittedResult
	switch err = c.deps.Propose(ctx, command, &done); {
	case err == nil:
		c.deps.Log.Info("scheduled run submitted", "schedule", sc.Key.String(), "driver", done.DriverID)
	case fsm.RefusalCode(err) == fsm.CodeInvalid && !outdated(err):
		return err, nil
	}
	return nil, err
}

// prepare is Deps.Prepare with the catalog of a run, which is nil if the run gets its owner's current default.
func (c *Controller) prepare(ctx context.Context, r *driverspec.Request, sc *fsm.Schedule,
	catalog *fsm.FixedCatalog) (*fsm.SubmitDriver, error) {
	properties := map[string]string{}
	maps.Copy(properties, r.Properties)
	r.Properties = properties
	switch {
	case catalog == nil:
	case catalog.Selected:
		properties[storage.CatalogProperty] = catalog.Name
	default:
		delete(properties, storage.CatalogProperty) // the definition may have selected one since
		ctx = jobconf.WithFixed(ctx, jobconf.FixedForRun(sc, catalog))
	}
	return c.deps.Prepare(ctx, r, sc.Uploads)
}

// wallTime returns the time that a run is for. A retry has that of the first attempt, also if the time zone
// data has changed.
func wallTime(sc *fsm.Schedule, d decision) time.Time {
	if last := d.step.LastDue; last != nil && last.At == d.due && last.TimeZone == sc.Spec.TimeZone {
		return time.UnixMilli(d.due).In(time.FixedZone("", last.Offset))
	}
	return schedulefile.In(sc.Spec.TimeZone, d.due)
}
