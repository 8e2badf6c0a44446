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

	"github.com/chromedp/chromedp"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/test/harness/browser"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
)

// providerUser is an account of ZITADEL's example provider, whose subject is id2.
const providerUser = "test-user2"

// openWithProvider returns a master whose provider makes providerUser a submitter, and a browser's functions
// to get a page and to log in.
func openWithProvider(t *testing.T) (g *guarded, get, logIn func(string) string) {
	t.Helper()
	never := func(http.ResponseWriter, *http.Request) bool { return false }
	return openWithChangedProvider(t, func(*config.OIDC) {}, never)
}

// openWithChangedProvider is like openWithProvider. intercept reports whether it has responded in the
// provider's place.
func openWithChangedProvider(
	t *testing.T, change func(*config.OIDC), intercept func(http.ResponseWriter, *http.Request) bool,
) (g *guarded, get, logIn func(string) string) {
	t.Helper()
	provider := httptest.NewUnstartedServer(nil)
	issuer := "http://" + provider.Listener.Addr().String()
	handler := exampleop.SetupServer(issuer, storage.NewStorage(storage.NewUserStore(issuer)),
		slog.New(slog.DiscardHandler), false)
	provider.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !intercept(w, r) {
			handler.ServeHTTP(w, r)
		}
	})
	provider.Start()
	t.Cleanup(provider.Close)
	g = openGuarded(t, withSparkSecret, func(cfg *Config) {
		cfg.Spark.OIDC = config.OIDC{Issuer: issuer, ClientID: "web", ClientSecret: "secret",
			Scopes: []string{"profile"}, UserClaim: "preferred_username", GroupsClaim: "groups",
			Roles: map[string][]string{"submitter": {providerUser}}}
		change(&cfg.Spark.OIDC)
	})
	storage.RegisterClients(storage.WebClient("web", "secret", g.WebURL()+"/login/oidc/callback"))
	jar, err := cookiejar.New(nil)
	g.must(nil, err)
	client := &http.Client{Jar: jar, Transport: &browser.SessionTransport{}}
	read := func(r *http.Response, err error) (at, page string) {
		t.Helper()
		g.must(nil, err)
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		g.must(nil, err)
		return r.Request.URL.String(), html.UnescapeString(string(body))
	}
	get = func(path string) string {
		t.Helper()
		_, page := read(client.Get(g.WebURL() + path))
		return page
	}
	logIn = func(query string) string {
		t.Helper()
		at, page := read(client.Get(g.WebURL() + "/login/oidc/" + query))
		id := regexp.MustCompile(`name="id" value="([^"]+)"`).FindStringSubmatch(page)
		if id == nil {
			t.Fatalf("no form at %s: %s", at, page)
		}
		form := url.Values{"id": {id[1]}, "username": {providerUser}, "password": {"verysecure"}}
		_, page = read(client.PostForm(at, form))
		return page
	}
	return g, get, logIn
}

// The example provider keeps its clients in a global map, so its tests run one after the other.
func TestOIDCProvider(t *testing.T) {
	t.Parallel()
	t.Run("its user is a managed user", testOIDCUserIsAManagedUser)
	t.Run("a local user needs a link", testOIDCLoginNeedsALink)
	t.Run("its failure changes no user", testOIDCFailureChangesNoUser)
	t.Run("in a browser", testOIDCLoginInABrowser)
}

func testOIDCLoginInABrowser(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	g, _, _ := openWithProvider(t)
	p := browser.Start(t).Open(g.WebURL() + "/me/")
	click(p, `a[href*="login/oidc/"]`)
	p.Do(chromedp.SendKeys(chromedp.CSS("[name=username]"), providerUser),
		chromedp.SendKeys(chromedp.CSS("[name=password]"), "verysecure\n"))
	p.WaitText("h1", "My work")
	click(p, `a[href$="login/cli/"]`)
	p.WaitText("h1", "CLI login")
	p.Do(chromedp.Navigate(g.WebURL() + "/me/"))
	p.WaitText(".account", providerUser)
	session := sessionOf(p).Get(access.SessionHeader)
	click(p, ".account button")
	p.WaitText("h1", "Log in")
	g.wantCaller(session, "log in again")
}

// The provider's account reaches a local user of the same name only while an administrator links them.
func testOIDCLoginNeedsALink(t *testing.T) {
	g, get, logIn := openWithProvider(t)
	root := g.token("root", fsm.RoleAdministrator)
	admin := clusterpb.NewUsersClient(g.conn(root))
	g.must(admin.AddUser(t.Context(), &clusterpb.AddUserRequest{Name: providerUser, Role: "operator"}))
	wantDenied := func() {
		t.Helper()
		for _, query := range []string{"", "?cli=1"} {
			page := logIn(query)
			if !strings.Contains(page, "clusterctl users link test-user2 --subject id2") ||
				token.Pattern.MatchString(page) {
				t.Fatalf("a login %s without a link: %s", query, page)
			}
		}
	}
	change := func(method, path, body, want string) {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), method, g.WebURL()+path, strings.NewReader(body))
		g.must(nil, err)
		request.Header.Set("Authorization", "Bearer "+root)
		response, err := http.DefaultClient.Do(request)
		g.must(nil, err)
		defer response.Body.Close()
		if got, _ := io.ReadAll(response.Body); !regexp.MustCompile(want).Match(got) {
			t.Fatalf("%s %s: %s %s", method, path, response.Status, got)
		}
	}
	wantDenied()
	change("PUT", "/v1/users/test-user2/link", `{"subject": "id2"}`, `"link": ?"administrator"`)
	if page := logIn(""); !strings.Contains(page, providerUser+" (operator)") {
		t.Fatalf("a login with a link: %s", page)
	}
	text := token.Pattern.FindString(logIn("?cli=1"))
	g.wantCaller(text, "test-user2 (operator)")

	change("DELETE", "/v1/users/test-user2/link", "", `"link": ?"unlinked"`)
	g.wantCaller(text, "revoked")
	if page := get("/"); !strings.Contains(page, "log in again") {
		t.Errorf("the session outlasts the link: %s", page)
	}
	wantDenied()
	filter := history.AuditFilter{Actions: []string{"users link", "users unlink"}, User: "root"}
	if entries := g.fsm.State().History().Audit(filter); len(entries) != 2 {
		t.Errorf("the audit log has %v", entries)
	}
}

// A user of a real OIDC provider is a managed user, and gets a CLI login from the web UI.
func testOIDCUserIsAManagedUser(t *testing.T) {
	const user = providerUser
	g, get, logIn := openWithProvider(t)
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

	g.must(admin.RemoveUser(t.Context(), &clusterpb.RemoveUserRequest{Name: user, Kill: true}))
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
