package rpcenv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"

	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/wire"
)

// Config of an Env.
type Config struct {
	// Address is what this process announces; peers identify the connection by it. It is zero for
	// an environment without a server.
	Address   wire.Address
	Endpoints map[string]Endpoint
	MaxFrame  int64 // bytes; 0: the largest that could be decoded
	// Memory bounds the messages of all peers that are incomplete or not handled yet; nil: no
	// bound.
	Memory *limits.Memory
	// Auth authenticates the peers; nil: they are not.
	Auth *auth.Authenticator
	// Refused is called for each connection that is refused because its peer does not authenticate as it
	// should. May be nil.
	Refused func()
	// ProbeSUID is for tests that stand in for a process of Spark: the serialVersionUID of
	// releases.ProbeClass in its release, which it returns when asked. 0: every question is
	// answered as if the number were right.
	ProbeSUID int64
	// Bulk lists the classes of messages that thousands of peers may send or be sent at once. Each class
	// is decoded and encoded in its own limits.Lane.
	Bulk   []string
	Logger *slog.Logger
}

// defaultMaxFrame is the largest message that could be decoded, with room for its envelope.
var defaultMaxFrame = int64(javaser.DefaultLimits().MaxBytes) + 64<<10

// Env has the endpoints of this process, which peers reach over connections that either side
// opened.
type Env struct {
	address   wire.Address
	endpoints map[string]Endpoint
	wire      wire.Config
	probe     int64
	log       *slog.Logger
	server    *wire.Server
	questions questions
	onRefused func()
	lanes     map[string]*limits.Lane // by class; see Config.Bulk
}

// New returns an environment. Serve accepts connections; Dial works without it.
func New(cfg Config) *Env {
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	e := &Env{address: cfg.Address, endpoints: cfg.Endpoints, probe: cfg.ProbeSUID, log: cfg.Logger,
		onRefused: cfg.Refused, lanes: map[string]*limits.Lane{}}
	for _, class := range cfg.Bulk {
		e.lanes[class] = limits.NewLane()
	}
	e.wire = wire.Config{Handler: handler{e}, MaxFrame: cmp.Or(cfg.MaxFrame, defaultMaxFrame), Memory: cfg.Memory,
		Auth: cfg.Auth, Refused: e.refused}
	return e
}

// refused logs why a connection was not authenticated. Clients that send something else are not
// worth a line.
func (e *Env) refused(err error) {
	if _, ok := errors.AsType[auth.Refusal](err); ok {
		e.log.Warn("connection refused", "error", err)
		if e.onRefused != nil {
			e.onRefused()
		}
	}
}

// Serve accepts connections from a listener.
func (e *Env) Serve(ln net.Listener) {
	e.server = wire.Serve(ln, e.wire, func(c *wire.Conn) { c.Value = newPeer(e, c, Dialect{}) })
}

// HTTP returns a listener with the HTTP connections that arrive on the same port.
func (e *Env) HTTP() net.Listener { return e.server.HTTP() }

// Close closes all accepted connections and waits for their handlers. Dialled ones are closed by
// their callers.
func (e *Env) Close() error {
	if e.server == nil {
		return nil
	}
	return e.server.Close()
}

// Dial opens a connection to a peer whose dialect is known.
func (e *Env) Dial(ctx context.Context, addr wire.Address, d Dialect) (*Peer, error) {
	c, err := wire.Dial(ctx, addr, e.wire)
	if err != nil {
		return nil, err
	}
	p := newPeer(e, c, d)
	c.Value = p
	c.Start()
	return p, nil
}

func newPeer(e *Env, c *wire.Conn, d Dialect) *Peer {
	serving, served := context.WithCancel(context.Background())
	return &Peer{env: e, conn: c, dialect: d, serving: serving, served: &served}
}

// handler implements wire.Handler for an Env.
type handler struct{ e *Env }

var _ wire.Handler = handler{}

// errNotVerifier is the answer to messages that the verifier does not know.
var errNotVerifier = errors.New("the endpoint verifier answers CheckExistence only")

func (h handler) Ask(c *wire.Conn, env wire.Envelope) ([]byte, error) {
	p := c.Value.(*Peer)
	if env.Endpoint == Verifier {
		return h.verify(p, env)
	}
	m, err := h.e.decode(p, env)
	if err != nil {
		h.unreadable("request refused", p, env, err)
		return nil, err
	}
	ep, ok := h.e.endpoints[env.Endpoint]
	if !ok {
		return nil, fmt.Errorf("org.apache.spark.SparkException: Could not find %s.", env.Endpoint)
	}
	var reply messages.Message
	err = goroutines.Catch(h.e.log, m.ClassName(),
		func() (err error) { reply, err = ep.ReceiveAndReply(p, m); return err })
	if err != nil {
		return nil, err
	}
	return p.encode(reply)
}

// verify reports whether an endpoint exists (RpcEndpointVerifier).
func (h handler) verify(p *Peer, env wire.Envelope) ([]byte, error) {
	known := p.Dialect().Table
	if a, ok := h.e.questions.get(env.Payload, known); ok {
		if known == nil {
			p.Adopt(Dialect{Table: a.table})
		}
		return a.reply, nil
	}
	m, err := h.e.decode(p, env)
	if err != nil {
		h.unreadable("request refused", p, env, err)
		return nil, err
	}
	check, ok := m.(*messages.CheckExistence)
	if !ok {
		return nil, errNotVerifier
	}
	_, exists := h.e.endpoints[check.Name]
	reply, err := p.encode(&messages.Boolean{Value: exists || check.Name == Verifier})
	if err == nil && known == nil { // else the table may come from another message, and not fit others who ask this
		h.e.questions.put(env.Payload, answer{table: p.Dialect().Table, reply: reply})
	}
	return reply, err
}

func (h handler) Send(c *wire.Conn, env wire.Envelope) {
	p := c.Value.(*Peer)
	m, err := h.e.decode(p, env)
	if err != nil {
		h.unreadable("unreadable message dropped", p, env, err)
		return
	}
	ep, ok := h.e.endpoints[env.Endpoint]
	if !ok {
		h.e.log.Warn("message for unknown endpoint dropped",
			"peer", c.RemoteAddr().String(), "endpoint", env.Endpoint)
		return
	}
	defer goroutines.Recover(h.e.log, m.ClassName())
	ep.Receive(p, m)
}

// unreadable logs a message that cannot be decoded, unless the error is a repetition, and tells its endpoint.
func (h handler) unreadable(logMessage string, p *Peer, env wire.Envelope, err error) {
	if p.lastError.Swap(err.Error()) != err.Error() {
		h.e.log.Warn(logMessage, "peer", p.RemoteAddr().String(), "endpoint", env.Endpoint, "error", err)
	}
	if ep, ok := h.e.endpoints[env.Endpoint].(UnreadableHandler); ok {
		defer goroutines.Recover(h.e.log, "unreadable message for "+env.Endpoint)
		ep.Unreadable(p, string(javaser.PeekClass(env.Payload)), err)
	}
}

func (h handler) Closed(c *wire.Conn, err error) {
	p := c.Value.(*Peer)
	defer (*p.served)()
	for name, ep := range h.e.endpoints {
		if w, ok := ep.(Watcher); ok {
			h.disconnected(w, name, p, err)
		}
	}
}

func (h handler) disconnected(w Watcher, endpoint string, p *Peer, err error) {
	defer goroutines.Recover(h.e.log, "lost connection of "+endpoint)
	w.Disconnected(p, err)
}

// decode decodes a message. The first one also determines the peer's dialect.
func (e *Env) decode(p *Peer, env wire.Envelope) (messages.Message, error) {
	defer limits.Turn(len(env.Payload))()
	if lane, ok := e.lanes[string(javaser.PeekClass(env.Payload))]; ok {
		lane.Enter()
		defer lane.Leave()
	}
	tree, err := javaser.Decode(env.Payload, javaser.DefaultLimits())
	if err != nil {
		return nil, err
	}
	if env.Endpoint == Verifier && e.probe != 0 {
		if err := e.compareProbe(tree); err != nil {
			return nil, err
		}
	}
	if p.Dialect().Table == nil {
		t, err := tableOf(messages.SUIDs(tree))
		if err != nil {
			return nil, err
		}
		p.Adopt(Dialect{Table: t})
	}
	return messages.Parse(tree)
}

// compareProbe compares serialVersionUIDs as a JVM does, for the one class that identifies
// releases.
func (e *Env) compareProbe(tree javaser.Value) error {
	if suid, ok := messages.SUIDs(tree)[releases.ProbeClass]; ok && suid != e.probe {
		return errors.New(releases.WriteAnswer(suid, e.probe))
	}
	return nil
}

// tableOf finds a build's table by the first message of a connection, which is CheckExistence for
// every Spark client.
func tableOf(suids map[string]int64) (*releases.Table, error) {
	if suid, ok := suids["org.apache.spark.rpc.netty.RpcEndpointVerifier$CheckExistence"]; ok {
		return releases.ByCheckExistence(suid)
	}
	_, t, err := releases.Identify(suids)
	return t, err
}
