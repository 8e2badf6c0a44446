package fsm

import (
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// separatesUsers makes Apply distinguish the successive holders of a user name.
const separatesUsers behaviour = "separates users"

// Identity is an account at an OIDC provider. Unlike a name, it is unique and stable (OpenID Connect
// Core 1.0, section 5.7).
type Identity struct {
	Issuer  string `cbor:"1,keyasint,omitempty"`
	Subject string `cbor:"2,keyasint,omitempty"`
}

// MaxIdentityText is the maximum size of an issuer, and of a subject, in bytes.
const MaxIdentityText = 1 << 10

// Valid reports whether the identity has an issuer and a subject within the limit.
func (id Identity) Valid() bool {
	return id.Issuer != "" && id.Subject != "" && max(len(id.Issuer), len(id.Subject)) <= MaxIdentityText
}

func (id Identity) key() []byte { return append(namePrefix(id.Issuer), id.Subject...) }

// Link is the reason why an identity may log in as a user.
type Link uint8

const (
	// NotLinked means that no login has been bound to the user.
	NotLinked Link = iota
	// LinkedAtCreation means that a login created the user.
	LinkedAtCreation
	// LinkedByName means that a login matched the name of a local user, see State.LinksByName.
	LinkedByName
	// LinkedByAdministrator means that an administrator made the link. If the user has no identity yet,
	// the next login with the user's name supplies it.
	LinkedByAdministrator
	// Unlinked means that an administrator removed the link. Only an administrator can make another.
	Unlinked
)

// nameLinking is the setting behind State.LinksByName.
type nameLinking uint8

const (
	nameLinkingUnset nameLinking = iota // off, as in a new cluster
	nameLinkingOn
	nameLinkingOff
)

// Bound reports whether the user has an identity.
func (u *User) Bound() bool { return u.Identity != Identity{} }

// FromLogin reports whether an SSO login created the token. An administrator issued all others.
func (k *Token) FromLogin() bool {
	return k.UserNumber != 0 && k.CreatedBy != nil && k.CreatedBy.Via == history.ViaWeb
}

// LinksByName reports whether a login may reach a local user of the same name without a link. That can be
// so only before SameDefaultsFormat.
func (s *State) LinksByName() bool { return s.begin().linksByName() }

func (t *txn) linksByName() bool {
	return !t.does(separatesUsers) || t.counters.NameLinking == nameLinkingOn
}

// raiseIdentities prepares a cluster for identities. A new cluster gets its first token afterwards.
func raiseIdentities(t *txn) {
	if t.tokenCount > 0 {
		t.counters.NameLinking = nameLinkingOn
	}
	t.attributeUsage()
}

// Login is an authentication by the OIDC provider.
type Login struct {
	Name     string   `cbor:"1,keyasint"` // that the provider reports now
	Identity Identity `cbor:"2,keyasint"`
	Role     Role     `cbor:"3,keyasint"` // that the masters' settings give the account
	// InUsersFile is set if the users file has a secret for the name.
	InUsersFile bool  `cbor:"4,keyasint,omitempty"`
	At          int64 `cbor:"5,keyasint"`
}

// LoginMatch is the user whom a login reaches.
type LoginMatch struct {
	// Name differs from that of the login if the provider has renamed the account.
	Name string
	Role Role  // of the session
	User *User // nil if the name has no record
	Link Link
	// Unmanaged is set if the name has tokens or a secret, but no record. The login must not create one,
	// since that would change their role and Unix account.
	Unmanaged bool
}

// MatchLogin returns the user whom a login reaches. The error is a *Refusal with a reason code; the
// match then has only the name. It works in every format.
func (s *State) MatchLogin(l Login) (LoginMatch, error) {
	m, refusal := s.begin().matchLogin(l)
	if refusal != nil {
		return LoginMatch{Name: m.Name}, refusal
	}
	return m, nil
}

func (t *txn) matchLogin(l Login) (m LoginMatch, refusal *Refusal) {
	m = LoginMatch{Name: l.Name, Role: l.Role, Link: LinkedAtCreation}
	if name, bound := t.userIndex.identities.Get(l.Identity.key()); bound {
		m.Name = name
	}
	u, known := t.users.Get([]byte(m.Name))
	switch {
	case !known:
		m.Unmanaged, refusal = t.matchName(l)
		return m, refusal
	case u.Removed > 0:
		return m, refuseUser(UserRemoved)
	case slices.Contains(u.FormerIdentities, l.Identity):
		return m, refuseUser(UserReplaced)
	case u.Bound() && u.Identity != l.Identity:
		return m, refuseUser(UserOtherIdentity)
	}
	m.User, m.Link, m.Role = u, t.linkOf(u), u.Role
	switch {
	case m.Link == LinkedByName && u.Bound():
		m.Role = min(u.Role, u.LoginRole, l.Role)
	case m.Link == LinkedByName, u.ProviderRole:
		m.Role = min(u.Role, l.Role)
	}
	return m, t.checkLink(u, m.Link, l)
}

// matchName reports whether a name without a record is in use, and refuses a login that may not share it.
// Without linking by name, an expired or revoked token still reserves the name, which may own work.
func (t *txn) matchName(l Login) (inUse bool, refusal *Refusal) {
	tokens := t.tokensOf(l.Name)
	switch {
	case t.hasIssuedAdminToken(l.Name, l.At):
		return true, refuseUser(UserIsAdministrator)
	case !t.linksByName() && (l.InUsersFile || len(tokens) > 0):
		return true, refuseUser(UserNotLinked)
	}
	return l.InUsersFile || slices.ContainsFunc(tokens, func(k *Token) bool { return k.Check(l.At) == nil }), nil
}

// checkLink refuses a login that has only its name in common with a user.
func (t *txn) checkLink(u *User, link Link, l Login) *Refusal {
	switch link {
	case Unlinked:
		return refuseUser(UserNotLinked)
	case LinkedByName:
		if u.Role == RoleAdministrator {
			return refuseUser(UserIsAdministrator)
		}
		if !t.linksByName() || u.Readded && !u.OIDC {
			return refuseUser(UserNotLinked)
		}
	case LinkedAtCreation:
		if !u.Bound() && t.mayHaveTakenAdminName(u, l) {
			return refuseUser(UserIsAdministrator)
		}
	}
	return nil
}

// mayHaveTakenAdminName reports whether a user whom a login created in format 4 may share the name with a
// local administrator. Without an issued token there is none. For an assigned role, an invalid token counts
// too, so that the denial after clusterd token reset outlasts that token.
func (t *txn) mayHaveTakenAdminName(u *User, l Login) bool {
	if !u.ProviderRole && u.Role == RoleAdministrator {
		return slices.ContainsFunc(t.tokensOf(u.Name), func(k *Token) bool { return !k.FromLogin() })
	}
	return l.Role < RoleAdministrator && t.hasIssuedAdminToken(u.Name, l.At)
}

// LinkOf returns the link that a user has, or that the next login would make if it is accepted.
func (s *State) LinkOf(u *User) Link { return s.begin().linkOf(u) }

func (t *txn) linkOf(u *User) Link {
	if u.Link != NotLinked {
		return u.Link
	}
	// Earlier formats do not record who created a user, but AddUser creates a token at the same moment.
	if !u.OIDC || !u.ProviderRole && slices.ContainsFunc(t.tokensOf(u.Name), func(k *Token) bool {
		return k.UserNumber == u.Number && k.Created == u.Created && !k.FromLogin()
	}) {
		return LinkedByName
	}
	return LinkedAtCreation
}

// hasIssuedAdminToken reports whether a name has a valid token that was issued for an administrator.
func (t *txn) hasIssuedAdminToken(name string, at int64) bool {
	return slices.ContainsFunc(t.tokensOf(name), func(k *Token) bool {
		return k.Role == RoleAdministrator && k.Check(at) == nil && !k.FromLogin()
	})
}

// holder returns how many users had the name before this one.
func (u *User) holder() int {
	if u.Readded {
		return max(u.Predecessors, 1)
	}
	return 0
}

// Owns reports whether work under the user's name is the user's, and not that of a removed user of the
// same name. generation is that of the work's secret, or 0; unlike the time, it is exact.
func (u *User) Owns(generation int, submitted int64) bool {
	switch {
	case !u.Readded:
		return true
	case generation > 0 && u.FirstGeneration > 0:
		return generation >= u.FirstGeneration
	}
	return submitted >= u.Created
}

// restoreNameLinking takes the setting of another cluster's snapshot if this cluster has neither users nor
// a setting of its own, as in disaster recovery.
func (r *restorer) restoreNameLinking() {
	if own := &r.txn.counters; own.NameLinking == nameLinkingUnset && r.userIndex.lastNumber == 0 &&
		own.ClusterID != r.from.ClusterID() {
		own.NameLinking = r.from.counters.NameLinking
	}
}

// dropTakenIdentities removes from a restored user the identities that other users have by now.
func (r *restorer) dropTakenIdentities(u *User) {
	taken := func(id Identity) bool {
		_, found := r.userIndex.identities.Get(id.key())
		return found
	}
	if slices.ContainsFunc(u.FormerIdentities, taken) {
		u.FormerIdentities = slices.DeleteFunc(slices.Clone(u.FormerIdentities), taken)
	}
	if taken(u.Identity) {
		u.Identity, u.Link, u.OIDC = Identity{}, Unlinked, false
	}
}

// ofPredecessor reports whether live work in the snapshot belongs to a removed user whose name has a new
// holder. It would run under that user's account.
func (r *restorer) ofPredecessor(owner string, generation int, submitted int64) bool {
	u, known := r.users.Get([]byte(owner))
	return r.does(separatesUsers) && known && !u.Owns(generation, submitted)
}
