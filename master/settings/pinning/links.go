package pinning

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/shell"
)

// pinLinks ends linking by name. A user whom it has bound to a provider account gets an explicit link to that account.
// Such a link grants the user's own role, so a user whose account has a lower one is left to an administrator.
func (p *conversion) pinLinks() {
	if !p.before.LinksByName() {
		return
	}
	for u := range p.before.Users() {
		if u.Removed != 0 || !u.OIDC || p.before.LinkOf(u) != fsm.LinkedByName {
			continue
		}
		change := fsm.UpgradeChange{Subject: "user " + u.Name}
		keepsRole := u.Role != fsm.RoleAdministrator && u.LoginRole >= u.Role
		if !u.Bound() || !keepsRole {
			change.Text = fmt.Sprintf("User %s needs a link to an SSO account before their next login.", u.Name)
			change.Remedy = "clusterctl users link " + shell.Quote(u.Name)
			change.OfDefault = true
			p.note(change)
			continue
		}
		change.Text = fmt.Sprintf("User %s is now linked to the SSO account %q, which has logged in with that name. "+
			"If that is another person, use clusterctl users unlink.", u.Name, u.Identity.Subject)
		change.Remedy = "clusterctl users show " + shell.Quote(u.Name)
		p.add(&fsm.LinkUser{Name: u.Name, Identity: u.Identity, At: p.at}, change)
	}
	p.add(&fsm.SetLinkByName{At: p.at}, fsm.UpgradeChange{
		Subject: "logins",
		Text:    "Linking by name has ended: an SSO login reaches a local user only through a link.",
		Remedy:  "clusterctl users list",
	})
}
