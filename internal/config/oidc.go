package config

import (
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// OIDC holds spark.firesteel.ui.oidc.*: the provider of OpenID Connect by which people log in to the
// pages.
type OIDC struct {
	Issuer                 string // URL of the provider; empty: there is none
	ClientID, ClientSecret string
	RedirectURL            string   // of this master's callback; empty: as the browser asks for it
	Scopes                 []string // besides openid
	UserClaim, GroupsClaim string   // have the account and the groups of a user
	// Roles has the users of each role: accounts, "@" and a group, or "*" for everybody whom the
	// provider knows.
	Roles map[string][]string
}

// Names of settings that errors tell.
const (
	KeyOIDCRoles       = "spark.firesteel.ui.oidc.roles"
	KeyOIDCUserClaim   = "spark.firesteel.ui.oidc.userClaim"
	KeyOIDCGroupsClaim = "spark.firesteel.ui.oidc.groupsClaim"
	KeyOIDCRedirectURL = "spark.firesteel.ui.oidc.redirectUrl"
	keyOIDCClient      = "spark.firesteel.ui.oidc.clientId"
	keyOIDCSecret      = "spark.firesteel.ui.oidc.clientSecret"
)

// personRoles are the roles that people may have.
var personRoles = map[string]bool{"viewer": true, "submitter": true, "operator": true, "administrator": true}

func (r *reader) oidc() OIDC {
	o := OIDC{
		Issuer: r.str("", r.about(appconf.UIOIDCIssuerKey,
			"URL of the OpenID Connect provider for single sign-on (SSO)")),
		ClientID:     r.str("", r.about(keyOIDCClient, "OIDC client ID of this cluster")),
		ClientSecret: r.str("", r.about(keyOIDCSecret, "OIDC client secret")),
		RedirectURL: r.str("", r.about(KeyOIDCRedirectURL,
			"OIDC callback URL, if browsers reach the web UI through a proxy")),
		Scopes: SplitList(r.str("profile,email", r.about("spark.firesteel.ui.oidc.scopes",
			"scopes to request in addition to openid"))),
		UserClaim:   r.str("preferred_username", r.about(KeyOIDCUserClaim, "claim that contains the user name")),
		GroupsClaim: r.str("groups", r.about(KeyOIDCGroupsClaim, "claim that contains the user's groups")),
		Roles:       map[string][]string{},
	}
	text := r.str("", r.about(KeyOIDCRoles,
		"mapping of users and groups to roles, such as operator=ana,@oncall;viewer=*"))
	if strings.Count(text, `"`)%2 != 0 {
		r.refuse(KeyOIDCRoles, text, "A closing quotation mark is missing.")
	}
	for _, part := range splitOutsideQuotes(text, ';') {
		role, who, ok := strings.Cut(part, "=")
		if role = strings.TrimSpace(role); role == "" && !ok {
			continue
		}
		if !ok || !personRoles[role] {
			r.refuse(KeyOIDCRoles, text, "The value should have the form operator=ana,@oncall;viewer=*, with the "+
				"roles viewer, submitter, operator and administrator.")
			break
		}
		for _, name := range splitOutsideQuotes(who, ',') {
			if name = strings.TrimSpace(name); assignment.MatchString(name) {
				r.refuse(KeyOIDCRoles, text, `Separate roles with semicolons, and quote names that contain commas, `+
					`as in @"CN=Spark,OU=Groups".`)
			}
			if name = strings.ReplaceAll(name, `"`, ""); name != "" {
				o.Roles[role] = append(o.Roles[role], name)
			}
		}
	}
	if o.Issuer == "" {
		return OIDC{}
	}
	if u, err := url.Parse(o.Issuer); err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
		r.refuse(appconf.UIOIDCIssuerKey, o.Issuer, "The value should be the provider's URL.")
	}
	if o.ClientID == "" || len(o.Roles) == 0 {
		r.failSetting(appconf.UIOIDCIssuerKey, fmt.Errorf("%s is set without %s or %s: no user could log in: %w",
			appconf.UIOIDCIssuerKey,
			keyOIDCClient, KeyOIDCRoles, ErrInvalid), keyOIDCClient, KeyOIDCRoles)
	}
	return o
}

// assignment matches what cannot be meant as a user: the rest of an LDAP name that was split at a
// comma, or the next role.
var assignment = regexp.MustCompile(`^[A-Za-z]+=[^=]`)

// splitOutsideQuotes splits text at each separator that is not between double quotes, and drops empty
// parts.
func splitOutsideQuotes(text string, separator rune) (parts []string) {
	quoted, start := false, 0
	for i, c := range text + string(separator) {
		quoted = quoted != (c == '"')
		if c == separator && !quoted {
			if i > start {
				parts = append(parts, text[start:i])
			}
			start = i + 1
		}
	}
	return parts
}
