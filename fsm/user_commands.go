package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// Reason codes, which are the messages of refusals about users. Package users renders them.
const (
	UserExists        = "user-exists"
	UserNotFound      = "user-not-found"
	UserRemoved       = "user-removed"
	UserInvalid       = "user-invalid"
	UserLimit         = "user-limit"
	UserHasWork       = "user-has-work"
	UserLastAdmin     = "user-last-administrator"
	UserSecretRevoked = "user-secret-revoked"

	UserNotLinked       = "user-not-linked"
	UserIsAdministrator = "user-is-administrator"
	UserOtherIdentity   = "user-other-identity"
	UserReplaced        = "user-replaced"
	UserIdentityTaken   = "user-identity-taken"
)

func refuseUser(reason string) *Refusal { return &Refusal{Code: CodeInvalid, Message: reason} }

// maxLoginTokens is how many valid tokens a user can get through SSO logins.
const maxLoginTokens = 10

// AddUser adds a user with a first token. Tokens that exist for the name stay valid, with at most the
// user's role.
type AddUser struct {
	Name   string     `cbor:"1,keyasint"`
	Role   Role       `cbor:"2,keyasint"`
	Groups []string   `cbor:"3,keyasint,omitempty"`
	Secret UserSecret `cbor:"4,keyasint"`
	Token  Token      `cbor:"5,keyasint"` // its user, role and groups are ignored
	At     int64      `cbor:"6,keyasint"`
}

func (c *AddUser) apply(t *txn) (any, *Refusal) {
	u, refusal := t.newUser(c.Name, c.Secret, c.At)
	if refusal != nil {
		return nil, refusal
	}
	u.Role, u.LocalGroups = c.Role, sortedSet(c.Groups)
	return nil, t.changeUser(userChange{user: u, token: &c.Token, event: history.UserAdded, at: c.At})
}

// newUser returns the record of a new user, without a role.
func (t *txn) newUser(name string, secret UserSecret, at int64) (*User, *Refusal) {
	secret.Generation = t.nextGeneration(0)
	old, known := t.users.Get([]byte(name))
	if known {
		switch {
		case old.Removed == 0:
			return nil, refuseUser(UserExists)
		case t.ownsLiveWork(name): // it would run with the new user's identity
			return nil, refuseUser(UserHasWork)
		}
		secret.Generation = t.nextGeneration(old.Generation)
	}
	last := max(t.userIndex.lastNumber, t.counters.UserNumberFloor)
	if t.unconfirmed() {
		last = t.afterGap(unconfirmedGap, secret.Salt)
		secret.Generation = max(secret.Generation, last+1)
	}
	if t.userIndex.active >= MaxUsers || last >= MaxUserNumber {
		return nil, refuseUser(UserLimit)
	}
	u := &User{Name: name, Number: last + 1, Generation: secret.Generation, Secrets: []UserSecret{secret},
		Created: at, Readded: known}
	if known && t.does(separatesUsers) {
		u.Predecessors, u.FirstGeneration, u.FormerIdentities = old.holder()+1, u.Generation, old.identities()
	}
	return u, nil
}

// UpdateUser changes the role or the local groups of a user.
type UpdateUser struct {
	Name string `cbor:"1,keyasint"`
	Role Role   `cbor:"2,keyasint,omitempty"` // RoleNone: unchanged
	// ClearGroups removes all local groups before AddGroups are added.
	ClearGroups  bool     `cbor:"3,keyasint,omitempty"`
	AddGroups    []string `cbor:"4,keyasint,omitempty"`
	RemoveGroups []string `cbor:"5,keyasint,omitempty"`
	At           int64    `cbor:"6,keyasint"`
}

func (c *UpdateUser) apply(t *txn) (any, *Refusal) {
	old, ok := t.user(c.Name)
	if !ok {
		return nil, refuseUser(UserNotFound)
	}
	u := *old
	if c.Role != RoleNone {
		u.Role, u.ProviderRole = c.Role, false
	}
	if c.ClearGroups {
		u.LocalGroups = nil
	}
	removed := sortedSet(c.RemoveGroups)
	u.LocalGroups = sortedSet(slices.DeleteFunc(slices.Concat(u.LocalGroups, c.AddGroups), func(g string) bool {
		_, found := slices.BinarySearch(removed, g)
		return found
	}))
	return nil, t.changeUser(userChange{user: &u, event: history.UserUpdated, at: c.At})
}

// RotateUser replaces all tokens of a user with a new one, and the Spark secret. Live applications and
// drivers keep the secret that they have.
type RotateUser struct {
	Name   string     `cbor:"1,keyasint"`
	Secret UserSecret `cbor:"2,keyasint"`
	Token  Token      `cbor:"3,keyasint"`
	At     int64      `cbor:"4,keyasint"`
}

func (c *RotateUser) apply(t *txn) (any, *Refusal) {
	old, ok := t.user(c.Name)
	if !ok {
		return nil, refuseUser(UserNotFound)
	}
	u, secret := *old, c.Secret
	u.Generation = t.nextGeneration(u.Generation)
	secret.Generation = u.Generation
	u.Secrets = append([]UserSecret{secret}, t.secretsInUse(old)...)
	return nil, t.changeUser(userChange{user: &u, revoke: true, token: &c.Token, event: history.UserRotated, at: c.At})
}

// RemoveUser revokes all tokens of a user, and the Spark secret for new work. It kills nothing. If the
// user was removed before, it only drops the secrets that are no longer in use.
type RemoveUser struct {
	Name string `cbor:"1,keyasint"`
	At   int64  `cbor:"2,keyasint"`
}

func (c *RemoveUser) apply(t *txn) (any, *Refusal) {
	old, known := t.users.Get([]byte(c.Name))
	if !known {
		return nil, refuseUser(UserNotFound)
	}
	u := *old
	u.Secrets = t.secretsInUse(old)
	if u.Removed > 0 {
		t.putUser(&u)
		return nil, nil
	}
	u.Removed = max(c.At, 1)
	change := userChange{user: &u, revoke: true, event: history.UserRemoved, at: c.At}
	if refusal := t.changeUser(change); refusal != nil {
		return nil, refusal
	}
	t.retireAccounts(u.Name)
	return nil, nil
}

// LoginUser records a login through the OIDC provider in format 4. It adds the user if the name is new,
// and is refused for a removed one. It trusts the name, so the proposer must ask State.MatchLogin first.
type LoginUser struct {
	Name   string     `cbor:"1,keyasint"`
	Role   Role       `cbor:"2,keyasint"`
	Groups []string   `cbor:"3,keyasint,omitempty"`
	Secret UserSecret `cbor:"4,keyasint"`           // for a new user
	Token  *Token     `cbor:"5,keyasint,omitempty"` // for the CLI; nil: none
	At     int64      `cbor:"6,keyasint"`
}

func (c *LoginUser) apply(t *txn) (any, *Refusal) {
	change := userChange{token: c.Token, byProvider: true, at: c.At}
	old, known := t.users.Get([]byte(c.Name))
	switch {
	case known && old.Removed > 0:
		return nil, refuseUser(UserRemoved)
	case known:
		u := *old
		change.user = &u
	default:
		var refusal *Refusal
		if change.user, refusal = t.newUser(c.Name, c.Secret, c.At); refusal != nil {
			return nil, refusal
		}
		change.user.ProviderRole, change.event = true, history.UserAdded
	}
	u := change.user
	u.OIDC, u.ProviderGroups = true, sortedSet(c.Groups)
	if u.ProviderRole {
		u.Role = c.Role
	}
	if known && (u.Role != old.Role || !slices.Equal(u.ProviderGroups, old.ProviderGroups)) {
		change.event = history.UserUpdated
	}
	return nil, t.changeUser(change)
}

// userChange is a new record of a user, and what happens to the user's tokens.
type userChange struct {
	user         *User
	revoke       bool   // all tokens of the name
	revokeLogins bool   // the tokens from SSO logins
	token        *Token // to add; may be nil
	// byProvider is set for LoginUser, which may demote the last administrator.
	byProvider bool
	// byIdentity is set for LoginIdentity, which leaves the tokens that an administrator issued as they are.
	byIdentity bool
	event      history.Kind // 0: none
	at         int64
}

func (t *txn) checkUserChange(c userChange) *Refusal {
	if !c.user.valid() {
		return refuseUser(UserInvalid)
	}
	if !c.byProvider && t.locksOut(c) {
		return refuseUser(UserLastAdmin)
	}
	return nil
}

// changeUser checks a change and carries it out.
func (t *txn) changeUser(c userChange) *Refusal {
	u := c.user
	if refusal := t.checkUserChange(c); refusal != nil {
		return refusal
	}
	var k Token
	if c.token != nil {
		k = Token{ID: c.token.ID, Hash: c.token.Hash, Note: c.token.Note, Expires: c.token.Expires, Created: c.at,
			CreatedBy: t.origin, User: u.Name, Role: u.Role, UserNumber: u.Number}
		if _, taken := t.tokens.Get([]byte(k.ID)); taken || k.check() != nil {
			return refuseUser(UserInvalid)
		}
		if !t.makeRoomForToken(c.at) {
			return refuseUser(UserLimit)
		}
	}
	for _, old := range t.tokensOf(u.Name) {
		if after := t.tokenAfter(c, old); after != old {
			t.putToken(after)
		}
	}
	if c.token != nil {
		if c.byProvider || c.byIdentity {
			t.revokeOldestLogins(c)
		}
		t.putToken(&k)
	}
	if c.event != 0 {
		u.Updated = c.at
		t.note(history.Event{Kind: c.event, At: c.at, User: u.Name})
	}
	if u.Removed > 0 {
		t.removeSecretsOf(u.Name)
	}
	t.noteGap(u)
	t.putUser(u)
	return nil
}

// tokenAfter returns a token of the user as a change leaves it: k itself, or a revoked or pinned copy.
func (t *txn) tokenAfter(c userChange, k *Token) *Token {
	old, _ := t.user(k.User)
	after := *k
	switch {
	case k.Revoked > 0:
		return k
	case c.revoke, c.revokeLogins && k.FromLogin():
		after.Revoked = max(c.at, 1)
	case c.byIdentity && old != nil && old.Role != c.user.Role && !k.FromLogin():
		after.PinnedRole = k.roleFor(old)
	default:
		return k
	}
	return &after
}

// revokeOldestLogins makes room for the token of a login among those of the user's earlier logins.
func (t *txn) revokeOldestLogins(c userChange) {
	tokens := slices.DeleteFunc(t.tokensOf(c.user.Name), func(k *Token) bool {
		return k.Revoked > 0 || k.Note != c.token.Note || c.byIdentity && !k.FromLogin()
	})
	slices.SortStableFunc(tokens, func(a, b *Token) int { return cmp.Compare(a.Created, b.Created) })
	for _, k := range tokens[:max(0, len(tokens)-(maxLoginTokens-1))] {
		t.revokeToken(k, c.at)
	}
}

// locksOut reports whether a change ends the last valid token of an administrator. It reads the tokens of
// other users only if this user loses such a token.
func (t *txn) locksOut(c userChange) bool {
	if c.token != nil && c.user.Role == RoleAdministrator {
		return false
	}
	administers := func(k *Token, u *User) bool { return k.Check(c.at) == nil && k.roleFor(u) == RoleAdministrator }
	old, _ := t.user(c.user.Name)
	had := false
	for _, k := range t.tokensOf(c.user.Name) {
		if administers(t.tokenAfter(c, k), c.user) {
			return false
		}
		had = had || administers(k, old)
	}
	return had && !slices.ContainsFunc(list(&t.tokens, nil), func(k *Token) bool {
		u, _ := t.user(k.User)
		return k.User != c.user.Name && administers(k, u)
	})
}

// userAction returns the action of a subcommand of clusterctl users.
func userAction(verb string) string { return "users " + verb }

func (c *AddUser) action(any) (action, subject string) {
	return userAction("add"), describeUser(c.Name, c.Role, c.Groups, nil)
}

func (c *UpdateUser) action(any) (action, subject string) {
	removed := c.RemoveGroups
	if c.ClearGroups {
		removed = []string{"*"}
	}
	return userAction("update"), describeUser(c.Name, c.Role, c.AddGroups, removed)
}

func (c *RotateUser) action(any) (action, subject string) { return userAction("rotate"), c.Name }
func (c *RemoveUser) action(any) (action, subject string) { return userAction("remove"), c.Name }

func (c *LoginUser) action(any) (action, subject string) {
	words := []string{c.Name}
	if c.Token != nil {
		words = append(words, c.Token.ID)
	}
	return userAction("login"), strings.Join(words, " ")
}

// describeUser returns the subject of an audit entry, such as "ana operator -etl +analytics".
func describeUser(name string, role Role, added, removed []string) string {
	words := []string{name}
	if role != RoleNone {
		words = append(words, role.String())
	}
	for _, g := range removed {
		words = append(words, "-"+g)
	}
	for _, g := range added {
		words = append(words, "+"+g)
	}
	return strings.Join(words, " ")
}
