package auth

import (
	"log/slog"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"
)

// SharesSecret reports whether the processes of an authenticated user get the cluster's secret, because
// the user has none. It is false if the users file may be meant to list the user: it has a similar name, or
// its latest version is invalid. The user's drivers then fail with ErrNoSecret.
func (s Settings) SharesSecret(user string) bool {
	if s.Newest(user) != "" {
		return false
	}
	if s.Users == nil {
		return true
	}
	if s.Users.secrets.Stale() {
		slog.Error("shared secret withheld, the users file is invalid", "user", user)
		return false
	}
	bare := bareName(user)
	for _, listed := range s.Users.secrets.Current() {
		if listed.User != "" && bareName(listed.User) == bare {
			slog.Error("shared secret withheld, the users file spells the name differently", "user", user,
				"listed", listed.User)
			return false
		}
	}
	if _, warned := s.Users.unlisted.LoadOrStore(user, true); !warned && s.HasUsers() {
		slog.Warn("user not in the users file, drivers get the shared secret", "user", user)
	}
	return true
}

// bareName returns the letters and digits of a name, in lower case and without accents.
func bareName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, norm.NFKD.String(name))
}

// ListedUsers returns the number of users in the users file.
func (s Settings) ListedUsers() int {
	if s.Users == nil {
		return 0
	}
	users := map[string]bool{}
	for _, listed := range s.Users.secrets.Current() {
		if listed.User != "" {
			users[listed.User] = true
		}
	}
	return len(users)
}
