package master

import (
	"context"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/web/login"
)

// addLogin serves the login to the pages, on a cluster with authentication.
func (m *Master) addLogin(mux *http.ServeMux) {
	if m.people == nil {
		return
	}
	pages := login.New(login.Deps{Title: m.cfg.Spark.UITitle, OIDC: m.cfg.Spark.OIDC, Identify: m.people.Identify,
		ProxyURL: m.cfg.Spark.UI.ReverseProxyURL, Users: m.users,
		Sign: m.people.Sign, LogOut: m.logOut, Log: m.log, Refused: func() { m.metrics.Refused("web") }})
	mux.Handle("/login/", pages)
	mux.Handle("/logout/", pages)
}

// logoutTimeout is longer than a failover.
const logoutTimeout = 10 * time.Second

// logOut ends a session on all masters, even if the browser does not wait for the response.
func (m *Master) logOut(ctx context.Context, c *fsm.LogOut) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), logoutTimeout)
	defer cancel()
	if err := m.quorum.Propose(ctx, c, nil); err != nil {
		return err
	}
	return m.quorum.ReadBarrier(ctx)
}

// pass returns what creates the passes of Spark UIs; nil on a cluster without authentication.
func (m *Master) pass() func(context.Context, string) (string, error) {
	if m.people == nil {
		return nil
	}
	return m.people.Pass
}
