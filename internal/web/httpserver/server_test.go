package httpserver

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/lib/limits"
)

func TestProtect(t *testing.T) {
	t.Parallel()
	h := Protect(Config{
		Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}),
		Hosts:   []string{"", "m1.example", "[::1]", "alias.example, front.example"},
	})
	for _, c := range []struct {
		name, method, local, host string
		header                    []string // pairs
		want                      int
	}{
		{"a script", "POST", "127.0.0.1", "127.0.0.1:6066", nil, 200},
		{"a page of another site", "POST", "127.0.0.1", "127.0.0.1:6066", []string{"Origin", "http://evil.example"},
			403},
		{"a page of another port", "POST", "127.0.0.1", "127.0.0.1:6066", []string{"Origin", "http://127.0.0.1:9000"},
			403},
		{"a page in a sandbox", "POST", "127.0.0.1", "127.0.0.1:6066", []string{"Origin", "null"}, 403},
		{"a newer browser", "POST", "127.0.0.1", "127.0.0.1:6066", []string{"Sec-Fetch-Site", "cross-site"}, 403},
		{"its own page", "POST", "10.0.0.1", "m1:8080", []string{"Origin", "http://m1:8080"}, 200},
		{"another site on the network", "POST", "10.0.0.1", "m1:8080", []string{"Origin", "http://m2:8080"}, 403},
		{"a link", "GET", "127.0.0.1", "localhost:8080", []string{"Sec-Fetch-Site", "cross-site"}, 200},
		{"another name for loopback", "GET", "127.0.0.1", "evil.example:8080", nil, 403},
		{"another name for loopback, its own page", "POST", "127.0.0.1", "evil.example:8080",
			[]string{"Origin", "http://evil.example:8080"}, 403},
		{"another name for IPv6 loopback", "GET", "::1", "evil.example", nil, 403},
		{"localhost", "GET", "127.0.1.1", "LocalHost", nil, 200},
		{"below localhost", "GET", "127.0.0.1", "spark.localhost.:80", nil, 200},
		{"like localhost", "GET", "127.0.0.1", "localhost.example", nil, 403},
		{"an IPv6 address", "GET", "::1", "[::1]:8080", nil, 200},
		{"an IPv6 address without a port", "GET", "::1", "[::1]", nil, 200},
		{"the advertised name", "GET", "127.0.0.1", "m1.example:8080", nil, 200},
		{"reading by any name from the network", "GET", "10.0.0.1", "other.example", nil, 200},
		{"a script by any name from the network", "POST", "10.0.0.1", "other.example", nil, 200},
		{"a page whose name was pointed here", "POST", "10.0.0.1", "evil.example:8080",
			[]string{"Origin", "http://evil.example:8080"}, 403},
		{"the same, a newer browser", "POST", "10.0.0.1", "evil.example", []string{"Sec-Fetch-Site", "same-origin"},
			403},
		{"its own page by address", "POST", "10.0.0.1", "10.0.0.1:8080", []string{"Origin", "http://10.0.0.1:8080"},
			200},
		{"its own page by the advertised name", "POST", "10.0.0.1", "m1.example:8080",
			[]string{"Origin", "http://m1.example:8080"}, 200},
		{"its own page by a name that was set", "POST", "10.0.0.1", "Front.example:8080",
			[]string{"Origin", "http://Front.example:8080"}, 200},
		{"its own page in a private domain", "POST", "10.0.0.1", "m1.spark.svc.cluster.local",
			[]string{"Origin", "http://m1.spark.svc.cluster.local"}, 200},
		{"no name", "GET", "127.0.0.1", "", nil, 200},
	} {
		r := httptest.NewRequest(c.method, "/", strings.NewReader("x"))
		r.Host = c.host
		r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey,
			&net.TCPAddr{IP: net.ParseIP(c.local), Port: 8080}))
		for i := 0; i < len(c.header); i += 2 {
			r.Header.Set(c.header[i], c.header[i+1])
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s: %d, want %d: %s", c.name, w.Code, c.want, w.Body)
		}
	}
}

// The bodies of requests count as memory until the answer, and never exceed the bound.
func TestBodiesAreBounded(t *testing.T) {
	t.Parallel()
	memory := limits.NewMemory(100, slog.New(slog.DiscardHandler))
	var failed error
	s := httptest.NewServer(Protect(Config{Memory: memory,
		Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			_, failed = io.ReadAll(r.Body)
		})}))
	defer s.Close()
	for range 3 { // each has all of it
		resp, err := http.Post(s.URL, "text/plain", strings.NewReader(strings.Repeat("x", 100)))
		if err != nil || failed != nil {
			t.Fatal(err, failed)
		}
		resp.Body.Close()
	}
	if resp, err := http.Post(s.URL, "text/plain", strings.NewReader(strings.Repeat("x", 101))); err == nil {
		resp.Body.Close()
	}
	if failed == nil {
		t.Error("101 bytes were taken")
	}
}
