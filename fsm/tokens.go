package fsm

import (
	"crypto/subtle"
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// Token lets a person use the cluster, or a machine join it. Its text is in package rpc/token;
// the state has only the hash.
type Token struct {
	ID   string `cbor:"1,keyasint"`
	Hash []byte `cbor:"2,keyasint"` // SHA-256 of the text
	Role Role   `cbor:"3,keyasint"`
	// User is the account of a person; empty for machines. Groups are those of spark.*.acls.groups.
	User   string   `cbor:"4,keyasint,omitempty"`
	Groups []string `cbor:"5,keyasint,omitempty"`
	// Note says what the token is for.
	Note string `cbor:"6,keyasint,omitempty"`
	// CreatedBy says who asked for it; nil for the first one of a cluster.
	CreatedBy *history.Origin `cbor:"7,keyasint,omitempty"`
	Created   int64           `cbor:"8,keyasint"`           // ms since the epoch, as all times
	Expires   int64           `cbor:"9,keyasint,omitempty"` // 0: never
	// Uses is how often the token may be used, 0 for any number; Used is how often it was, which is
	// counted only if it is limited.
	Uses    int   `cbor:"10,keyasint,omitempty"`
	Used    int   `cbor:"11,keyasint,omitempty"`
	Revoked int64 `cbor:"12,keyasint,omitempty"` // 0: it is not
	// UserNumber is set if the token has whatever role the managed user with this number has, see
	// State.Grants.
	UserNumber int `cbor:"40,keyasint,omitempty"`
	// PinnedRole is what an issued token granted when a login changed the role of its user. It applies
	// until an administrator sets that role.
	PinnedRole Role `cbor:"41,keyasint,omitempty"`
}

// Errors of Token.Check.
var (
	ErrTokenRevoked = errors.New("the token was revoked")
	ErrTokenExpired = errors.New("the token has expired")
	ErrTokenUsed    = errors.New("the token was used as often as it may be")
)

// Check returns why the token is not valid at a time; nil if it is.
func (k *Token) Check(at int64) error {
	switch {
	case k.Revoked > 0:
		return ErrTokenRevoked
	case k.Expires > 0 && at >= k.Expires:
		return ErrTokenExpired
	case k.Uses > 0 && k.Used >= k.Uses:
		return ErrTokenUsed
	}
	return nil
}

// Limits of tokens.
const (
	maxTokens    = 10_000
	maxTokenText = 1 << 10 // bytes, for all texts of one
	maxUses      = 1 << 20
	tokenHash    = 32 // bytes
)

// Tokens returns all tokens by id, also those that are no longer valid.
func (s *State) Tokens() iter.Seq[*Token] { return all(s.tokens) }

// Token returns the token with an id.
func (s *State) Token(id string) (*Token, bool) { return s.tokens.Get([]byte(id)) }

// CreateToken adds a token.
type CreateToken struct {
	Token Token `cbor:"1,keyasint"`
	// Replace revokes the other tokens of this user with this role.
	Replace bool `cbor:"2,keyasint,omitempty"`
	// First refuses the token if the cluster has had one before: whoever starts a master with an
	// old file of clusterd init must not get in.
	First bool `cbor:"3,keyasint,omitempty"`
}

func (k *Token) check() error {
	size := len(k.ID) + len(k.User) + len(k.Note) + len(strings.Join(k.Groups, " ")) + len(k.Groups)
	switch {
	case k.ID == "" || len(k.Hash) != tokenHash:
		return errors.New("a token needs an id, and a hash of 32 bytes")
	case !k.Role.Machine() && !k.Role.Person():
		return fmt.Errorf("%s is no role that a token can have", k.Role)
	case k.Role.Person() && k.User == "":
		return errors.New("a person's token needs the name of the user")
	case k.Role.Machine() && k.User != "":
		return errors.New("a token for machines has no user")
	case size > maxTokenText:
		return fmt.Errorf("the texts of a token have %d bytes, of which at most %d are taken", size, maxTokenText)
	case k.Uses < 0 || k.Uses > maxUses || k.Created < 0 || k.Expires < 0 || k.Used < 0 || k.Used > k.Uses:
		return fmt.Errorf("a token is used at most %d times, and its times are not negative", maxUses)
	}
	return nil
}

func (c *CreateToken) apply(t *txn) (any, *Refusal) {
	k := c.Token
	k.Used, k.Revoked, k.CreatedBy = 0, 0, t.origin
	if err := k.check(); err != nil {
		return nil, refuse(CodeInvalid, "%v", err)
	}
	if _, taken := t.tokens.Get([]byte(k.ID)); taken {
		return nil, refuse(CodeInvalid, "there is a token %s already", k.ID)
	}
	if c.First && t.tokenCount > 0 {
		return nil, refuse(CodeInvalid, "the cluster has had its first token: clusterd token reset makes another")
	}
	if !t.makeRoomForToken(k.Created) {
		return nil, refuse(CodeInvalid, "there are %d valid tokens: revoke some first", maxTokens)
	}
	if c.Replace {
		for _, old := range t.tokensOf(k.User) {
			if old.Role == k.Role && old.Revoked == 0 {
				t.revokeToken(old, k.Created)
			}
		}
	}
	t.putToken(&k)
	return nil, nil
}

// makeRoomForToken drops the oldest token that is no longer valid, if there are as many as may be.
func (t *txn) makeRoomForToken(at int64) bool {
	if t.tokenCount < maxTokens {
		return true
	}
	var oldest *Token
	for _, k := range list(&t.tokens, nil) {
		if k.Check(at) != nil && (oldest == nil || k.Created < oldest.Created) {
			oldest = k
		}
	}
	if oldest != nil {
		t.tokens.Delete([]byte(oldest.ID))
		t.userIndex.tokens.Delete(tokenKey(oldest))
		t.tokenCount--
	}
	return oldest != nil
}

func (t *txn) putToken(k *Token) {
	if old, replaced := t.tokens.Insert([]byte(k.ID), k); !replaced {
		t.tokenCount++
	} else if old.User != k.User {
		t.userIndex.tokens.Delete(tokenKey(old))
	}
	t.userIndex.tokens.Insert(tokenKey(k), k)
}

func (t *txn) revokeToken(k *Token, at int64) {
	revoked := *k
	revoked.Revoked = max(at, 1)
	t.putToken(&revoked)
}

// UseToken counts one use of a token. It is refused with CodeNotAllowed if the token is not valid.
type UseToken struct {
	ID   string `cbor:"1,keyasint"`
	Hash []byte `cbor:"2,keyasint"`
	At   int64  `cbor:"3,keyasint"`
}

// TokenUsed is the result of UseToken: what the token permits.
type TokenUsed struct {
	Role Role   `cbor:"1,keyasint"`
	User string `cbor:"2,keyasint,omitempty"`
}

func (c *UseToken) apply(t *txn) (any, *Refusal) {
	k, ok := t.tokens.Get([]byte(c.ID))
	if !ok || subtle.ConstantTimeCompare(k.Hash, c.Hash) == 0 {
		return nil, refuse(CodeNotAllowed, "the cluster has no such token")
	}
	if err := k.Check(c.At); err != nil {
		return nil, refuse(CodeNotAllowed, "%v", err)
	}
	if k.Uses > 0 {
		used := *k
		used.Used++
		t.putToken(&used)
	}
	return TokenUsed{k.Role, k.User}, nil
}

// RevokeToken ends a token. Its record stays, so that a restore of an older snapshot does not bring
// it back.
type RevokeToken struct {
	ID string `cbor:"1,keyasint"`
	At int64  `cbor:"2,keyasint"`
}

func (c *RevokeToken) apply(t *txn) (any, *Refusal) {
	k, ok := t.tokens.Get([]byte(c.ID))
	if !ok {
		return nil, refuse(CodeInvalid, "there is no token %s: clusterctl tokens list has all", c.ID)
	}
	if k.Revoked == 0 {
		t.revokeToken(k, c.At)
	}
	return nil, nil
}

func (t *txn) restoreToken(k *Token) error {
	if err := k.check(); err != nil {
		return err
	}
	t.putToken(k)
	return nil
}

func (c *CreateToken) action(any) (action, subject string) {
	whose := c.Token.User
	if whose == "" {
		whose = "machines"
	}
	return "tokens create", fmt.Sprintf("%s %s for %s", c.Token.ID, c.Token.Role, whose)
}

func (c *RevokeToken) action(any) (action, subject string) { return "tokens revoke", c.ID }
