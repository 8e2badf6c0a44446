// Package historyserver provides the Spark UI of completed applications. It starts Spark's History Server
// on demand, one for each owner, Spark release and storage settings, and has it load an event log from the
// application's directory or from the masters' file store.
//
// The server runs under the account of the application's owner, so it reads only what the owner can read.
// A forged event log can run code in it, so it loads only logs of trusted accounts, see logOwners. Package
// proxy checks who may see the application.
package historyserver

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/web/proxy"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Servers starts and reaches on-demand servers; see servers.Manager.
type Servers interface {
	Ensure(context.Context, servers.Spec) (servers.Server, error)
	Find(fsm.ServerKey) (servers.Server, bool)
	Pending(servers.Server) string
	Dial(context.Context, servers.Server) (net.Conn, error)
	Ended(context.Context, servers.Server) error
}

// Store has the event logs that workers have uploaded; see jobs.Server.
type Store interface {
	EventLog(ctx context.Context, name string) (*clusterpb.StoredFile, bool)
	ReadEventLog(ctx context.Context, name string, w io.Writer) error
}

// Deps is what a History needs of its master.
type Deps struct {
	Log      *slog.Logger
	Settings config.History
	State    func() *fsm.State
	Servers  Servers
	Store    Store
	// Site has the properties that Spark Connect servers get.
	Site config.Master
}

const (
	// resultLifetime is how long the result of an attempt answers requests. It spares the server a check for
	// each resource of a page, and keeps a polling client from restarting a failing server in a loop.
	resultLifetime = 10 * time.Second
	attemptTimeout = 15 * time.Minute
)

// History implements proxy.History.
type History struct {
	deps      Deps
	ctx       context.Context
	transport *http.Transport
	running   sync.WaitGroup

	mu       sync.Mutex
	attempts map[string]*attempt // by keyOf
}

var _ proxy.History = (*History)(nil)

// attempt is the loading of one application, which all requests for it share.
type attempt struct {
	app  *fsm.App
	spec atomic.Pointer[servers.Spec] // of the server that is being tried
	step atomic.Value                 // a string for the waiting page

	done     chan struct{} // closed when the following fields are set
	server   servers.Server
	err      error
	finished time.Time // guarded by History.mu
}

// New returns a History whose work ends with ctx.
func New(ctx context.Context, d Deps) *History {
	h := &History{deps: d, ctx: ctx, attempts: map[string]*attempt{}}
	h.transport = newTransport(h)
	return h
}

// Wait waits for the end of all work, after the context of New has ended.
func (h *History) Wait() {
	h.mu.Lock() // an attempt that begins later sees the end of the context
	h.attempts = map[string]*attempt{}
	h.mu.Unlock()
	h.running.Wait()
	h.transport.CloseIdleConnections()
}

// keyOf identifies an application to a server, even if its ID is reused.
func keyOf(a *fsm.App) string {
	return strconv.FormatUint(a.Seq, 10) + "-" + strconv.FormatInt(a.Submitted, 10)
}

// Open implements proxy.History.
func (h *History) Open(ctx context.Context, a *fsm.App) (http.RoundTripper, error) {
	t, err := h.attemptFor(a)
	if err != nil {
		return nil, err
	}
	select {
	case <-t.done:
	case <-ctx.Done():
		return nil, proxy.Preparing(h.stepOf(t))
	}
	if t.err != nil {
		return nil, t.err
	}
	return route{h.transport, t.server, keyOf(a)}, nil
}

// attemptFor returns the current attempt to load an application, or begins one.
func (h *History) attemptFor(a *fsm.App) (*attempt, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := context.Cause(h.ctx); err != nil {
		return nil, err
	}
	for key, t := range h.attempts {
		if !t.finished.IsZero() && (time.Since(t.finished) > resultLifetime || t.err == nil && !h.stillRuns(t.server)) {
			delete(h.attempts, key)
		}
	}
	if t, ok := h.attempts[keyOf(a)]; ok {
		return t, nil
	}
	t := &attempt{app: a, done: make(chan struct{})}
	t.step.Store(stepFind)
	h.attempts[keyOf(a)] = t
	h.running.Go(func() {
		ctx, cancel := context.WithTimeout(h.ctx, attemptTimeout)
		defer cancel()
		t.server, t.err = h.load(ctx, t)
		if t.err != nil {
			h.deps.Log.Debug("event log not loaded", "app", a.ID, "error", t.err)
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		t.finished = time.Now()
		close(t.done)
	})
	return t, nil
}

func (h *History) stillRuns(s servers.Server) bool {
	current, ok := h.deps.Servers.Find(s.Key)
	return ok && current.ID == s.ID
}

// Steps of an attempt.
const (
	stepFind  = "Waiting for the event log."
	stepStart = "Starting the History Server."
	stepRead  = "Reading the event log."
)

func (h *History) stepOf(t *attempt) string {
	step := t.step.Load().(string)
	if step != stepStart {
		return step
	}
	if s, ok := h.deps.Servers.Find(t.spec.Load().Key()); ok {
		if reason := h.deps.Servers.Pending(s); reason != "" {
			return "The History Server is waiting for resources: " + reason + "."
		}
	}
	return step
}
