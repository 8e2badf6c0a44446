// Package users renders managed users and their changes.
package users

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
)

// Table renders a list of users.
func Table(t *output.Table, list *view.UserList) {
	if len(list.Users) == 0 {
		t.Line("No users. Add one with: clusterctl users add USER")
		return
	}
	var rows [][]string
	for _, u := range list.Users {
		rows = append(rows, []string{u.Name, u.Role, strings.Join(u.Groups, ","), u.State, strconv.Itoa(len(u.Apps)),
			strconv.Itoa(len(u.Drivers)), note(u), output.YesNo(u.OIDC), strconv.Itoa(len(u.Tokens)),
			t.Clock(u.Created), u.Link, u.Subject})
	}
	t.Rows([]string{"USER", "ROLE", "GROUPS", "STATE", "APPS", "DRIVERS", "NOTE", "|", "OIDC", "TOKENS", "CREATED",
		"LINK", "SUBJECT"}, rows)
}

// note returns what an administrator has to do about a user, if anything.
func note(u view.User) string {
	switch {
	case u.Removed != 0 && len(work(u)) > 0:
		return "still has work: clusterctl users remove --kill"
	case u.SecretMissing:
		return "no Spark secret: clusterctl users rotate"
	case u.Removed == 0 && len(u.Tokens) == 0 && !u.OIDC && u.Link != view.LinkAdministrator:
		return "no valid token: clusterctl users rotate"
	}
	return ""
}

// work returns the IDs of a user's live drivers and applications.
func work(u view.User) []string { return slices.Concat(u.Drivers, u.Apps) }

// Details renders a user.
func Details(t *output.Table, u view.User) {
	list := func(texts []string) string { return cmp.Or(strings.Join(texts, ", "), "none") }
	role := u.Role
	if u.ProviderRole {
		role += " (from the OIDC provider)"
	}
	t.Line("User          %s", u.Name)
	t.Line("State         %s", u.State)
	t.Line("Role          %s", role)
	t.Line("Groups        %s", list(u.Groups))
	if u.Link != "" {
		t.Line("SSO           %s", describeLink(u))
	}
	if u.OIDC {
		t.Line("OIDC groups   %s", list(u.ProviderGroups))
	}
	t.Line("Tokens        %s", list(u.Tokens))
	t.Line("Applications  %s", list(u.Apps))
	t.Line("Drivers       %s", list(u.Drivers))
	t.Line("Created       %s", t.Clock(u.Created))
	t.Line("Updated       %s", t.Clock(u.Updated))
	if text := note(u); text != "" {
		t.Line("Note          %s", text)
	}
}

// Login renders the login command alone, so that a script can capture it.
func Login(t *output.Table, c *view.UserChange) { t.Line("%s", c.Login.Command) }

// Updated renders the result of an update.
func Updated(t *output.Table, c *view.UserChange) {
	t.Line("%s: role %s, groups %s", c.User.Name, c.User.Role, cmp.Or(strings.Join(c.User.Groups, ", "), "none"))
}
