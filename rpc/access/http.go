package access

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/rpc/token"
)

// TokenProperty is the Spark property in which spark-submit can send a token, for instance from
// conf/spark-defaults.conf. It is not passed on to the driver.
const TokenProperty = "spark.firesteel.token"

// Port is an HTTP port that a Guard protects.
type Port struct {
	Name   string // for the log and metrics, such as "web"
	Routes *Routes
	// Refuse answers a request that is refused. status is 401 if the client has not said who it is,
	// else 403. nil: with a line of text.
	Refuse func(w http.ResponseWriter, r *http.Request, status int, reason error)
	// Unavailable answers a request whose credential cannot be checked now. nil: 503 and a line of text.
	Unavailable func(w http.ResponseWriter, reason error)
}

// HTTP returns a handler that passes on to next what the caller may do.
func (g *Guard) HTTP(port Port, next http.Handler) http.Handler {
	if next == nil {
		return nil
	}
	if port.Refuse == nil {
		port.Refuse = RefuseWithText
	}
	if port.Unavailable == nil {
		port.Unavailable = func(w http.ResponseWriter, reason error) {
			http.Error(w, reason.Error(), http.StatusServiceUnavailable)
		}
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if g.Open() {
			next.ServeHTTP(w, r.WithContext(WithCaller(r.Context(), unrestricted())))
			return
		}
		if port.Routes.hasLogin {
			r = withSessionOfForm(r)
		}
		need, pattern := port.Routes.find(r)
		credential := credentialOf(r, port.Routes.filtered)
		if port.Routes.filtered && !isOurs(credential) && !need.public {
			next.ServeHTTP(w, r) // its filter decides
			return
		}
		caller, err := g.callerOfRequest(r, port.Routes, need, credential)
		// An old session must not prevent a new login. A logout without its session would revoke nothing.
		isUncheckedLogout := errors.Is(err, ErrUnchecked) && r.URL.Path == "/logout/"
		if err != nil && need.public && !isUncheckedLogout {
			caller, err = &Caller{}, nil
		}
		if err == nil && !need.allows(caller) {
			err = need.refusal(caller)
		}
		if err == nil {
			ctx, end := context.WithCancel(WithCaller(r.Context(), caller))
			defer end()
			if strings.HasPrefix(r.URL.Path, "/live/") || !need.public && r.URL.Query().Has("follow") {
				go g.endWithCredential(ctx, credential, caller.Role, end)
			}
			next.ServeHTTP(w, r.WithContext(ctx))
			return
		}
		if errors.Is(err, ErrUnchecked) {
			port.Unavailable(w, err)
			return
		}
		status := http.StatusForbidden
		if caller == nil || caller.Role == fsm.RoleNone {
			caller, status = &Caller{}, http.StatusUnauthorized
		}
		// A browser adds its session only after it has been sent to the login page.
		isNavigation := strings.Contains(r.Header.Get("Accept"), "text/html")
		mayHaveSession := port.Routes.hasLogin && credential == "" && isNavigation
		if !mayHaveSession {
			g.refused(port.Name, pattern, hostOf(r), caller, err)
		}
		port.Refuse(w, r, status, err)
	})
}

// streamCheckInterval is how long a live page or an event stream is sent after a revocation at most.
const streamCheckInterval = time.Second

// endWithCredential calls end when a credential is not accepted any more, has lost its role, or ctx has ended.
func (g *Guard) endWithCredential(ctx context.Context, credential string, role fsm.Role, end func()) {
	defer end()
	for delay.For(ctx, streamCheckInterval) {
		if caller, err := g.deps.Identify(ctx, credential); err != nil || caller.Role < role {
			return
		}
	}
}

func (g *Guard) callerOfRequest(r *http.Request, routes *Routes, need rule, credential string) (*Caller, error) {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	switch {
	case credential == "":
		return &Caller{}, nil
	case isSession(credential) && (routes.tokensOnly || !reads && strings.HasPrefix(r.URL.Path, "/v1/")):
		return nil, errSessionElsewhere
	case isPass(credential) && reads && routes.hasLogin && strings.HasPrefix(r.URL.EscapedPath(), "/t/"):
		return g.deps.IdentifyPass(r.Context(), credential, r.URL.Path)
	}
	caller, err := g.deps.Identify(r.Context(), credential)
	if err != nil || need.public || reads {
		return caller, err
	}
	if err := g.CatchUp(r.Context()); err != nil {
		return nil, err
	}
	return g.deps.Identify(r.Context(), credential)
}

func isOurs(credential string) bool {
	if isSession(credential) {
		return true
	}
	_, err := token.Parse(credential)
	return err == nil
}

// RefuseWithText is the default of Port.Refuse.
func RefuseWithText(w http.ResponseWriter, _ *http.Request, status int, reason error) {
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Bearer realm="firesteel"`)
	}
	http.Error(w, reason.Error(), status)
}

func hostOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}

// credentialOf returns the token or session that a request has. Besides the usual places, it looks in
// the two where an unmodified spark-submit can put one: the name of the client
// (-Dhttp.agent=TOKEN) and a property.
//
// An Authorization header without a credential of ours belongs to a reverse proxy and hides nothing,
// unless the port has a filter that checks it.
func credentialOf(r *http.Request, filtered bool) string {
	header := r.Header.Get("Authorization")
	_, authorization, basic := r.BasicAuth()
	if !basic {
		_, authorization, _ = strings.Cut(header, " ")
		authorization = strings.TrimSpace(authorization)
	}
	if isOurs(authorization) || filtered && header != "" {
		return authorization
	}
	if agent, _, _ := strings.Cut(r.UserAgent(), " "); isOurs(agent) {
		return agent
	}
	return cmp.Or(r.Header.Get(SessionHeader), tokenInBody(r), authorization)
}

const (
	createPath = "/v1/submissions/create"
	// maxSubmission is the size of the largest submission, in bytes, as package master/submission/rest has it.
	maxSubmission = 8 << 20
)

// tokenInBody returns the token among the properties of a submission. The body can be read again.
func tokenInBody(r *http.Request) string {
	if r.Method != http.MethodPost || strings.TrimSuffix(r.URL.Path, "/") != createPath || r.Body == nil {
		return ""
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, maxSubmission+1))
	r.Body = &replayed{io.MultiReader(bytes.NewReader(body), r.Body), r.Body}
	body, _ = textfile.DecodeLenient(body) // the handler reports an invalid encoding
	if err != nil || !bytes.Contains(body, []byte(TokenProperty)) {
		return ""
	}
	var submission struct {
		Properties map[string]any `json:"sparkProperties"`
	}
	if json.NewDecoder(bytes.NewReader(body)).Decode(&submission) != nil {
		return ""
	}
	text, _ := submission.Properties[TokenProperty].(string)
	return text
}

type replayed struct {
	io.Reader
	io.Closer
}
