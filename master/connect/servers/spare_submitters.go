package servers

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/submission/admission"
)

// A user who has submitted a Connect job is likely to submit it again. The servers of jobs record who has, and with
// which settings, so a new leader reads those that are retained. The runs of schedules have spares of their own.

// submittedJob is the server of the latest Connect job that an owner has submitted.
type submittedJob struct {
	server   *fsm.Driver
	settings map[string]string // see wish
}

// followSubmitters brings submitters up to date.
func (p *Spares) followSubmitters(s *fsm.State) {
	if p.submitters == nil {
		p.submitters = map[string]submittedJob{}
		p.noteRetainedJobs(s)
	}
	for d := range s.Servers() {
		if run, live := s.Driver(d.Server.Role().StartedFor.Run); live {
			p.noteJob(run, d)
		}
	}
}

func (p *Spares) noteRetainedJobs(s *fsm.State) {
	completed := map[string]*fsm.Driver{}
	for d := range s.CompletedDrivers() {
		completed[d.ID] = d
	}
	for _, run := range completed {
		if run.Workload() == fsm.WorkloadConnectJob && completed[run.Client.ServerID] != nil {
			p.noteJob(run, completed[run.Client.ServerID])
		}
	}
}

func (p *Spares) noteJob(run, server *fsm.Driver) {
	latest, known := p.submitters[server.Owner]
	isNewer := !known || startOfUse(server) > startOfUse(latest.server)
	if isNewer && run.Scheduled == nil {
		p.submitters[server.Owner] = submittedJob{server: server, settings: p.m.startOf(server).given}
	}
}

// startOfUse returns when a server was started for its user, or assigned to them, in Unix milliseconds.
func startOfUse(d *fsm.Driver) int64 { return max(d.Submitted, d.Server.Assigned) }

// recentSubmitters returns a wish for each owner whose latest job is recent and has released its server, the most
// recent first.
func (p *Spares) recentSubmitters(s *fsm.State, at time.Time) (wishes []wish) {
	p.followSubmitters(s)
	maps.DeleteFunc(p.submitters, func(owner string, job submittedJob) bool {
		user, managed := s.User(owner)
		ofPredecessor := managed && !user.Owns(job.server.SecretGeneration, job.server.Submitted)
		return ofPredecessor || !p.isActive(owner, startOfUse(job.server), at)
	})
	jobs := slices.SortedFunc(maps.Values(p.submitters), func(a, b submittedJob) int {
		return cmp.Or(cmp.Compare(startOfUse(b.server), startOfUse(a.server)), cmp.Compare(b.server.Seq, a.server.Seq))
	})
	for _, job := range jobs {
		_, isRunning := s.Driver(job.server.ID)
		if isRunning || !suitsASpare(job.settings) {
			continue
		}
		w := wish{owner: job.server.Owner, settings: job.settings}
		w.catalog = p.m.defaultOfSpare(s, w, nil)
		wishes = append(wishes, w)
	}
	return wishes
}

// suitsASpare reports whether fsm.AssignSpare accepts a job with these server settings.
func suitsASpare(settings map[string]string) bool {
	asked := admission.FromProperties(settings)
	return len(asked.Secrets)+len(asked.Labels) == 0
}
