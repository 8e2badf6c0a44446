package httpserver

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"strings"

	"github.com/firesteel/firesteel/lib/portshare"
)

// recordHandshake is the first byte of a client's TLS. HTTP begins with a letter.
const recordHandshake = 0x16

// Serve serves a listener until the server is closed. With a configuration it takes connections with
// and without TLS on the same port: see RequireTLS.
func Serve(s *http.Server, ln net.Listener, config *tls.Config) error {
	if config == nil {
		return s.Serve(ln)
	}
	branches := portshare.Split(portshare.Config{Listener: ln, Branches: 2, Silence: headerTime, Handover: headerTime,
		Choose: func(first byte) int {
			if first == recordHandshake {
				return 1
			}
			return 0
		}})
	plain := make(chan error, 1)
	go func() { plain <- s.Serve(branches[0]) }()
	return errors.Join(s.Serve(tls.NewListener(branches[1], config)), <-plain)
}

// RequireTLS passes on requests with TLS, and health probes. Browsers that only read are sent to the
// same address with TLS. Others are refused: a program that was redirected would go on sending its
// token without encryption, unnoticed.
func RequireTLS(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.TLS != nil, r.URL.Path == "/healthz", r.URL.Path == "/readyz":
			next.ServeHTTP(w, r)
		case r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "application/xhtml+xml"):
			http.Redirect(w, r, "https://"+r.Host+r.URL.RequestURI(), http.StatusFound)
		default:
			http.Error(w, "This request needs TLS: use https:// with the web UI port or the REST port.",
				http.StatusForbidden)
		}
	})
}
