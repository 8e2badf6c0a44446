package login

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/security/access"
	"golang.org/x/oauth2"
)

// callbackPath is where the provider sends people back to.
const callbackPath = "/login/oidc/callback"

// provider is a provider of OpenID Connect.
type provider struct {
	settings config.OIDC
	client   *http.Client

	mu    sync.Mutex
	found *oidc.Provider // nil: it has not answered yet
}

// providerTimeout bounds each request to the provider.
const providerTimeout = 10 * time.Second

func newProvider(s config.OIDC) *provider {
	return &provider{settings: s, client: &http.Client{Timeout: providerTimeout}}
}

func (p *provider) host() string {
	if u, err := url.Parse(p.settings.Issuer); err == nil && u.Host != "" {
		return u.Host
	}
	return p.settings.Issuer
}

// discover asks the provider for its addresses and keys, once: a master starts without it.
func (p *provider) discover(ctx context.Context) (*oidc.Provider, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.found == nil {
		// The context is kept for requests of keys in later logins.
		found, err := oidc.NewProvider(oidc.ClientContext(context.WithoutCancel(ctx), p.client), p.settings.Issuer)
		if err != nil {
			return nil, fmt.Errorf("ask %s for its configuration: %w", p.settings.Issuer, err)
		}
		p.found = found
	}
	return p.found, nil
}

func (p *provider) oauth(found *oidc.Provider, r *http.Request) *oauth2.Config {
	back := p.settings.RedirectURL
	if back == "" {
		back = scheme(r) + "://" + r.Host + callbackPath
	}
	return &oauth2.Config{ClientID: p.settings.ClientID, ClientSecret: p.settings.ClientSecret,
		Endpoint: found.Endpoint(), RedirectURL: back, Scopes: append([]string{oidc.ScopeOpenID}, p.settings.Scopes...)}
}

// pendingLogin is a login that waits for the answer of the provider. The browser keeps it, since
// the answer may come to another master.
type pendingLogin struct {
	State, Nonce, Verifier, Next string
}

const (
	begunCookie = "firesteel_login"
	begunTime   = 10 * time.Minute
)

// askProvider sends a browser to the provider.
func (s *Server) askProvider(w http.ResponseWriter, r *http.Request) {
	found, err := s.provider.discover(r.Context())
	if err != nil {
		s.refuse(w, r, http.StatusBadGateway, err)
		return
	}
	b := pendingLogin{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(),
		Next: nextOf(r.URL.Query().Get("next"))}
	text, err := json.Marshal(b)
	if err != nil {
		s.refuse(w, r, http.StatusInternalServerError, err)
		return
	}
	setCookie(w, r, begunCookie, base64.RawURLEncoding.EncodeToString(text), time.Now().Add(begunTime))
	http.Redirect(w, r, s.provider.oauth(found, r).AuthCodeURL(b.State, oidc.Nonce(b.Nonce),
		oauth2.S256ChallengeOption(b.Verifier)), http.StatusFound)
}

func pendingLoginOf(r *http.Request) (b pendingLogin, err error) {
	cookie, err := r.Cookie(begunCookie)
	if err != nil {
		return b, errBegunElsewhere
	}
	text, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	if err != nil || json.Unmarshal(text, &b) != nil || b.State == "" ||
		subtle.ConstantTimeCompare([]byte(b.State), []byte(r.URL.Query().Get("state"))) != 1 {
		return b, errBegunElsewhere
	}
	return b, nil
}

// callback begins a session for a user whom the provider has sent back.
func (s *Server) callback(w http.ResponseWriter, r *http.Request) {
	b, err := pendingLoginOf(r)
	setCookie(w, r, begunCookie, "", time.Unix(1, 0))
	if err != nil {
		s.refuse(w, r, http.StatusBadRequest, err)
		return
	}
	if code := r.URL.Query().Get("error"); code != "" {
		s.refuse(w, r, http.StatusForbidden, fmt.Errorf("%s says %s: %s", s.provider.host(), code,
			r.URL.Query().Get("error_description")))
		return
	}
	claims, err := s.provider.claims(r, b)
	if err != nil {
		s.refuse(w, r, http.StatusBadGateway, err)
		return
	}
	session, err := sessionOf(s.provider.settings, claims)
	if err != nil {
		s.refuse(w, r, http.StatusForbidden, err)
		return
	}
	s.deps.Log.Info("logged in", "user", session.User, "role", session.Role, "from", r.RemoteAddr)
	s.begin(w, r, session, b.Next)
}

func (s *Server) refuse(w http.ResponseWriter, r *http.Request, status int, err error) {
	s.refused(r, err)
	s.show(w, r, status, "The login has failed: "+err.Error())
}

// claims returns what the provider says about the person who comes back from it.
func (p *provider) claims(r *http.Request, b pendingLogin) (map[string]any, error) {
	found, err := p.discover(r.Context())
	if err != nil {
		return nil, err
	}
	ctx := oidc.ClientContext(r.Context(), p.client)
	answer, err := p.oauth(found, r).Exchange(ctx, r.URL.Query().Get("code"), oauth2.VerifierOption(b.Verifier))
	if err != nil {
		return nil, fmt.Errorf("exchange the code of %s: %w", p.host(), err)
	}
	raw, ok := answer.Extra("id_token").(string)
	if !ok {
		return nil, fmt.Errorf("%s has sent no ID token", p.host())
	}
	id, err := found.Verifier(&oidc.Config{ClientID: p.settings.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, fmt.Errorf("check the ID token of %s: %w", p.host(), err)
	}
	if subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(b.Nonce)) != 1 {
		return nil, errBegunElsewhere
	}
	claims := map[string]any{}
	if err := id.Claims(&claims); err != nil {
		return nil, fmt.Errorf("read the ID token of %s: %w", p.host(), err)
	}
	if claims[p.settings.UserClaim] != nil && claims[p.settings.GroupsClaim] != nil || found.UserInfoEndpoint() == "" {
		return claims, nil
	}
	info, err := found.UserInfo(ctx, oauth2.StaticTokenSource(answer)) // many providers say more there
	if err != nil {
		return nil, fmt.Errorf("ask %s about the user: %w", p.host(), err)
	}
	if info.Subject != id.Subject {
		return nil, fmt.Errorf("%s has answered about another user", p.host())
	}
	more := map[string]any{}
	if err := info.Claims(&more); err != nil {
		return nil, fmt.Errorf("read what %s says about the user: %w", p.host(), err)
	}
	maps.Copy(more, claims)
	return more, nil
}

var errNoRole = errors.New("has no role on this cluster: an administrator assigns one by " + config.KeyOIDCRoles)

// sessionOf returns the session of a user with these claims.
func sessionOf(s config.OIDC, claims map[string]any) (access.Session, error) {
	user, _ := claims[s.UserClaim].(string)
	if user == "" {
		return access.Session{}, fmt.Errorf("the provider says no %s of the user: %s names the claim that has the "+
			"account", s.UserClaim, config.KeyOIDCUserClaim)
	}
	if verified, said := claims["email_verified"].(bool); s.UserClaim == "email" && said && !verified {
		return access.Session{}, fmt.Errorf("the provider has not verified that %s belongs to the user", user)
	}
	var groups []string
	switch v := claims[s.GroupsClaim].(type) {
	case string:
		groups = strings.Fields(v)
	case []any:
		for _, each := range v {
			if name, ok := each.(string); ok {
				groups = append(groups, name)
			}
		}
	}
	best := fsm.RoleNone
	for role, who := range s.Roles {
		if r, err := fsm.ParseRole(role); err == nil && r.Person() && r > best && slices.ContainsFunc(who,
			func(name string) bool {
				group, isGroup := strings.CutPrefix(name, "@")
				if isGroup {
					return slices.Contains(groups, group)
				}
				return name == "*" || name == user
			}) {
			best = r
		}
	}
	if best == fsm.RoleNone {
		return access.Session{}, fmt.Errorf("%s %w", user, errNoRole)
	}
	return access.Session{User: user, Role: best.String(), Groups: groups}, nil
}
