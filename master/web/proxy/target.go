package proxy

import (
	"fmt"
	"net"
	"net/http"
	"net/url"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// target is where the pages of an application or worker are.
type target struct {
	id   string
	what string   // "application", "worker" or "History Server"
	url  *url.URL // as it is known to users; without a path
	dial string   // host:port to connect to

	completed *fsm.App          // whose History Server it is
	via       http.RoundTripper // to that server, once it is open

	assetsOnly bool   // the request has a ticket, but no credential
	pass       string // for the scripts of a page; empty on a cluster without authentication
}

// unavailable says why the pages of an application or worker cannot be shown.
type unavailable struct{ Title, Text string }

func (e *unavailable) Error() string { return e.Title + ": " + e.Text }

// findApp returns the application that /proxy/ID/ stands for: a live one, else the newest completed one,
// unless a worker has the ID.
func findApp(s *fsm.State, id string) (a *fsm.App, ok bool) {
	if a, ok = s.App(id); ok {
		return a, true
	}
	if _, ok = s.Worker(id); ok {
		return nil, false
	}
	for c := range s.CompletedApps() {
		if c.App.ID == id {
			a = c.App
		}
	}
	return a, a != nil
}

// find returns the pages of an application or of a worker.
func (p *Proxy) find(s *fsm.State, id string) (*target, error) {
	switch a, ok := findApp(s, id); {
	case ok && !a.State.Ended():
		return appTarget(a)
	case ok && p.deps.History != nil:
		return historyTarget(a), nil
	case ok:
		return nil, &unavailable{"The application has completed", "Its UI stopped with its driver."}
	}
	if w, ok := s.Worker(id); ok {
		return workerTarget(w)
	}
	return nil, &unavailable{"Not found", fmt.Sprintf("No application or worker has the ID %q. The number of "+
		"completed applications that are retained is spark.deploy.retainedApplications.", id)}
}

func appTarget(a *fsm.App) (*target, error) {
	if a.UIURL == "" {
		return nil, &unavailable{"The application has no UI",
			"Its driver runs with spark.ui.enabled=false, or found no free port for it."}
	}
	return newTarget("application", a.ID, a.UIURL, a.RegisteredFrom)
}

func workerTarget(w *fsm.Worker) (*target, error) {
	if w.State == fsm.WorkerDead {
		return nil, &unavailable{"The worker is DEAD", "Its web UI stopped with it."}
	}
	return newTarget("worker", w.ID, w.WebUIURL, config.Unbracket(w.Host))
}

// newTarget takes the scheme and the port of the address that a program reports for its pages, but
// not its host: the program could name a service that only masters reach.
func newTarget(what, id, address, host string) (*target, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, &unavailable{"No address",
			fmt.Sprintf("The %s reports %q as the address of its web UI.", what, address)}
	}
	if host == "" {
		return nil, &unavailable{"No address", fmt.Sprintf("The host from which the %s registered is unknown. Its "+
			"web UI may be at %s.", what, address)}
	}
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	return &target{
		id: id, what: what, url: &url.URL{Scheme: u.Scheme, Host: u.Host}, dial: net.JoinHostPort(host, port),
	}, nil
}
