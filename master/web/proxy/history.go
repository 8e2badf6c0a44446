package proxy

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/web/httpserver"
)

// History provides the Spark UI of completed applications.
type History interface {
	// Open returns a transport to a History Server that has loaded the application. If ctx ends first, the
	// error is a Preparing and the work continues. A missing event log is a NoEventLog.
	Open(ctx context.Context, a *fsm.App) (http.RoundTripper, error)
}

// Preparing is the error of a UI that is not ready yet. Its text is the current step.
type Preparing string

func (e Preparing) Error() string { return string(e) }

// NoEventLog is the error of an application without an event log. Its text says how to keep one.
type NoEventLog string

func (e NoEventLog) Error() string { return string(e) }

// How long a request waits for the History Server. A person is shown the waiting page early; scripts cannot
// use it.
const (
	pageWait   = 1500 * time.Millisecond
	scriptWait = 30 * time.Second
)

// historyHost is the host in requests to a History Server, whose transport does not need one.
const historyHost = "history-server"

func historyTarget(a *fsm.App) *target {
	return &target{id: a.ID, what: "History Server", url: &url.URL{Scheme: "http", Host: historyHost},
		dial: historyHost, completed: a}
}

// historyPath returns where a path is on an application's History Server. That is the path itself if it is
// a page, a resource or the REST API of this application. A path of the running application's UI moves
// below /history/ID. ok is false for paths of other applications.
func historyPath(id, rest string) (path string, ok bool) {
	const applications = "/api/v1/applications"
	below := func(prefix string) bool { return rest == prefix || strings.HasPrefix(rest, prefix+"/") }
	switch {
	case below("/history/" + id), below("/static"), below(applications + "/" + id), below("/api/v1/version"),
		strings.TrimSuffix(rest, "/") == applications: // it lists only this application
		return rest, true
	case below("/history"), below("/api"):
		return "", false
	case rest == "/":
		rest = "/jobs/"
	}
	return "/history/" + id + rest, true
}

// openHistory connects the target of a completed application to its History Server, and reports whether the
// request can be passed on. If not, it has answered the request.
func (p *Proxy) openHistory(w http.ResponseWriter, r *http.Request, t *target, rest string) bool {
	path, ok := historyPath(t.id, rest)
	if !ok {
		p.fail(w, r, http.StatusNotFound, &unavailable{"Not found", "This address serves only " + t.id + "."})
		return false
	}
	wait, person := scriptWait, httpserver.WantsPage(r)
	if person {
		wait = pageWait
	}
	ctx, cancel := context.WithTimeout(r.Context(), wait)
	defer cancel()
	var err error
	var step Preparing
	var missing NoEventLog
	switch t.via, err = p.deps.History.Open(ctx, t.completed); {
	case errors.As(err, &step):
		w.Header().Set("Retry-After", "1")
		w.Header().Set("Refresh", "1")
		p.fail(w, r, http.StatusServiceUnavailable, &unavailable{"Loading the Spark UI of " + t.id,
			string(step) + " This page reloads automatically."})
	case errors.As(err, &missing):
		p.fail(w, r, http.StatusNotFound, &unavailable{"The application has no event log", string(missing)})
	case err != nil:
		p.fail(w, r, http.StatusBadGateway, &unavailable{"The Spark UI could not be loaded",
			"Reason: " + err.Error() + ". Reload this page to try again."})
	case path != rest:
		to := url.URL{Path: path, RawQuery: r.URL.RawQuery}
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("Location", up(rest)+to.String())
		w.WriteHeader(http.StatusFound)
	default:
		return true
	}
	return false
}
