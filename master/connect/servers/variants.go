package servers

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
)

// A session asks for a Connect server by name, and gets a variant of it (fsm.ServerRole). The variants have
// one directory.

const (
	// questionTimeout bounds a request for the sessions or the state of a server.
	questionTimeout = 10 * time.Second
	// maxSelections bounds how often a session chooses again after another has changed the servers.
	maxSelections = 5
)

// variantsOf returns the servers with a base key that are not being stopped.
func variantsOf(s *fsm.State, base fsm.ServerKey) (all []*fsm.Driver) {
	for d := range s.Servers() {
		if d.Server.RequestedKey() == base && !d.Ending() {
			all = append(all, d)
		}
	}
	return all
}

// Suitable returns a running server for a new session, from this master's state. If it is not ready, it may turn out
// to be unsuitable after all.
func (m *Manager) Suitable(ctx context.Context, spec Spec) (Server, bool) {
	s := m.deps.State()
	variants := variantsOf(s, spec.Key())
	if spec.Job != nil { // its sessions stay together
		slices.SortStableFunc(variants, func(a, b *fsm.Driver) int {
			return count(spec.Job.isOn(b.ID)) - count(spec.Job.isOn(a.ID))
		})
	}
	for _, d := range variants {
		if !m.suits(s, m.profileOf(s, d), spec) {
			continue
		}
		if spec.Job == nil && ready(d) {
			m.inspect(ctx, s, d)
		}
		if m.suits(s, m.profileOf(s, d), spec) {
			return m.serverOf(s, d), true
		}
	}
	return Server{}, false
}

// inspect adds to the profile of a ready server what only that server knows. No response is no evidence against it.
func (m *Manager) inspect(ctx context.Context, s *fsm.State, d *fsm.Driver) {
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	_, _ = m.separatesSessions(ctx, m.serverOf(s, d))
	_ = m.checkFiles(ctx, s, d, questionTimeout)
}

// selection is how a new session gets its server.
type selection struct {
	spec    Spec        // with its role
	use     Server      // has no ID if a server is to be started
	replace *fsm.Driver // an unused server to stop first; may be nil
}

// choose starts and stops nothing.
func (m *Manager) choose(ctx context.Context, spec Spec) (selection, error) {
	if spec.Job != nil {
		if err := m.awaitReleases(ctx, spec); err != nil {
			return selection{}, err
		}
	}
	s := m.deps.State() // a server that starts later has the chosen name, so that carryOut notices it
	if server, ok := m.Suitable(ctx, spec); ok {
		return selection{use: server}, nil
	}
	c := selection{spec: m.withRole(s, spec)}
	c.replace = m.surplus(ctx, s, c.spec)
	if c.replace != nil {
		c.spec = m.withRole(s.WithoutDrivers([]*fsm.Driver{c.replace}), spec)
	}
	return c, nil
}

// surplus returns an unused server that a new one takes the place of, or nil. That is an earlier server of the same
// run or for the same notebooks, or else one that keeps the user at the limit.
func (m *Manager) surplus(ctx context.Context, s *fsm.State, spec Spec) *fsm.Driver {
	key := spec.Key()
	atLimit := m.atLimit(s, key)
	var superseded, inTheWay []*fsm.Driver
	for d := range s.Servers() {
		if !serves(d) || d.Server.Key.User != key.User {
			continue
		}
		role := d.Server.Role()
		mayYield := d.Server.Key != d.Server.RequestedKey() && !isBetweenSessions(s, d)
		if spec.Job != nil {
			mayYield = yieldsToJobs(s, d)
		}
		switch {
		case role == spec.role, spec.Job != nil && spec.Job.hasStarted(role):
			superseded = append(superseded, d)
		case atLimit && mayYield:
			inTheWay = append(inTheWay, d)
		}
	}
	for _, d := range slices.Concat(superseded, inTheWay) {
		if m.unused(ctx, s, d) {
			return d
		}
	}
	return nil
}

// unused reports whether a server states that it has no work and no open session. It then accepts no new session for
// some seconds, so the caller should stop it.
func (m *Manager) unused(ctx context.Context, s *fsm.State, d *fsm.Driver) bool {
	if len(d.Sessions) > 0 || !ready(d) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	inUse, err := m.property(ctx, m.serverOf(s, d), serverjar.InUseProperty)
	current, live := m.deps.State().Driver(d.ID)
	stopped := !live || current.Ending()
	idle := err == nil && inUse == "false"
	return stopped || idle
}

// startSuitable is Start for a Connect server. It attaches a job to the server.
func (m *Manager) startSuitable(ctx context.Context, spec Spec) (server Server, err error) {
	if err := spec.check(); err != nil {
		return server, err
	}
	defer m.turns.waiting.Delete(spec.Job)
	for range maxSelections {
		if server, err = m.obtain(ctx, spec); err != nil {
			return server, err
		}
		if server.ID == "" {
			continue
		}
		if spec.Job == nil {
			return server, nil
		}
		if err := m.attach(ctx, server, *spec.Job); !fsm.IsRefusal(err) {
			return server, err
		} else if fsm.RefusalCode(err) == fsm.CodeInvalid { // Hold deals with it
			return server, nil
		}
	}
	return server, fmt.Errorf("%w: other sessions keep replacing the server", ErrUnavailable)
}

// obtain chooses a server, and carries that out. A job waits for its turn to start one.
func (m *Manager) obtain(ctx context.Context, spec Spec) (Server, error) {
	for {
		c, err := m.choose(ctx, spec)
		if err != nil {
			return Server{}, err
		}
		if spec.Job == nil || c.use.ID != "" {
			return m.carryOut(ctx, c)
		}
		server, obstacle, err := m.startInTurn(ctx, c)
		if obstacle == 0 {
			return server, err
		}
		if err := m.awaitTurn(ctx, c, obstacle); err != nil {
			return Server{}, err
		}
	}
}

// carryOut returns the server of a selection. It has no ID if another session was faster.
func (m *Manager) carryOut(ctx context.Context, c selection) (Server, error) {
	if c.use.ID != "" {
		return c.use, nil
	}
	if c.replace != nil {
		m.deps.Log.Info("replacing unused server", "driver", c.replace.ID)
		err := m.commit(ctx, &fsm.WithdrawServer{ID: c.replace.ID, Reason: fsm.WithdrawnReplaced, At: now(),
			Retained: m.deps.Settings.RetainedDrivers})
		if err == nil || fsm.IsRefusal(err) {
			err = m.deps.Submission.Ready(ctx) // until this master has applied the command
		}
		if err != nil {
			return Server{}, err
		}
	}
	server, err := m.Start(ctx, c.spec)
	if !server.New {
		return Server{}, err
	}
	return server, err
}

// Locate returns the variant of a server that has a session. Gateways share no sessions, so it asks the servers. An
// error means that one of them has not responded.
func (m *Manager) Locate(ctx context.Context, base fsm.ServerKey, user, id string) (_ Server, found bool, err error) {
	s := m.deps.State()
	all := slices.DeleteFunc(variantsOf(s, base), func(d *fsm.Driver) bool { return !ready(d) })
	for _, d := range all {
		if slices.ContainsFunc(d.Sessions, func(c fsm.ClientSession) bool { return c.ID == id }) {
			return m.serverOf(s, d), true, nil
		}
	}
	for _, d := range all {
		switch failure := m.findSession(ctx, m.serverOf(s, d), user, id); {
		case failure == nil:
			return m.serverOf(s, d), true, nil
		case !isUnknownSession(failure):
			err = fmt.Errorf("look for the session on server %s: %w", d.ID, failure)
		}
	}
	return Server{}, false, err
}

// findSession returns nil if a server has a session.
func (m *Manager) findSession(ctx context.Context, server Server, user, id string) error {
	ctx, cancel := m.whileRunning(ctx, server, questionTimeout)
	defer cancel()
	c, err := m.openSession(ctx, server, user, id)
	if err != nil {
		return err
	}
	defer c.conn.Close()
	return c.exists()
}
