package access

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/shell"
)

const (
	// expiryNotice is how long before its expiry a token causes warnings.
	expiryNotice = 14 * 24 * time.Hour
	// maxNamedUsers limits the users that one warning names.
	maxNamedUsers = 10
)

func expiresSoon(k *fsm.Token, now time.Time) bool {
	return k.Expires > 0 && time.UnixMilli(k.Expires).Sub(now) <= expiryNotice
}

func expiryOf(k *fsm.Token) string {
	return time.UnixMilli(k.Expires).UTC().Format("2006-01-02 15:04 MST")
}

// renewalOf returns how the holder of a token gets a new one.
func renewalOf(k *fsm.Token) string {
	switch {
	case k.FromLogin():
		return "get a new login command from the page /login/cli/ of the web UI"
	case k.UserNumber != 0:
		return "ask an administrator for a new login command, from clusterctl users rotate " + shell.Quote(k.User)
	}
	return fmt.Sprintf("ask an administrator for a new token, from clusterctl tokens create --role %s --user %s",
		k.Role, shell.Quote(k.User))
}

// ExpiryWarning returns a warning if the caller's token expires within two weeks, and otherwise "".
func (c *Caller) ExpiryWarning(now time.Time) string {
	if c.token == nil || !expiresSoon(c.token, now) {
		return ""
	}
	return fmt.Sprintf("your login expires on %s: %s", expiryOf(c.token), renewalOf(c.token))
}

// ExpiringLogins returns a warning for administrators that names the users whose last token expires within two weeks,
// or "". It omits users who renew their login through single sign-on.
func ExpiringLogins(s *fsm.State, now time.Time) string {
	last, isSafe := map[string]*fsm.Token{}, map[string]bool{}
	for k := range s.Tokens() {
		role, _, _ := s.Grants(k)
		switch {
		case !role.Person(), k.Check(now.UnixMilli()) != nil:
		case k.FromLogin(), !expiresSoon(k, now):
			isSafe[k.User] = true
		case last[k.User] == nil, k.Expires > last[k.User].Expires:
			last[k.User] = k
		}
	}
	var users []string
	for _, user := range slices.Sorted(maps.Keys(last)) {
		if !isSafe[user] {
			users = append(users, fmt.Sprintf("%s (%s)", user, expiryOf(last[user])))
		}
	}
	if len(users) == 0 {
		return ""
	}
	if more := len(users) - maxNamedUsers; more > 0 {
		users = append(users[:maxNamedUsers], fmt.Sprintf("and %d more in clusterctl tokens list", more))
	}
	return "logins expire soon: " + strings.Join(users, ", ") +
		"; renew them with clusterctl users rotate, or with clusterctl tokens create for users who only have a token"
}
