package servers

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/master/submission/admission"
)

const (
	// useResolution is how old the record of an owner's use must be before it is replaced.
	useResolution = 10 * time.Minute
	// useTimeout bounds the delay of clusterctl env by that record.
	useTimeout = 2 * time.Second
	// jobLead is how long before a due time the spare of a Connect job starts. jobHold is how long after it the
	// spare waits for the job's session.
	jobLead, jobHold = 2 * time.Minute, 2 * time.Minute
)

// wish describes a wanted spare.
type wish struct {
	owner    string
	settings map[string]string // with which a job starts its server; empty for the defaults
	catalog  string            // the default team catalog of its sessions; "" for none
	// exclusive is set for a run, which shares its server with no other run.
	exclusive bool
	// automatic is set unless the administrator has asked for the spare. Its owner is then not charged for it.
	automatic bool
	spare     *fsm.Driver // the live spare that fulfills it; may be nil
}

// key is equal for the wishes that one spare can fulfill.
func (w wish) key() string { return fmt.Sprintf("%q %q %q", w.owner, w.catalog, w.settings) } // sorted by key

// spec returns the spec of the spare. It keeps an executor, without which no first result is fast.
func (w wish) spec() Spec {
	spec := Spec{Kind: fsm.ConnectServer, By: admission.Submitter{User: w.owner}, System: true, Properties: w.settings,
		spareProperties: map[string]string{"spark.dynamicAllocation.minExecutors": "1"}}
	if w.catalog != "" {
		spec.catalog = &jobconf.Fixed{Name: w.catalog, Source: jobconf.FromAdmission}
	}
	if len(w.settings) > 0 {
		spec.Job = &ConnectJob{}
	}
	return spec
}

// NoteUse records that a user is using Spark Connect, or is about to. user is empty without authentication. A failure
// costs only a spare, so it is logged.
func (m *Manager) NoteUse(ctx context.Context, user string) {
	s, owner := m.deps.State(), m.deps.Submission.OwnerFor(user)
	c := &fsm.NoteConnectUse{Use: fsm.ConnectUse{Owner: owner, At: now()}}
	isRecent := func(u fsm.ConnectUse) bool {
		return u.Owner == owner && time.Since(time.UnixMilli(u.At)).Abs() < useResolution
	}
	if m.deps.Settings.ConnectServers.MaxAutoWarm == 0 || slices.ContainsFunc(s.ConnectUses(), isRecent) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, useTimeout)
	defer cancel()
	if err := m.commit(ctx, c); err != nil {
		m.deps.Log.Debug("use of Spark Connect not recorded", "user", user, "error", err)
	}
}

// renewUses records a use if a server is busy again, and not because of a job. Start has recorded the first one.
func (p *Spares) renewUses(ctx context.Context, s *fsm.State) {
	before := p.jobless
	p.jobless = make(map[string]bool, len(before))
	for d := range s.Servers() {
		p.jobless[d.ID] = len(d.Sessions) == 0 && (d.Idle() || before[d.ID])
		if p.jobless[d.ID] && servesNotebooks(d) && !d.Idle() {
			p.m.NoteUse(ctx, d.Owner)
		}
	}
}

// serves reports whether a server is, or will be, available to the sessions of its owner.
func serves(d *fsm.Driver) bool {
	return d.Server.Key.Kind == fsm.ConnectServer && !d.Server.Key.Spare() && !d.Ending()
}

func servesNotebooks(d *fsm.Driver) bool {
	return serves(d) && d.Server.Role().Purpose == fsm.ForAllSessions
}

// wishOf returns the wish for a notebook of an owner.
func (p *Spares) wishOf(s *fsm.State, owner string) wish {
	return wish{owner: owner, catalog: p.m.defaultOfSpare(s, wish{owner: owner}, nil)}
}

// wanted returns the spares that should exist, the most important first. A user without an account of their own uses
// the shared ones.
func (p *Spares) wanted(s *fsm.State, at time.Time) (all []wish) {
	settings := p.m.deps.Settings.ConnectServers
	all = slices.Repeat([]wish{{}}, settings.Warm)
	for _, user := range settings.WarmUsers {
		if owner := p.m.deps.Submission.OwnerFor(user); owner != "" {
			all = append(all, p.wishOf(s, owner))
		}
	}
	if settings.MaxAutoWarm == 0 {
		return all
	}
	limit := len(all) + settings.MaxAutoWarm
	for _, w := range slices.Concat(p.dueJobs(s, at), p.recentUsers(s, at), p.recentSubmitters(s, at)) {
		same := slices.IndexFunc(all, func(other wish) bool {
			competes := other.exclusive && w.exclusive
			return other.key() == w.key() && !competes
		})
		if same >= 0 {
			all[same].exclusive = all[same].exclusive || w.exclusive
		} else if len(all) < limit {
			w.automatic = true
			all = append(all, w)
		}
	}
	return all
}

// recentUsers returns a wish for each owner who has used Spark Connect recently, and has no server.
func (p *Spares) recentUsers(s *fsm.State, at time.Time) (wishes []wish) {
	served := map[string]bool{}
	for d := range s.Servers() {
		served[d.Owner] = served[d.Owner] || servesNotebooks(d)
	}
	for _, u := range s.ConnectUses() {
		if p.isActive(u.Owner, u.At, at) && !served[u.Owner] {
			wishes = append(wishes, p.wishOf(s, u.Owner))
		}
	}
	return wishes
}

// isActive reports whether an owner still exists, and a use at a time in Unix milliseconds is recent.
func (p *Spares) isActive(owner string, used int64, at time.Time) bool {
	exists := p.m.deps.Submission.OwnerFor(owner) == owner
	return exists && at.Sub(time.UnixMilli(used)) < p.m.deps.Settings.ConnectServers.AutoWarmPeriod
}

// nextJob is the next run of one version of a schedule.
type nextJob struct {
	version uint64
	due     time.Time // zero if no run can use a spare
	wish    wish
}

// dueJobs returns a wish for each Connect job that is about to start, and has no server.
func (p *Spares) dueJobs(s *fsm.State, at time.Time) (wishes []wish) {
	before := p.jobs
	p.jobs = make(map[fsm.ScheduleKey]nextJob, len(before))
	for sc := range s.Schedules() {
		job, known := before[sc.Key]
		expired := !job.due.IsZero() && at.Sub(job.due) >= jobHold
		if !known || job.version != sc.Version || expired {
			job = nextJobOf(sc, at.Add(-jobHold))
		}
		for !job.due.IsZero() && hasBeenServed(s, sc, job.due) {
			job = nextJobOf(sc, job.due)
		}
		p.jobs[sc.Key] = job
		if job.due.IsZero() || job.due.Sub(at) > jobLead || s.OwnerRemoved(sc) {
			continue
		}
		job.wish.owner = p.m.deps.Submission.OwnerFor(sc.Key.Owner)
		job.wish.catalog = p.m.defaultOfSpare(s, job.wish, jobconf.OfSchedule(sc).Fixed)
		job.wish.exclusive = true
		wishes = append(wishes, job.wish)
	}
	return wishes
}

// hasBeenServed reports whether the run for a due time has got a server, or has ended without one.
func hasBeenServed(s *fsm.State, sc *fsm.Schedule, due time.Time) bool {
	for _, run := range sc.Runs {
		if run.Due == due.UnixMilli() && run.Requested == 0 {
			d, live := s.Driver(run.DriverID())
			return !live || d.Workload() != fsm.WorkloadConnectJob || d.Client.ServerID != ""
		}
	}
	return false
}

func nextJobOf(sc *fsm.Schedule, after time.Time) nextJob {
	job := nextJob{version: sc.Version}
	_, connects := sc.Spec.Properties[appconf.ConnectClientKey]
	if !connects || sc.Paused {
		return job
	}
	times, err := schedulefile.Times(sc.Spec)
	if err != nil { // the schedule's controller logs it
		return job
	}
	due := times.Next(after)
	r, err := schedulefile.Request(sc.Spec, schedulefile.In(sc.Spec.TimeZone, due.UnixMilli()))
	if err != nil {
		return job
	}
	job.wish.settings = appconf.ServerSettings(driverspec.SessionSettings(r.GetProperties()))
	if suitsASpare(job.wish.settings) {
		job.due = due
	}
	return job
}
