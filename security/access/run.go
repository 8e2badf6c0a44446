package access

import (
	"context"
	"crypto/hmac"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// DriverOfRun returns the native driver whose present run has a secret, or the status with which the
// caller is refused. The state may be behind, so a driver tries other masters after a refusal.
func DriverOfRun(s *fsm.State, runID string, secret []byte) (*fsm.Driver, error) {
	d, ok := s.Driver(runID)
	if !ok || d.Job == nil || len(secret) == 0 || !hmac.Equal(secret, s.DriverSecret(d)) {
		return nil, status.Error(codes.Unauthenticated, "this is not the secret of a driver that runs")
	}
	return d, nil
}

// CheckedUser returns the user who has made a request, as their credential has proved to this master or
// to the one that has passed it on. It is empty on a cluster without authentication.
func CheckedUser(ctx context.Context) string {
	if o := history.OriginOf(ctx); o != nil && o.Checked {
		return o.User
	}
	return ""
}
