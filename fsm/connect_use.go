package fsm

import (
	"slices"
)

// MaxConnectUses is the number of owners whose last use of Spark Connect is retained.
const MaxConnectUses = 100

// ConnectUse is when the owner of a server last used Spark Connect, or prepared to.
type ConnectUse struct {
	Owner string `cbor:"1,keyasint,omitempty"` // empty for the users who share the cluster's account
	At    int64  `cbor:"2,keyasint"`
}

// NoteConnectUse replaces the ConnectUse of an owner. The leader keeps spare servers for recent ones.
type NoteConnectUse struct {
	Use ConnectUse `cbor:"1,keyasint"`
}

func (c *NoteConnectUse) apply(t *txn) (any, *Refusal) {
	if len(c.Use.Owner) > MaxServerText {
		return nil, &Refusal{CodeInvalid, RefusalInvalidServer}
	}
	others := slices.DeleteFunc(slices.Clone(t.counters.ConnectUses), func(u ConnectUse) bool {
		return u.Owner == c.Use.Owner
	})
	t.counters.ConnectUses = append([]ConnectUse{c.Use}, others[:min(len(others), MaxConnectUses-1)]...)
	return nil, nil
}

// ConnectUses returns the last use of each owner, the most recently noted first. The caller must not change it.
func (s *State) ConnectUses() []ConnectUse { return s.counters.ConnectUses }
