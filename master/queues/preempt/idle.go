package preempt

import (
	"context"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/master/apps/activity"
)

// An application becomes idle when none of its executors has run a task for the configured time and
// its driver reports no job. It resumes when an executor runs a task, or when its driver reports a job,
// which is the only sign of work once its executors have been preempted.
//
// If the driver cannot be asked, the application is AppIdleUnobserved and entitled to one executor. If
// there is no capacity even for that, it is given turns: it counts as active until it has had an
// executor that stayed idle. The wait doubles with each turn that it does not use, so that idle
// applications do not keep taking an executor from each other.

const (
	idleCheckInterval = 500 * time.Millisecond
	// How often the driver of an idle application is asked. Its executors, if it has any, show new
	// work as well.
	askInterval              = time.Second
	askIntervalWithExecutors = 10 * time.Second
	// maxDoublings limits the doubling of the wait for a turn, which then has reached years.
	maxDoublings = 20
)

// IdleDetector commits which applications are idle during one leader term.
type IdleDetector struct {
	deps Deps
	apps map[uint64]*tracked // by App.Seq; only Run uses it
	// dormant is set while preemption is off and all applications are known to be active.
	dormant bool
}

// tracked is what the leader remembers of an application that is idle, or seems to be.
type tracked struct {
	heard   time.Time // only later requests to its driver count
	resumed time.Time // when it last became active
	starved time.Time // since when it is unobserved and has no executor
	turns   int       // that it did not use
}

// NewIdleDetector returns the IdleDetector of one term.
func NewIdleDetector(d Deps) *IdleDetector {
	return &IdleDetector{deps: d, apps: map[uint64]*tracked{}}
}

// Run works until the term ends.
func (d *IdleDetector) Run(ctx context.Context) {
	for delay.For(ctx, idleCheckInterval) {
		d.check(ctx)
	}
}

func (d *IdleDetector) check(ctx context.Context) {
	defer goroutines.Recover(d.deps.Log, "idle applications")
	s := d.deps.State()
	set := settingsOf(s)
	if d.dormant && !set.enabled {
		return
	}
	d.dormant = !set.enabled
	kept := map[uint64]*tracked{}
	for a := range s.Apps() {
		if d.reportsItself(s, a) {
			continue
		}
		d.dormant = d.dormant && a.Activity == fsm.AppActive
		var sum activity.Summary
		if set.enabled {
			sum = d.deps.Activity.Summarize(s, a, set.idleAfter)
		}
		if !set.enabled || sum.Busy || a.Activity == fsm.AppIdleUnobserved && awaitsProfile(a) {
			d.set(ctx, a, fsm.AppActive)
			continue
		}
		t := d.apps[a.Seq]
		if t == nil {
			if a.Activity == fsm.AppActive && !sum.Idle {
				continue
			}
			t = &tracked{heard: time.Now()}
		}
		kept[a.Seq] = t
		if t.hasTurn(a, sum, set) {
			d.set(ctx, a, fsm.AppActive)
		} else if a.Activity != fsm.AppActive || sum.Idle && time.Since(t.resumed) >= set.idleAfter {
			d.followDriver(ctx, a, t, sum)
		} else {
			t.heard = time.Now()
		}
	}
	d.apps = kept
}

// awaitsProfile reports whether an application requests the first executor of another resource profile.
// Its work cannot become visible on the executors that it has.
func awaitsProfile(a *fsm.App) bool {
	return slices.ContainsFunc(a.Profiles[1:], func(p fsm.Profile) bool { return p.Live == 0 && p.Target > 0 })
}

// hasTurn reports whether an unobserved application has waited long enough for an executor, and then
// counts the turn.
func (t *tracked) hasTurn(a *fsm.App, sum activity.Summary, set settings) bool {
	if a.Activity != fsm.AppIdleUnobserved || sum.Executors > 0 || !a.WantsExecutor() {
		t.starved = time.Time{}
		return false
	}
	if t.starved.IsZero() {
		t.starved = time.Now()
	}
	if time.Since(t.starved)>>min(t.turns, maxDoublings) < set.idleAfter {
		return false
	}
	t.turns++
	t.resumed = time.Now()
	return true
}

// followDriver commits the activity of an application that is idle, or seems to be, by its driver's last response.
func (d *IdleDetector) followDriver(ctx context.Context, a *fsm.App, t *tracked, sum activity.Summary) {
	interval := askInterval
	if sum.Executors > 0 && a.Activity != fsm.AppActive {
		interval = askIntervalWithExecutors
	}
	load, requested := d.deps.Activity.Load(a, interval)
	switch {
	case requested.Before(t.heard) || d.deps.State().OfIdleServer(a):
	case load.Unobservable && awaitsProfile(a):
	case load.Unobservable:
		if a.Activity != fsm.AppIdleUnobserved {
			d.deps.Log.Info("idle application keeps one executor, since its driver cannot be asked for jobs",
				"app", a.ID)
		}
		d.set(ctx, a, fsm.AppIdleUnobserved)
	case load.Tasks > 0:
		t.resumed = time.Now()
		d.set(ctx, a, fsm.AppActive)
	default:
		d.set(ctx, a, fsm.AppIdle)
	}
}

// set commits an application's activity if it has changed. A later check repeats what fails.
func (d *IdleDetector) set(ctx context.Context, a *fsm.App, to fsm.Activity) {
	if a.Activity == to {
		return
	}
	c := &fsm.SetActivity{AppID: a.ID, AppSeq: a.Seq, Activity: to, At: time.Now().UnixMilli()}
	if err := d.deps.Propose(ctx, c, nil); err != nil && ctx.Err() == nil {
		d.deps.Log.Warn("activity of application not committed", "app", a.ID, "error", err)
	}
}
