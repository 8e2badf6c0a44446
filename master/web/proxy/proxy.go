package proxy

import (
	"context"
	"crypto/tls"
	_ "embed"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/uifilter"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/access"
)

// Deps is what a Proxy needs of its master.
type Deps struct {
	Log   *slog.Logger
	State func() *fsm.State
	// TicketKey returns the key in force, see fsm.SetTicketKey; it sets one if there is none.
	TicketKey func(context.Context) ([]byte, error)
	Secrets   access.Secrets
	// WorkerSession returns a session by which the pages of workers can be read; nil on a cluster
	// without authentication.
	WorkerSession func() string
	// Pass is access.People.Pass; nil on a cluster without authentication.
	Pass func(ctx context.Context, scope string) (string, error)
	// WorkerTLS verifies the certificates of workers, which are sent the session; nil: none is verified.
	WorkerTLS *tls.Config
	History   History          // nil: completed applications have no UI
	Now       func() time.Time // default time.Now
}

// Limits of what a program may keep a master busy with.
const (
	dialTimeout    = 3 * time.Second
	headerTimeout  = time.Minute     // until the program begins to answer: a thread dump takes a while
	requestTimeout = 4 * time.Minute // less than the server's own limit, so that the reason is known
	maxHeader      = 64 << 10
	maxBody        = 256 << 20
	maxRequests    = 256 // at once
	maxConnections = 16  // to one program
)

// Proxy is an http.Handler for the paths /proxy/ and /t/.
type Proxy struct {
	deps      Deps
	transport *http.Transport
	workers   *http.Transport // with Deps.WorkerTLS
	requests  chan struct{}   // has room for maxRequests
}

// New returns a Proxy. Close it.
func New(d Deps) *Proxy {
	if d.Now == nil {
		d.Now = time.Now
	}
	p := &Proxy{deps: d, requests: make(chan struct{}, maxRequests), transport: &http.Transport{
		DialContext:           (&resolve.Dialer{Timeout: dialTimeout}).DialContext,
		ResponseHeaderTimeout: headerTimeout, TLSHandshakeTimeout: dialTimeout, IdleConnTimeout: 30 * time.Second,
		MaxConnsPerHost: maxConnections, MaxIdleConnsPerHost: 4, MaxResponseHeaderBytes: maxHeader,
		DisableCompression: true, // the browser's own wish is passed on
		// Drivers have certificates of their own making. The network between masters and drivers is
		// trusted, as for everything else.
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}}
	p.workers = p.transport.Clone()
	if d.WorkerTLS != nil {
		p.workers.TLSClientConfig = d.WorkerTLS
	}
	return p
}

// Close closes idle connections.
func (p *Proxy) Close() {
	p.transport.CloseIdleConnections()
	p.workers.CloseIdleConnections()
}

//go:embed page.js
var pageScript []byte

const notAllowed = "Not allowed here"

func (p *Proxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protect(w.Header())
	if r.URL.Path == "/t/page.js" {
		w.Header().Set("Content-Type", "text/javascript; charset=utf-8")
		_, _ = w.Write(pageScript)
		return
	}
	presented, id, rest, ok := split(r.URL.Path)
	switch {
	case !ok:
		p.fail(w, r, http.StatusNotFound, &unavailable{"Not found", "The path has the form /proxy/ID/."})
	case r.Header.Get("Sec-Fetch-Site") == "same-origin" && r.Header.Get("Sec-Fetch-Mode") != "navigate":
		// Pages of programs are in a sandbox, and so of another origin. This page is ours: it links
		// to them, but has no use for their scripts.
		p.fail(w, r, http.StatusForbidden, &unavailable{notAllowed, "The web UI of a master cannot load resources " +
			"from applications."})
	case r.Method == http.MethodOptions:
		allowOtherOrigins(w.Header())
		w.WriteHeader(http.StatusNoContent)
	case rest == sessionPath:
		reportSession(w, r)
	case r.Method != http.MethodGet && r.Method != http.MethodHead:
		w.Header().Set("Allow", "GET, HEAD")
		p.fail(w, r, http.StatusMethodNotAllowed, &unavailable{notAllowed, "The proxy is read-only."})
	default:
		p.serve(w, r, presented, id, rest)
	}
}

// split takes apart /t/TICKET/proxy/ID/REST and /proxy/ID/REST. rest begins with a slash; it is empty
// if the slash after the ID is missing.
func split(path string) (ticket, id, rest string, ok bool) {
	if below, found := strings.CutPrefix(path, "/t/"); found {
		if ticket, path, ok = strings.Cut(below, "/"); !ok {
			return "", "", "", false
		}
		path = "/" + path
	}
	path, ok = strings.CutPrefix(path, "/proxy/")
	id, rest, slash := strings.Cut(path, "/")
	if slash {
		rest = "/" + rest
	}
	return ticket, id, rest, ok && id != ""
}

func (p *Proxy) serve(w http.ResponseWriter, r *http.Request, presented, id, rest string) {
	s, now := p.deps.State(), p.deps.Now()
	hasTicket := rest != "" && valid(p.deps.Secrets.ForTickets(s.TicketKey(), now), s, id, presented, now)
	assetsOnly := hasTicket && asksForAsset(r) && !access.MayOpen(r.Context(), "/proxy/")
	if !assetsOnly && !p.authorize(w, r, s, id, rest) {
		return
	}
	t, err := p.find(s, id)
	if err != nil {
		p.fail(w, r, http.StatusNotFound, err)
		return
	}
	if !hasTicket {
		p.redirect(w, r, s, t, rest)
		return
	}
	t.assetsOnly = assetsOnly
	if !assetsOnly && p.deps.Pass != nil {
		if t.pass, err = p.deps.Pass(r.Context(), "/t/"+presented+"/proxy/"+id+"/"); err != nil {
			p.fail(w, r, http.StatusServiceUnavailable, err)
			return
		}
	}
	allowOtherOrigins(w.Header())
	if refused := refusePath(rest); refused != "" {
		p.fail(w, r, http.StatusForbidden, &unavailable{notAllowed, refused})
		return
	}
	select {
	case p.requests <- struct{}{}:
		defer func() { <-p.requests }()
	default:
		w.Header().Set("Retry-After", "5")
		p.fail(w, r, http.StatusServiceUnavailable, &unavailable{"Busy", fmt.Sprintf(
			"This master is already proxying %d requests. Try again, or use another master.", maxRequests)})
		return
	}
	if t.completed != nil && !p.openHistory(w, r, t, rest) {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
	defer cancel()
	p.pass(w, r.WithContext(ctx), t, p.tokenFor(t), rest)
}

// redirect sends the browser to the same page with a ticket. A script of another site cannot follow,
// and so never sees one: this answer does not allow other origins.
func (p *Proxy) redirect(w http.ResponseWriter, r *http.Request, s *fsm.State, t *target, rest string) {
	key, err := p.deps.TicketKey(r.Context())
	if err != nil {
		w.Header().Set("Retry-After", "1")
		p.fail(w, r, http.StatusServiceUnavailable, &unavailable{"Try again",
			fmt.Sprintf("This master could not set up the proxy for %s: %v", t.id, err)})
		return
	}
	now := p.deps.Now()
	text := ticket(p.deps.Secrets.ForTickets(key, now), s, t.id, now)
	to := up(r.URL.Path) + "/t/" + text + "/proxy/" + url.PathEscape(t.id) +
		(&url.URL{Path: "/" + strings.TrimPrefix(rest, "/")}).EscapedPath()
	if r.URL.RawQuery != "" {
		to += "?" + r.URL.RawQuery
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusFound)
}

// protect sets the headers that every answer has, our own ones too.
func protect(h http.Header) {
	// Popups leave the sandbox, so that masters' pages work when a link opens them in a new tab. Any
	// site can open them.
	h.Set("Content-Security-Policy",
		"sandbox allow-scripts allow-forms allow-popups allow-popups-to-escape-sandbox allow-downloads")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "SAMEORIGIN")
	h.Set("Referrer-Policy", "same-origin") // the ticket is in the URL
}

// allowOtherOrigins lets scripts read an answer whatever page they run in, but not with cookies.
func allowOtherOrigins(h http.Header) {
	h.Set("Access-Control-Allow-Origin", "*")
	h.Set("Access-Control-Allow-Methods", "GET, HEAD")
	h.Set("Access-Control-Allow-Headers", "X-Requested-With, "+access.SessionHeader) // jQuery sets the first
	h.Set("Access-Control-Max-Age", "7200")
}

// pass asks the program and sends its answer.
func (p *Proxy) pass(w http.ResponseWriter, r *http.Request, t *target, token, rest string) {
	var via http.RoundTripper = p.transport
	if t.what == "worker" {
		via = p.workers
	} else if t.completed != nil {
		via = t.via
	}
	proxy := httputil.ReverseProxy{
		Transport: &transport{via, t, rest},
		ErrorLog:  slog.NewLogLogger(p.deps.Log.Handler(), slog.LevelDebug),
		Rewrite: func(pr *httputil.ProxyRequest) {
			rewriteRequest(pr, t, rest)
			if token != "" {
				pr.Out.Header.Set("Authorization", "Bearer "+token)
			}
		},
		// Its request has the path at the program, from which the links of a page cannot be derived.
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			if r.Context().Err() != nil && !errors.Is(err, context.DeadlineExceeded) {
				return // the browser has gone
			}
			p.deps.Log.Debug("proxy request failed", t.what, t.id, "address", t.dial, "error", err)
			p.fail(w, r, http.StatusBadGateway, &unavailable{"The " + t.what + " does not respond",
				fmt.Sprintf("The request to %s failed: %v", t.dial, err)})
		},
	}
	proxy.ServeHTTP(w, r)
}

// tokenFor returns the bearer token that the UI of a worker or of a driver requires; "" if there is none.
func (p *Proxy) tokenFor(t *target) string {
	s := p.deps.State()
	if t.what == "worker" && p.deps.WorkerSession != nil {
		return p.deps.WorkerSession()
	}
	if a, ok := s.App(t.id); ok && t.completed == nil {
		if d, ok := s.DriverOf(a); ok {
			return uifilter.Token(p.deps.Secrets.OfDriverUI(s, d))
		}
		if a.SecretGeneration > 0 {
			return uifilter.ClientToken(p.deps.Secrets.OfUser(s, a.Owner, a.SecretGeneration), a.ID)
		}
	}
	return ""
}

// fail answers with a page of our own that says what is the matter.
func (p *Proxy) fail(w http.ResponseWriter, r *http.Request, status int, err error) {
	problem := &unavailable{http.StatusText(status), err.Error()}
	errors.As(err, &problem)
	layout.WriteError(w, r, status, problem.Title, problem.Text)
}
