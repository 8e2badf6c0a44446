package virtual

import (
	"cmp"
	"context"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// sessionEnd is the last message of a session: the status that the leader ends it with.
type sessionEnd struct{ err error }

// serverStream is the leader's end of a wire, as gRPC has it.
type serverStream struct {
	grpc.ServerStream // nil: its other methods are not used
	p                 *process
	wire              *wire
	received          chan *clusterpb.WorkerMessage
	ctx               context.Context
	end               context.CancelFunc
}

// Context implements grpc.ServerStream.
func (s *serverStream) Context() context.Context { return s.ctx }

func newServerStream(p *process, w *wire) *serverStream {
	s := &serverStream{p: p, wire: w, received: make(chan *clusterpb.WorkerMessage)}
	s.ctx, s.end = context.WithCancel(w.f.ctx)
	return s
}

// deliver passes a message to Recv.
func (s *serverStream) deliver(m any) {
	select {
	case s.received <- m.(*clusterpb.WorkerMessage):
	case <-s.ctx.Done():
	case <-s.p.gone:
	}
}

func (s *serverStream) Recv() (*clusterpb.WorkerMessage, error) {
	select {
	case m := <-s.received:
		s.p.awake()
		return m, nil
	case <-s.wire.toLeader.closed.Done():
	case <-s.ctx.Done():
	case <-s.p.gone:
	}
	return nil, errReset
}

func (s *serverStream) Send(m *clusterpb.MasterMessage) error {
	s.p.awake()
	if s.ctx.Err() != nil || s.p.dead() {
		return errReset
	}
	s.wire.toWorker.send(m)
	return nil
}

// workersClient opens sessions with the leader of a term, as a gRPC client of its master does.
type workersClient struct {
	k *driverWorker
	t *leaderTerm
}

func (c workersClient) Session(ctx context.Context, _ ...grpc.CallOption) (clientStream, error) {
	k, p := c.k, c.t.p
	ctx, reset := context.WithCancel(ctx)
	s := &workerStream{k: k, wire: &wire{f: k.f, reset: reset}, received: make(chan any), ctx: ctx}
	server := newServerStream(p, s.wire)
	s.wire.toLeader = k.f.newPipe(k.addr, p.addr, p.awake, server.deliver)
	s.wire.toWorker = k.f.newPipe(p.addr, k.addr, k.awake, s.deliver)
	k.f.mu.Lock()
	k.f.wires = append(k.f.wires, s.wire)
	k.f.mu.Unlock()
	context.AfterFunc(ctx, func() { s.wire.toLeader.close(); s.wire.toWorker.close() })
	k.f.tasks.Go(func() { c.t.serve(s.wire, server) })
	return s, nil
}

type clientStream = grpc.BidiStreamingClient[clusterpb.WorkerMessage, clusterpb.MasterMessage]

// workerStream is the worker's end of a wire, as gRPC has it.
type workerStream struct {
	grpc.ClientStream // nil: its methods are not used
	k                 *driverWorker
	wire              *wire
	received          chan any
	ctx               context.Context
	ended             error // after the last message
}

func (s *workerStream) deliver(m any) {
	select {
	case s.received <- m:
	case <-s.ctx.Done():
	}
}

func (s *workerStream) Send(m *clusterpb.WorkerMessage) error {
	s.k.awake()
	if s.ctx.Err() != nil {
		return io.EOF
	}
	s.wire.toLeader.send(m)
	return nil
}

func (s *workerStream) Recv() (*clusterpb.MasterMessage, error) {
	if s.ended != nil {
		return nil, s.ended
	}
	select {
	case m := <-s.received:
		return s.take(m)
	case <-time.After(keepalive):
		// A frozen process finds both the expired timer and the messages when it is thawed, in any
		// order.
		s.k.awake()
		_ = rest(s.ctx, s.k.f.c.random.upTo(normalLatency))
		select {
		case m := <-s.received:
			return s.take(m)
		default:
			s.ended = status.Error(codes.Unavailable, "keepalive ping failed")
		}
	case <-s.ctx.Done():
		s.ended = status.FromContextError(s.ctx.Err()).Err()
	}
	return nil, s.ended
}

// take returns a message, or the status that the leader ended the session with.
func (s *workerStream) take(m any) (*clusterpb.MasterMessage, error) {
	s.k.awake()
	if m, ok := m.(*clusterpb.MasterMessage); ok {
		return m, nil
	}
	s.ended = cmp.Or(m.(sessionEnd).err, io.EOF)
	return nil, s.ended
}

// wire is one connection between a worker and a leader. Messages that one side sent before it
// closed still arrive, possibly long after, as from a socket's buffer. A closed side receives
// nothing.
type wire struct {
	f        *fleet
	toLeader *pipe
	toWorker *pipe
	reset    func() // ends the connection on both sides
}

type pipe struct {
	f        *fleet
	from, to string
	awake    func() // waits while the receiver is frozen
	closed   context.Context
	close    context.CancelFunc

	mu    sync.Mutex
	queue []sent
	wake  chan struct{}
}

// sent is a message, and when it arrives if the connection is not cut.
type sent struct {
	m   any
	due time.Time
}

func (f *fleet) newPipe(from, to string, awake func(), handle func(any)) *pipe {
	p := &pipe{f: f, from: from, to: to, awake: awake, wake: make(chan struct{}, 1)}
	p.closed, p.close = context.WithCancel(f.ctx)
	f.tasks.Go(func() { p.run(handle) })
	return p
}

func (p *pipe) send(m any) {
	p.mu.Lock()
	p.queue = append(p.queue, sent{m, time.Now().Add(p.f.c.random.upTo(normalLatency))})
	p.mu.Unlock()
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

func (p *pipe) run(handle func(any)) {
	for {
		p.mu.Lock()
		var m any
		var due time.Time
		if len(p.queue) > 0 {
			m, due, p.queue = p.queue[0].m, p.queue[0].due, p.queue[1:]
		}
		p.mu.Unlock()
		if m == nil {
			select {
			case <-p.wake:
				continue
			case <-p.closed.Done():
				return
			}
		}
		if rest(p.closed, time.Until(due)) != nil || p.f.links.open(p.closed, p.from, p.to) != nil {
			return
		}
		p.awake()
		if p.closed.Err() != nil {
			return
		}
		handle(m)
		if _, last := m.(sessionEnd); last {
			p.close()
			return
		}
	}
}

// open waits until the connection from one address to another is not cut.
func (n *network) open(ctx context.Context, from, to string) error {
	for {
		n.mu.Lock()
		cut, changed := n.cut[[2]string{from, to}], n.changed
		n.mu.Unlock()
		if !cut {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// passes reports whether two addresses reach each other.
func (n *network) passes(a, b string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return !n.cut[[2]string{a, b}] && !n.cut[[2]string{b, a}]
}

func (n *network) rejects(addr string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.rejecting == addr
}

func (n *network) isFrozen(addr string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.frozen[addr]
}
