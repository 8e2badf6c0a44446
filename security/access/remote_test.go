package access

import (
	"context"
	"errors"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A worker that reaches no leader must not call a token wrong.
func TestWorkerCannotCheckAToken(t *testing.T) {
	t.Parallel()
	for code, unchecked := range map[codes.Code]bool{codes.Unavailable: true, codes.Unauthenticated: false} {
		r := Remote{Ask: func(context.Context, *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
			return nil, status.Error(code, "no")
		}}
		if _, err := r.Identify(t.Context(), "token"); err == nil || errors.Is(err, ErrUnchecked) != unchecked {
			t.Errorf("%s: %v", code, err)
		}
	}
}
