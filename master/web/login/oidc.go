package login

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/lib/resolve"
	"golang.org/x/oauth2"
)

// callbackPath is where the provider sends people back to.
const callbackPath = "/login/oidc/callback"

// provider is a provider of OpenID Connect.
type provider struct {
	settings config.OIDC
	proxyURL string
	client   *http.Client

	mu    sync.Mutex
	found *oidc.Provider // nil: it has not answered yet
}

// providerTimeout bounds each request to the provider.
const providerTimeout = 10 * time.Second

func newProvider(s config.OIDC, proxyURL string) *provider {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialContext = new(resolve.Dialer).DialContext
	return &provider{settings: s, proxyURL: proxyURL,
		client: &http.Client{Transport: transport, Timeout: providerTimeout}}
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
			return nil, fmt.Errorf("request the OIDC configuration from %s: %w", p.settings.Issuer, err)
		}
		p.found = found
	}
	return p.found, nil
}

// callbackURL returns the address of the callback as the browser of a request reaches it.
func (p *provider) callbackURL(r *http.Request) string {
	if p.settings.RedirectURL != "" {
		return p.settings.RedirectURL
	}
	host := httpserver.PublicHost(r)
	if proxy, err := url.Parse(p.proxyURL); err == nil && strings.EqualFold(proxy.Host, host) {
		return p.proxyURL + callbackPath
	}
	return httpserver.PublicScheme(r) + "://" + host + httpserver.PublicPrefix(r) + callbackPath
}

func (p *provider) oauth(found *oidc.Provider, r *http.Request) *oauth2.Config {
	back := p.callbackURL(r)
	return &oauth2.Config{ClientID: p.settings.ClientID, ClientSecret: p.settings.ClientSecret,
		Endpoint: found.Endpoint(), RedirectURL: back, Scopes: append([]string{oidc.ScopeOpenID}, p.settings.Scopes...)}
}

// pendingLogin is a login that waits for the answer of the provider. The browser keeps it, since
// the answer may come to another master.
type pendingLogin struct {
	State, Nonce, Verifier, Next string
	CLI                          bool // the user wants a command that logs in clusterctl
}

const (
	begunCookie = "firesteel_login"
	begunTime   = 10 * time.Minute
)

// setBegunCookie sets a cookie that scripts cannot read, and that the provider's redirect sends. Other ports of
// the host receive it too, but it is useless without the provider's code.
func setBegunCookie(w http.ResponseWriter, r *http.Request, value string, ends time.Time) {
	http.SetCookie(w, &http.Cookie{Name: begunCookie, Value: value, Path: "/", Expires: ends, HttpOnly: true,
		SameSite: http.SameSiteLaxMode, Secure: httpserver.PublicScheme(r) == "https"})
}

// askProvider sends a browser to the provider.
func (s *Server) askProvider(w http.ResponseWriter, r *http.Request) {
	found, err := s.provider.discover(r.Context())
	if err != nil {
		s.refuse(w, r, http.StatusBadGateway, err)
		return
	}
	b := pendingLogin{State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(),
		Next: nextOf(r.URL.Query().Get("next")), CLI: r.URL.Query().Has("cli")}
	text, err := json.Marshal(b)
	if err != nil {
		s.refuse(w, r, http.StatusInternalServerError, err)
		return
	}
	setBegunCookie(w, r, base64.RawURLEncoding.EncodeToString(text), time.Now().Add(begunTime))
	http.Redirect(w, r, s.provider.oauth(found, r).AuthCodeURL(b.State, oidc.Nonce(b.Nonce),
		oauth2.S256ChallengeOption(b.Verifier)), http.StatusFound)
}

func pendingLoginOf(r *http.Request) (b pendingLogin, err error) {
	cookie, err := r.Cookie(begunCookie)
	if err != nil {
		return b, fmt.Errorf("%w. If %s is not the address that you opened, the reverse proxy must pass on the Host "+
			"header (nginx: proxy_set_header Host $http_host), or %s must be set", errBegunElsewhere,
			httpserver.PublicHost(r), config.KeyOIDCRedirectURL)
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
	setBegunCookie(w, r, "", time.Unix(1, 0))
	if err != nil {
		s.refuse(w, r, http.StatusBadRequest, err)
		return
	}
	if code := r.URL.Query().Get("error"); code != "" {
		s.refuse(w, r, http.StatusForbidden, fmt.Errorf("%s returned the error %s: %s", s.provider.host(), code,
			r.URL.Query().Get("error_description")))
		return
	}
	claims, unavailable, err := s.provider.claims(r, b)
	if err != nil {
		s.refuse(w, r, http.StatusBadGateway, err)
		return
	}
	session, err := sessionOf(s.provider.settings, claims)
	if err != nil {
		if unavailable != nil {
			err = fmt.Errorf("%w (only the ID token was read: %w)", err, unavailable)
		}
		s.refuse(w, r, http.StatusForbidden, err)
		return
	}
	if unavailable != nil {
		s.deps.Log.Warn("userinfo not available, using the ID token alone", "user", session.User, "error", unavailable)
	}
	if reason := whyGroupsUnknown(s.provider.settings, claims, unavailable); reason != nil {
		s.deps.Log.Warn("groups of a login are unknown", "user", session.User, "reason", reason)
		session.GroupsUnknown = true
	}
	if s.deps.Users != nil {
		session.User = s.recordedName(session.User)
		if b.CLI {
			s.issueCLI(w, r, session)
			return
		}
		if session, err = s.deps.Users.Login(r.Context(), session); err != nil {
			s.refuse(w, r, http.StatusForbidden, err)
			return
		}
	}
	s.deps.Log.Info("logged in", "user", session.User, "role", session.Role, "from", r.RemoteAddr)
	s.begin(w, r, session, b.Next)
}

func (s *Server) refuse(w http.ResponseWriter, r *http.Request, status int, err error) {
	s.refused(r, err)
	s.show(w, r, status, "Login failed: "+err.Error())
}

// claims returns the claims of the user who comes back from the provider. If the userinfo endpoint
// fails, as that of AD FS does, they are those of the ID token, and unavailable is the reason.
func (p *provider) claims(r *http.Request, b pendingLogin) (claims map[string]any, unavailable, err error) {
	found, err := p.discover(r.Context())
	if err != nil {
		return nil, nil, err
	}
	ctx := oidc.ClientContext(r.Context(), p.client)
	answer, err := p.oauth(found, r).Exchange(ctx, r.URL.Query().Get("code"), oauth2.VerifierOption(b.Verifier))
	if err != nil {
		return nil, nil, fmt.Errorf("exchange the code of %s: %w", p.host(), err)
	}
	raw, ok := answer.Extra("id_token").(string)
	if !ok {
		return nil, nil, fmt.Errorf("ID token missing in the response from %s", p.host())
	}
	id, err := found.Verifier(&oidc.Config{ClientID: p.settings.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, nil, fmt.Errorf("check the ID token of %s: %w", p.host(), err)
	}
	if subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(b.Nonce)) != 1 {
		return nil, nil, errBegunElsewhere
	}
	if err := id.Claims(&claims); err != nil {
		return nil, nil, fmt.Errorf("read the ID token of %s: %w", p.host(), err)
	}
	if complete(p.settings, claims) || found.UserInfoEndpoint() == "" {
		return claims, nil, nil
	}
	more := map[string]any{}
	if err := p.userInfo(ctx, found, answer, &more); err != nil {
		err = fmt.Errorf("request userinfo from %s: %w", p.host(), err)
		if needsVerification(p.settings, found, claims) {
			return nil, nil, fmt.Errorf("email address not verified: try again later (%w)", err)
		}
		return claims, err, nil
	}
	if more["sub"] != id.Subject {
		return nil, nil, fmt.Errorf("userinfo subject mismatch: %s returned a different user", p.host())
	}
	return merge(claims, more), nil, nil
}

func (p *provider) userInfo(ctx context.Context, found *oidc.Provider, token *oauth2.Token, claims any) error {
	info, err := found.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		return err
	}
	return info.Claims(claims)
}
