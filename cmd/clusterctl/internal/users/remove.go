package users

import (
	"context"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Remove revokes a user's access. It fails if the user has work, unless kill is set.
func Remove(ctx context.Context, users clusterpb.UsersClient, name string, kill bool) (*view.UserChange, error) {
	reply, err := users.RemoveUser(ctx, &clusterpb.RemoveUserRequest{Name: name, Kill: kill})
	if err != nil {
		return nil, err
	}
	return view.UserChangeOf(reply), nil
}

// Removed renders the result of a removal.
func Removed(t *output.Table, c *view.UserChange) {
	t.Line("%s: removed; tokens, web sessions and the Spark secret are revoked", c.User.Name)
	if len(c.Killed) > 0 {
		t.Line("Killed: %s", strings.Join(c.Killed, ", "))
	}
}
