package doctor

import (
	"slices"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
)

func TestSSOFindings(t *testing.T) {
	list := &view.UserList{Users: []view.User{
		{Name: "local", IssuedTokens: []string{"t1"}},
		{Name: "sso", OIDC: true, Link: view.LinkLogin, Tokens: []string{"t2"}},
		{Name: "admin", OIDC: true, Link: view.LinkLogin, IssuedTokens: []string{"t3"}},
		{Name: "by-name", OIDC: true, Link: view.LinkName},
		{Name: "promoted", OIDC: true, Link: view.LinkLogin, Role: "administrator"},
		{Name: "bound", OIDC: true, Link: view.LinkLogin, Role: "administrator", Subject: "1"},
		{Name: "linked", OIDC: true, Link: view.LinkAdministrator, IssuedTokens: []string{"t4"}},
	}}
	var got []string
	for _, f := range ssoFindings(list) {
		got = append(got, f.Where)
	}
	if want := []string{"user admin", "user by-name", "user promoted"}; !slices.Equal(got, want) {
		t.Errorf("findings for %q, want %q", got, want)
	}
	list.Users = list.Users[:1]
	if found := ssoFindings(list); len(found) > 0 {
		t.Errorf("a cluster without SSO users has %v", found)
	}
}
