package submission

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// Prepare returns the command with which the caller of a context would submit a schedule's request now, and
// commits nothing. pinned are the request's uploads if the state already retains them, and otherwise nil.
func (s *Server) Prepare(ctx context.Context, r *driverspec.Request, pinned *fsm.Uploads) (*fsm.SubmitDriver, error) {
	ctx, cancel := s.Bound(ctx)
	defer cancel()
	if err := r.Check(); err != nil {
		return nil, err
	}
	q, err := s.driverOf(ctx, r)
	if err != nil {
		return nil, err
	}
	cmd, err := s.driverCommand(q)
	if err != nil {
		return nil, err
	}
	cmd.Driver.Uploads = pinned
	return cmd, unavailable(s.admit(ctx, q, cmd))
}
