package login

import (
	"context"
	"embed"
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/token"
)

//go:embed templates
var files embed.FS

var templates = layout.MustParse(files, "templates/*.html")

// Deps is what the pages need of their master.
type Deps struct {
	Title string // of the cluster; empty: "Firesteel"
	OIDC  config.OIDC
	// ProxyURL is spark.ui.reverseProxyUrl; may be empty.
	ProxyURL string
	// Identify returns whom a token belongs to, and Sign the text of a session: those of access.People.
	Identify func(ctx context.Context, token string) (*access.Caller, error)
	Sign     func(access.Session) (string, error)
	// LogOut returns when the command is committed, and this master has applied it.
	LogOut  func(context.Context, *fsm.LogOut) error
	Users   Users // nil: logins are not recorded, and there is no CLI login
	Log     *slog.Logger
	Refused func() // counts a login that was refused; may be nil
}

// Server serves /login/ and /logout/.
type Server struct {
	deps     Deps
	provider *provider // nil: there is none
	mux      *http.ServeMux
}

// New returns the pages.
func New(d Deps) *Server {
	s := &Server{deps: d, mux: http.NewServeMux()}
	if d.OIDC.Issuer != "" {
		s.provider = newProvider(d.OIDC, d.ProxyURL)
		s.mux.HandleFunc("GET /login/oidc/{$}", s.askProvider)
		s.mux.HandleFunc("GET "+callbackPath, s.callback)
	}
	s.mux.HandleFunc("GET /login/{$}", s.showForm)
	if d.Users != nil {
		s.mux.HandleFunc("GET /"+cliPath+"{$}", s.showCLI)
	}
	s.mux.HandleFunc("POST /login/{$}", s.takeToken)
	s.mux.HandleFunc("POST /logout/{$}", s.logOut)
	return s
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// page is what the login page shows.
type page struct {
	Root, Next string
	Problem    string
	Provider   string // its host; empty: there is none
	CLI        bool   // whether there is a CLI login
	Session    string // of a login that has just succeeded
}

func (s *Server) showForm(w http.ResponseWriter, r *http.Request) {
	problem := ""
	if r.URL.Query().Has("ended") {
		problem = "Your session has ended: log in again."
	}
	s.show(w, r, http.StatusOK, problem)
}

func (s *Server) show(w http.ResponseWriter, r *http.Request, status int, problem string) {
	p := page{Root: layout.Root(r), Next: nextOf(r.URL.Query().Get("next")), Problem: problem}
	if s.provider != nil {
		p.Provider = s.provider.host()
	}
	p.CLI = s.deps.Users != nil
	s.write(w, status, "login", p)
}

func (s *Server) write(w http.ResponseWriter, status int, name string, p page) {
	main, err := layout.Render(templates, name, p)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	layout.Write(w, status, layout.Frame{Root: p.Root, Title: "Log in", Brand: s.deps.Title, Main: main})
}

// takeToken begins a session for a user who shows a token.
func (s *Server) takeToken(w http.ResponseWriter, r *http.Request) {
	const maxForm = 16 << 10
	r.Body = http.MaxBytesReader(w, r.Body, maxForm)
	text := strings.TrimSpace(r.PostFormValue("token"))
	parsed, err := token.Parse(text)
	if err == nil {
		var c *access.Caller
		if c, err = s.deps.Identify(r.Context(), text); err == nil && !c.Role.Person() {
			err = errors.New("it is a join token")
		}
	}
	if errors.Is(err, access.ErrUnchecked) {
		s.show(w, r, http.StatusServiceUnavailable, "Try again, or use another master: "+err.Error())
		return
	}
	if err != nil {
		s.refused(r, err)
		s.show(w, r, http.StatusUnauthorized, "This token is not accepted: "+err.Error())
		return
	}
	s.begin(w, r, access.Session{TokenID: parsed.ID}, r.URL.Query().Get("next"))
}

// refused counts and logs a refusal.
func (s *Server) refused(r *http.Request, reason error) {
	if s.deps.Refused != nil {
		s.deps.Refused()
	}
	s.deps.Log.Warn("login refused", "from", r.RemoteAddr, "reason", reason)
}

// begin responds with a page whose script stores a new session, and opens the page that was asked for.
func (s *Server) begin(w http.ResponseWriter, r *http.Request, session access.Session, next string) {
	text, err := s.deps.Sign(session.Begin(time.Now()))
	if err != nil {
		s.show(w, r, http.StatusServiceUnavailable, "The session cannot be signed: "+err.Error())
		return
	}
	s.write(w, http.StatusOK, "begun", page{Root: layout.Root(r), Next: nextOf(next), Session: text})
}

// logOut ends the session of a request. The browser has already deleted its copy.
func (s *Server) logOut(w http.ResponseWriter, r *http.Request) {
	if c := access.LogoutOf(r.Context(), time.Now()); c != nil {
		if err := s.deps.LogOut(r.Context(), c); err != nil {
			s.deps.Log.Warn("logout not recorded", "user", c.User, "error", err)
			s.show(w, r, http.StatusServiceUnavailable, "This browser has deleted its session, but the masters "+
				"could not revoke it, so close any Spark UI that is still open: "+err.Error())
			return
		}
	}
	redirect(w, layout.Root(r)+"login/")
}

// redirect sends a relative address, so that a prefix of a proxy stays.
func redirect(w http.ResponseWriter, to string) {
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusSeeOther)
}

// nextOf returns a page of this master, relative to its root, or "" for anything else.
func nextOf(next string) string {
	if next == cliPath {
		return next
	}
	u, err := url.Parse(next)
	if err != nil || u.Scheme != "" || u.Host != "" || u.Opaque != "" || strings.ContainsAny(next, "\\\r\n\t") ||
		strings.HasPrefix(u.Path, "/") || strings.Contains(u.Path, "..") ||
		strings.HasPrefix(u.Path, "login") || strings.HasPrefix(u.Path, "logout") {
		return ""
	}
	return u.String()
}

// Refuse answers a request that its caller may not make. A browser that opens a page without a valid session is
// redirected to the login page, which repeats the request if the browser has a session that it has not sent.
func Refuse(w http.ResponseWriter, r *http.Request, status int, reason error) {
	if status != http.StatusUnauthorized || r.Method != http.MethodGet || !httpserver.WantsPage(r) {
		http.Error(w, reason.Error(), status)
		return
	}
	asked := &url.URL{Path: strings.TrimPrefix(r.URL.Path, "/"), RawQuery: r.URL.RawQuery}
	query := url.Values{"next": {nextOf(asked.String())}}
	if r.Header.Get(access.SessionHeader) != "" {
		query.Set("ended", "")
	}
	redirect(w, layout.Root(r)+"login/?"+query.Encode())
}

var errBegunElsewhere = errors.New("this login was started in another browser, or has expired: start again")
