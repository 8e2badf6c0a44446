package submission

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// pinUploads returns the uploaded files that a driver refers to, or nil. A driver is refused unless the masters
// have all of them.
func (s *Server) pinUploads(ctx context.Context, d *messages.DriverDescription) (*fsm.Uploads, error) {
	digests, err := driverspec.UploadDigests(d.JarURL, driverspec.CommandOf(&d.Command).Get)
	if err != nil {
		return nil, &fsm.Refusal{Code: fsm.CodeInvalid, Message: err.Error()}
	}
	if len(digests) == 0 {
		return nil, nil
	}
	uploads, err := s.deps.PinUploads(ctx, digests)
	if status.Code(err) == codes.NotFound {
		return nil, &fsm.Refusal{Code: fsm.CodeInvalid, Message: status.Convert(err).Message()}
	}
	return uploads, err
}
