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
)

func refuseUser(reason string) *Refusal { return &Refusal{Code: CodeInvalid, Message: reason} }

// maxLoginTokens is how many valid tokens a user can get through LoginUser.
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
	secret.Generation = 1
	old, known := t.users.Get([]byte(name))
	if known {
		switch {
		case old.Removed == 0:
			return nil, refuseUser(UserExists)
		case t.ownsLiveWork(name): // it would run with the new user's identity
			return nil, refuseUser(UserHasWork)
		}
		secret.Generation = old.Generation + 1
	}
	count, last := 0, 0
	for _, u := range list(&t.users, nil) {
		if last = max(last, u.Number); u.Removed == 0 {
			count++
		}
	}
	if count >= MaxUsers || last >= MaxUserNumber {
		return nil, refuseUser(UserLimit)
	}
	return &User{Name: name, Number: last + 1, Generation: secret.Generation, Secrets: []UserSecret{secret},
		Created: at, Readded: known}, nil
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
	u.Generation++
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
		t.users.Insert([]byte(u.Name), &u)
		return nil, nil
	}
	u.Removed = max(c.At, 1)
	return nil, t.changeUser(userChange{user: &u, revoke: true, event: history.UserRemoved, at: c.At})
}

// LoginUser records a login through the OIDC provider. It adds the user if the name is new, and is
// refused for a removed one.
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
	user   *User
	revoke bool   // all tokens of the name
	token  *Token // to add; may be nil
	// byProvider is set for a login. The provider may demote the last administrator.
	byProvider bool
	event      history.Kind // 0: none
	at         int64
}

// changeUser checks a change and carries it out.
func (t *txn) changeUser(c userChange) *Refusal {
	u := c.user
	if !u.valid() {
		return refuseUser(UserInvalid)
	}
	if !c.byProvider && t.locksOut(c) {
		return refuseUser(UserLastAdmin)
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
	if c.revoke || c.byProvider && c.token != nil {
		t.revokeTokensOf(c)
	}
	if c.token != nil {
		t.putToken(&k)
	}
	if c.event != 0 {
		u.Updated = c.at
		t.note(history.Event{Kind: c.event, At: c.at, User: u.Name})
	}
	t.users.Insert([]byte(u.Name), u)
	return nil
}

// revokeTokensOf revokes all tokens of a user or, for a login, the oldest of those from earlier logins.
func (t *txn) revokeTokensOf(c userChange) {
	tokens := slices.DeleteFunc(list(&t.tokens, nil), func(k *Token) bool {
		return k.User != c.user.Name || k.Revoked > 0 || !c.revoke && k.Note != c.token.Note
	})
	if !c.revoke {
		slices.SortStableFunc(tokens, func(a, b *Token) int { return cmp.Compare(a.Created, b.Created) })
		tokens = tokens[:max(0, len(tokens)-(maxLoginTokens-1))]
	}
	for _, k := range tokens {
		t.revokeToken(k, c.at)
	}
}

// locksOut reports whether a change ends the last valid token of an administrator.
func (t *txn) locksOut(c userChange) bool {
	if c.token != nil && c.user.Role == RoleAdministrator {
		return false
	}
	had := false
	for _, k := range list(&t.tokens, nil) {
		if k.Check(c.at) != nil {
			continue
		}
		u, _ := t.user(k.User)
		before := k.roleFor(u) == RoleAdministrator
		if k.User != c.user.Name && before ||
			k.User == c.user.Name && !c.revoke && k.roleFor(c.user) == RoleAdministrator {
			return false
		}
		had = had || before
	}
	return had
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
