package fsm

import (
	"fmt"
	"iter"
	"slices"
	"strings"
)

// User is a user whom the cluster manages. The record of a removed user stays, so that its number is
// not reused and neither single sign-on nor a restore brings the user back. States share its slices,
// so they are replaced, not changed.
type User struct {
	Name string `cbor:"1,keyasint"`
	// Number is from 1 to MaxUserNumber. A name that is removed and added again gets another one.
	Number int  `cbor:"2,keyasint"`
	Role   Role `cbor:"3,keyasint"`
	// LocalGroups were set by an administrator, and ProviderGroups by the OIDC provider at the last
	// login. Both are sorted.
	LocalGroups    []string `cbor:"4,keyasint,omitempty"`
	ProviderGroups []string `cbor:"5,keyasint,omitempty"`
	// Generation is that of the current Spark secret, from 1. It never decreases for a name.
	Generation int `cbor:"6,keyasint"`
	// Secrets are the current secret and the earlier ones that live work still used at the last
	// change, the newest first. A removed user has no current one.
	Secrets []UserSecret `cbor:"7,keyasint,omitempty"`
	// OIDC is set once the user has logged in through the provider. ProviderRole is set while Role
	// follows the provider, that is, until an administrator sets it.
	OIDC         bool  `cbor:"8,keyasint,omitempty"`
	ProviderRole bool  `cbor:"9,keyasint,omitempty"`
	Created      int64 `cbor:"10,keyasint"` // ms since the epoch, as all times
	Updated      int64 `cbor:"11,keyasint"`
	Removed      int64 `cbor:"12,keyasint,omitempty"` // 0: the user is active
	// Readded is set if the name was removed before. The user inherits nothing from its earlier holder.
	Readded bool `cbor:"13,keyasint,omitempty"`
	// Predecessors is the number of earlier holders, FirstGeneration the generation of this user's first
	// secret, and FormerIdentities are those of the earlier holders. All are empty for a name that was
	// added again before format 5.
	Predecessors     int        `cbor:"14,keyasint,omitempty"`
	FirstGeneration  int        `cbor:"15,keyasint,omitempty"`
	FormerIdentities []Identity `cbor:"16,keyasint,omitempty"`
	// Identity is the provider account that logs in as this user, and Link the reason why it may.
	// LoginRole is the account's own role at its last login.
	Identity  Identity `cbor:"17,keyasint,omitempty"`
	Link      Link     `cbor:"18,keyasint,omitempty"`
	LoginRole Role     `cbor:"19,keyasint,omitempty"`
	// DefaultCatalog is nil until one of the user's groups has a default, or the user chooses.
	DefaultCatalog *DefaultCatalog `cbor:"80,keyasint,omitempty"`
}

// UserSecret has the public inputs from which masters derive a Spark secret. The key itself is not in
// the state.
type UserSecret struct {
	Generation int    `cbor:"1,keyasint,omitempty"`
	Salt       []byte `cbor:"2,keyasint"`
	KeyID      string `cbor:"3,keyasint"` // see authority.Bundle.UserKeyID
}

// Limits of users.
const (
	MaxUsers      = 5_000 // active ones; half of maxTokens
	MaxUserNumber = 50_000
	MaxUserName   = 256      // bytes
	MaxUserGroups = 16 << 10 // bytes of the local groups, and of the provider's, with a separator each

	minSalt, maxSecretInput = 16, 128 // bytes
)

// Groups returns all groups of the user, sorted.
func (u *User) Groups() []string {
	if len(u.ProviderGroups) == 0 {
		return u.LocalGroups
	}
	return sortedSet(u.LocalGroups, u.ProviderGroups)
}

func sortedSet(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// Secret returns the inputs of one generation of the user's secret.
func (u *User) Secret(generation int) (UserSecret, bool) {
	i := slices.IndexFunc(u.Secrets, func(s UserSecret) bool { return s.Generation == generation })
	if i < 0 {
		return UserSecret{}, false
	}
	return u.Secrets[i], true
}

// MaySubmit reports whether one generation of the user's secret may start new work. Generation 0 is the
// secret in the users file, which a removal revokes for good.
func (u *User) MaySubmit(generation int) bool {
	return u.Removed == 0 && u.Role >= RoleSubmitter && (generation == u.Generation || generation == 0 && !u.Readded)
}

func (u *User) valid() bool {
	fits := func(groups []string) bool { return len(strings.Join(groups, ",")) < MaxUserGroups }
	_, current := u.Secret(u.Generation)
	return u.Name != "" && len(u.Name) <= MaxUserName && u.Number >= 1 && u.Number <= MaxUserNumber &&
		u.Role.Person() && fits(u.LocalGroups) && fits(u.ProviderGroups) && (current || u.Removed > 0) &&
		(!u.Bound() || u.Identity.Valid()) && u.Link <= Unlinked &&
		!slices.ContainsFunc(u.Secrets, func(s UserSecret) bool {
			return s.Generation < 1 || s.Generation > u.Generation || len(s.Salt) < minSalt ||
				len(s.Salt)+len(s.KeyID) > maxSecretInput
		})
}

// Users returns all users by name, including removed ones.
func (s *State) Users() iter.Seq[*User] { return all(s.users) }

// User returns the user with a name, unless it was removed.
func (s *State) User(name string) (*User, bool) { return active(s.UserRecord(name)) }

// UserRecord is like User, but also returns a removed user, whose work may still be running.
func (s *State) UserRecord(name string) (*User, bool) { return s.users.Get([]byte(name)) }

// SameUsers reports whether no user has changed between two states. It takes constant time.
func (s *State) SameUsers(other *State) bool { return s.users == other.users }

func (t *txn) user(name string) (*User, bool) { return active(t.users.Get([]byte(name))) }

func active(u *User, found bool) (*User, bool) {
	if !found || u.Removed > 0 {
		return nil, false
	}
	return u, true
}

// Grants returns the role and the groups that a valid token grants now. For a managed user they come
// from the user's record; a token that was created with a role of its own grants no more than that.
func (s *State) Grants(k *Token) (role Role, groups []string, managed bool) {
	u, managed := s.User(k.User)
	if managed {
		return k.roleFor(u), u.Groups(), true
	}
	return k.roleFor(nil), k.Groups, false
}

// roleFor returns the role that a token grants, given the active user of its name, or nil.
func (k *Token) roleFor(u *User) Role {
	switch {
	case u != nil && u.ProviderRole && k.PinnedRole != RoleNone:
		return k.PinnedRole
	case u != nil && k.UserNumber == u.Number && u.Link == LinkedByName && k.FromLogin():
		return min(u.Role, u.LoginRole)
	case u != nil && k.UserNumber == u.Number:
		return u.Role
	case k.UserNumber != 0:
		return RoleNone
	case u != nil:
		return min(k.Role, u.Role)
	}
	return k.Role
}

// admitSecret checks the secret with which an application registers. A secret that was rotated or
// revoked is accepted only from a cluster-mode driver that was submitted before.
func (t *txn) admitSecret(a *App) *Refusal {
	u, known := t.users.Get([]byte(a.Owner))
	if !known && a.SecretGeneration == 0 || known && u.MaySubmit(a.SecretGeneration) {
		return nil
	}
	if d, ok := t.driver(a.DriverID); ok && d.Owner == a.Owner && d.SecretGeneration == a.SecretGeneration {
		return nil
	}
	return refuseUser(UserSecretRevoked)
}

// secretOfDriver returns the generation of the secret that a new driver of an owner gets; 0 unless the
// owner is a managed user.
func (t *txn) secretOfDriver(owner string) (generation int, refusal *Refusal) {
	u, known := t.users.Get([]byte(owner))
	switch {
	case !known:
		return 0, nil
	case u.Removed > 0:
		return 0, refuseUser(UserRemoved)
	}
	return u.Generation, nil
}

// secretsInUse returns the secrets of a user that live applications and drivers have.
func (t *txn) secretsInUse(u *User) (kept []UserSecret) {
	used := map[int]bool{}
	for _, a := range list(&t.apps, nil) {
		if a.Owner == u.Name {
			used[a.SecretGeneration] = true
		}
	}
	for _, d := range list(&t.drivers, nil) {
		if d.Owner == u.Name {
			used[d.SecretGeneration] = true
		}
	}
	for _, s := range u.Secrets {
		if used[s.Generation] {
			kept = append(kept, s)
		}
	}
	return kept
}

// OwnsLiveWork reports whether a live application or driver belongs to a name.
func (s *State) OwnsLiveWork(name string) bool { return s.begin().ownsLiveWork(name) }

func (t *txn) ownsLiveWork(name string) bool {
	return slices.ContainsFunc(list(&t.apps, nil), func(a *App) bool { return a.Owner == name }) ||
		slices.ContainsFunc(list(&t.drivers, nil), func(d *Driver) bool {
			by := d.SubmittedBy
			return d.Owner == name || t.does(separatesUsers) && by != nil && by.Checked && by.User == name
		})
}

func (t *txn) restoreUser(u *User) error {
	if !u.valid() {
		return fmt.Errorf("invalid user %q", u.Name)
	}
	t.putUser(u)
	return nil
}

// addUsers adds the users that are unknown. One whose number is taken, which only a snapshot of another
// cluster can cause, gets a new number.
func (r *restorer) addUsers() {
	taken, last := map[int]bool{}, max(r.txn.counters.UserNumberFloor, r.from.counters.UserNumberFloor)
	for _, u := range list(&r.users, nil) {
		taken[u.Number], last = true, max(last, u.Number)
	}
	for u := range r.from.Users() {
		last = max(last, u.Number)
	}
	for u := range r.from.Users() {
		if _, known := r.users.Get([]byte(u.Name)); known {
			continue
		}
		added := *u
		if taken[u.Number] {
			last++
			added.Number = last
			r.renumberTokens(u, last)
		}
		if r.dropTakenIdentities(&added); added.valid() {
			r.putUser(&added)
		}
	}
}

// renumberTokens gives the restored tokens of a user the user's new number.
func (r *restorer) renumberTokens(u *User, number int) {
	for _, k := range r.tokensOf(u.Name) {
		if k.UserNumber == u.Number {
			renumbered := *k
			renumbered.UserNumber = number
			r.putToken(&renumbered)
		}
	}
}

func (s *State) checkUsers() (errs []error) {
	numbers := map[int]bool{}
	for u := range s.Users() {
		if !u.valid() || numbers[u.Number] || s.CanWrite(&AddUser{}) != nil {
			errs = append(errs, fmt.Errorf("invalid user %q with number %d in format %d", u.Name, u.Number,
				s.counters.Format))
		}
		numbers[u.Number] = true
	}
	return append(errs, s.checkUserIndex()...)
}
