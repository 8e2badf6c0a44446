package wire

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/spark/auth"
)

// Handler handles the messages of peers. Its methods are called one after the other for each
// connection, in the order in which messages arrive. A call may block: answers to our own asks on
// that connection still arrive, until so many messages wait that nothing more is read from the peer
// (see queued). It should return when the connection is Done.
type Handler interface {
	// Ask returns the payload of the reply (an object stream), or an error whose text is sent to
	// the peer.
	Ask(c *Conn, e Envelope) ([]byte, error)
	// Send handles a one-way message.
	Send(c *Conn, e Envelope)
	// Closed is called once, after the last Ask or Send of the connection has returned.
	Closed(c *Conn, err error)
}

// Config of connections, dialled or accepted.
type Config struct {
	Handler  Handler
	MaxFrame int64 // bytes; 0 = DefaultMaxFrame
	// Memory bounds the messages of all connections that share it which are incomplete or not
	// handled yet; nil: no bound.
	Memory *limits.Memory
	// Auth authenticates connections and encrypts them; nil: they stay as they are.
	Auth *auth.Authenticator
	// Refused is called with the reason for a connection that was not authenticated. May be nil.
	Refused func(error)
}

func (c Config) maxFrame() int64 {
	if c.MaxFrame > 0 {
		return c.MaxFrame
	}
	return DefaultMaxFrame
}

// ErrClosed is the cause of an ask or send on a connection that has ended.
var ErrClosed = errors.New("wire: connection closed")

// RemoteError is a failure frame: the peer could not process the request at all. Text is its text.
type RemoteError struct{ Text string }

func (e *RemoteError) Error() string { return "the peer could not process the request: " + e.Text }

// queued bounds the requests of one peer that wait to be handled. Beyond it nothing more is read
// from the peer. Their bytes are bounded by the size of the largest frame.
const queued = 256

const (
	// writeTimeout is how long a peer may take to accept a chunk before the connection is closed.
	writeTimeout = 30 * time.Second
	writeChunk   = 256 << 10 // bytes written within writeTimeout
	readBuffer   = 512       // held by each connection; larger messages bypass it
)

// Conn is one connection with a Spark peer.
type Conn struct {
	cfg  Config
	tcp  net.Conn
	in   frameReader
	dial bool
	by   auth.Credential // of the peer

	peer  atomic.Pointer[Address] // as it announces itself
	inbox *inbox
	open  context.Context // ends with the connection
	close context.CancelFunc
	done  <-chan struct{} // of open
	once  sync.Once
	err   error // why it ended; set before done is closed

	serving sync.WaitGroup // of serve

	writing chan struct{} // holds one token while a frame is being written
	mu      sync.Mutex
	asks    map[int64]chan frame // nil once it has ended

	// Value is for the handler's own use. It is set before the first call of the handler, which
	// synchronises access to its contents.
	Value any
}

// Dial opens a connection to a Spark server.
func Dial(ctx context.Context, addr Address, cfg Config) (*Conn, error) {
	tcp, by, err := cfg.Auth.Dial(ctx, addr.String(), func(ctx context.Context) (net.Conn, error) {
		d := resolve.Dialer{KeepAliveConfig: keepAlive}
		return d.DialContext(ctx, "tcp", addr.String())
	})
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", addr.URL(), err)
	}
	c := newConn(tcp, bufio.NewReaderSize(tcp, readBuffer), cfg, true)
	c.by = by
	c.peer.Store(&addr)
	return c, nil
}

// An idle driver sends nothing, so only the connection shows whether its host is reachable
// (docs/internals/spark-protocol.md, "Connections").
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 5 * time.Second, Count: 3}

func newConn(tcp net.Conn, in *bufio.Reader, cfg Config, dial bool) *Conn {
	c := &Conn{
		cfg: cfg, tcp: tcp, in: frameReader{in: in, max: cfg.maxFrame(), tcp: tcp}, dial: dial,
		inbox:   newInbox(queued, cfg.maxFrame()),
		writing: make(chan struct{}, 1), asks: map[int64]chan frame{},
	}
	c.open, c.close = context.WithCancel(context.Background())
	c.done = c.open.Done()
	c.in.memory = cfg.Memory.Share(tcp.RemoteAddr(), func() { c.end(limits.ErrMemory) })
	return c
}

// Start begins to read and to handle messages. Value must be set before.
func (c *Conn) Start() { go c.run() }

// run reads until the connection has ended, and calls Closed after the last request.
func (c *Conn) run() {
	c.read()
	c.serving.Wait()
	c.cfg.Handler.Closed(c, c.err)
}

// Peer returns the address of the other side's server: the one that was dialled, or the sender of
// the first envelope that names one. It is zero while unknown.
func (c *Conn) Peer() Address {
	if a := c.peer.Load(); a != nil {
		return *a
	}
	return Address{}
}

// Dialled reports whether this side opened the connection.
func (c *Conn) Dialled() bool { return c.dial }

// User returns the user whose secret the peer knows, or "" if it was not authenticated.
func (c *Conn) User() string { return c.by.User }

// Secret returns the secret that the peer knows; the zero value if it was not authenticated.
func (c *Conn) Secret() auth.Secret { return c.by.Secret }

// RemoteAddr returns the TCP address of the other side.
func (c *Conn) RemoteAddr() net.Addr { return c.tcp.RemoteAddr() }

// Done returns a channel that is closed when the connection has ended. Err returns the reason then.
func (c *Conn) Done() <-chan struct{} { return c.done }

// AfterDone calls f in its own goroutine when the connection has ended, unless stop is called before.
func (c *Conn) AfterDone(f func()) (stop func() bool) { return context.AfterFunc(c.open, f) }

// Err returns why the connection ended, or nil while it is open.
func (c *Conn) Err() error {
	select {
	case <-c.done:
		return c.err
	default:
		return nil
	}
}

// Close ends the connection.
func (c *Conn) Close() { c.end(ErrClosed) }

func (c *Conn) end(err error) {
	c.once.Do(func() {
		c.err = err
		c.close()
		c.tcp.Close()
		c.mu.Lock()
		defer c.mu.Unlock()
		c.asks = nil
	})
}

// closed returns the error for operations on a connection that has ended: ErrClosed with the
// reason.
func (c *Conn) closed() error {
	if errors.Is(c.err, ErrClosed) {
		return c.err
	}
	return fmt.Errorf("%w: %w", ErrClosed, c.err)
}

// Send sends a one-way message. It returns when the operating system has taken the message. If the
// peer does not read, that can take until the connection is closed (writeTimeout).
func (c *Conn) Send(e Envelope) error {
	if err := e.check(); err != nil {
		return fmt.Errorf("send to %s: %w", c.Peer(), err)
	}
	if err := c.write(oneWayFrame(e)); err != nil {
		return fmt.Errorf("send to %s: %w", c.Peer(), err)
	}
	return nil
}

// Ask sends a request and waits for the payload of the reply. A failure frame is returned as a
// *RemoteError. Ask returns when ctx ends, whatever the peer does.
func (c *Conn) Ask(ctx context.Context, e Envelope) ([]byte, error) {
	payload, err := c.ask(ctx, e)
	if err != nil {
		return nil, fmt.Errorf("ask %s at %s: %w", e.Endpoint, c.Peer(), err)
	}
	return payload, nil
}

func (c *Conn) ask(ctx context.Context, e Envelope) ([]byte, error) {
	if err := e.check(); err != nil {
		return nil, err
	}
	reply := make(chan frame, 1)
	id, err := c.register(reply)
	if err != nil {
		return nil, err
	}
	defer c.forget(id)
	// A peer that does not read can block the write for longer than ctx lasts, and half a frame
	// cannot be withdrawn.
	written := make(chan error, 1)
	go func() { written <- c.write(requestFrame(id, e)) }()
	return c.await(ctx, written, reply)
}

// await waits for the answer to an ask, whose frame may still be being written.
func (c *Conn) await(ctx context.Context, written <-chan error, reply <-chan frame) ([]byte, error) {
	for {
		select {
		case err := <-written:
			if err != nil {
				return nil, err
			}
			written = nil
		case f := <-reply:
			return f.answer()
		case <-c.done:
			select {
			case f := <-reply: // came before the end
				return f.answer()
			default:
				return nil, c.closed()
			}
		case <-ctx.Done():
			return nil, fmt.Errorf("no answer: %w", ctx.Err())
		}
	}
}

// answer returns the payload of a response, or the failure as an error.
func (f frame) answer() ([]byte, error) {
	if f.kind == typeRPCFailure {
		return nil, &RemoteError{Text: f.text}
	}
	return f.body, nil
}

func (c *Conn) register(reply chan frame) (int64, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.asks == nil {
		return 0, c.closed()
	}
	for {
		id := rand.Int64()
		if _, taken := c.asks[id]; !taken {
			c.asks[id] = reply
			return id, nil
		}
	}
}

func (c *Conn) forget(id int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.asks, id)
}

// write writes one frame. Frames are never interleaved.
func (c *Conn) write(frame []byte) error {
	select {
	case c.writing <- struct{}{}:
		defer func() { <-c.writing }()
	case <-c.done:
		return c.closed()
	}
	select {
	case <-c.done: // both were ready
		return c.closed()
	default:
	}
	for len(frame) > 0 {
		chunk := frame[:min(len(frame), writeChunk)]
		// Setting a deadline fails only for a closed socket, which the write reports.
		_ = c.tcp.SetWriteDeadline(time.Now().Add(writeTimeout))
		if _, err := c.tcp.Write(chunk); err != nil {
			if errors.Is(err, os.ErrDeadlineExceeded) {
				err = fmt.Errorf("the peer has read nothing for %s: %w", writeTimeout, err)
			}
			c.end(err)
			return c.closed()
		}
		frame = frame[len(chunk):]
	}
	return nil
}

// read reads frames and passes answers to their asks and requests to serve. It returns when the
// connection has ended.
func (c *Conn) read() {
	for {
		f, err := c.in.read()
		if err != nil {
			if errors.Is(err, io.EOF) {
				err = fmt.Errorf("%w by the peer", ErrClosed)
			} else {
				err = fmt.Errorf("read from %s: %w", c.tcp.RemoteAddr(), err)
			}
			c.end(err)
			return
		}
		switch f.kind {
		case typeRPCResponse, typeRPCFailure:
			c.answered(f)
			c.in.memory.Give(f.cost)
		default:
			if !c.inbox.put(f, c.done) {
				c.in.memory.Give(f.cost)
				return
			}
			if c.inbox.claim() {
				c.serving.Go(c.serve)
			}
		}
	}
}

// answered passes an answer to its ask. It drops the answer if the ask has ended.
func (c *Conn) answered(f frame) {
	c.mu.Lock()
	reply := c.asks[f.id]
	delete(c.asks, f.id)
	c.mu.Unlock()
	if reply != nil {
		reply <- f // has room for one, and each ask is answered once
	}
}

// serve passes requests to the handler in the order in which they arrived. It returns when none is
// left, so that an idle connection does not hold the large stack that decoding needs.
func (c *Conn) serve() {
	for f := c.inbox.take(); f != nil; f = c.inbox.take() {
		if !c.in.memory.Evicted() {
			c.serveOne(f)
		}
		c.inbox.served(f)
		c.in.memory.Give(f.cost)
	}
}

func (c *Conn) serveOne(f *frame) {
	if f.kind == typeStreamRequest {
		// Masters and workers serve no streams. Drivers serve jars and files themselves.
		_ = c.write(streamFailureFrame(f.text, "no such stream: "+f.text))
		return
	}
	e, err := parseEnvelope(f.body)
	if err != nil {
		if f.kind == typeRPCRequest {
			_ = c.write(failureFrame(f.id, err.Error()))
		}
		return
	}
	if !e.Sender.IsZero() && c.peer.Load() == nil { // fixed from then on: others find this connection by it
		c.peer.Store(&e.Sender)
		c.cfg.Auth.Remember(e.Sender.String(), c.by)
	}
	if f.kind == typeOneWay {
		c.cfg.Handler.Send(c, e)
		return
	}
	payload, err := c.cfg.Handler.Ask(c, e)
	if err != nil {
		_ = c.write(failureFrame(f.id, err.Error())) // a failed write ends the connection
		return
	}
	_ = c.write(responseFrame(f.id, payload))
}
