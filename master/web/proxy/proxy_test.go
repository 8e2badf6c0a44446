package proxy

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
)

// fixture is a master's proxy, and a program whose pages it passes on.
type fixture struct {
	*testing.T
	*fsmtest.Machine
	proxy   http.Handler
	program *httptest.Server
	now     time.Time
}

func newFixture(t *testing.T, program http.HandlerFunc) *fixture {
	f := &fixture{T: t, Machine: fsmtest.New(t), now: time.Date(2026, 12, 19, 18, 0, 0, 0, time.UTC)}
	f.program = httptest.NewServer(program)
	t.Cleanup(f.program.Close)
	p := New(Deps{
		Log: slog.New(slog.DiscardHandler), State: f.State, Now: func() time.Time { return f.now },
		TicketKey: func(context.Context) ([]byte, error) {
			var set fsm.TicketKeySet
			err := f.Try(&fsm.SetTicketKey{Key: bytes.Repeat([]byte{7}, 32)}, &set)
			return set.Key, err
		},
	})
	t.Cleanup(p.Close)
	f.proxy = p
	return f
}

// app registers an application from a machine, with the address that its driver gives for its pages.
func (f *fixture) app(from, pages string) string {
	f.Helper()
	r := f.AppRequest(4000 + len(f.apps()))
	r.App.RegisteredFrom, r.App.UIURL = from, pages
	f.Do(r, nil)
	all := f.apps()
	return all[len(all)-1]
}

func (f *fixture) apps() (ids []string) {
	for a := range f.State().Apps() {
		ids = append(ids, a.ID)
	}
	return ids
}

func (f *fixture) ask(method, path string, header ...string) *http.Response {
	f.Helper()
	r := httptest.NewRequest(method, path, nil)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	w := httptest.NewRecorder()
	f.proxy.ServeHTTP(w, r)
	return w.Result()
}

// open follows the redirect to the pages with a ticket, and returns the path of their root.
func (f *fixture) open(id string) string {
	f.Helper()
	path := "/proxy/" + id + "/"
	resp := f.ask(http.MethodGet, path)
	location := resp.Header.Get("Location")
	if resp.StatusCode != http.StatusFound || strings.HasPrefix(location, "/") {
		f.Fatalf("%s: %s to %q", path, resp.Status, location)
	}
	base := url.URL{Path: path}
	to, err := base.Parse(location)
	if err != nil {
		f.Fatal(err)
	}
	return to.Path
}

func text(t *testing.T, resp *http.Response) string {
	t.Helper()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

func TestPagesPass(t *testing.T) {
	t.Parallel()
	var asked *http.Request
	f := newFixture(t, func(w http.ResponseWriter, r *http.Request) {
		asked = r
		h := w.Header()
		h.Set("Content-Type", "text/html;charset=utf-8")
		h.Set("Set-Cookie", "a=b")
		h.Set("Clear-Site-Data", "*")
		h.Set("Www-Authenticate", "Basic")
		h.Set("Access-Control-Allow-Credentials", "true")
		if r.URL.Path == "/" {
			w.Header().Set("Location", "http://"+r.Host+"/jobs/?a=%2F#x")
			w.WriteHeader(http.StatusFound)
			return
		}
		if r.Header.Get("Accept-Encoding") == "gzip" {
			h.Set("Content-Encoding", "gzip")
			z := gzip.NewWriter(w)
			defer z.Close()
			_, _ = io.WriteString(z, "<!DOCTYPE html><html><head><title>packed</title>")
			return
		}
		_, _ = io.WriteString(w, "<!DOCTYPE html><html><head><title>plain</title>")
	})
	root := f.open(f.app("127.0.0.1", f.program.URL))

	resp := f.ask(http.MethodGet, root)
	if got := resp.Header.Get("Location"); got != "./jobs/?a=%2F#x" {
		t.Errorf("redirect to %q", got)
	}
	for _, encoding := range []string{"", "gzip, br"} {
		resp = f.ask(http.MethodGet, root+"stages/stage/?id=3&attempt=0", "Cookie", "session=1", "Authorization",
			"Basic YQ==", "X-Forwarded-User", "root", "Accept-Encoding", encoding, "Origin", "null",
			"User-Agent", "fs-")
		page := text(t, resp)
		want := `<!DOCTYPE html><html><head><script src="../../../../../page.js" data-pass=""></script><title>p`
		if resp.StatusCode != http.StatusOK || !strings.HasPrefix(page, want) {
			t.Errorf("%s: %s", resp.Status, page)
		}
		if asked.URL.String() != "/stages/stage/?id=3&attempt=0" || asked.Header.Get("X-Forwarded-Context") != "../.." {
			t.Errorf("asked for %s, with %v", asked.URL, asked.Header)
		}
	}
	for _, name := range []string{"Cookie", "Authorization", "X-Forwarded-User", "X-Forwarded-For", "Origin",
		"User-Agent"} {
		if asked.Header.Get(name) != "" {
			t.Errorf("the program got %s", name)
		}
	}
	for _, name := range []string{"Set-Cookie", "Clear-Site-Data", "Www-Authenticate",
		"Access-Control-Allow-Credentials"} {
		if resp.Header.Get(name) != "" {
			t.Errorf("the browser got %s", name)
		}
	}
	if !strings.HasPrefix(resp.Header.Get("Content-Security-Policy"), "sandbox ") ||
		strings.Contains(resp.Header.Get("Content-Security-Policy"), "allow-same-origin") ||
		resp.Header.Get("Access-Control-Allow-Origin") != "*" {
		t.Errorf("%v", resp.Header)
	}
}

// Only the machine from which the driver registered is asked, whatever address it gives.
func TestOnlyTheDriversMachineIsDialled(t *testing.T) {
	t.Parallel()
	f := newFixture(t, func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, "host "+r.Host) })
	_, port, _ := net.SplitHostPort(f.program.Listener.Addr().String())
	resp := f.ask(http.MethodGet, f.open(f.app("127.0.0.1", "http://metadata.internal:"+port)))
	if got := text(t, resp); got != "host metadata.internal:"+port {
		t.Errorf("%s %s", resp.Status, got)
	}
	for _, from := range []string{"127.0.0.99", ""} {
		resp = f.ask(http.MethodGet, "/proxy/"+f.app(from, f.program.URL)+"/")
		if resp.StatusCode == http.StatusFound {
			id := f.apps()[len(f.apps())-1]
			resp = f.ask(http.MethodGet, f.open(id))
		}
		if resp.StatusCode < 400 {
			t.Errorf("a driver on %q is asked at 127.0.0.1: %s", from, resp.Status)
		}
	}
}

// A driver with spark.ui.reverseProxy writes absolute links, with its own idea of the prefix.
func TestAbsoluteLinksAreRewritten(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"", "https://front.example/spark"} {
		var id string
		long := strings.Repeat("x", window+40)
		f := newFixture(t, func(w http.ResponseWriter, r *http.Request) {
			root := prefix + "/proxy/" + id
			if r.URL.Path == "/" {
				http.Redirect(w, r, root+"/jobs/", http.StatusFound)
				return
			}
			w.Header().Set("Content-Type", "text/html")
			page := `<html><head><link href="` + root + `/static/a.css"><script>setUIRoot('` + root + `')</script>`
			for i := range 40 { // across every border of pieces
				page += long[:window-len(root)+i-20] + root + "/x"
			}
			_, _ = io.WriteString(w, page)
		})
		id = f.app("127.0.0.1", f.program.URL)
		path := f.open(id)
		if got := f.ask(http.MethodGet, path).Header.Get("Location"); got != "./jobs/" {
			t.Errorf("redirect to %q", got)
		}
		page := text(t, f.ask(http.MethodGet, path+"jobs/"))
		if !strings.Contains(page, `<link href="../static/a.css"><script>setUIRoot('..')</script>`) ||
			strings.Contains(page, "/proxy/") || strings.Count(page, "x../x") != 40 {
			t.Errorf("%.300s... has %d links", page, strings.Count(page, "x../x"))
		}
	}
}

func TestRefused(t *testing.T) {
	t.Parallel()
	f := newFixture(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/away" {
			return
		}
		t.Errorf("the program was asked: %s %s", r.Method, r.URL)
	})
	id, other := f.app("127.0.0.1", f.program.URL), f.app("127.0.0.1", f.program.URL)
	root := f.open(id)
	for _, c := range []struct {
		method, path string
		header       []string
		want         int
	}{
		{"GET", root + "jobs/job/kill/?id=1", nil, 403},
		{"GET", root + "stages/stage/KILL?id=1", nil, 403},
		{"GET", root + "stages/stage/%6bill/?id=1", nil, 403},
		{"GET", root + "stages;x/stage/kill;y/", nil, 403},
		{"GET", root + "jobs/../jobs/job/kill/", nil, 403},
		{"GET", root + "%2e%2e/x", nil, 403},
		{"GET", root + "a%0d%0ab", nil, 403},
		{"POST", root + "jobs/", nil, 405},
		{"DELETE", root, nil, 405},
		{"GET", root + "x.js", []string{"Sec-Fetch-Site", "same-origin", "Sec-Fetch-Mode", "no-cors"}, 403},
		{"GET", strings.Replace(root, id, other, 1), nil, 302}, // the ticket of another application
		{"GET", "/proxy/app-unknown/", nil, 404},
		{"GET", "/proxy/", nil, 404},
		{"GET", "/t/", nil, 404},
		{"GET", "/t/x", nil, 404},
	} {
		resp := f.ask(c.method, c.path, c.header...)
		if resp.StatusCode != c.want {
			t.Errorf("%s %s: %s, want %d", c.method, c.path, resp.Status, c.want)
		}
		if c.want == http.StatusFound && resp.Header.Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("a script can read the way to a new ticket: %v", resp.Header)
		}
	}
	f.now = f.now.Add(2 * ticketDay)
	if resp := f.ask(http.MethodGet, root); resp.StatusCode != http.StatusFound {
		t.Errorf("an old ticket: %s", resp.Status)
	}
}

func TestWhyThereAreNoPages(t *testing.T) {
	t.Parallel()
	f := newFixture(t, func(http.ResponseWriter, *http.Request) {})
	gone := f.app("127.0.0.1", f.program.URL)
	root := f.open(gone)
	f.program.Close()
	ended := f.app("127.0.0.1", f.program.URL)
	f.Do(&fsm.FinishApplication{AppID: ended, State: fsm.AppFinished}, nil)
	for path, want := range map[string]string{
		root:                                     "The application does not respond",
		"/proxy/" + ended + "/":                  "The application has completed",
		"/proxy/" + f.app("127.0.0.1", "") + "/": "spark.ui.enabled=false",
		"/proxy/" + f.app("127.0.0.1", "javascript:alert(1)") + "/": "javascript:alert(1)",
		"/proxy/<script>/": "&lt;script&gt;",
	} {
		resp := f.ask(http.MethodGet, (&url.URL{Path: path}).EscapedPath())
		if page := text(t, resp); resp.StatusCode < 400 || !strings.Contains(page, want) {
			t.Errorf("%s: %s %s", path, resp.Status, page)
		}
	}
}
