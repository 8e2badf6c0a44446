package gateway

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/master/connect/connectpb"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/token"
	"golang.org/x/sync/singleflight"
	"google.golang.org/grpc/codes"
)

// Servers is the part of servers.Manager that the gateway uses.
type Servers interface {
	Find(fsm.ServerKey) (servers.Server, bool)
	Locate(ctx context.Context, base fsm.ServerKey, user, session string) (servers.Server, bool, error)
	Complete(context.Context, servers.Spec) (servers.Spec, error)
	Suitable(context.Context, servers.Spec) (servers.Server, bool)
	Configure(context.Context, servers.Server, servers.Opening) (warnings []string, err error)
	Ensure(context.Context, servers.Spec) (servers.Server, error)
	Await(context.Context, servers.Server) (servers.Server, error)
	Dial(context.Context, servers.Server) (net.Conn, error)
	Ended(context.Context, servers.Server) error
	Starved(context.Context, servers.Server) error
	LastEnd(fsm.ServerKey) *servers.EndedError
	Properties(servers.Server) map[string]string
	Given(servers.Server) map[string]string
}

// Runs is the part of servers.Manager that the gateway uses for drivers that are Connect clients.
type Runs interface {
	SettingsOf(run *fsm.Driver) map[string]string
	Hold(context.Context, servers.Server, servers.ConnectJob) (held bool, err error)
	AwaitCatalog(context.Context, servers.Server, servers.ConnectJob) error
	Warn(ctx context.Context, job servers.ConnectJob, warnings []string) error
	Detach(context.Context, servers.Server, servers.ConnectJob) error
	AwaitRunEnd(context.Context, *fsm.Driver) error
	ReleaseSession(ctx context.Context, server servers.Server, user, id string) error
}

// Deps is what a Gateway needs of its master.
type Deps struct {
	fsm.Replica
	Log     *slog.Logger
	Guard   *access.Guard
	Servers Servers
	Runs    Runs
	Secrets access.Secrets
	// Gateways returns the host:port of every master's gateway.
	Gateways func() []string
	// Prepare is called before each call is forwarded to a ready server, and returns what its sessions must be
	// told. It may be nil.
	Prepare func(context.Context, servers.Server) ([]servers.Notice, error)
}

const (
	// maxPrefix is how many bytes of a call's first message are decoded.
	maxPrefix = 64 << 10
	// prefixMemory bounds the prefixes of all calls, in bytes.
	prefixMemory = 64 << 20
	// prefixTimeout is how long a client may take to send the prefix.
	prefixTimeout = time.Minute
	// frameHeader is the size of gRPC's header of a message: a compression flag and the length.
	frameHeader = 5

	// defaultPatience is how long a call waits for a leader, or for a running server that is unreachable.
	defaultPatience = 20 * time.Second
	retryPause      = 100 * time.Millisecond
)

// Gateway is the HTTP/2 handler of Spark Connect calls.
type Gateway struct {
	deps     Deps
	ctx      context.Context
	patience time.Duration
	memory   *limits.Memory
	sessions sessions
	openings singleflight.Group // by server and session

	mu       sync.Mutex
	backends map[string]*backend           // by server ID
	releases map[chan struct{}]*fsm.Driver // closed when a session of that run has been released
	watchers sync.WaitGroup
}

// New returns a gateway that works until ctx ends.
func New(ctx context.Context, d Deps) *Gateway {
	return &Gateway{deps: d, ctx: ctx, patience: defaultPatience, memory: limits.NewMemory(prefixMemory, d.Log),
		backends: map[string]*backend{}, releases: map[chan struct{}]*fsm.Driver{}}
}

// Wait returns when the gateway's goroutines have exited. Its context must have ended.
func (g *Gateway) Wait() {
	g.mu.Lock() // a watcher that is being added
	clear(g.backends)
	g.mu.Unlock()
	g.watchers.Wait()
}

// Server returns the HTTP server of the gateway. It has no read and write timeouts: queries take hours.
func (g *Gateway) Server() *http.Server {
	var protocols http.Protocols
	protocols.SetHTTP1(true) // only to tell browsers what this port is
	protocols.SetHTTP2(true)
	protocols.SetUnencryptedHTTP2(true)
	return &http.Server{
		Handler: goroutines.Handler(g.deps.Log, g), Protocols: &protocols,
		ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 10 * time.Minute,
		MaxHeaderBytes: 16 << 10, HTTP2: &http.HTTP2Config{MaxConcurrentStreams: 100, MaxReadFrameSize: 64 << 10},
		ErrorLog: slog.NewLogLogger(g.deps.Log.Handler(), slog.LevelInfo), // clients do not report failed handshakes
	}
}

// ServeHTTP implements http.Handler.
func (g *Gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor != 2 || r.Method != http.MethodPost ||
		!strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
		http.Error(w, "This is the Spark Connect port: use a Spark client with the URL sc://HOST:PORT.",
			http.StatusUnsupportedMediaType)
		return
	}
	w.Header().Set("Content-Type", "application/grpc")
	out := &response{w: w}
	err := g.serve(out, r)
	// A user is told of an outage. A job must outlast it, and its client retries UNAVAILABLE for ten minutes.
	if e, ok := errors.AsType[*callError](err); ok && e.outage && strings.HasPrefix(tokenOf(r), token.RunPrefix) {
		err = failure(codes.Unavailable, "%s", e.text)
	}
	if err != nil {
		out.fail(err)
	}
}

func (g *Gateway) serve(out *response, r *http.Request) error {
	if r.URL.Path == probePath {
		return g.serveProbe(out, r)
	}
	name, ok := strings.CutPrefix(r.URL.Path, servicePath)
	if !ok {
		return failure(codes.Unimplemented, "unknown service: this port serves only Spark Connect")
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	defer cancel(nil)
	ctx, run, err := g.admit(ctx, r, name, cancel)
	if err != nil {
		return err
	}
	share := g.memory.Share(remoteAddr(r), func() {
		cancel(limits.ErrMemory)
		r.Body.Close()
	})
	prefix, truncated, err := readPrefix(r.Body, share)
	defer share.Give(int64(len(prefix)))
	if err != nil {
		return err
	}
	req := parseRequest(name, prefix[frameHeader:], truncated)
	if req.url, err = takeParameters(r.Header); err != nil {
		return err
	}
	if req, err = g.confine(req, run); err != nil {
		return err
	}
	server, err := g.route(ctx, req)
	switch {
	case errors.Is(err, errNothingToRelease):
		return out.reply(&connectpb.ReleaseResponse{SessionId: req.session})
	case err == nil:
		if name == executePlan {
			go g.failIfStarved(ctx, server, cancel)
		}
		err = g.forward(ctx, out, r, bodyOf(req, prefix, r.Body), req, server)
		if err == nil && name == releaseSession && run != nil {
			_ = g.deps.Runs.Detach(ctx, server, *req.job()) // otherwise the end of the run does
		}
	}
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if e, ok := errors.AsType[*callError](err); ok && req.probe != "" && !e.outage {
		return failure(e.code, "%s", e.text) // the session stays open, so that its next call shows the error
	}
	return err
}

// bodyOf returns the body to forward. It is a *bytes.Reader if the prefix is the whole request, which can then
// end the stream in the same frame. Every further frame wakes the relay and the server once more.
func bodyOf(req request, prefix []byte, rest io.Reader) io.Reader {
	if m, known := methods[req.method]; known && !m.streams && !req.truncated {
		return bytes.NewReader(prefix)
	}
	return io.MultiReader(bytes.NewReader(prefix), rest)
}

// failIfStarved ends a new query whose server cannot get an executor. It runs beside the call, because Spark
// asks for executors only when the query has tasks.
func (g *Gateway) failIfStarved(ctx context.Context, server servers.Server, end func(error)) {
	if err := g.deps.Servers.Starved(ctx, server); err != nil {
		end(failure(codes.ResourceExhausted, "%v", err))
	}
}

// readPrefix reads the frame header and up to maxPrefix bytes of a call's first message. The length of
// the prefix is taken from share, also if there is an error.
func readPrefix(body io.ReadCloser, share *limits.Share) (prefix []byte, truncated bool, err error) {
	defer time.AfterFunc(prefixTimeout, func() { body.Close() }).Stop()
	var header [frameHeader]byte
	if _, err := io.ReadFull(body, header[:]); err != nil {
		return nil, false, failure(codes.InvalidArgument, "incomplete request: %v", err)
	}
	if header[0] != 0 {
		return nil, false, failure(codes.Unimplemented, "gRPC compression is not supported: turn it off in the client")
	}
	size := binary.BigEndian.Uint32(header[1:])
	prefix = append(header[:], make([]byte, min(size, maxPrefix))...)
	if err := share.Take(int64(len(prefix))); err != nil {
		return prefix, false, err
	}
	if _, err := io.ReadFull(body, prefix[frameHeader:]); err != nil {
		return prefix, false, failure(codes.InvalidArgument, "incomplete request: %v", err)
	}
	return prefix, size > maxPrefix, nil
}

// barrier returns when this master's state is current.
func (g *Gateway) barrier(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, g.patience)
	defer cancel()
	if err := g.deps.ReadBarrier(ctx); err != nil {
		return fmt.Errorf("%w: %w", servers.ErrUnavailable, err)
	}
	return nil
}

// withLeader repeats f while it fails for lack of a leader, for longer than a failover takes.
func (g *Gateway) withLeader(ctx context.Context, f func(context.Context) error) error {
	for deadline := time.Now().Add(g.patience); ; {
		err := f(ctx)
		if !errors.Is(err, servers.ErrUnavailable) && !errors.Is(err, access.ErrUnchecked) {
			return err
		}
		if !delay.For(ctx, retryPause) {
			return ctx.Err()
		}
		if time.Now().After(deadline) {
			return outage("the cluster has no leader, or this master cannot reach it: see clusterctl status (%v)", err)
		}
	}
}
