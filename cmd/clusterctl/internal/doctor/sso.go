package doctor

import (
	"context"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// singleSignOn returns the SSO users whom only a name connects to what an administrator has granted.
func (d *doctor) singleSignOn(ctx context.Context) []diagnose.Finding {
	reply, err := clusterpb.NewUsersClient(d.cl).ListUsers(ctx, &clusterpb.ListUsersRequest{})
	switch {
	case err == nil:
		return ssoFindings(view.UserListOf(reply))
	case status.Code(err) == codes.FailedPrecondition: // the cluster has no managed users
		return nil
	}
	return []diagnose.Finding{{Check: "sso", Level: diagnose.Warning,
		Text: "users not checked: " + status.Convert(err).Message()}}
}

func ssoFindings(list *view.UserList) (out []diagnose.Finding) {
	for _, u := range list.Users {
		if !u.OIDC || u.Removed != 0 || u.Link == view.LinkAdministrator {
			continue
		}
		var text string
		switch {
		case len(u.IssuedTokens) > 0:
			text = "this SSO user holds tokens that an administrator issued: " + strings.Join(u.IssuedTokens, ", ")
		case u.Link == view.LinkName:
			text = "SSO logins are denied: only the name connects this local user to a provider account"
		case u.Subject == "" && !u.ProviderRole && u.Role == fsm.RoleAdministrator.String():
			text = "this SSO user was made an administrator, and is not bound to a provider account yet"
		default:
			continue
		}
		name := shell.Quote(u.Name)
		link := "clusterctl users link " + name
		if u.Subject != "" {
			link += " --subject " + shell.Quote(u.Subject)
		}
		out = append(out, diagnose.Finding{Check: "sso", Level: diagnose.Warning, Where: "user " + u.Name, Text: text,
			Advice: fmt.Sprintf("if both are the same person, run %s; otherwise run clusterctl users unlink %s, "+
				"then clusterctl users rotate %[2]s", link, name)})
	}
	return out
}
