package access

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"strings"
)

// A browser keeps its session in the local storage of the web UI's origin, and never in a cookie: it would send
// a cookie to every port of the host (RFC 6265, section 8.5), where users' applications may listen. So it sends
// the session only where internal/web/layout/static/session.js adds it, in one of these three places.
const (
	// SessionHeader has the session or the pass of a script's request.
	SessionHeader = "X-Firesteel-Session"
	// SessionField is the first field of a form that changes something.
	SessionField = "firesteel_session"
	// OpenField is the only field of a form that stands for a GET request, since a navigation cannot set headers.
	OpenField = "firesteel_open"
)

// maxSessionField bounds what is read of a form before its sender is known, in bytes.
const maxSessionField = 8 << 10

// withSessionOfForm returns a request that has the session of its form in SessionHeader. Any other request is
// returned with a body that can be read again.
func withSessionOfForm(r *http.Request) *http.Request {
	if r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/x-www-form-urlencoded" {
		return r
	}
	start, _ := io.ReadAll(io.LimitReader(r.Body, maxSessionField)) // the handler gets the error again
	r.Body = &replayed{io.MultiReader(bytes.NewReader(start), r.Body), r.Body}
	first, _, _ := strings.Cut(string(start), "&")
	name, escaped, _ := strings.Cut(first, "=")
	if name != SessionField && name != OpenField {
		return r
	}
	session, err := url.QueryUnescape(escaped)
	if err != nil {
		return r
	}
	r = r.Clone(r.Context())
	r.Header.Set(SessionHeader, session)
	if name == OpenField {
		r.Method = http.MethodGet
		r.Body = http.NoBody
		r.ContentLength = 0
	}
	return r
}
