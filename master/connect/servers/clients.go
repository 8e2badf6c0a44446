package servers

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/scheduler"
)

const (
	// clientGrace replaces placementGrace for the server of a running Connect client. Nobody is there to repeat a
	// batch job, so it waits for a busy cluster. The limit ends the wait if the capacity never becomes free.
	clientGrace = 10 * time.Minute
	// clientReleaseTimeout bounds the release of a client's session, which waits for its queries to stop.
	clientReleaseTimeout = time.Minute
)

// expired reports whether a server has been blocked for longer than its grace period and a margin.
func (b blockage) expired(s *fsm.State, d *fsm.Driver, margin time.Duration) bool {
	return b.lasted(grace(s)+margin) && (b.lasted(clientGrace+margin) || !s.HasRunningClient(d.Server.Key))
}

// awaitsOtherWork reports whether the server of a run may get the capacity with which others are working.
func (b blockage) awaitsOtherWork(s *fsm.State, d *fsm.Driver) bool {
	cause := b.wait.Cause
	if !endsWithRun(d) || outlivesRun(s, d) || cause.NeedsOtherWorkers() || cause == scheduler.Deadlocked {
		return false
	}
	for a := range s.Apps() {
		competes := true
		switch sameQueue := a.Admission.Queue == d.Admission.Queue; cause {
		case scheduler.QueueMax:
			competes = sameQueue
		case scheduler.UserMax:
			competes = sameQueue && a.QueueUser() == d.QueueUser()
		}
		if competes && a.Cores > 0 && a.Activity == fsm.AppActive {
			return true
		}
	}
	return false
}

// ConnectJob is a session of a running Connect client. The zero value stands for a scheduled run that has not started
// yet.
type ConnectJob struct {
	Run           *fsm.Driver
	User, Session string // Spark's key of the session
	// WorkerPort is that of driverspec.ClientPortParameter, or 0.
	WorkerPort int
}

// isOn reports whether the run's newest session is on a server.
func (j ConnectJob) isOn(serverID string) bool {
	return j.Run != nil && j.Run.Client.ServerID == serverID
}

// hasStarted reports whether a server was started for the job's script.
func (j ConnectJob) hasStarted(role fsm.ServerRole) bool {
	return j.Run != nil && role.StartedFor == j.Run.Process()
}

// follows reports whether another run is an earlier one of the job's driver or schedule.
func (j ConnectJob) follows(s *fsm.State, runID string) bool {
	other, found := s.Driver(runID)
	if !found {
		other, found = s.CompletedDriver(runID)
	}
	if !found {
		return false
	}
	sameSchedule := j.Run.Scheduled != nil && other.Scheduled != nil && j.Run.Scheduled.Key == other.Scheduled.Key
	return sameSchedule || other.ID == j.Run.ID
}

// SettingsOf returns the properties of a run's submission that are meant for its sessions.
func (m *Manager) SettingsOf(run *fsm.Driver) map[string]string {
	return driverspec.SessionSettings(m.startOf(run).properties)
}

func (j ConnectJob) record() fsm.ClientSession {
	return fsm.ClientSession{Run: j.Run.RunID, Start: j.Run.Process().Start, User: j.User, ID: j.Session}
}

// awaitState waits until a state is done. It returns nil, or the error of ctx.
func (m *Manager) awaitState(ctx context.Context, done func(*fsm.State) bool) (err error) {
	s, changes := m.deps.Subscribe()
	defer changes.Close()
	for err == nil && !done(s) {
		s, _, err = changes.Next(ctx)
	}
	return err
}

// AwaitRunEnd waits until the present run of a driver has ended. It returns nil, or the error of ctx.
func (m *Manager) AwaitRunEnd(ctx context.Context, run *fsm.Driver) error {
	return m.awaitState(ctx, func(s *fsm.State) bool { return s.ProcessEnded(fsm.ClientProcess{Run: run.RunID}) })
}

// awaitReleases waits for the end of the sessions of a job's earlier runs, whose queries must not overlap its own.
func (m *Manager) awaitReleases(ctx context.Context, spec Spec) error {
	ctx, cancel := context.WithTimeout(ctx, clientReleaseTimeout)
	defer cancel()
	var busy string
	err := m.awaitState(ctx, func(s *fsm.State) bool {
		isOfEarlierRun := func(c fsm.ClientSession) bool {
			return s.ProcessEnded(c.Process()) && spec.Job.follows(s, c.Run)
		}
		for d := range s.Servers() {
			if d.Server.RequestedKey() == spec.Key() && slices.ContainsFunc(d.Sessions, isOfEarlierRun) {
				busy = d.ID
				return false
			}
		}
		return true
	})
	if err != nil {
		return fmt.Errorf("%w: server %s has not cancelled the queries of a completed job", ErrUnavailable, busy)
	}
	return nil
}

// commit proposes a command on the masters' own behalf. An error is an *fsm.Refusal, or wraps ErrUnavailable.
func (m *Manager) commit(ctx context.Context, c fsm.Command) error {
	ctx, cancel := m.deps.Submission.Bound(history.WithOrigin(ctx, nil))
	defer cancel()
	err := m.deps.Propose(ctx, c, nil)
	if err != nil && !fsm.IsRefusal(err) {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return err
}

func (m *Manager) attach(ctx context.Context, server Server, job ConnectJob) error {
	if d, live := m.deps.State().Driver(server.ID); live && slices.Contains(d.Sessions, job.record()) {
		return nil
	}
	return m.commit(ctx, &fsm.AttachSession{ServerID: server.ID, Session: job.record(), At: now(),
		WorkerPort: job.WorkerPort})
}

// Hold records the session of a job, which keeps its server from being stopped as idle. If held is false, the state
// cannot record the session, and the caller must release it.
func (m *Manager) Hold(ctx context.Context, server Server, job ConnectJob) (held bool, err error) {
	err = m.attach(ctx, server, job)
	if fsm.RefusalCode(err) == fsm.CodeInvalid {
		return false, nil
	}
	return err == nil, err
}

// Detach records that a job has closed a session.
func (m *Manager) Detach(ctx context.Context, server Server, job ConnectJob) error {
	return m.commit(ctx, &fsm.DetachSession{ServerID: server.ID, Session: job.record()})
}

// ReleaseSession closes a session of a Connect server, which cancels its queries, including streaming ones. A
// server that is not ready is no error.
func (m *Manager) ReleaseSession(ctx context.Context, server Server, user, id string) error {
	if d, live := m.deps.State().Driver(server.ID); !live || !ready(d) {
		return nil
	}
	ctx, cancel := m.whileRunning(ctx, server, clientReleaseTimeout)
	defer cancel()
	c, err := m.openSession(ctx, server, user, id)
	if err != nil {
		return err
	}
	defer c.conn.Close()
	err = c.release()
	if isUnknownSession(err) {
		return nil
	}
	return err
}

// whileRunning returns a context that also ends with a server, since a session waits for its connection.
func (m *Manager) whileRunning(ctx context.Context, server Server, timeout time.Duration) (context.Context, func()) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		_ = m.Ended(ctx, server)
		cancel()
	})
	return ctx, func() { cancel(); watcher.Wait() }
}
