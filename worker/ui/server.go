package ui

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/internal/web/logpage"
	"github.com/firesteel/firesteel/lib/ownlog"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/klauspost/compress/gzhttp"
)

// Config configures a Server.
type Config struct {
	Listener  net.Listener // closed by the Server
	TLS       *tls.Config  // nil: the pages are not encrypted
	Hosts     []string     // names of this machine, see httpserver.Config
	WorkDir   string       // must exist
	Status    func() Status
	Wrap      func(pages http.Handler) http.Handler // adds paths to those of the pages; nil: none
	Redaction *regexp.Regexp
	Logger    *slog.Logger // default slog.Default()
	OwnLog    *ownlog.Log  // this worker's log

	HTTPS    net.Listener // a second port for the same pages, closed by the Server; may be nil
	Settings config.UI    // see httpserver.Config
	// Credentials are nil on a cluster without authentication. Otherwise Wrap requires a token.
	Credentials *authority.Credentials
	// CheckRead returns why the caller may not read the logs of an application or of a driver's run. If it
	// is nil, restricted users read none.
	CheckRead func(ctx context.Context, appID, runID string) error
}

// Server serves the pages.
type Server struct {
	cfg    Config
	logs   logs.Dir
	server *http.Server
	done   chan struct{} // closed when no listener is served any more
}

// New starts a Server.
func New(cfg Config) (*Server, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	root, err := os.OpenRoot(cfg.WorkDir)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", workdir.ErrUnusable, err)
	}
	u := &Server{cfg: cfg, logs: logs.Dir{Root: root, Sizes: &logs.Sizes{}}, done: make(chan struct{})}
	pages := u.handler()
	if cfg.Wrap != nil {
		pages = cfg.Wrap(pages)
	}
	if cfg.TLS != nil {
		pages = httpserver.RequireTLS(pages)
	}
	u.server = httpserver.New(httpserver.Config{Handler: pages, Hosts: cfg.Hosts, Logger: cfg.Logger,
		UI: cfg.Settings, Authenticated: cfg.Credentials != nil})
	u.server.Handler = layout.ErrorPages(u.server.Handler)
	go func() {
		defer close(u.done)
		var https sync.WaitGroup
		if cfg.HTTPS != nil {
			https.Go(func() { u.serve(cfg.HTTPS) })
		}
		u.serve(cfg.Listener)
		https.Wait()
	}()
	return u, nil
}

func (u *Server) serve(ln net.Listener) {
	encrypted := u.cfg.Credentials.ForHTTP(u.cfg.TLS)
	if err := httpserver.Serve(u.server, ln, encrypted); !errors.Is(err, http.ErrServerClosed) {
		u.cfg.Logger.Error("web pages stopped", "error", err)
	}
}

// Logs returns what reads the logs of executors and drivers, until Close.
func (u *Server) Logs() logs.Dir { return u.logs }

// Port returns the port.
func (u *Server) Port() int { return u.cfg.Listener.Addr().(*net.TCPAddr).Port }

// Close waits up to 2 s for requests that are being served, then stops.
func (u *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	err := u.server.Shutdown(ctx)
	if err != nil {
		err = u.server.Close()
	}
	<-u.done
	return errors.Join(err, u.logs.Root.Close())
}

func (u *Server) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/", u.index) // and for unknown paths, as in Spark
	mux.Handle("/static/", layout.Static())
	mux.HandleFunc("/json/", u.json)
	mux.HandleFunc("/json", httpserver.AddSlash)
	(&logpage.Pages{Read: u.readLog, Own: u.cfg.OwnLog, OwnTitle: "this worker", Describe: u.describeLog,
		Authorize: u.authorizeLog, Write: u.write}).Add(mux)
	compressed := gzhttp.GzipHandler(mux)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Cache-Control", "no-cache, no-store, must-revalidate")
		h.Set("X-Frame-Options", "SAMEORIGIN")
		h.Set("X-XSS-Protection", "1; mode=block")
		h.Set("X-Content-Type-Options", "nosniff")
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			h.Set("Allow", "GET, HEAD")
			http.Error(w, "method not allowed", http.StatusMethodNotAllowed)
			return
		}
		if strings.HasPrefix(r.URL.Path, "/log/") { // masters read it, and are near
			mux.ServeHTTP(w, r)
			return
		}
		compressed.ServeHTTP(w, r)
	})
}

func (u *Server) json(w http.ResponseWriter, r *http.Request) {
	s := u.cfg.Status().visibleTo(r.Context())
	w.Header().Set("Content-Type", "text/json;charset=utf-8")
	_, _ = w.Write([]byte(s.document(u.cfg.Redaction).String()))
}
