package master

import (
	"html"
	"io"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/token"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
)

// A user of a real OIDC provider is a managed user, and gets a CLI login from the web UI.
func TestOIDCUserIsAManagedUser(t *testing.T) {
	t.Parallel()
	const user = "test-user2"
	provider := httptest.NewUnstartedServer(nil)
	issuer := "http://" + provider.Listener.Addr().String()
	provider.Config.Handler = exampleop.SetupServer(issuer, storage.NewStorage(storage.NewUserStore(issuer)),
		slog.New(slog.DiscardHandler), false)
	provider.Start()
	defer provider.Close()
	g := openGuarded(t, withSparkSecret, func(cfg *Config) {
		cfg.Spark.OIDC = config.OIDC{Issuer: issuer, ClientID: "web", ClientSecret: "secret",
			Scopes: []string{"profile"}, UserClaim: "preferred_username", GroupsClaim: "groups",
			Roles: map[string][]string{"submitter": {user}}}
	})
	storage.RegisterClients(storage.WebClient("web", "secret", g.WebURL()+"/login/oidc/callback"))
	jar, err := cookiejar.New(nil)
	g.must(nil, err)
	browser := &http.Client{Jar: jar}
	read := func(r *http.Response, err error) (at, page string) {
		t.Helper()
		g.must(nil, err)
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		g.must(nil, err)
		return r.Request.URL.String(), html.UnescapeString(string(body))
	}
	get := func(path string) string {
		t.Helper()
		_, page := read(browser.Get(g.WebURL() + path))
		return page
	}
	logIn := func(query string) string {
		t.Helper()
		at, page := read(browser.Get(g.WebURL() + "/login/oidc/" + query))
		id := regexp.MustCompile(`name="id" value="([^"]+)"`).FindStringSubmatch(page)
		if id == nil {
			t.Fatalf("no form at %s: %s", at, page)
		}
		_, page = read(browser.PostForm(at, url.Values{"id": {id[1]}, "username": {user}, "password": {"verysecure"}}))
		return page
	}

	logIn("")
	if page := get("/login/cli/"); !strings.Contains(page, "login/oidc/?cli=1") || token.Pattern.MatchString(page) {
		t.Fatalf("a session alone must get a link and no token: %s", page)
	}
	text := token.Pattern.FindString(logIn("?cli=1"))
	if owner := ownerBySecret(t, g.Master, g.sparkSecret(text)); owner != user {
		t.Errorf("the owner of the user's application is %q", owner)
	}

	// What an administrator sets applies to the session and the token, and outlasts the next login.
	admin := g.usersAdmin()
	g.must(admin.UpdateUser(t.Context(),
		&clusterpb.UpdateUserRequest{Name: user, Role: "operator", AddGroups: []string{"etl"}}))
	for _, page := range []string{get("/"), logIn("")} {
		if !strings.Contains(page, user+" (operator)") {
			t.Errorf("the session does not have the new role: %s", page)
		}
	}
	if c, err := g.people.Identify(t.Context(), text); err != nil || !slices.Equal(c.Groups, []string{"etl"}) {
		t.Errorf("the token is that of %+v, %v", c, err)
	}

	g.must(admin.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: user}))
	if page := get("/"); !strings.Contains(page, "log in again") {
		t.Errorf("the session outlasts the removal: %s", page)
	}
	if _, err := g.people.Identify(t.Context(), text); err == nil {
		t.Error("the token outlasts the removal")
	}
	for _, query := range []string{"", "?cli=1"} {
		if page := logIn(query); !strings.Contains(page, "was removed from this cluster") {
			t.Errorf("a login %s after the removal: %s", query, page)
		}
	}
}
