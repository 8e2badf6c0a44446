package fsm

import (
	"fmt"
	"iter"
	"slices"
)

// userIndex is derived from the users and the tokens, so that a change of one user does not read all
// of them.
type userIndex struct {
	userCounts
	tokens     tree[*Token] // by user and id
	identities tree[string] // current and former identities -> name
}

type userCounts struct{ active, lastNumber int }

func newUserIndex() userIndex {
	return userIndex{tokens: newTree[*Token](), identities: newTree[string]()}
}

// userIndexEdit is the userIndex during one log entry.
type userIndexEdit struct {
	userCounts
	tokens     edit[*Token]
	identities edit[string]
}

func (x userIndex) begin() userIndexEdit {
	return userIndexEdit{x.userCounts, editOf(x.tokens), editOf(x.identities)}
}

func (e *userIndexEdit) commit() userIndex {
	return userIndex{e.userCounts, e.tokens.commit(), e.identities.commit()}
}

// namePrefix returns a key prefix that no other name has.
func namePrefix(name string) []byte { return append(seqKey(uint64(len(name))), name...) }

func tokenKey(k *Token) []byte { return append(namePrefix(k.User), k.ID...) }

// TokensOf returns the tokens of a user by id, including invalid ones.
func (s *State) TokensOf(name string) iter.Seq[*Token] {
	return prefixed(s.userIndex.tokens, namePrefix(name))
}

func (t *txn) tokensOf(name string) []*Token { return list(&t.userIndex.tokens, namePrefix(name)) }

// putUser stores a user and updates the index.
func (t *txn) putUser(u *User) {
	x := &t.userIndex
	if old, replaced := t.users.Insert([]byte(u.Name), u); replaced {
		for _, id := range old.identities() {
			x.identities.Delete(id.key())
		}
		if old.Removed == 0 {
			x.active--
		}
	}
	for _, id := range u.identities() {
		x.identities.Insert(id.key(), u.Name)
	}
	if u.Removed == 0 {
		x.active++
	}
	x.lastNumber = max(x.lastNumber, u.Number)
}

// identities returns the former identities of the name and the current one.
func (u *User) identities() []Identity {
	if !u.Bound() {
		return u.FormerIdentities
	}
	return append(slices.Clip(u.FormerIdentities), u.Identity)
}

func (s *State) checkUserIndex() (errs []error) {
	var want userCounts
	identities := 0
	for u := range s.Users() {
		if want.lastNumber = max(want.lastNumber, u.Number); u.Removed == 0 {
			want.active++
		}
		for _, id := range u.identities() {
			identities++
			if name, _ := s.userIndex.identities.Get(id.key()); name != u.Name {
				errs = append(errs, fmt.Errorf("an identity of user %q is indexed under %q", u.Name, name))
			}
		}
	}
	for k := range s.Tokens() {
		if indexed, _ := s.userIndex.tokens.Get(tokenKey(k)); indexed != k {
			errs = append(errs, fmt.Errorf("token %s is not indexed under its user", k.ID))
		}
	}
	if x := s.userIndex; x.userCounts != want || x.identities.Len() != identities || x.tokens.Len() != s.tokens.Len() {
		errs = append(errs, fmt.Errorf("the user index has %+v, %d identities and %d tokens; want %+v, %d and %d",
			x.userCounts, x.identities.Len(), x.tokens.Len(), want, identities, s.tokens.Len()))
	}
	return errs
}
