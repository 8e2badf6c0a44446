package users

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// ownerCheckTimeout ends the check before clusterctl repeats its request, whose reply would lack the warnings.
const ownerCheckTimeout = time.Second

// fileWarnings returns the commands that give an added user the files that they have saved under another account.
func (s *Server) fileWarnings(ctx context.Context, u *clusterpb.UserView) (warnings []string) {
	if s.deps.ForeignDirs == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, ownerCheckTimeout)
	defer cancel()
	hasWorkedBefore := len(u.GetTokens()) > 1
	for _, item := range s.deps.ForeignDirs(ctx, []string{u.GetName()}) {
		if item.GetKind() == clusterpb.UpgradeItem_DIRECTORY || hasWorkedBefore {
			warnings = append(warnings, view.UpgradeNote(item.GetText(), item.GetRemedy()))
		}
	}
	return warnings
}
