package users

import (
	"fmt"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
)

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
