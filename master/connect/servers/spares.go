package servers

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/mailbox"
)

const (
	// sparePass is the shortest time between two passes, and spareTick the longest.
	sparePass, spareTick = 100 * time.Millisecond, time.Second
	// sparePause is how long after the loss of a spare the next one starts, so that it does not slow down the
	// work that has replaced it. It doubles for each spare that never gets warm, up to maxSparePause.
	sparePause, maxSparePause = 10 * time.Second, 10 * time.Minute
	// spareBlocked is how long a spare may wait for capacity. It is shorter than the default time after which
	// executors are preempted for a request.
	spareBlocked = 2 * time.Second
)

// Spares keeps spare Connect servers warm during one leader term. A spare runs with the account and secret of
// one owner, so it serves only users whose drivers would have that owner. It holds only capacity that the
// scheduler would give to nothing else.
type Spares struct {
	m       *Manager
	exclude func(workerID string) bool // see scheduler.Input
	wake    chan struct{}
	tenders sync.WaitGroup

	known  map[string]*spare // by driver ID
	owners map[string]pause
	jobs   map[fsm.ScheduleKey]nextJob
	// submitters has the latest job of each owner. It is nil until the first pass.
	submitters map[string]submittedJob
	// jobless has the IDs of the servers that no job has used since they were last idle. A server counts as busy for
	// some seconds after a job.
	jobless map[string]bool
}

// spare is what the leader remembers of a live spare.
type spare struct {
	wish         wish
	warm         bool
	blockedSince time.Time
	stopTending  context.CancelFunc // nil until it is ready
}

// pause is the time in which no spare is started for an owner.
type pause struct {
	until time.Time
	next  time.Duration
	// failed is set if the last spare never got warm, such as under a queue's limit.
	failed bool
}

// mayDisplace reports whether the owner's next spare may take the place of another. Soon after a failure it may not.
func (p pause) mayDisplace(at time.Time) bool { return !p.failed || at.Sub(p.until) >= maxSparePause }

// NewSpares returns the spares of a leader term. exclude reports whether a worker gets no new work.
func (m *Manager) NewSpares(exclude func(workerID string) bool) *Spares {
	return &Spares{m: m, exclude: exclude, wake: make(chan struct{}, 1), known: map[string]*spare{},
		owners: map[string]pause{}}
}

// Handle triggers a pass.
func (p *Spares) Handle(fsm.Event) { mailbox.Signal(p.wake) }

// Run works until ctx ends. If no spares are configured, it returns once those of earlier leaders are gone.
func (p *Spares) Run(ctx context.Context) {
	defer p.tenders.Wait()
	settings := p.m.deps.Settings.ConnectServers
	for settings.Warm+len(settings.WarmUsers)+settings.MaxAutoWarm+len(p.known)+len(sparesOf(p.m.deps.State())) > 0 {
		if err := p.pass(ctx, time.Now()); err != nil && ctx.Err() == nil {
			p.m.deps.Log.Warn("spare servers not updated", "error", err)
		}
		if !delay.For(ctx, sparePass) {
			return
		}
		select {
		case <-p.wake:
		case <-time.After(spareTick):
		case <-ctx.Done():
		}
	}
}

// pass withdraws the spares that must go, or else starts at most one.
func (p *Spares) pass(ctx context.Context, at time.Time) error {
	s := p.m.deps.State()
	live := slices.DeleteFunc(sparesOf(s), (*fsm.Driver).Ending)
	p.follow(ctx, s, live, at)
	wanted := p.wanted(s, at)
	for _, d := range live {
		key := p.known[d.ID].wish.key()
		i := slices.IndexFunc(wanted, func(w wish) bool { return w.spare == nil && w.key() == key })
		if i < 0 || p.obsolete(s, d) {
			return p.withdraw(ctx, fsm.WithdrawnObsolete, d)
		}
		wanted[i].spare = d
		if since := p.known[d.ID].blockedSince; !since.IsZero() && at.Sub(since) >= spareBlocked {
			return p.withdraw(ctx, fsm.WithdrawnYielded, d)
		}
	}
	if needed := p.mustYield(s, live); len(needed) > 0 {
		return p.withdraw(ctx, fsm.WithdrawnYielded, needed...)
	}
	p.renewUses(ctx, s)
	for i, w := range wanted {
		if w.spare == nil && !at.Before(p.owners[w.owner].until) {
			if acted, err := p.start(ctx, s, w, wanted[i+1:], at); acted || err != nil {
				return err
			}
		}
	}
	return nil
}

// follow brings known up to date, and tends the spares that are ready.
func (p *Spares) follow(ctx context.Context, s *fsm.State, live []*fsm.Driver, at time.Time) {
	for id, k := range p.known {
		if slices.ContainsFunc(live, func(d *fsm.Driver) bool { return d.ID == id }) {
			continue
		}
		if k.stopTending != nil {
			k.stopTending()
		}
		delete(p.known, id)
		d, running := s.Driver(id)
		p.pause(k.wish.owner, k.warm || running && d.Server.Assigned != 0, at)
	}
	for _, d := range live {
		k := p.known[d.ID]
		if k == nil {
			started := p.m.startOf(d)
			k = &spare{wish: wish{owner: d.Owner, settings: started.given,
				catalog: started.properties[teamcatalog.DefaultProperty]}}
			p.known[d.ID] = k
		}
		k.warm = d.Server.Warm
		if _, blocked := p.m.waitOf(s, d); !blocked {
			k.blockedSince = time.Time{}
		} else if k.blockedSince.IsZero() {
			k.blockedSince = at
		}
		if k.stopTending == nil && ready(d) {
			ctx, cancel := context.WithCancel(ctx)
			k.stopTending = cancel
			p.tenders.Go(func() { p.m.tend(ctx, s, d) })
		}
	}
}

// pause delays the next spare of an owner. useful is false if the last one never got warm.
func (p *Spares) pause(owner string, useful bool, at time.Time) {
	length := max(p.owners[owner].next, sparePause)
	if useful {
		length = sparePause
	}
	p.owners[owner] = pause{until: at.Add(length), next: delay.Backoff{Max: maxSparePause}.After(length),
		failed: !useful}
}

// obsolete reports whether a spare would not be assigned any more, or delays the end of a worker.
func (p *Spares) obsolete(s *fsm.State, d *fsm.Driver) bool {
	if w, ok := s.Worker(d.WorkerID); ok && w.State != fsm.WorkerAlive || holdsPool(s, d) {
		return true
	}
	spec := p.known[d.ID].wish.spec()
	return d.Admission.Hold != fsm.NotHeld || !p.m.suits(s, p.m.profileOf(s, d), spec)
}

func (p *Spares) withdraw(ctx context.Context, reason fsm.Withdrawal, spares ...*fsm.Driver) error {
	for _, d := range spares {
		p.m.deps.Log.Info("withdrawing spare server", "driver", d.ID, "reason", reason)
		if err := p.m.withdraw(ctx, d, reason); err != nil {
			return err
		}
	}
	return nil
}

// start submits a spare if there is capacity that nothing else needs. Otherwise it withdraws one of the less important
// automatic spares, if they have that capacity.
func (p *Spares) start(ctx context.Context, s *fsm.State, w wish, lesser []wish, at time.Time) (acted bool, err error) {
	spec := w.spec()
	if spec.Release, err = p.m.releaseOf(s, spec); err != nil {
		return false, nil //nolint:nilerr // a suitable worker may register later
	}
	q, err := p.m.submissionOf(ctx, spec)
	if err == nil && !p.hasRoom(s, spec, q.Admission) {
		if d := p.displaced(s, spec, q.Admission, lesser); d != nil && p.owners[w.owner].mayDisplace(at) {
			return true, p.withdraw(ctx, fsm.WithdrawnYielded, d)
		}
		return false, nil
	}
	if err == nil {
		q.Key.Name, q.Admission.Uncharged = "", w.automatic
		q.Request.Properties[serverjar.SpareProperty] = "true"
		_, err = p.m.deps.Submission.SubmitServer(ctx, q)
	}
	if err != nil {
		p.pause(w.owner, false, at)
		return false, fmt.Errorf("start a spare for %q: %w", w.owner, err)
	}
	return true, nil
}
