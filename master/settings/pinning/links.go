package pinning

import (
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// pinLinks ends linking by name. A user whom it has bound to a provider account gets an explicit link to that account.
// Such a link grants the user's own role, so a user whose account has a lower one is left to an administrator.
func (p *plan) pinLinks() {
	if !p.before.LinksByName() {
		return
	}
	var denied []string
	for u := range p.before.Users() {
		if u.Removed != 0 || !u.OIDC || p.before.LinkOf(u) != fsm.LinkedByName {
			continue
		}
		keepsRole := u.Role != fsm.RoleAdministrator && u.LoginRole >= u.Role
		if !u.Bound() || !keepsRole {
			denied = append(denied, u.Name)
			continue
		}
		p.add(&fsm.LinkUser{Name: u.Name, Identity: u.Identity, At: p.at},
			"User %s is now linked to the SSO account %q, which has logged in with that name.", u.Name,
			u.Identity.Subject)
	}
	note := "Linking by name has ended: an SSO login reaches a local user only after clusterctl users link."
	if len(denied) > 0 {
		note += " These users need that before their next login: " + strings.Join(denied, ", ") + "."
	}
	p.add(&fsm.SetLinkByName{At: p.at}, "%s", note)
}
