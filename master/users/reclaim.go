package users

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/util/shell"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// identityFormat is the first state format whose masters deny an SSO login as a local administrator.
const identityFormat = 5

// Reclaim restores the administrator role of a user whose name an SSO login has taken, and reports that to
// out. The provider account must not gain the role, so its sessions, tokens and Spark secret are revoked.
// It does nothing for other users. conn must have a master's certificate.
func Reclaim(ctx context.Context, conn grpc.ClientConnInterface, name string, out io.Writer) error {
	users, administrator := clusterpb.NewUsersClient(conn), fsm.RoleAdministrator.String()
	reply, err := users.GetUser(ctx, &clusterpb.GetUserRequest{Name: name})
	if code := status.Code(err); code == codes.NotFound || code == codes.FailedPrecondition ||
		code == codes.Unimplemented {
		return nil
	}
	u := reply.GetUser()
	if err != nil || u.GetRole() == administrator || u.GetRemovedMs() > 0 ||
		!u.GetOidc() && u.GetLink() != view.LinkUnlinked {
		return err
	}
	tokens, err := clusterpb.NewAccessClient(conn).ListTokens(ctx, &clusterpb.ListTokensRequest{All: true})
	if !slices.ContainsFunc(tokens.GetTokens(), func(t *clusterpb.TokenView) bool {
		return t.GetUser() == u.GetName() && t.GetIssuedRole() == administrator
	}) {
		return err // the name was never an administrator's
	}
	cluster, err := clusterpb.NewAdminClient(conn).Status(ctx, &clusterpb.ClusterStatusRequest{})
	if err != nil {
		return err
	}
	// The rotation's own token is discarded.
	rotate := &clusterpb.RotateUserRequest{Name: name, TtlMs: 1}
	if cluster.GetFormat() >= identityFormat {
		_, err = users.UnlinkUser(ctx, &clusterpb.UnlinkUserRequest{Name: name})
	} else if err = checkUpgraded(cluster.GetMasters()); err == nil {
		_, err = users.RotateUser(ctx, rotate)
	}
	if err == nil {
		_, err = users.UpdateUser(ctx, &clusterpb.UpdateUserRequest{Name: name, Role: administrator})
	}
	if err == nil {
		_, err = users.RotateUser(ctx, rotate)
	}
	if err == nil {
		fmt.Fprintf(out, "An SSO login had the name %s with the role %s. The user is now a local administrator, and "+
			"all of its earlier tokens, sessions and Spark secrets are revoked.\n", name, u.GetRole())
	}
	if err == nil && cluster.GetFormat() < identityFormat {
		fmt.Fprintf(out, "Its SSO logins are denied. After clusterctl masters finish-upgrade, make that permanent "+
			"with: clusterctl users unlink %s\n", shell.Quote(name))
	}
	return err
}

// checkUpgraded returns an error if a master would let the provider account log in as the administrator.
func checkUpgraded(masters []*clusterpb.MasterView) error {
	for _, m := range masters {
		if m.GetMember() && m.GetAlive() && m.GetNewestFormat() < identityFormat {
			return fmt.Errorf("an SSO login has taken the name, and master %s would grant it the administrator role: "+
				"upgrade that master first, or specify another name with --user", m.GetId())
		}
	}
	return nil
}
