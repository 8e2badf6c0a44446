package ui

import (
	"cmp"
	"context"
	"embed"
	"html/template"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/klauspost/compress/gzhttp"
)

//go:embed templates
var files embed.FS

// templates are parsed at their first use: the same program is started for each task executor.
var templates = sync.OnceValue(func() *template.Template { return layout.MustParse(files, "templates/*.html") })

// Config is what the pages need of their master.
type Config struct {
	MasterID string
	Master   web.Master
	Settings config.Master
	Actions  web.Actions // the forms that Other serves
	// Other serves the paths of port 8080 that are no pages of this package: JSON documents, forms,
	// logs. All other paths show a page.
	Other *http.ServeMux
	// Logs returns the last bytes of stderr of an executor or a run of a driver. nil: pages do not
	// show them.
	Logs func(ctx context.Context, appID string, executor int, run string, length int) (LogEnd, error)
	// DriverOutput is Logs for stdout of a run of a driver; may be nil.
	DriverOutput func(ctx context.Context, run string, length int) (LogEnd, error)
	Jobs         Jobs             // nil: pages do not show failed tasks
	Now          func() time.Time // nil: time.Now

	// Users returns the managed users of a state; all includes the removed ones. It may be nil.
	Users func(s *fsm.State, all bool) []*clusterpb.UserView
	// ConnectURL returns the URL of the Spark Connect gateway, or "" if there is none. It may be nil.
	ConnectURL func() string
	// LoginCommand returns the command that logs in clusterctl, without a token. It may be nil.
	LoginCommand func() string
}

// Server serves the pages of a master.
type Server struct {
	cfg      Config
	pages    map[string]pageFunc // by path
	mux      *http.ServeMux
	cache    renderings
	tails    tails
	journals journals
	// Other shows the logs of executors and drivers, and the pages of applications and workers.
	logs, proxies bool

	lastLed atomic.Int64 // when a view had a leader, ms since the epoch
}

// New returns the pages of a master.
func New(cfg Config) *Server {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	s := &Server{cfg: cfg, pages: pages, mux: http.NewServeMux()}
	if cfg.Logs != nil {
		s.tails.read = func(ctx context.Context, n logName, length int) (LogEnd, error) {
			if n.Search == "stdout" && cfg.DriverOutput != nil {
				return cfg.DriverOutput(ctx, n.Run, length)
			}
			return cfg.Logs(ctx, n.App, n.Executor, n.Run, length)
		}
	}
	serves := func(path string) bool {
		_, pattern := cfg.Other.Handler(&http.Request{Method: http.MethodGet, URL: &url.URL{Path: path}})
		return pattern != ""
	}
	s.logs, s.proxies = serves("/logPage/"), serves("/proxy/x/")
	compress := func(h http.Handler) http.Handler { return gzhttp.GzipHandler(h) }
	s.mux.Handle("GET /static/", compress(layout.Static()))
	s.mux.HandleFunc("GET /live/", s.live)
	s.mux.Handle("GET /", compress(http.HandlerFunc(s.page)))
	return s
}

// ServeHTTP serves port 8080.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if _, pattern := s.cfg.Other.Handler(r); pattern != "" {
		s.cfg.Other.ServeHTTP(w, r)
		return
	}
	s.mux.ServeHTTP(w, r)
}

// page shows a page. Paths that are unknown show the overview, as Spark's Master does.
func (s *Server) page(w http.ResponseWriter, r *http.Request) {
	v := s.view(r, layout.Root(r), r.URL.Query())
	s.write(w, r, v, s.pageAt(r.URL.Path)(v))
}

func (s *Server) write(w http.ResponseWriter, r *http.Request, v *view, p page) {
	if p.Redirect != "" {
		w.Header().Set("Location", p.Redirect) // relative, so that a prefix of a proxy stays
		w.WriteHeader(http.StatusFound)
		return
	}
	elements, err := renderParts(p.Parts)
	if err != nil {
		http.Error(w, "failed to render the page: "+err.Error(), http.StatusInternalServerError)
		return
	}
	f := s.frame(v, p)
	if !p.NotFound {
		f.Live = "live" + r.URL.EscapedPath() + query(r.URL.Query())
	}
	for _, e := range elements {
		f.Main += e.html + "\n"
	}
	layout.Write(w, http.StatusOK, f) // also where something is not found, as Spark's Master
}

func query(q url.Values) string {
	if len(q) == 0 {
		return ""
	}
	return "?" + q.Encode()
}

func (s *Server) pageAt(path string) pageFunc {
	if p, ok := s.pages[strings.TrimSuffix(path, "/")+"/"]; ok {
		return p
	}
	return overview
}

// Write answers a request with a page of another package in the frame of this master's pages. nav
// is the path of the link that is current, such as "apps/".
func (s *Server) Write(w http.ResponseWriter, r *http.Request, status int, nav string, f layout.Frame) {
	v := s.view(r, layout.Root(r), nil)
	own := s.frame(v, page{Title: f.Title, Nav: nav})
	own.Class, own.Main, own.Live = f.Class, f.Main, "live"+headPath+"?nav="+url.QueryEscape(nav)
	layout.Write(w, status, own)
}

// frame returns what surrounds a page.
func (s *Server) frame(v *view, p page) layout.Frame {
	f := layout.Frame{
		Root: v.Root, Title: p.Title, Class: p.Class, Brand: s.cfg.Settings.UITitle, Nav: v.nav(p.Nav),
		Find: access.MayOpen(v.ctx, "/find/"),
		AsOf: v.Now, Foot: []layout.Link{{Text: "Firesteel " + version.String()}},
	}
	// The footer names no master: behind a load balancer, another one may update the page or serve the link.
	f.Foot = append(f.Foot, v.permitted(layout.Link{Text: "JSON", URL: "json/"},
		layout.Link{Text: "Master settings", URL: "environment/"}, auditLink)...)
	if v.caller != nil {
		f.Account = v.caller.String()
	}
	if s.logs && access.ReadsAll(v.ctx) {
		f.Foot = append(f.Foot, layout.Link{Text: "Master log", URL: "logPage/?self&logType=out"})
	}
	head, err := layout.Render(templates(), "quorum", v.head())
	if err != nil {
		head = template.HTML(template.HTMLEscapeString(err.Error())) //nolint:gosec // it is escaped
	}
	f.Head = head
	return f
}

var auditLink = layout.Link{Text: "Audit log", URL: "audit/"}

// permitted returns the links whose pages the user may open.
func (v *view) permitted(links ...layout.Link) []layout.Link {
	return slices.DeleteFunc(links, func(l layout.Link) bool { return !access.MayOpen(v.ctx, "/"+l.URL) })
}

// name is the cluster's name in titles.
func (s *Server) name() string { return cmp.Or(s.cfg.Settings.UITitle, s.cfg.Master.URL()) }

// atOwnAddress reports whether a page was asked for at the master's own address, not through a proxy:
// only then the other masters' addresses help a browser.
func (s *Server) atOwnAddress(r *http.Request) bool {
	if r.Header.Get("X-Forwarded-For") != "" || r.Header.Get("Forwarded") != "" {
		return false
	}
	local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if !ok {
		return false
	}
	_, asked, _ := net.SplitHostPort(r.Host)
	_, bound, _ := net.SplitHostPort(local.String())
	return cmp.Or(asked, "80") == bound
}
