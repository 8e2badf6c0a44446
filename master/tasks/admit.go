package tasks

import (
	"cmp"
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// admit returns the context of a registration, whose origin says to whom the application belongs. It
// refuses callers that may not submit anything, unless they run as a driver of cluster mode.
func (s *Server) admit(ctx context.Context, r *clusterpb.RegisterApplication) (context.Context, error) {
	var origin history.Origin
	if o := history.OriginOf(ctx); o != nil {
		origin = *o
	}
	origin.Master = cmp.Or(origin.Master, s.MasterID) // the leader trusts only origins that name a master
	if run := r.GetRun(); run != nil {
		d, err := s.Secrets.DriverOfRun(s.State(), run.GetRunId(), run.GetSecret())
		if err != nil {
			return nil, err
		}
		origin.User, origin.Checked, r.User = d.Owner, d.Owner != "", d.User
	} else if err := access.CheckSubmit(ctx); err != nil {
		return nil, err
	}
	if c := access.CallerOf(ctx); r != nil && c != nil && c.Role != fsm.RoleMaster {
		r.Groups = c.Groups // the leader does not see the token
	}
	return history.WithOrigin(ctx, &origin), nil
}

// admission returns the admission of a registration. A driver that reconnects keeps the one that it has.
func (l *Leader) admission(ctx context.Context, r *clusterpb.RegisterApplication) (fsm.Admission, error) {
	if l.deps.State().HasSession(fsm.SessionHash(r.GetSession())) {
		return fsm.Admission{}, nil
	}
	gate := admission.Gate{State: l.deps.State, Auth: l.deps.Settings.Auth}
	by, request := admission.SubmitterOf(ctx, r.GetUser()), admission.FromProto(r.GetAdmission())
	if r.GetRun() != nil {
		return gate.Inherit(by, request)
	}
	by.Groups = r.GetGroups()
	return gate.Admit(ctx, by, request)
}
