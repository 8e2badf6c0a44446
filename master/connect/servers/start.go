package servers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/submission"
)

// Start returns the server of a spec without waiting until it is ready: the live one, else a spare, else a
// new one. The error is an *fsm.Refusal with a message for the user, or wraps ErrNoRelease or ErrUnavailable.
func (m *Manager) Start(ctx context.Context, spec Spec) (Server, error) {
	if server, ok := m.Find(spec.Key()); ok {
		return server, nil
	}
	if err := spec.check(); err != nil {
		return Server{}, err
	}
	unbounded := history.WithOrigin(ctx, originOf(ctx, spec))
	ctx, cancel := m.deps.Submission.Bound(unbounded)
	defer cancel()
	if err := m.deps.Submission.Ready(ctx); err != nil { // this master must know the user, workers and spares
		return Server{}, err
	}
	if server, ok := m.Find(spec.Key()); ok {
		return server, nil
	}
	q, err := m.submissionOf(ctx, spec)
	if err != nil {
		return Server{}, err
	}
	var done fsm.DriverSubmittedResult
	if spec.acceptsSpare() {
		done, err = m.assignSpare(unbounded, q, spec) // a hung spare takes longer than a submission may
		ctx, cancel = m.deps.Submission.Bound(unbounded)
		defer cancel()
	}
	if err == nil && done.DriverID == "" {
		done, err = m.deps.Submission.SubmitServer(ctx, q)
	}
	if err == nil {
		err = m.deps.Submission.Ready(ctx) // until this master has applied the command
	}
	if err != nil {
		return Server{}, err
	}
	if spec.Kind == fsm.ConnectServer && spec.Job == nil {
		m.NoteUse(ctx, spec.By.User)
	}
	server, s := Server{ID: done.DriverID, Key: q.Key, Role: q.Role}, m.deps.State()
	if d, ok := s.Driver(done.DriverID); ok {
		server = m.serverOf(s, d)
	}
	server.New = !done.Duplicate
	return server, nil
}

// originOf returns who is recorded as the submitter of a server, and thereby owns it.
func originOf(ctx context.Context, spec Spec) *history.Origin {
	if spec.System {
		return nil
	}
	o := history.Origin{Via: string(spec.Kind)}
	if given := history.OriginOf(ctx); given != nil {
		o = *given
	}
	o.User, o.Checked = spec.Key().User, spec.By.User != ""
	return &o
}

// submissionOf checks that the cluster can start a server, and admits it.
func (m *Manager) submissionOf(ctx context.Context, spec Spec) (q submission.ServerRequest, err error) {
	s := m.deps.State()
	q = submission.ServerRequest{Key: spec.Key(), Role: spec.role, Owner: m.deps.Submission.OwnerFor(spec.By.User),
		Request: m.request(spec)}
	if spec.Kind == fsm.ConnectServer {
		q.Request.Properties[settingsProperty] = m.siteChecksum()
	}
	if q.Release, err = m.releaseOf(s, spec); err != nil {
		return q, fmt.Errorf("cannot start a %s: %w", kinds[spec.Kind].title, err)
	}
	q.Admission, err = m.deps.Submission.Admit(ctx, spec.By, q.Request.Properties)
	if spec.System && fsm.IsRefusal(err) {
		a := q.Admission
		q.Admission, err = fsm.Admission{Principal: a.Principal, Groups: a.Groups, Secrets: a.Secrets}, nil
	}
	if err == nil && catalogOf(q.Request.Properties) != "" { // Complete has applied the default
		q.Admission.Catalog, err = m.deps.Submission.Catalog(ctx, spec.By, q.Request.Properties)
	}
	if err == nil {
		q.Admission = withReadersOfRun(q.Admission, spec)
		m.sizeExecutors(s, q)
	}
	return q, err
}

// releaseOf returns the label of the Spark release that a new server gets.
func (m *Manager) releaseOf(s *fsm.State, spec Spec) (label string, err error) {
	if spec.Release != "" {
		return spec.Release, nil
	}
	oldest := kinds[spec.Kind].oldestSpark
	if label, err = submission.PinnedRelease(s, m.request(spec).Properties, oldest); label != "" || err != nil {
		return label, err
	}
	return submission.ServerRelease(s, spec.Version, oldest)
}

// assignSpare takes the best spare for the submission of a spec. The result has no driver if none is usable.
func (m *Manager) assignSpare(ctx context.Context, q submission.ServerRequest, spec Spec) (
	done fsm.DriverSubmittedResult, err error) {
	s := m.deps.State()
	for _, d := range sparesOf(s) {
		available := d.Server.Key.Kind == spec.Kind && !d.Waiting() && !d.Ending() && !unreachable(s, d)
		if !available || !m.suits(s, m.profileOf(s, d), spec) || m.withdrawIfOutdated(ctx, s, d) {
			continue
		}
		cmd := &fsm.AssignSpare{ID: d.ID, Key: q.Key, Role: q.Role, Owner: q.Owner, Admission: q.Admission, At: now()}
		bounded, cancel := m.deps.Submission.Bound(ctx)
		err := m.deps.Propose(bounded, cmd, &done)
		cancel()
		switch {
		case err == nil:
			if !done.Duplicate {
				m.deps.Log.Info("spare server assigned", "driver", d.ID, "user", q.Key.User, "name", q.Key.Name)
			}
			return done, nil
		case fsm.IsRefusal(err): // another user was faster, or a limit does not allow it
		case errors.Is(err, ErrUnavailable):
			return done, err
		default:
			return done, fmt.Errorf("%w: %w", ErrUnavailable, err)
		}
	}
	return done, nil
}

// sparesOf returns the live spares, the most useful first: warm before warming, then the oldest.
func sparesOf(s *fsm.State) (spares []*fsm.Driver) {
	for d := range s.Servers() {
		if d.Server.Key.Spare() {
			spares = append(spares, d)
		}
	}
	slices.SortFunc(spares, func(a, b *fsm.Driver) int {
		return cmp.Or(count(b.Server.Warm)-count(a.Server.Warm), cmp.Compare(a.Seq, b.Seq))
	})
	return spares
}
