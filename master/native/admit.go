package native

import (
	"cmp"
	"context"

	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/access"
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
	return history.WithOrigin(ctx, &origin), nil
}
