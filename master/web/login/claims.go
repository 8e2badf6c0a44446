package login

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/access"
)

const emailClaim, verifiedClaim = "email", "email_verified"

// claim returns a claim by its name, which may contain dots as the URLs of Auth0 do, or else by its
// path, such as realm_access.roles. It returns nil if there is none.
func claim(claims map[string]any, name string) any {
	if value, ok := claims[name]; ok {
		return value
	}
	for i, c := range name {
		if inner, ok := claims[name[:i]].(map[string]any); ok && c == '.' {
			if value := claim(inner, name[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// complete reports whether the userinfo endpoint can add nothing that matters to the claims.
func complete(s config.OIDC, claims map[string]any) bool {
	return claim(claims, s.UserClaim) != nil && claim(claims, s.GroupsClaim) != nil &&
		(s.UserClaim != emailClaim || claims[verifiedClaim] != nil)
}

// merge returns the claims of the ID token and those that only userinfo has. The address is unverified
// if either says so.
func merge(id, userInfo map[string]any) map[string]any {
	all := maps.Clone(userInfo)
	for name, value := range id {
		if value != nil {
			all[name] = value
		}
	}
	if unverified(userInfo) {
		all[verifiedClaim] = false
	}
	return all
}

// unverified reports whether the claims have email_verified with any value but true. Amazon Cognito
// sends it as a string, and some providers not at all.
func unverified(claims map[string]any) bool {
	value := claims[verifiedClaim]
	return value != nil && !strings.EqualFold(fmt.Sprint(value), "true")
}

// groupsOf returns the groups in a claim. A string is one group whatever it contains: several providers
// send a user's only group that way.
func groupsOf(value any) (groups []string) {
	list, ok := value.([]any)
	if !ok {
		list = []any{value}
	}
	for _, each := range list {
		if name, _ := each.(string); name != "" {
			groups = append(groups, name)
		}
	}
	return groups
}

// sameUser reports whether a name in the roles is the user's. Addresses are compared without regard to
// the case of ASCII letters; Unicode folding would make different addresses equal.
func sameUser(s config.OIDC, name, user string) bool {
	if s.UserClaim != emailClaim && s.UserClaim != "upn" {
		return name == user
	}
	lower := func(c rune) rune {
		if 'A' <= c && c <= 'Z' {
			return c + 'a' - 'A'
		}
		return c
	}
	return strings.Map(lower, name) == strings.Map(lower, user)
}

var errNoRole = errors.New("has no role on this cluster: an administrator assigns one by " + config.KeyOIDCRoles)

// sessionOf returns the session of a user with these claims.
func sessionOf(s config.OIDC, claims map[string]any) (access.Session, error) {
	user, _ := claim(claims, s.UserClaim).(string)
	if user == "" {
		return access.Session{}, fmt.Errorf("claim %s not found: set %s to the claim that has the user name; the "+
			"provider sent %s", s.UserClaim, config.KeyOIDCUserClaim, listed(slices.Sorted(maps.Keys(claims))))
	}
	if s.UserClaim == emailClaim && unverified(claims) {
		return access.Session{}, fmt.Errorf("the provider has not verified that %s belongs to the user", user)
	}
	groups := groupsOf(claim(claims, s.GroupsClaim))
	matches := func(name string) bool {
		if group, isGroup := strings.CutPrefix(name, "@"); isGroup {
			return slices.Contains(groups, group)
		}
		return name == "*" || sameUser(s, name, user)
	}
	best := fsm.RoleNone
	for role, who := range s.Roles {
		if r, err := fsm.ParseRole(role); err == nil && r.Person() && r > best && slices.ContainsFunc(who, matches) {
			best = r
		}
	}
	if best == fsm.RoleNone {
		return access.Session{}, fmt.Errorf("%s %w. %s", user, errNoRole, describeGroups(s, claims, groups))
	}
	subject, _ := claims["sub"].(string)
	return access.Session{User: user, Role: best.String(), Groups: groups, Issuer: s.Issuer, Subject: subject}, nil
}

// describeGroups reports which groups have arrived, or why there are none.
func describeGroups(s config.OIDC, claims map[string]any, groups []string) string {
	switch {
	case len(groups) > 0:
		return "The user's groups are " + listed(groups)
	case omitsGroups(s, claims):
		return "The provider left the groups out because the user has too many (group overage): let it send only " +
			"the groups that are assigned to the application, or use application roles"
	}
	return fmt.Sprintf("The claim %s (%s) has no groups; the provider sent %s", s.GroupsClaim,
		config.KeyOIDCGroupsClaim, listed(slices.Sorted(maps.Keys(claims))))
}

// listed returns the first names of a list, quoted.
func listed(names []string) string {
	const most = 30
	if len(names) > most {
		return fmt.Sprintf("%q and %d more", names[:most], len(names)-most)
	}
	return fmt.Sprintf("%q", names)
}
