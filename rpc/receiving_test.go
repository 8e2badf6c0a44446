package rpc

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// recorder keeps what a client writes.
type recorder struct {
	net.Conn
	mu  sync.Mutex
	out bytes.Buffer
}

func (r *recorder) Write(b []byte) (int, error) {
	r.mu.Lock()
	r.out.Write(b)
	r.mu.Unlock()
	return r.Conn.Write(b)
}

// recorded returns what a client sends in some calls: small and large ones, one after the other and
// at once, a session, and one that it cancels.
func recorded(t testing.TB) []byte {
	t.Helper()
	gaveUp := make(chan struct{})
	f := &fakeMaster{
		apply: func(_ context.Context, cmd []byte) ([]byte, uint64, error) { return nil, uint64(len(cmd)), nil },
		read: func(ctx context.Context) (uint64, error) {
			close(gaveUp)
			<-ctx.Done()
			return 0, ctx.Err()
		},
	}
	s := NewServer(ServerConfig{Quorum: f})
	defer s.Close()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.Serve(ln)
	var r *recorder
	pool := NewPoolTo(func(ctx context.Context, addr string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
		r = &recorder{Conn: c}
		return r, err
	})
	defer pool.Close()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	send := func(n int) {
		if _, _, err := propose(ctx, pool, ln.Addr().String(), make([]byte, n)); err != nil {
			t.Error(err)
		}
	}
	for _, n := range []int{0, 1, 100, 16 << 10, 300 << 10} {
		send(n)
	}
	var all sync.WaitGroup
	for range 20 {
		all.Go(func() { send(40 << 10) })
	}
	all.Wait()
	given, giveUp := context.WithCancel(ctx)
	go func() { <-gaveUp; giveUp() }()
	if _, err := readIndex(given, pool, ln.Addr().String()); err == nil {
		t.Error("a call that was given up returned")
	}
	c, err := pool.Conn(ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	stream, err := clusterpb.NewWorkersClient(c).Session(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := stream.Recv(); status.Code(err) != codes.Unimplemented {
		t.Error(err)
	}
	send(1) // what comes before it has been sent
	r.mu.Lock()
	defer r.mu.Unlock()
	return bytes.Clone(r.out.Bytes())
}

// When the calls of a real client are complete, none of their bytes are held, however the bytes are
// split.
func TestNothingIsHeldOfCompleteCalls(t *testing.T) {
	t.Parallel()
	sent := recorded(t)
	for _, part := range []int{1, 7, 4096, 32 << 10, len(sent)} {
		r, most := newReceiving(), int64(0)
		for b := range chunks(sent, part) {
			if err := r.pass(b, time.Now()); err != nil {
				t.Fatal(err)
			}
			most = max(most, r.held)
		}
		if r.held != 0 || len(r.calls) != 0 {
			t.Errorf("parts of %d: %d bytes held of %v", part, r.held, r.calls)
		}
		if part <= 4096 && (most < 300<<10-int64(part) || most > 1<<20) {
			t.Errorf("parts of %d: at most %d bytes were held at once", part, most)
		}
	}
}

func chunks(b []byte, n int) func(yield func([]byte) bool) {
	return func(yield func([]byte) bool) {
		for len(b) > 0 {
			k := min(n, len(b))
			if !yield(b[:k]) {
				return
			}
			b = b[k:]
		}
	}
}

// FuzzReceiving: for any bytes on a connection the held memory does not depend on how they are
// split, and is never negative.
func FuzzReceiving(f *testing.F) {
	f.Add(recorded(f)[:2000], uint8(10))
	f.Fuzz(func(t *testing.T, b []byte, part uint8) {
		whole, parts, now := newReceiving(), newReceiving(), time.Now()
		err := whole.pass(b, now)
		var partErr error
		for p := range chunks(b, int(part)+1) {
			if partErr = parts.pass(p, now); partErr != nil {
				break
			}
		}
		if !errors.Is(partErr, err) || err == nil && whole.held != parts.held || whole.held < 0 ||
			whole.held > int64(len(b))*callCost {
			t.Errorf("%d and %d held, %v and %v", whole.held, parts.held, err, partErr)
		}
	})
}

// stalled is a connection that carries so many bytes to the server and no more.
type stalled struct {
	net.Conn
	left int
	full func() // called when they are sent
}

func (s *stalled) Write(b []byte) (int, error) {
	n, err := s.Conn.Write(b[:min(len(b), s.left)])
	if s.left -= n; s.left == 0 && n > 0 {
		s.full()
	}
	return len(b), err
}

// Messages that never become complete are held up to the bound over all connections. The connection
// with most of them is closed; a client that sends little goes on.
func TestIncompleteMessagesAreBounded(t *testing.T) {
	t.Parallel()
	const bound = 3 << 20
	f := &fakeMaster{apply: func(_ context.Context, cmd []byte) ([]byte, uint64, error) {
		return nil, uint64(len(cmd)), nil
	}}
	s := NewServer(ServerConfig{Quorum: f,
		Memory: limits.NewMemory(bound, slog.New(slog.DiscardHandler))})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.Serve(ln)
	defer s.Close()
	honest := NewPool()
	defer honest.Close()
	send := func(pool *Pool, n int) error {
		_, _, err := propose(soon(t), pool, ln.Addr().String(), make([]byte, n))
		return err
	}
	if err := send(honest, 1<<20); err != nil {
		t.Fatal(err)
	}
	results := make(chan error, 4)
	for range 4 { // four times a megabyte
		full := make(chan struct{})
		pool := NewPoolTo(func(ctx context.Context, addr string) (net.Conn, error) {
			c, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
			return &stalled{Conn: c, left: 1 << 20, full: sync.OnceFunc(func() { close(full) })}, err
		})
		defer pool.Close()
		go func() { results <- send(pool, 2<<20) }()
		await(t, full, "a message that is not complete")
	}
	if err := await(t, results, "the end of a connection"); status.Code(err) != codes.Unavailable {
		t.Errorf("the connection with most: %v", err)
	}
	if err := send(honest, 1000); err != nil {
		t.Error(err)
	}
}

// A call that has begun, and a message that has, must be complete in time.
func TestLateMessages(t *testing.T) {
	t.Parallel()
	now := time.Now()
	r := newReceiving()
	headers := []byte{0, 0, 0, frameHeaders, 4, 0, 0, 0, 1}
	data := []byte{0, 0, 6, frameData, 0, 0, 0, 0, 1, 0, 0, 1, 0, 0, 'x'} // the first byte of 64 KiB
	if err := r.pass(append(make([]byte, clientPreface), headers...), now); err != nil {
		t.Fatal(err)
	}
	if r.late(now.Add(callTime)) != nil || r.late(now.Add(callTime+1)) == nil {
		t.Error("a call without a message")
	}
	now = now.Add(callTime)
	if err := r.pass(data, now); err != nil {
		t.Fatal(err)
	}
	if r.late(now.Add(callTime+time.Second)) != nil || r.late(now.Add(callTime+time.Second+1)) == nil {
		t.Error("a message that is not complete")
	}
	if r.held != callCost+1 {
		t.Errorf("%d bytes held", r.held)
	}
}
