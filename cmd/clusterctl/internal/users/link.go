package users

import (
	"context"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// LinkByName ends linking by name if setting is "off", and only reads it if setting is empty. The masters reject "on".
func LinkByName(ctx context.Context, cl clusterpb.UsersClient, setting string) (*view.NameLinking, error) {
	if setting != "" {
		reply, err := cl.SetLinkByName(ctx, &clusterpb.SetLinkByNameRequest{Enabled: setting == "on"})
		return view.NameLinkingOf(reply), err
	}
	list, err := cl.ListUsers(ctx, &clusterpb.ListUsersRequest{})
	out := &view.NameLinking{LinkByName: list.GetLinkByName(), Users: []string{}}
	for _, u := range list.GetUsers() {
		if u.GetLink() == view.LinkName && u.GetRemovedMs() == 0 {
			out.Users = append(out.Users, u.GetName())
		}
	}
	return out, err
}

// NameLinking renders the setting, and the users who depend on it.
func NameLinking(t *output.Table, l *view.NameLinking) {
	setting, users := "off", "Denied SSO logins until clusterctl users link"
	if l.LinkByName {
		setting, users = "on", "Linked by name"
	}
	t.Line("Linking by name is %s.", setting)
	if len(l.Users) > 0 {
		t.Line("%s: %s", users, strings.Join(l.Users, ", "))
	}
}

// Linked renders the result of linking or unlinking a user.
func Linked(t *output.Table, c *view.UserChange) { t.Line("%s: %s", c.User.Name, describeLink(c.User)) }

func describeLink(u view.User) string {
	account := "the next account that logs in with this name"
	if u.Subject != "" {
		account = fmt.Sprintf("subject %s at %s", u.Subject, u.Issuer)
	}
	switch u.Link {
	case view.LinkUnlinked:
		return "unlinked, SSO logins are denied"
	case view.LinkName:
		return "linked by name to " + account
	case view.LinkAdministrator:
		return "linked by an administrator to " + account
	}
	return "linked to " + account
}
