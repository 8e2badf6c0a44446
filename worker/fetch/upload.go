package fetch

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/worker/starterror"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

type runKey struct{}

// WithRun returns a context in which the uploads of a driver's run can be fetched.
func WithRun(ctx context.Context, runID string) context.Context {
	return context.WithValue(ctx, runKey{}, runID)
}

// openUpload opens a file in the masters' file store.
func openUpload(ctx context.Context, r *request) (source, error) {
	upload, err := driverspec.ParseUpload(r.url.String())
	if err != nil {
		return source{}, err
	}
	runID, _ := ctx.Value(runKey{}).(string)
	if runID == "" || r.cfg.ReadUpload == nil {
		return source{}, fmt.Errorf("%w: only cluster-mode drivers can use uploaded files", ErrScheme)
	}
	want, err := hex.DecodeString(upload.SHA256)
	if err != nil {
		return source{}, err
	}
	body, w := io.Pipe()
	go func() { // ends when body is closed, at its next write
		err := r.cfg.ReadUpload(ctx, runID, upload.SHA256, w)
		isFinal := status.Code(err) == codes.NotFound // every master has responded that it lacks the file
		if s, ok := status.FromError(err); ok && err != nil {
			err = errors.New(s.Message())
		}
		if !isFinal {
			err = starterror.Mark(err)
		}
		w.CloseWithError(err)
	}()
	return source{body: body, size: -1, checksum: &checksum{Hash: sha256.New(), name: "its SHA-256", want: want}}, nil
}
