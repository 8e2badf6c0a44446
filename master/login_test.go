package master

import (
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/browser"
)

// A person who opens a page logs in by a token, and may then do what the token's role may.
func TestPeopleLogIn(t *testing.T) {
	t.Parallel()
	g := openGuarded(t)
	client := &http.Client{Transport: &browser.SessionTransport{}}
	ask := func(method, path, form string) (*http.Response, string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, g.WebURL()+path, strings.NewReader(form))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Accept", "text/html")
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("Sec-Fetch-Site", "same-origin")
		resp, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp, string(body)
	}
	resp, page := ask(http.MethodGet, "/workers/", "")
	if resp.Request.URL.Path != "/login/" || strings.Contains(page, "m1") {
		t.Fatalf("an unauthenticated client is at %s: %s", resp.Request.URL, page)
	}
	form := url.Values{"token": {g.token("ana", fsm.RoleViewer)}}.Encode()
	resp, page = ask(http.MethodPost, resp.Request.URL.RequestURI(), form)
	if resp.Request.URL.Path != "/workers/" || !strings.Contains(page, "Logged in as ana (viewer)") {
		t.Errorf("after the login at %s: %s", resp.Request.URL, page)
	}
	if resp, page = ask(http.MethodPost, "/masters/transfer-leadership/", ""); resp.StatusCode != http.StatusForbidden {
		t.Errorf("a viewer hands the leadership over: %s %s", resp.Status, page)
	}
	if resp, page = ask(http.MethodPost, "/logout/", ""); resp.Request.URL.Path != "/login/" {
		t.Errorf("after the logout at %s: %s", resp.Request.URL, page)
	}
}
