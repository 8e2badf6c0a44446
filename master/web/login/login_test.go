package login

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/test/harness/browser"
)

// site is a master's port with a page that needs a session.
type site struct {
	*httptest.Server
	people *access.People
	token  string // ana's, a viewer
}

func newSite(t *testing.T, oidc config.OIDC) *site {
	t.Helper()
	text, record, err := token.New(token.Spec{Role: fsm.RoleViewer, User: "ana", At: time.Now(),
		Fingerprint: strings.Repeat("ab", 32)})
	if err != nil {
		t.Fatal(err)
	}
	machine := fsm.New(fsm.Config{Fatal: func(err error) { t.Fatal(err) }})
	for i, c := range []fsm.Command{&fsm.RaiseFormat{To: fsm.NewestFormat()}, &fsm.CreateToken{Token: record}} {
		answer := machine.Apply(uint64(i+1), 1, [][]byte{fsm.Request{}.Encode(c)})
		if err := fsm.DecodeResult(answer[0], nil); err != nil {
			t.Fatalf("%T: %v", c, err)
		}
	}
	s := &site{token: text, people: access.NewPeople(access.People{State: machine.State,
		Barrier:    func(context.Context) error { return errors.New("no leader") },
		SessionKey: func() []byte { return []byte("a key that all masters have") }})}
	logOut := func(_ context.Context, c *fsm.LogOut) error {
		answer := machine.Apply(machine.State().Index()+1, 1, [][]byte{fsm.Request{}.Encode(c)})
		return fsm.DecodeResult(answer[0], nil)
	}
	pages := New(Deps{OIDC: oidc, Identify: s.people.Identify, Sign: s.people.Sign, LogOut: logOut,
		Log: slog.New(slog.DiscardHandler)})
	mux := http.NewServeMux()
	mux.Handle("/login/", pages)
	mux.Handle("/logout/", pages)
	mux.Handle("/static/", layout.Static())
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write([]byte(access.CallerOf(r.Context()).String() + " sees " + r.URL.RequestURI()))
	})
	guard := access.New(access.Deps{Identify: s.people.Identify, Log: slog.New(slog.DiscardHandler)})
	port := http.NewServeMux()
	port.Handle("/", guard.HTTP(access.Port{Routes: access.MasterPages(), Refuse: Refuse}, mux))
	port.HandleFunc("/favicon.ico", func(http.ResponseWriter, *http.Request) {}) // the page above names no icon
	s.Server = httptest.NewServer(port)
	t.Cleanup(s.Close)
	return s
}

// newBrowser returns a client that keeps cookies and its session, and says that it takes HTML.
func newBrowser(t *testing.T) *http.Client {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &http.Client{Jar: jar, Transport: &browser.SessionTransport{Base: asBrowser{}}}
}

type asBrowser struct{}

func (asBrowser) RoundTrip(r *http.Request) (*http.Response, error) {
	r.Header.Set("Accept", "text/html,*/*")
	return http.DefaultTransport.RoundTrip(r)
}

// A user who opens a page is sent to the login, shows a token, and comes to that page. After the
// logout the page is closed again.
func TestLoginByToken(t *testing.T) {
	t.Parallel()
	s, b := newSite(t, config.OIDC{}), newBrowser(t)
	at, page := fetch(t, b, s.URL+"/app/?appId=app-1&x=%26")
	if at.Path != "/login/" || !strings.Contains(page, "clusterctl users add") ||
		strings.Contains(page, "Workers") {
		t.Fatalf("at %s: %s", at, page)
	}
	for _, wrong := range []string{"", "hunter2", s.token + "x"} {
		if at, page := post(t, b, at.String(), url.Values{"token": {wrong}}); at.Path != "/login/" ||
			!strings.Contains(page, "This token is not accepted") {
			t.Errorf("%q: at %s: %s", wrong, at, page)
		}
	}
	if at, page = post(t, b, at.String(), url.Values{"token": {" " + s.token + "\n"}}); page !=
		"ana (viewer) sees /app/?appId=app-1&x=%26" {
		t.Errorf("at %s: %s", at, page)
	}
	if at, page = post(t, b, s.URL+"/logout/", nil); at.Path != "/login/" {
		t.Errorf("after the logout at %s: %s", at, page)
	}
	if at, _ = fetch(t, b, s.URL+"/"); at.Path != "/login/" {
		t.Errorf("after the logout %s is open", at)
	}
}

// A master without a leader may have missed a new token, so it must not call it wrong.
func TestLoginWithoutALeader(t *testing.T) {
	t.Parallel()
	s, unknown := newSite(t, config.OIDC{}), newSite(t, config.OIDC{}).token
	if _, page := post(t, newBrowser(t), s.URL+"/login/", url.Values{"token": {unknown}}); !strings.Contains(page,
		"use another master") {
		t.Error(page)
	}
}

// The login never redirects to another site.
func TestNextPage(t *testing.T) {
	t.Parallel()
	for next, want := range map[string]string{
		"app/?appId=1": "app/?appId=1", "": "", "https://evil.example/": "", "//evil.example/": "",
		"/\\evil.example":     "",
		"javascript:alert(1)": "", "../x": "", "login/": "", "\thttps://evil.example": "", "a\\b": "",
		"workers/": "workers/", "logPage/?driverId=1": "logPage/?driverId=1", "logout/": "",
	} {
		if got := nextOf(next); got != want {
			t.Errorf("%q becomes %q", next, got)
		}
	}
}

// Programs are told the reason, and not sent to a page.
func TestProgramsAreNotSentToTheLogin(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	Refuse(w, httptest.NewRequest(http.MethodGet, "/json/", nil), http.StatusUnauthorized, errors.New("no token"))
	if w.Code != http.StatusUnauthorized || !strings.Contains(w.Body.String(), "no token") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func fetch(t *testing.T, c *http.Client, at string) (*url.URL, string) {
	t.Helper()
	r, err := c.Get(at)
	return answer(t, r, err)
}

func post(t *testing.T, c *http.Client, at string, form url.Values) (*url.URL, string) {
	t.Helper()
	r, err := c.PostForm(at, form)
	return answer(t, r, err)
}
