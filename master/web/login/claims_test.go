package login

import (
	"cmp"
	"encoding/json"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

// TestRoleOfClaims covers the shapes in which providers send users and groups.
func TestRoleOfClaims(t *testing.T) {
	t.Parallel()
	roles := map[string][]string{"administrator": {"@platform"}, "operator": {"@Spark Operators", "kim@example.com"}}
	for name, c := range map[string]struct {
		userClaim, groupsClaim string
		idToken, userInfo      string
		role, err              string
	}{
		"a list":                {idToken: `{"u":"bob","g":["staff","platform"]}`, role: "administrator"},
		"one group as a string": {idToken: `{"u":"bob","g":"Spark Operators"}`, role: "operator"},
		"a space is no separator": {idToken: `{"u":"bob","g":"platform interns"}`,
			err: `groups are ["platform interns"]`},
		"a comma is no separator":   {idToken: `{"u":"bob","g":"platform,interns"}`, err: "has no role"},
		"a user named like a group": {idToken: `{"u":"@platform"}`, err: "has no role"},
		"an object is no group":     {idToken: `{"u":"bob","g":{"platform":false}}`, err: "has no groups"},
		"a nested claim": {groupsClaim: "realm_access.roles", role: "administrator",
			idToken: `{"u":"bob","realm_access":{"roles":["platform"]}}`},
		"a client ID with dots": {groupsClaim: "resource_access.spark.example.roles", role: "administrator",
			idToken: `{"u":"bob","resource_access":{"spark.example":{"roles":["platform"]}}}`},
		"a URL as the name": {groupsClaim: "https://example.com/groups", role: "administrator",
			idToken: `{"u":"bob","https://example.com/groups":["platform"]}`},
		"group overage":      {idToken: `{"u":"bob","_claim_names":{"g":"src1"}}`, err: "too many"},
		"groups in userinfo": {idToken: `{"u":"bob","g":null}`, userInfo: `{"g":["platform"]}`, role: "administrator"},
		"the ID token wins":  {idToken: `{"u":"bob"}`, userInfo: `{"u":"kim@example.com"}`, err: "bob has no role"},
		"no user":            {idToken: `{"u":7,"sub":"1"}`, err: `the provider sent ["sub" "u"]`},

		"the case of a name":     {idToken: `{"u":"Kim@example.com"}`, err: "has no role"},
		"the case of an address": {userClaim: "email", idToken: `{"email":"Kim@Example.com"}`, role: "operator"},
		"the Kelvin sign":        {userClaim: "email", idToken: `{"email":"\u212Aim@example.com"}`, err: "has no role"},
		"verified, as a string": {userClaim: "email", role: "operator",
			idToken: `{"email":"kim@example.com","email_verified":"true"}`},
		"unverified": {userClaim: "email", err: "not verified",
			idToken: `{"email":"kim@example.com","email_verified":false}`},
		"unverified, as a string": {userClaim: "email", err: "not verified", idToken: `{}`,
			userInfo: `{"email":"kim@example.com","email_verified":"false"}`},
		"another address is verified": {userClaim: "email", err: "not verified", idToken: `{"email_verified":true}`,
			userInfo: `{"email":"kim@example.com","email_verified":false}`},
	} {
		s := config.OIDC{UserClaim: cmp.Or(c.userClaim, "u"), GroupsClaim: cmp.Or(c.groupsClaim, "g"), Roles: roles}
		got, err := sessionOf(s, merge(parseClaims(t, c.idToken), parseClaims(t, cmp.Or(c.userInfo, "{}"))))
		if got.Role != c.role || (err != nil) != (c.err != "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: role %q, %v", name, got.Role, err)
		}
	}
}

func parseClaims(t *testing.T, text string) (claims map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &claims); err != nil {
		t.Fatal(err)
	}
	return claims
}
