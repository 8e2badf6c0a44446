package login

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
)

// Users has the cluster's records of users. It is implemented by package master/users.
type Users interface {
	// Names returns the names of all records.
	Names() []string
	// Login records a login through the provider, and returns the session to sign.
	Login(ctx context.Context, s access.Session) (access.Session, error)
	// CLILogin records a login too, and returns a command with a new token.
	CLILogin(ctx context.Context, s access.Session) (command string, expires time.Time, err error)
	// LoginCommand returns the command that logs in with a token, or that prompts for one if it is empty.
	LoginCommand(token string) string
}

// recordedName returns the name under which the cluster knows a user of the provider. Addresses may
// differ in case.
func (s *Server) recordedName(user string) string {
	names := s.deps.Users.Names()
	i := slices.IndexFunc(names, func(name string) bool { return sameUser(s.provider.settings, name, user) })
	if i < 0 || slices.Contains(names, user) {
		return user
	}
	return names[i]
}

// cliPath is the page for logging in clusterctl, relative to the root.
const cliPath = "login/cli/"

// cliPage is what the page for logging in clusterctl shows.
type cliPage struct {
	Root, User string
	Provider   string // its host; empty: there is none
	Command    string
	Expires    string // of the token in Command; empty if it has none
}

// showCLI explains how to log in clusterctl. A session is not enough to create a token, which would
// outlive the logout: the user authenticates again.
func (s *Server) showCLI(w http.ResponseWriter, r *http.Request) {
	c := access.CallerOf(r.Context())
	if c == nil || !c.Authenticated() {
		Refuse(w, r, http.StatusUnauthorized, errors.New("not logged in"))
		return
	}
	p := cliPage{User: c.User, Command: s.deps.Users.LoginCommand("")}
	if s.provider != nil {
		p.Provider = s.provider.host()
	}
	s.writeCLI(w, r, p)
}

// issueCLI shows a command with a new token to a user whom the provider has just authenticated.
func (s *Server) issueCLI(w http.ResponseWriter, r *http.Request, session access.Session) {
	command, expires, err := s.deps.Users.CLILogin(r.Context(), session)
	if err != nil {
		s.refuse(w, r, http.StatusForbidden, err)
		return
	}
	if users, ok := s.deps.Users.(interface{ NameOf(access.Session) string }); ok {
		session.User = users.NameOf(session) // the provider may have renamed the account
	}
	s.writeCLI(w, r, cliPage{User: session.User, Command: command, Expires: expires.UTC().Format(time.DateOnly)})
}

func (s *Server) writeCLI(w http.ResponseWriter, r *http.Request, p cliPage) {
	p.Root = layout.Root(r)
	main, err := layout.Render(templates, "cli", p)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Cross-Origin-Opener-Policy", "same-origin")
	layout.Write(w, http.StatusOK, layout.Frame{Root: p.Root, Title: "CLI login", Brand: s.deps.Title, Main: main})
}
