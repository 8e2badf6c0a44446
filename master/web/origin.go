package web

import (
	"cmp"
	"net"
	"net/http"

	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/access"
)

// WithOrigin returns a handler whose requests that may change something carry who sent them, for the
// audit trail. On a cluster without authentication the user is the one of HTTP's basic authentication,
// or X-Forwarded-User, as proxies that authenticate users send them on; it is not verified.
func WithOrigin(via string, next http.Handler) http.Handler {
	if next == nil {
		return nil
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			user, _, _ := r.BasicAuth()
			host, _, err := net.SplitHostPort(r.RemoteAddr)
			if err != nil {
				host = r.RemoteAddr
			}
			o := history.Origin{User: cmp.Or(user, r.Header.Get("X-Forwarded-User")), Via: via, Address: host}
			if c := access.CallerOf(r.Context()); c != nil && !c.Unrestricted {
				o.User, o.Checked = c.User, true
			}
			r = r.WithContext(history.WithOrigin(r.Context(), access.RequestOrigin(o)))
		}
		next.ServeHTTP(w, r)
	})
}
