package servers

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
)

// surplusInterval is how often a waiting run looks for an unused server whose place it can take.
const surplusInterval = 15 * time.Second

// turns orders the runs that start servers. All jobs use the leader's gateway, so one master sees all of them.
type turns struct {
	// starting is held from the check for obstacles until the state has the new server, or the job's wait.
	starting sync.Mutex
	// waiting has the obstacle of each waiting *Job.
	waiting sync.Map
}

// startInTurn is carryOut for a job that needs a new server. If the job has to wait, the result has no ID, and the
// obstacle says why.
func (m *Manager) startInTurn(ctx context.Context, c selection) (Server, fsm.ServerWait, error) {
	m.turns.starting.Lock()
	defer m.turns.starting.Unlock()
	s := m.deps.State()
	for _, d := range variantsOf(s, c.spec.Job.Run.Client.ServerKey()) {
		if m.suits(s, m.profileOf(s, d), c.spec) { // another session of the run has started it since
			return m.serverOf(s, d), 0, nil
		}
	}
	if obstacle := m.obstacle(s, c); obstacle != 0 {
		return Server{}, obstacle, nil
	}
	server, err := m.carryOut(ctx, c)
	if fsm.IsRefusal(err) && m.obstacle(m.deps.State(), c) != 0 { // a notebook has taken the last place
		return Server{}, fsm.WaitsAtLimit, nil
	}
	return server, 0, err
}

// obstacle returns why a job cannot start a server yet, or 0.
func (m *Manager) obstacle(s *fsm.State, c selection) fsm.ServerWait {
	job := c.spec.Job
	for d := range s.Servers() {
		hasSession := slices.ContainsFunc(d.Sessions, func(c fsm.ClientSession) bool { return c.Run == job.Run.RunID })
		holds := hasSession || job.hasStarted(d.Server.Role())
		if holds && !d.Ending() { // runs that wait while they hold a server could wait for each other
			return 0
		}
	}
	if c.replace != nil {
		s = s.WithoutDrivers([]*fsm.Driver{c.replace})
	}
	switch _, taken := s.Server(c.spec.Key()); {
	case taken: // another session was faster, so the job chooses again
		return 0
	case m.atLimit(s, c.spec.Key()):
		return fsm.WaitsAtLimit
	}
	return m.turns.obstacleBefore(job)
}

// obstacleBefore returns the obstacle of an earlier job of the same user, or 0.
func (t *turns) obstacleBefore(job *ConnectJob) fsm.ServerWait {
	for key, obstacle := range t.waiting.Range {
		if other := key.(*ConnectJob).Run; other.Client.User == job.Run.Client.User && other.Seq < job.Run.Seq {
			return obstacle.(fsm.ServerWait)
		}
	}
	return 0
}

func (m *Manager) atLimit(s *fsm.State, key fsm.ServerKey) bool {
	limit := m.deps.Settings.ConnectServers.MaxPerUser
	return limit > 0 && len(s.ServersBeside(key)) >= limit
}

// awaitTurn reports an obstacle, and returns when the job should choose again. The caller removes the job from
// turns.waiting.
func (m *Manager) awaitTurn(ctx context.Context, c selection, obstacle fsm.ServerWait) error {
	job := c.spec.Job
	if reported, _ := m.turns.waiting.Swap(job, obstacle); reported != obstacle {
		m.tell(ctx, *job, "Waiting for a server: "+view.ServerWaitText(obstacle)+".")
		if err := m.commit(ctx, &fsm.NoteServerWait{Run: job.Run.RunID, Wait: obstacle}); err != nil {
			m.deps.Log.Debug("wait of driver not recorded", "driver", job.Run.ID, "error", err)
		}
	}
	for began := time.Now(); delay.For(ctx, recheck); {
		s := m.deps.State()
		if s.ProcessEnded(job.Run.Process()) {
			return reject("no server started: the job %s has ended", job.Run.ID)
		}
		if m.obstacle(s, c) != obstacle || time.Since(began) >= surplusInterval {
			return nil
		}
	}
	return ctx.Err()
}
