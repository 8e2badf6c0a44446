package proxy

import (
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/web/login"
	"github.com/firesteel/firesteel/rpc/access"
)

var errNotLoggedIn = errors.New("not logged in: a Spark UI needs a session or a token, also at a URL with a ticket")

// sessionPath is where page.js finds reportSession, below the root of a UI.
const sessionPath = "/firesteel-session"

// reportSession tells an open page whether the session of its pass is still valid.
func reportSession(w http.ResponseWriter, r *http.Request) {
	allowOtherOrigins(w.Header())
	w.Header().Set("Cache-Control", "no-store")
	if access.MayOpen(r.Context(), "/proxy/") {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.WriteHeader(http.StatusUnauthorized)
}

// authorize reports whether the caller may read the UI of an application or a worker. If not, it has
// answered the request.
func (p *Proxy) authorize(w http.ResponseWriter, r *http.Request, s *fsm.State, id, rest string) bool {
	ctx := r.Context()
	if !access.MayOpen(ctx, "/proxy/") { // everybody may request /t/
		login.Refuse(w, r, http.StatusUnauthorized, errNotLoggedIn)
		return false
	}
	if access.ReadsAll(ctx) {
		return true
	}
	var readers access.Users
	if a, ok := findApp(s, id); ok {
		readers = access.ReadersOfApp(s, a)
	} else if _, ok := s.Worker(id); !ok {
		return true // the caller is told that there are no such pages
	} else if page := pageOfMaster(id, rest, r.URL.RawQuery); page != "" {
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Location", up(r.URL.Path)+page)
		w.WriteHeader(http.StatusFound)
		return false
	}
	err := access.CheckRead(ctx, readers)
	if err != nil {
		p.fail(w, r, http.StatusForbidden, &unavailable{"Permission denied", err.Error()})
	}
	return err == nil
}

// pageOfMaster returns the master's equivalent of a worker's page; "" if there is none. A worker's UI has
// the logs of all its users, so restricted users cannot open it. The log links in Spark's UI lead
// them to the master's log pages, which check each request.
func pageOfMaster(workerID, rest, query string) string {
	switch page := strings.Trim(rest, "/"); page {
	case "":
		return "/worker/?id=" + url.QueryEscape(workerID)
	case "log", "logPage":
		return "/" + page + "/?" + query
	}
	return ""
}
