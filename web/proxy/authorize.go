package proxy

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/security/access"
)

// authorize reports whether the caller may have a ticket for an application or a worker. If not, it has
// answered the request.
func (p *Proxy) authorize(w http.ResponseWriter, r *http.Request, s *fsm.State, id, rest string) bool {
	ctx := r.Context()
	if !access.MayOpen(ctx, "/proxy/") { // everybody may request /t/; the path without a ticket leads to the login
		redirectBelow(w, r, "", id, rest)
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

// pageOfMaster returns the master's equivalent of a worker's page; "" if there is none. A ticket for a
// worker opens the logs of all its users, so restricted users get none. The log links in Spark's UI lead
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
