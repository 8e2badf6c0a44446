package rpc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const patience = 20 * time.Second

// fakeMaster answers by functions.
type fakeMaster struct {
	clusterpb.UnimplementedQuorumServer
	apply func(ctx context.Context, cmd []byte) ([]byte, uint64, error)
	read  func(ctx context.Context) (uint64, error)
}

func (f *fakeMaster) Propose(ctx context.Context, r *clusterpb.ProposeRequest) (*clusterpb.ProposeReply, error) {
	result, index, err := f.apply(ctx, r.GetCommand())
	return &clusterpb.ProposeReply{Result: result, Index: index}, err
}

func (f *fakeMaster) ReadIndex(ctx context.Context, _ *clusterpb.ReadIndexRequest) (*clusterpb.ReadIndexReply, error) {
	index, err := f.read(ctx)
	return &clusterpb.ReadIndexReply{Index: index}, err
}

// propose and readIndex call a master through a pool.
func propose(ctx context.Context, pool *Pool, addr string, cmd []byte) ([]byte, uint64, error) {
	c, err := pool.Quorum(addr)
	if err != nil {
		return nil, 0, err
	}
	r, err := c.Propose(ctx, &clusterpb.ProposeRequest{Command: cmd})
	return r.GetResult(), r.GetIndex(), err
}

func readIndex(ctx context.Context, pool *Pool, addr string) (uint64, error) {
	c, err := pool.Quorum(addr)
	if err != nil {
		return 0, err
	}
	r, err := c.ReadIndex(ctx, &clusterpb.ReadIndexRequest{})
	return r.GetIndex(), err
}

// fakeWorkers holds sessions open until their contexts end, and returns some time later.
type fakeWorkers struct {
	clusterpb.UnimplementedWorkersServer
	open, told, release chan struct{}
}

func (f *fakeWorkers) Session(s clusterpb.Workers_SessionServer) error {
	close(f.open)
	<-s.Context().Done()
	close(f.told)
	<-f.release
	return s.Context().Err()
}

// running is a server on a shared port, as a master has it, and a pool to call it by.
func running(t *testing.T, m clusterpb.QuorumServer, w clusterpb.WorkersServer) (*Server, *Pool, string) {
	t.Helper()
	ln, err := Listen("gRPC", "127.0.0.1", 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	addr := ln.Addr().String()
	grpc, raft := Share(ln)
	s, pool := NewServer(ServerConfig{Quorum: m, Workers: w}), NewPool()
	s.Serve(grpc)
	t.Cleanup(func() {
		pool.Close()
		if err := errors.Join(s.Close(), raft.Close()); err != nil {
			t.Error(err)
		}
	})
	return s, pool, addr
}

func soon(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

func await[T any](t *testing.T, c <-chan T, what string) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(patience):
		t.Fatalf("waited in vain for %s", what)
		panic("not reached")
	}
}

// Errors by which callers decide survive a call: the leader, and the code.
func TestErrorsKeepWhatCallersDecideBy(t *testing.T) {
	t.Parallel()
	given := make(chan error, 1)
	f := &fakeMaster{apply: func(context.Context, []byte) ([]byte, uint64, error) { return nil, 0, <-given }}
	_, pool, addr := running(t, f, nil)
	known := &NotLeaderError{LeaderID: "m2", LeaderRPC: "h2:7078", Term: 7}
	unknown := &NotLeaderError{Term: 8}
	for _, c := range []struct {
		given error
		code  codes.Code
		want  *NotLeaderError
		text  string
	}{
		{known, codes.FailedPrecondition, known, "the leader is m2 at h2:7078"},
		{unknown, codes.FailedPrecondition, unknown, "no leader is known"},
		{known.GRPCStatus().Err(), codes.FailedPrecondition, known, "m2"},
		{status.Error(codes.InvalidArgument, "unknown command"), codes.InvalidArgument, nil, "unknown command"},
		{errors.New("something else"), codes.Unknown, nil, "something else"},
	} {
		given <- c.given
		_, _, err := propose(soon(t), pool, addr, nil)
		if status.Code(err) != c.code || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%v came as %v (%s)", c.given, err, status.Code(err))
		}
		got, ok := NotLeader(err)
		if ok != (c.want != nil) || ok && *got != *c.want {
			t.Errorf("%v: not the leader, but %+v", c.given, got)
		}
	}
}

func TestNotLeaderOfOtherErrors(t *testing.T) {
	t.Parallel()
	for _, err := range []error{nil, errors.New("x"), status.Error(codes.FailedPrecondition, "promised to another")} {
		if n, ok := NotLeader(err); ok {
			t.Errorf("%v: %+v", err, n)
		}
	}
	own := &NotLeaderError{LeaderID: "m1", LeaderRPC: "h:1", Term: 1}
	if n, ok := NotLeader(fmt.Errorf("x: %w", own)); !ok || n != own {
		t.Errorf("got %+v", n)
	}
}

// The caller's deadline reaches the master.
func TestDeadlinesTravel(t *testing.T) {
	t.Parallel()
	ended := make(chan error, 1)
	ready := func(context.Context, []byte) ([]byte, uint64, error) { return nil, 0, nil }
	f := &fakeMaster{apply: ready, read: func(ctx context.Context) (uint64, error) {
		if _, ok := ctx.Deadline(); !ok {
			t.Error("no deadline")
		}
		<-ctx.Done()
		ended <- ctx.Err()
		return 0, ctx.Err()
	}}
	_, pool, addr := running(t, f, nil)
	// The connection is made first: on a busy machine that alone can take longer than the deadline.
	if _, _, err := propose(soon(t), pool, addr, nil); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err := readIndex(ctx, pool, addr); status.Code(err) != codes.DeadlineExceeded {
		t.Errorf("got %v", err)
	}
	if err := await(t, ended, "the end of the work"); err == nil {
		t.Error("the work went on")
	}
}

func TestMessageSizes(t *testing.T) {
	t.Parallel()
	f := &fakeMaster{apply: func(_ context.Context, cmd []byte) ([]byte, uint64, error) {
		return cmd[:len(cmd)/2], 1, nil
	}}
	_, pool, addr := running(t, f, nil)
	large := bytes.Repeat([]byte{7}, 8<<20) // over gRPC's own limit of 4 MiB, both ways
	if got, _, err := propose(soon(t), pool, addr, large); err != nil || len(got) != len(large)/2 {
		t.Errorf("8 MiB: %d bytes, %v", len(got), err)
	}
	if _, _, err := propose(soon(t), pool, addr,
		make([]byte, maxRequest+1)); status.Code(err) != codes.ResourceExhausted {
		t.Errorf("over the limit: %v", err)
	}
	if got, _, err := propose(soon(t), pool, addr, []byte("ok")); err != nil || string(got) != "o" {
		t.Errorf("and after it: %q, %v", got, err)
	}
}

func TestPoolErrors(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	unused := ln.Addr().String()
	ln.Close()
	pool := NewPool()
	if _, err := readIndex(soon(t), pool, unused); status.Code(err) != codes.Unavailable ||
		!strings.Contains(err.Error(), unused) {
		t.Errorf("without a server: %v", err)
	}
	pool.Close()
	pool.Close()
	if _, err := readIndex(soon(t), pool, unused); !errors.Is(err, errPoolClosed) {
		t.Errorf("after Close: %v", err)
	}
}

// A master that comes back at its address is reached by the connection that the pool has.
func TestThePoolFindsARestartedMaster(t *testing.T) {
	t.Parallel()
	f := &fakeMaster{read: func(context.Context) (uint64, error) { return 1, nil }}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := ln.Addr().String()
	pool := NewPool()
	defer pool.Close()
	for range 3 {
		s := NewServer(ServerConfig{Quorum: f})
		s.Serve(ln)
		ctx := soon(t)
		for {
			// UNAVAILABLE is what callers ask again after.
			_, err = readIndex(ctx, pool, addr)
			if status.Code(err) != codes.Unavailable {
				break
			}
		}
		if err := errors.Join(err, s.Close()); err != nil {
			t.Fatal(err)
		}
		if ln, err = net.Listen("tcp", addr); err != nil {
			t.Skip("another process has taken the port: ", err)
		}
	}
	ln.Close()
}

// Close ends sessions and waits for their handlers.
func TestCloseEndsSessions(t *testing.T) {
	t.Parallel()
	w := &fakeWorkers{open: make(chan struct{}), told: make(chan struct{}), release: make(chan struct{})}
	s, _, addr := running(t, &fakeMaster{}, w)
	c, err := NewConn(addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	stream, err := clusterpb.NewWorkersClient(c).Session(soon(t), grpc.WaitForReady(true))
	if err != nil {
		t.Fatal(err)
	}
	await(t, w.open, "the session")
	closed := make(chan error, 1)
	go func() { closed <- s.Close() }()
	await(t, w.told, "the end of the session's context")
	select {
	case <-closed:
		t.Error("Close did not wait for the handler")
		closed <- nil
	case <-time.After(50 * time.Millisecond): // longer than a Close that does not wait takes
	}
	close(w.release)
	if err := await(t, closed, "Close"); err != nil {
		t.Error(err)
	}
	if _, err := stream.Recv(); err == nil {
		t.Error("the session goes on")
	}
}

func TestCloseOfAServerThatNeverServed(t *testing.T) {
	t.Parallel()
	s := NewServer(ServerConfig{Quorum: &fakeMaster{}})
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// A call whose handler panics fails, and the server keeps running.
func TestAHandlerThatPanics(t *testing.T) {
	goroutines.ExpectPanics(t)
	m := &fakeMaster{read: func(context.Context) (uint64, error) { panic("over a record") }}
	_, pool, addr := running(t, m, panickingWorkers{})
	if _, err := readIndex(soon(t), pool, addr); err == nil {
		t.Error("it was answered")
	}
	conn, err := NewConn(addr)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	session, err := clusterpb.NewWorkersClient(conn).Session(soon(t))
	if err == nil {
		_, err = session.Recv()
	}
	if status.Code(err) != codes.Unknown {
		t.Errorf("the session ends with %v", err)
	}
	m.read = func(context.Context) (uint64, error) { return 7, nil }
	if index, err := readIndex(soon(t), pool, addr); err != nil || index != 7 {
		t.Errorf("afterwards: %d, %v", index, err)
	}
}

type panickingWorkers struct {
	clusterpb.UnimplementedWorkersServer
}

func (panickingWorkers) Session(clusterpb.Workers_SessionServer) error { panic("over a record") }

// HTTP clients of the gRPC port are told the right port.
func TestHTTPClientsAreRedirected(t *testing.T) {
	t.Parallel()
	s := NewServer(ServerConfig{Quorum: &fakeMaster{},
		SparkURL: "spark://m1:7077"})
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.Serve(ln)
	defer s.Close()
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		r, err := http.NewRequestWithContext(soon(t), method, "http://"+ln.Addr().String()+"/v1/cluster",
			strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		resp, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if resp.StatusCode != http.StatusMisdirectedRequest || !strings.Contains(string(text), "spark://m1:7077") ||
			err != nil {
			t.Errorf("%s: %s %q %v", method, resp.Status, text, err)
		}
	}
}
