package fsm

import (
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// LoginIdentity records a login through the OIDC provider. It binds the identity to the user whom
// State.MatchLogin finds, or adds a user. It replaces LoginUser, which trusts the name.
type LoginIdentity struct {
	Login  Login      `cbor:"1,keyasint"`
	Groups []string   `cbor:"2,keyasint,omitempty"`
	Secret UserSecret `cbor:"3,keyasint"`           // for a new user
	Token  *Token     `cbor:"4,keyasint,omitempty"` // for the CLI; nil: none
}

func (c *LoginIdentity) apply(t *txn) (any, *Refusal) {
	l := c.Login
	if !l.Identity.Valid() || !l.Role.Person() {
		return nil, refuseUser(UserInvalid)
	}
	m, refusal := t.matchLogin(l)
	if refusal != nil {
		return nil, refusal
	}
	if m.Unmanaged {
		return nil, refuseUser(UserNotLinked)
	}
	change := userChange{token: c.Token, byIdentity: true, at: l.At}
	if m.User != nil {
		change.user = new(*m.User)
	} else {
		if change.user, refusal = t.newUser(m.Name, c.Secret, l.At); refusal != nil {
			return nil, refusal
		}
		change.user.ProviderRole, change.event = true, history.UserAdded
	}
	u := change.user
	u.OIDC, u.ProviderGroups = true, sortedSet(c.Groups)
	u.Identity, u.Link, u.LoginRole = l.Identity, m.Link, l.Role
	if u.ProviderRole {
		u.Role = l.Role
	}
	if old := m.User; old != nil &&
		(u.Role != old.Role || !old.Bound() || !slices.Equal(u.ProviderGroups, old.ProviderGroups)) {
		change.event = history.UserUpdated
	}
	return nil, t.changeUser(change)
}

// LinkUser lets an identity log in as a user, with the user's role. It ends the logins of any other
// identity.
type LinkUser struct {
	Name string `cbor:"1,keyasint"`
	// Identity is empty to link the next account that logs in with the name.
	Identity Identity `cbor:"2,keyasint,omitempty"`
	At       int64    `cbor:"3,keyasint"`
}

func (c *LinkUser) apply(t *txn) (any, *Refusal) {
	old, ok := t.user(c.Name)
	if !ok {
		return nil, refuseUser(UserNotFound)
	}
	u := *old
	u.Identity, u.Link = c.Identity, LinkedByAdministrator
	change := userChange{user: &u, revokeLogins: !u.Bound() || u.Identity != old.Identity,
		event: history.UserUpdated, at: c.At}
	if change.revokeLogins {
		u.OIDC, u.ProviderGroups = false, nil
	}
	holder, _ := t.userIndex.identities.Get(c.Identity.key())
	if other, active := t.user(holder); active && holder != u.Name && other.Identity == c.Identity {
		return nil, refuseUser(UserIdentityTaken)
	}
	u.FormerIdentities = withoutIdentity(u.FormerIdentities, c.Identity)
	if refusal := t.checkUserChange(change); refusal != nil {
		return nil, refusal
	}
	if other, known := t.users.Get([]byte(holder)); known && holder != u.Name { // it was a removed user's
		released := *other
		if released.Identity == c.Identity {
			released.Identity = Identity{}
		}
		released.FormerIdentities = withoutIdentity(other.FormerIdentities, c.Identity)
		t.putUser(&released)
	}
	return nil, t.changeUser(change)
}

func withoutIdentity(list []Identity, id Identity) (rest []Identity) {
	for _, other := range list {
		if other != id {
			rest = append(rest, other)
		}
	}
	return rest
}

// UnlinkUser ends the SSO logins of a user, and denies new ones until LinkUser. The user keeps the role,
// the Spark secret, and the tokens that an administrator issued.
type UnlinkUser struct {
	Name string `cbor:"1,keyasint"`
	At   int64  `cbor:"2,keyasint"`
}

func (c *UnlinkUser) apply(t *txn) (any, *Refusal) {
	old, ok := t.user(c.Name)
	if !ok {
		return nil, refuseUser(UserNotFound)
	}
	u := *old
	u.Identity, u.Link, u.OIDC, u.ProviderGroups, u.LoginRole = Identity{}, Unlinked, false, nil, RoleNone
	return nil, t.changeUser(userChange{user: &u, revokeLogins: true, event: history.UserUpdated, at: c.At})
}

// SetLinkByName changes State.LinksByName. Turning it off revokes the tokens from logins that only a name
// has linked to their user.
type SetLinkByName struct {
	Enabled bool  `cbor:"1,keyasint,omitempty"`
	At      int64 `cbor:"2,keyasint"`
}

func (c *SetLinkByName) apply(t *txn) (any, *Refusal) {
	if c.Enabled {
		t.counters.NameLinking = nameLinkingOn
		return nil, nil
	}
	t.counters.NameLinking = nameLinkingOff
	for _, u := range list(&t.users, nil) {
		if u.OIDC && t.linkOf(u) == LinkedByName {
			// Refused for the last administrator, whose token then lasts until it expires.
			_ = t.changeUser(userChange{user: u, revokeLogins: true, at: c.At})
		}
	}
	return nil, nil
}

func (c *LoginIdentity) action(any) (action, subject string) {
	words := []string{c.Login.Name, c.Login.Identity.Subject}
	if c.Token != nil {
		words = append(words, c.Token.ID)
	}
	return userAction("login"), strings.Join(words, " ")
}

func (c *LinkUser) action(any) (action, subject string) {
	if c.Identity == (Identity{}) {
		return userAction("link"), c.Name
	}
	return userAction("link"), c.Name + " " + c.Identity.Issuer + " " + c.Identity.Subject
}

func (c *UnlinkUser) action(any) (action, subject string) { return userAction("unlink"), c.Name }

func (c *SetLinkByName) action(any) (action, subject string) {
	return userAction("link-by-name"), strconv.FormatBool(c.Enabled)
}
