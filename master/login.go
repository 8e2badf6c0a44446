package master

import (
	"net/http"

	"github.com/firesteel/firesteel/web/login"
)

// addLogin serves the login to the pages, on a cluster with authentication.
func (m *Master) addLogin(mux *http.ServeMux) {
	if m.people == nil {
		return
	}
	pages := login.New(login.Deps{Title: m.cfg.Spark.UITitle, OIDC: m.cfg.Spark.OIDC, Identify: m.people.Identify,
		ProxyURL: m.cfg.Spark.UI.ReverseProxyURL, Users: m.users,
		Sign: m.people.Sign, Log: m.log, Refused: func() { m.metrics.Refused("web") }})
	mux.Handle("/login/", pages)
	mux.Handle("/logout/", pages)
}
