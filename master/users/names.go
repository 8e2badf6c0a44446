package users

import (
	"github.com/firesteel/firesteel/fsm"
	"golang.org/x/text/unicode/norm"
)

// KnownName returns the spelling under which the cluster knows a user name, or else the name itself.
// Unicode can encode an accented letter in several ways that look the same. The first spelling is kept
// rather than normalized, since queue files and ACLs may use it.
func KnownName(s *fsm.State, name string) string {
	composed := norm.NFC.String(name)
	if _, known := s.UserRecord(name); known || name == composed && name == norm.NFD.String(name) {
		return name
	}
	for range s.TokensOf(name) {
		return name
	}
	for u := range s.Users() {
		if norm.NFC.String(u.Name) == composed {
			return u.Name
		}
	}
	for k := range s.Tokens() {
		if norm.NFC.String(k.User) == composed {
			return k.User
		}
	}
	return name
}
