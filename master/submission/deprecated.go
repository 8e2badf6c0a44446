package submission

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	rest "github.com/firesteel/firesteel/web/submission"
)

// Service is the submission of an on-demand server.
//
// Deprecated: Use [ServerRequest].
type Service struct {
	Key       fsm.ServiceKey
	Owner     string
	Admission fsm.Admission
	Build     string
	Request   rest.Request
}

// Deprecated: Use [Server.SubmitServer].
func (s *Server) SubmitService(ctx context.Context, q Service) (fsm.DriverSubmittedResult, error) {
	return s.SubmitServer(ctx, ServerRequest{Key: q.Key, Owner: q.Owner, Admission: q.Admission, Build: q.Build,
		Request: q.Request.Driver()})
}
