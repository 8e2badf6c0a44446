package browser

import (
	"bytes"
	"cmp"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/firesteel/firesteel/rpc/access"
)

// SessionTransport lets an HTTP client log in to the web UI, for tests that need no browser. Like the web UI's
// script, it keeps the session of a login, continues to the next page, and sends the session from then on.
type SessionTransport struct {
	Base http.RoundTripper // nil: http.DefaultTransport

	session atomic.Value // string
}

var begunLink = regexp.MustCompile(`id="begun" href="([^"]*)" data-session="([^"]*)"`)

// RoundTrip implements http.RoundTripper.
func (s *SessionTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if session, ok := s.session.Load().(string); ok {
		r = r.Clone(r.Context())
		r.Header.Set(access.SessionHeader, session)
	}
	response, err := cmp.Or(s.Base, http.DefaultTransport).RoundTrip(r)
	if err != nil || !strings.Contains(r.URL.Path, "/login/") {
		return response, err
	}
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	response.Body = io.NopCloser(bytes.NewReader(page))
	if link := begunLink.FindSubmatch(page); link != nil {
		s.session.Store(string(link[2]))
		response.StatusCode = http.StatusSeeOther
		response.Header.Set("Location", html.UnescapeString(string(link[1])))
	}
	return response, nil
}
