package admin

import (
	"context"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// What was staged of a restore does not stay in the state if the client goes away before its end.
func TestFailedRestoreIsUnstaged(t *testing.T) {
	t.Parallel()
	m := fsmtest.New(t)
	ctx, leave := context.WithCancel(t.Context())
	staged := ""
	a := New(Deps{
		Log: fsmtest.Logger(), Replica: &fsmtest.Replica{OnState: m.State, OnReadBarrier: context.Context.Err,
			OnPropose: func(ctx context.Context, c fsm.Command, result any) error {
				if ctx.Err() != nil {
					return ctx.Err()
				}
				return m.Try(c, result)
			}},
		ProposeOnce: func(ctx context.Context, _ string, _ fsm.Command, _ any) (uint64, error) {
			staged = m.State().StagedRestore()
			leave()
			return 0, ctx.Err()
		},
	})
	if _, _, err := a.Restore(ctx, m.State(), &clusterpb.RestoreOptions{}); err == nil || staged == "" {
		t.Fatalf("restored without a client: %v, staged %q", err, staged)
	}
	if id := m.State().StagedRestore(); id != "" {
		t.Errorf("restore %s is still staged", id)
	}
}
