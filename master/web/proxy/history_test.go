package proxy

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// stubHistory serves every completed application by the fixture's program, or fails with err.
type stubHistory struct {
	program string
	err     error
}

func (h *stubHistory) Open(context.Context, *fsm.App) (http.RoundTripper, error) { return h, h.err }

func (h *stubHistory) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host = h.program
	return http.DefaultTransport.RoundTrip(r)
}

// withHistory returns a fixture whose program answers with the path that it was asked for.
func withHistory(t *testing.T) (*fixture, *stubHistory) {
	f := newFixture(t, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.Path) })
	h := &stubHistory{program: f.program.Listener.Addr().String()}
	f.proxy.(*Proxy).deps.History = h
	return f, h
}

func (f *fixture) finish(id string) {
	f.Helper()
	f.Do(&fsm.FinishApplication{AppID: id, State: fsm.AppFinished, Retained: 10}, nil)
}

func TestAddressOutlivesTheApplication(t *testing.T) {
	t.Parallel()
	f, _ := withHistory(t)
	id := f.app("127.0.0.1", f.program.URL)
	root := f.open(id)
	f.finish(id)
	if again := f.open(id); again != root {
		t.Errorf("the address was %s, and is %s after the end", root, again)
	}
	for path, want := range map[string]string{"": "jobs/", "stages/stage/?id=3": "stages/stage/?id=3"} {
		from, _ := url.Parse(root + path)
		to, err := from.Parse(f.ask(http.MethodGet, root+path).Header.Get("Location"))
		if want = root + "history/" + id + "/" + want; err != nil || to.String() != want {
			t.Errorf("%q leads to %v, want %s: %v", path, to, want, err)
		}
	}
	for _, path := range []string{"history/" + id + "/jobs/", "static/webui.css", "api/v1/applications",
		"api/v1/applications/" + id + "/jobs"} {
		resp := f.ask(http.MethodGet, root+path)
		got, policy := text(t, resp), resp.Header.Get("Content-Security-Policy")
		if got != "/"+path || !strings.Contains(policy, "sandbox") {
			t.Errorf("%s: %s, %q, %v", path, resp.Status, got, resp.Header)
		}
	}
}

func TestHistoryOfOtherApplicationsIsClosed(t *testing.T) {
	t.Parallel()
	f, _ := withHistory(t)
	id, other := f.app("127.0.0.1", ""), f.app("127.0.0.1", "")
	f.finish(id)
	f.finish(other)
	root := f.open(id)
	for _, path := range []string{"history/" + other + "/jobs/", "history/" + id + "0/jobs/", "history/",
		"api/v1/applications/" + other + "/logs", "api/v1/applications/" + id + "0", "api/v1/",
		"history/" + id + "/../" + other + "/", "static/%2e%2e/history/" + other, "history/" + id + ";x/"} {
		if resp := f.ask(http.MethodGet, root+path); resp.StatusCode != 404 && resp.StatusCode != 403 {
			t.Errorf("%s: %s, %.100q", path, resp.Status, text(t, resp))
		}
	}
	borrowed := strings.Replace(root, id, other, 1) + "api/v1/applications"
	if resp := f.ask(http.MethodGet, borrowed); resp.StatusCode != http.StatusFound {
		t.Errorf("the ticket of another application: %s", resp.Status)
	}
}

func TestHistoryPagesExplain(t *testing.T) {
	t.Parallel()
	f, h := withHistory(t)
	id := f.app("127.0.0.1", "")
	f.finish(id)
	root := f.open(id)
	for status, err := range map[int]error{
		http.StatusServiceUnavailable: Preparing("Starting <it>."),
		http.StatusNotFound:           NoEventLog("Set <it>."),
		http.StatusBadGateway:         errors.New("no worker for <it>"),
	} {
		h.err = err
		resp := f.ask(http.MethodGet, root, "Accept", "text/html")
		page, reloads := text(t, resp), resp.Header.Get("Refresh") != ""
		if resp.StatusCode != status || !strings.Contains(page, "&lt;it&gt;") ||
			reloads != (status == http.StatusServiceUnavailable) {
			t.Errorf("%v: %s, reloads: %v, %s", err, resp.Status, reloads, page)
		}
	}
}
