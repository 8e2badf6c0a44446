package login

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/firesteel/firesteel/internal/config"
)

func TestUnknownGroups(t *testing.T) {
	t.Parallel()
	failed := errors.New("503")
	for _, c := range []struct {
		groupsClaim, claims string
		unavailable         error
		unknown             bool
	}{
		{groupsClaim: "groups", claims: `{}`},
		{groupsClaim: "groups", claims: `{}`, unavailable: failed, unknown: true},
		{groupsClaim: "groups", claims: `{"groups":null}`, unavailable: failed, unknown: true},
		{groupsClaim: "groups", claims: `{"groups":[]}`, unavailable: failed},
		{groupsClaim: "groups", claims: `{"groups":"data"}`, unavailable: failed},
		{groupsClaim: "groups", claims: `{"groups":[{"name":"data"}]}`, unknown: true},
		{groupsClaim: "groups", claims: `{"groups":false}`, unknown: true},
		{groupsClaim: "groups", claims: `{"hasgroups":"true"}`, unknown: true},
		{groupsClaim: "groups", claims: `{"_claim_names":{"groups":"s"},"groups":["data"]}`},
		{groupsClaim: "roles", claims: `{"_claim_names":{"groups":"s"},"hasgroups":true}`},
		{groupsClaim: "realm.roles", claims: `{"_claim_names":{"realm":"s"}}`, unknown: true},
		{groupsClaim: "realm.roles", claims: `{"_claim_names":{"real":"s"}}`},
	} {
		reason := whyGroupsUnknown(config.OIDC{GroupsClaim: c.groupsClaim}, parseClaims(t, c.claims), c.unavailable)
		if (reason != nil) != c.unknown {
			t.Errorf("%s in %s: reason = %v, want unknown = %t", c.groupsClaim, c.claims, reason, c.unknown)
		}
	}
}

func TestOnlyProvidersThatVerifyAddressesMustDoSo(t *testing.T) {
	t.Parallel()
	for supported, want := range map[string]bool{
		`null`: true, `["sub","email_verified"]`: true, `["sub","upn"]`: false,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"issuer":"http://%s","claims_supported":%s}`, r.Host, supported)
		}))
		found, err := oidc.NewProvider(t.Context(), server.URL)
		server.Close()
		if err != nil {
			t.Fatal(err)
		}
		settings := config.OIDC{UserClaim: emailClaim}
		if got := needsVerification(settings, found, parseClaims(t, `{"email":"a@example.com"}`)); got != want {
			t.Errorf("with the claims %s, needsVerification = %t, want %t", supported, got, want)
		}
		if needsVerification(settings, found, parseClaims(t, `{"email_verified":true}`)) {
			t.Errorf("with the claims %s, a verified address needs verification", supported)
		}
	}
}
