package login

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/firesteel/firesteel/internal/config"
)

// whyGroupsUnknown returns why claims are no evidence of a user's groups, or nil. unavailable is the
// error of the userinfo request, if any. A complete response without the claim means that the user
// has no groups, because several providers omit an empty list.
func whyGroupsUnknown(s config.OIDC, claims map[string]any, unavailable error) error {
	value := claim(claims, s.GroupsClaim)
	list, isList := value.([]any)
	isEmpty := value == "" || isList && len(list) == 0
	switch {
	case isEmpty || len(groupsOf(value)) > 0:
		return nil
	case value != nil:
		return fmt.Errorf("invalid claim %s: it is not a list of names", s.GroupsClaim)
	case omitsGroups(s, claims):
		return errors.New("the provider left the groups out (group overage)")
	}
	return unavailable
}

// omitsGroups reports whether claims only refer to the groups claim, or to an object that contains it
// (OpenID Connect Core 1.0, section 5.6.2). Entra ID does that, or sends hasgroups, for a user with
// too many groups.
func omitsGroups(s config.OIDC, claims map[string]any) bool {
	references, _ := claims["_claim_names"].(map[string]any)
	for name := range references {
		if strings.HasPrefix(s.GroupsClaim+".", name+".") {
			return true
		}
	}
	return s.GroupsClaim == "groups" && strings.EqualFold(fmt.Sprint(claims["hasgroups"]), "true")
}

// needsVerification reports whether only userinfo can tell that the address in an ID token belongs to
// the user. A provider that lists its claims without email_verified, as AD FS does, never reports it.
func needsVerification(s config.OIDC, found *oidc.Provider, idToken map[string]any) bool {
	if s.UserClaim != emailClaim || idToken[verifiedClaim] != nil {
		return false
	}
	var metadata struct {
		Claims []string `json:"claims_supported"`
	}
	err := found.Claims(&metadata)
	return err != nil || len(metadata.Claims) == 0 || slices.Contains(metadata.Claims, verifiedClaim)
}
