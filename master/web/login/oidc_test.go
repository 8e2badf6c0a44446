package login

import (
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"

	"github.com/firesteel/firesteel/internal/config"
)

func answer(t *testing.T, r *http.Response, err error) (*url.URL, string) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		t.Fatal(err)
	}
	return r.Request.URL, string(body)
}

// newProvider starts a real provider of OpenID Connect with the users test-user2 and
// test-user@127.0.0.1. A function in intercept may answer a request in its place.
func startProvider(t *testing.T, intercept ...func(http.ResponseWriter, *http.Request) bool) *httptest.Server {
	t.Helper()
	s := httptest.NewUnstartedServer(nil)
	issuer := "http://" + s.Listener.Addr().String()
	provider := exampleop.SetupServer(issuer, storage.NewStorage(storage.NewUserStore(issuer)),
		slog.New(slog.DiscardHandler), false)
	s.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(intercept) == 0 || !intercept[0](w, r) {
			provider.ServeHTTP(w, r)
		}
	})
	s.Start()
	t.Cleanup(s.Close)
	return s
}

// logIn goes through the login of the provider as a person does, and returns where that leads.
func logIn(t *testing.T, b *http.Client, s *site, user string) (*url.URL, string) {
	t.Helper()
	at, page := fetch(t, b, s.URL+"/workers/?sort=id")
	link := regexp.MustCompile(`href="([^"]*oidc/[^"]*)"`).FindStringSubmatch(page)
	if link == nil {
		t.Fatalf("no link to the provider at %s: %s", at, page)
	}
	to, err := at.Parse(html.UnescapeString(link[1]))
	if err != nil {
		t.Fatal(err)
	}
	at, page = fetch(t, b, to.String())
	id := regexp.MustCompile(`name="id" value="([^"]+)"`).FindStringSubmatch(page)
	if id == nil {
		t.Fatalf("no form at %s: %s", at, page)
	}
	return post(t, b, at.String(), url.Values{"id": {id[1]}, "username": {user}, "password": {"verysecure"}})
}

// People log in by a provider, and have the role that the settings give them.
func TestLoginByOIDC(t *testing.T) {
	p := startProvider(t)
	settings := config.OIDC{Issuer: p.URL, ClientID: "web", ClientSecret: "secret",
		Scopes: []string{"profile", "email"}, UserClaim: "preferred_username", GroupsClaim: "groups",
		Roles: map[string][]string{"viewer": {"test-user2"}, "operator": {"test-user2", "@oncall"}}}
	s := newSite(t, settings)
	storage.RegisterClients(storage.WebClient("web", "secret", s.URL+callbackPath))

	b := newBrowser(t)
	if at, page := logIn(t, b, s, "test-user2"); page != "test-user2 (operator) sees /workers/?sort=id" {
		t.Errorf("at %s: %s", at, page)
	}
	if at, page := logIn(t, newBrowser(t), s, "test-user@127.0.0.1"); at.Path != callbackPath ||
		!strings.Contains(page, "test-user@127.0.0.1 has no role on this cluster") {
		t.Errorf("somebody without a role is at %s: %s", at, page)
	}

	// A login that another browser has begun: an attacker wants a person to work under a wrong
	// name.
	for _, query := range []string{"", "?code=x&state=y"} {
		if at, page := fetch(t, newBrowser(t), s.URL+callbackPath+query); !strings.Contains(page,
			"started in another browser") {
			t.Errorf("at %s: %s", at, page)
		}
	}

	p.Close() // who is logged in stays so
	if _, page := fetch(t, b, s.URL+"/"); page != "test-user2 (operator) sees /" {
		t.Errorf("without the provider: %s", page)
	}
}

// A master starts without the provider. The login by it says what is the matter, that by a token works.
func TestProviderIsAway(t *testing.T) {
	t.Parallel()
	s := newSite(t, config.OIDC{Issuer: "http://127.0.0.1:1", ClientID: "web"})
	_, page := fetch(t, newBrowser(t), s.URL+"/login/oidc/")
	for _, want := range []string{"Login failed: request the OIDC configuration from http://127.0.0.1:1", "refused",
		`name="token"`} {
		if !strings.Contains(page, want) {
			t.Errorf("no %q: %s", want, page)
		}
	}
}

// The userinfo endpoint of AD FS rejects the access token. It is not parallel: the provider's clients are
// global.
func TestLoginWithoutUserInfo(t *testing.T) {
	p := startProvider(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/userinfo" {
			http.Error(w, "MSIS9921", http.StatusUnauthorized)
		}
		return r.URL.Path == "/userinfo"
	})
	s := newSite(t, config.OIDC{Issuer: p.URL, ClientID: "web", ClientSecret: "secret", UserClaim: "sub",
		GroupsClaim: "groups", Roles: map[string][]string{"operator": {"id2"}}})
	storage.RegisterClients(storage.WebClient("web", "secret", s.URL+callbackPath))
	if at, page := logIn(t, newBrowser(t), s, "test-user2"); page != "id2 (operator) sees /workers/?sort=id" {
		t.Errorf("at %s: %s", at, page)
	}
	if at, page := logIn(t, newBrowser(t), s, "test-user@127.0.0.1"); !strings.Contains(page, "MSIS9921") {
		t.Errorf("a user without a role is not told that userinfo failed, at %s: %s", at, page)
	}
}

// A provider whose keys or whose verification of an address cannot be read admits nobody.
func TestLoginWithoutEvidenceIsDenied(t *testing.T) {
	for _, c := range []struct{ path, userClaim, want string }{
		{path: "/keys", userClaim: "sub", want: "check the ID token"},
		{path: "/userinfo", userClaim: "email", want: "email address not verified"},
	} {
		p := startProvider(t, func(w http.ResponseWriter, r *http.Request) bool {
			if r.URL.Path == c.path {
				http.Error(w, "busy", http.StatusServiceUnavailable)
			}
			return r.URL.Path == c.path
		})
		s := newSite(t, config.OIDC{Issuer: p.URL, ClientID: "web", ClientSecret: "secret", UserClaim: c.userClaim,
			GroupsClaim: "groups", Roles: map[string][]string{"operator": {"*"}}})
		storage.RegisterClients(storage.WebClient("web", "secret", s.URL+callbackPath))
		if _, page := logIn(t, newBrowser(t), s, "test-user2"); !strings.Contains(page, "Login failed: "+c.want) {
			t.Errorf("without %s, the page lacks %q: %s", c.path, c.want, page)
		}
	}
}

func TestCallbackBehindAProxy(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ proxyURL, host, proto, prefix, want string }{
		{want: "http://m1:8080"},
		{host: "spark.example, inner", proto: "https", want: "https://spark.example"},
		{host: "example.com:8443", proto: "https", prefix: "/spark/", want: "https://example.com:8443/spark"},
		{proxyURL: "https://example.com/spark", host: "example.com", want: "https://example.com/spark"},
		{proxyURL: "https://example.com/spark", want: "http://m1:8080"}, // the cookie is that of this host
	} {
		r := httptest.NewRequest(http.MethodGet, "http://m1:8080/login/oidc/", nil)
		r.Header = http.Header{"X-Forwarded-Host": {c.host}, "X-Forwarded-Proto": {c.proto},
			"X-Forwarded-Prefix": {c.prefix}}
		if got := newProvider(config.OIDC{}, c.proxyURL).callbackURL(r); got != c.want+callbackPath {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
