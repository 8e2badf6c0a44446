package fsm

import (
	"cmp"
	"fmt"
	"slices"
)

// Logouts has the web UI sessions of one user that were ended before they expired. A session is signed and
// not stored, so only its end is. States share the record, so it is never changed in place.
type Logouts struct {
	User     string         `cbor:"1,keyasint"`
	Sessions []EndedSession `cbor:"2,keyasint"` // in the order of their expiry; not empty
	// Floor ends every session of the user that expires at or before it. It stands for the sessions that
	// exceeded maxEndedSessions, so that a logout is never rejected or forgotten.
	Floor int64 `cbor:"3,keyasint,omitempty"`
}

// EndedSession is a session whose user has logged out.
type EndedSession struct {
	ID      string `cbor:"1,keyasint"`
	Expires int64  `cbor:"2,keyasint"` // ms since the epoch
}

const (
	maxEndedSessions = 100 // of one user
	maxSessionID     = 64  // bytes
)

// LoggedOut reports whether a session of a user has been ended.
func (s *State) LoggedOut(user string, session EndedSession) bool {
	l, ok := s.logouts.Get([]byte(user))
	if !ok {
		return false
	}
	return session.Expires <= l.Floor || slices.Contains(l.Sessions, session)
}

// LogOut ends a session, and forgets the users whose ended sessions have all expired.
type LogOut struct {
	User    string       `cbor:"1,keyasint"`
	Session EndedSession `cbor:"2,keyasint"`
	At      int64        `cbor:"3,keyasint"`
}

func (c *LogOut) apply(t *txn) (any, *Refusal) {
	added := &Logouts{User: c.User, Sessions: []EndedSession{c.Session}}
	if !added.valid() {
		return nil, refuse(CodeInvalid, "invalid-logout")
	}
	for _, old := range list(&t.logouts, nil) {
		if old.Sessions[len(old.Sessions)-1].Expires <= c.At {
			t.logouts.Delete([]byte(old.User))
		}
	}
	t.addLogouts(added)
	return nil, nil
}

// addLogouts merges a record with the one that its user has.
func (t *txn) addLogouts(added *Logouts) {
	merged := &Logouts{User: added.User, Sessions: slices.Clone(added.Sessions), Floor: added.Floor}
	if old, ok := t.logouts.Get([]byte(added.User)); ok {
		merged.Sessions = append(merged.Sessions, old.Sessions...)
		merged.Floor = max(merged.Floor, old.Floor)
	}
	slices.SortFunc(merged.Sessions, func(a, b EndedSession) int {
		return cmp.Or(cmp.Compare(a.Expires, b.Expires), cmp.Compare(a.ID, b.ID))
	})
	merged.Sessions = slices.Compact(merged.Sessions)
	if excess := len(merged.Sessions) - maxEndedSessions; excess > 0 {
		merged.Floor = max(merged.Floor, merged.Sessions[excess-1].Expires)
		merged.Sessions = merged.Sessions[excess:]
	}
	t.logouts.Insert([]byte(merged.User), merged)
}

func (l *Logouts) valid() bool {
	invalid := func(s EndedSession) bool { return s.ID == "" || len(s.ID) > maxSessionID }
	hasUser := l.User != "" && len(l.User) <= maxTokenText
	return hasUser && len(l.Sessions) > 0 && !slices.ContainsFunc(l.Sessions, invalid)
}

func (t *txn) restoreLogouts(l *Logouts) error {
	if !l.valid() {
		return fmt.Errorf("invalid logouts of user %s", l.User)
	}
	t.logouts.Insert([]byte(l.User), l)
	return nil
}

func (s *State) checkLogouts() (errs []error) {
	for l := range all(s.logouts) {
		if !l.valid() || len(l.Sessions) > maxEndedSessions {
			errs = append(errs, fmt.Errorf("invalid logouts of user %s", l.User))
		}
	}
	return errs
}
