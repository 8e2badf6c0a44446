package gateway

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// These tests put gRPC servers that exit or stall on demand behind the gateway. test/e2e has Spark's.

// rawCodec leaves messages as bytes.
type rawCodec struct{}

func (rawCodec) Name() string                    { return "proto" }
func (rawCodec) Marshal(v any) ([]byte, error)   { return *v.(*[]byte), nil }
func (rawCodec) Unmarshal(b []byte, v any) error { *v.(*[]byte) = slices.Clone(b); return nil }

type testServer struct {
	servers.Server
	spec    servers.Spec
	address string
	grpc    *grpc.Server
	exited  chan struct{}
}

// testCluster is a gateway and its Servers.
type testCluster struct {
	*testing.T
	gateway *Gateway
	address string
	handle  func(s *testServer, request []byte, stream grpc.ServerStream) error

	noLeader, unreachable, revoked atomic.Bool
	starved                        chan error // the result of a waiting Starved

	mu       sync.Mutex
	started  []*testServer
	live     map[fsm.ServerKey]*testServer
	startErr error
	notices  []servers.Notice

	openings   []servers.Opening
	openingErr error
}

// newTestCluster returns a cluster whose servers echo. With credentials, a token is a user's name.
func newTestCluster(t *testing.T, secured *authority.Credentials) *testCluster {
	c := &testCluster{T: t, live: map[fsm.ServerKey]*testServer{}, starved: make(chan error)}
	c.handle = func(_ *testServer, request []byte, stream grpc.ServerStream) error { return stream.SendMsg(&request) }
	log := slog.New(slog.DiscardHandler)
	guard := access.Deps{Log: log, Barrier: c.barrier}
	if secured != nil {
		guard.Identify = c.identify
	}
	c.gateway = New(t.Context(), Deps{Log: log, Guard: access.New(guard), Servers: c,
		Replica: &fsmtest.Replica{OnReadBarrier: c.barrier, OnState: fsm.New(fsm.Config{}).State}, Prepare: c.prepare,
		Gateways: func() []string { return []string{"m1:15002"} }})
	c.gateway.patience = 0
	ln, server := c.listen(), c.gateway.Server()
	c.address = ln.Addr().String()
	go func() { _ = httpserver.Serve(server, ln, Certificates{Credentials: secured}.TLS()) }()
	t.Cleanup(func() {
		server.Close()
		c.gateway.Wait()
	})
	return c
}

func (c *testCluster) listen() net.Listener {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	return ln
}

func (c *testCluster) barrier(context.Context) error {
	if c.noLeader.Load() {
		return errors.New("no leader")
	}
	return nil
}

func (c *testCluster) prepare(context.Context, servers.Server) ([]servers.Notice, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.notices, nil
}

func (c *testCluster) identify(_ context.Context, token string) (*access.Caller, error) {
	role, ok := map[string]fsm.Role{"ana": fsm.RoleSubmitter, "bob": fsm.RoleSubmitter, "vic": fsm.RoleViewer}[token]
	if !ok || c.revoked.Load() {
		return nil, fsm.ErrTokenRevoked
	}
	return &access.Caller{Role: role, User: token}, nil
}

func (c *testCluster) Find(key fsm.ServerKey) (servers.Server, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s, ok := c.live[key]; ok {
		return s.Server, true
	}
	return servers.Server{}, false
}

func (c *testCluster) Locate(context.Context, fsm.ServerKey, string, string) (servers.Server, bool, error) {
	return servers.Server{}, false, nil
}

func (c *testCluster) Complete(_ context.Context, spec servers.Spec) (servers.Spec, error) {
	return spec, nil
}

func (c *testCluster) Suitable(_ context.Context, spec servers.Spec) (servers.Server, bool) {
	return c.Find(spec.Key())
}

func (c *testCluster) Configure(_ context.Context, _ servers.Server, o servers.Opening) ([]string, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.openings = append(c.openings, o)
	return nil, c.openingErr
}

func (c *testCluster) Ensure(_ context.Context, spec servers.Spec) (servers.Server, error) {
	if server, running := c.Find(spec.Key()); running {
		return server, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.startErr != nil {
		return servers.Server{}, c.startErr
	}
	ln, id := c.listen(), fmt.Sprint("driver-", len(c.started))
	s := &testServer{spec: spec, address: ln.Addr().String(), exited: make(chan struct{}),
		Server: servers.Server{ID: id, Key: spec.Key(), Version: "4.3.0", Token: "of-" + id, Ready: true}}
	s.grpc = grpc.NewServer(grpc.ForceServerCodec(rawCodec{}), grpc.UnknownServiceHandler(
		func(_ any, stream grpc.ServerStream) error {
			got := metadata.ValueFromIncomingContext(stream.Context(), "authorization")
			if !slices.Equal(got, []string{"Bearer " + s.Token}) {
				return status.Errorf(codes.Unauthenticated, "the server got %q", got)
			}
			var request []byte
			if err := stream.RecvMsg(&request); err != nil {
				return err
			}
			return c.handle(s, request, stream)
		}))
	go func() { _ = s.grpc.Serve(ln) }()
	c.Cleanup(s.grpc.Stop)
	c.started, c.live[s.Key] = append(c.started, s), s
	return s.Server, nil
}

func (c *testCluster) Await(_ context.Context, s servers.Server) (servers.Server, error) {
	return s, nil
}

func (c *testCluster) all() []*testServer {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.started)
}

func (c *testCluster) byID(s servers.Server) *testServer {
	all := c.all()
	return all[slices.IndexFunc(all, func(o *testServer) bool { return o.ID == s.ID })]
}

func (c *testCluster) Dial(ctx context.Context, s servers.Server) (net.Conn, error) {
	if c.unreachable.Load() {
		return nil, errors.New("no route to host")
	}
	return new(net.Dialer).DialContext(ctx, "tcp", c.byID(s).address)
}

func (c *testCluster) Ended(ctx context.Context, s servers.Server) error {
	select {
	case <-c.byID(s).exited:
		return &servers.EndedError{ID: s.ID, Reason: "out of memory"}
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *testCluster) Starved(ctx context.Context, _ servers.Server) error {
	select {
	case err := <-c.starved:
		return err
	case <-ctx.Done():
		return nil
	}
}

func (c *testCluster) LastEnd(fsm.ServerKey) *servers.EndedError { return nil }

func (c *testCluster) Properties(s servers.Server) map[string]string {
	properties := map[string]string{serverjar.SessionPythonProperty: "true"}
	maps.Copy(properties, c.byID(s).spec.Properties)
	return properties
}

func (c *testCluster) Given(s servers.Server) map[string]string { return c.byID(s).spec.Properties }

// remove ends a server in the state, and leaves its connections open as a lost host does.
func (c *testCluster) remove(s *testServer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.live, s.Key)
	close(s.exited)
}

type testClient struct {
	*testing.T
	conn    *grpc.ClientConn
	headers []string
}

func (c *testCluster) client(options ...grpc.DialOption) testClient {
	conn, err := grpc.NewClient("passthrough:///"+c.address, append([]grpc.DialOption{grpc.WithNoProxy(),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithInitialWindowSize(1 << 16),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(rawCodec{}), grpc.MaxCallRecvMsgSize(1<<30))}, options...)...)
	if err != nil {
		c.Fatal(err)
	}
	c.Cleanup(func() { conn.Close() })
	return testClient{T: c.T, conn: conn}
}

func (c testClient) with(headers ...string) testClient {
	c.headers = slices.Concat(c.headers, headers)
	return c
}

func (c testClient) context() context.Context {
	return metadata.AppendToOutgoingContext(c.Context(), c.headers...)
}

func (c testClient) call(method string, request []byte) (reply []byte, err error) {
	err = c.conn.Invoke(c.context(), servicePath+method, &request, &reply)
	return reply, err
}

func (c testClient) ok(method string, request []byte) []byte {
	c.Helper()
	reply, err := c.call(method, request)
	if err != nil {
		c.Fatalf("%s: %v", method, err)
	}
	return reply
}

// fails checks the error of a call, and reports whether it makes the client close its session.
func (c testClient) fails(method string, request []byte, code codes.Code, text string) (closes bool) {
	c.Helper()
	_, err := c.call(method, request)
	return c.is(err, code, text)
}

func (c testClient) is(err error, code codes.Code, text string) (closes bool) {
	c.Helper()
	s := status.Convert(err)
	if s.Code() != code || !strings.Contains(s.Message(), text) {
		c.Fatalf("got %v, want %v with %q", err, code, text)
	}
	return slices.ContainsFunc(s.Details(), func(d any) bool {
		return d.(*errdetails.ErrorInfo).GetMetadata()["errorClass"] == "INVALID_HANDLE.SESSION_CHANGED"
	})
}

// stream starts a query, receives its first message, and returns a function that receives the next.
func (c testClient) stream() func() error {
	c.Helper()
	s, err := c.conn.NewStream(c.context(), &grpc.StreamDesc{ServerStreams: true}, servicePath+executePlan)
	if err != nil {
		c.Fatal(err)
	}
	next := func() error { return s.RecvMsg(new([]byte)) }
	if err := errors.Join(s.SendMsg(&query), s.CloseSend(), next()); err != nil {
		c.Fatal(err)
	}
	return next
}

// stall sends one message, and then nothing.
func stall(_ *testServer, request []byte, stream grpc.ServerStream) error {
	err := stream.SendMsg(&request)
	<-stream.Context().Done()
	return err
}

func TestOneServerPerUserAndName(t *testing.T) {
	c := newTestCluster(t, nil)
	client := c.client()
	large := message(nested(strings.Repeat("plan", 500_000), 3))
	for _, request := range [][]byte{query, large, slices.Concat(nested(sessionID, 1), nested("bob", 2, 1))} {
		if !bytes.Equal(client.ok(executePlan, request), request) {
			t.Error("a message was changed")
		}
	}
	client.with("server", "etl").ok(executePlan, query)
	var keys []string
	for _, s := range c.all() {
		keys = append(keys, s.Key.User+"/"+s.Key.Name)
	}
	if want := []string{"ana/default", "bob/default", "ana/etl"}; !slices.Equal(keys, want) {
		t.Errorf("started %v, want %v", keys, want)
	}
}

func TestStarvedQueryFailsAndKeepsItsSession(t *testing.T) {
	c := newTestCluster(t, nil)
	c.handle = stall
	client := c.client()
	next := client.stream()
	c.starved <- errors.New("no executor")
	if client.is(next(), codes.ResourceExhausted, "no executor") {
		t.Error("the session was closed")
	}
}

func TestErrorsOfTheServerPassThrough(t *testing.T) {
	c := newTestCluster(t, nil)
	c.handle = func(_ *testServer, request []byte, stream grpc.ServerStream) error {
		if bytes.Equal(request, query) {
			_ = stream.SendMsg(&request)
		}
		return status.Error(codes.Internal, "100% Spark's")
	}
	client := c.client()
	client.fails("AnalyzePlan", message(), codes.Internal, "100% Spark's")
	client.is(client.stream()(), codes.Internal, "100% Spark's")
}

func TestSlowClientSlowsTheServer(t *testing.T) {
	const total, allowedAhead = 256, 32 // messages of 256 KiB
	c := newTestCluster(t, nil)
	var received atomic.Int64
	c.handle = func(_ *testServer, _ []byte, stream grpc.ServerStream) error {
		batch := make([]byte, 256<<10)
		for sent := range int64(total) {
			if ahead := sent - received.Load(); ahead > allowedAhead {
				return fmt.Errorf("%d messages are buffered", ahead)
			}
			if err := stream.SendMsg(&batch); err != nil {
				return err
			}
		}
		return nil
	}
	next := c.client().stream()
	time.Sleep(200 * time.Millisecond) // the pause of a slow reader; a shorter one only weakens the test
	var err error
	for ; err == nil; err = next() {
		received.Add(1)
	}
	if err != io.EOF || received.Load() != total {
		t.Errorf("%d messages, then %v", received.Load(), err)
	}
}

func TestBuilderSettingsSizeTheServer(t *testing.T) {
	c := newTestCluster(t, nil)
	c.handle = func(_ *testServer, _ []byte, stream grpc.ServerStream) error {
		reply := nested("Failed to set spark.executor.memory to 2g due to [CANNOT_MODIFY_CONFIG]", warningsField)
		return stream.SendMsg(&reply)
	}
	client := c.client()
	sized := setRequest(true, "spark.executor.memory", "2g", "spark.pyspark.python", "py", "spark.sql.x", "1")
	if warning := field(client.ok(configure, sized), warningsField); warning != nil {
		t.Errorf("a setting that applies causes the warning %q", warning)
	}
	if spec := c.all()[0].spec; len(spec.Properties) != 1 || spec.Version != "4.3.0" {
		t.Errorf("started with %+v", spec)
	}
	warning := field(client.ok(configure, setRequest(true, "spark.executor.memory", "4g")), warningsField)
	if !bytes.HasPrefix(warning, []byte("Settings not applied: spark.executor.memory.")) {
		t.Errorf("another value causes the warning %q", warning)
	}
}

func TestCallsThatStartNoServer(t *testing.T) {
	c := newTestCluster(t, nil)
	client := c.client()
	for _, method := range []string{releaseExecute, releaseSession} {
		if got := field(client.ok(method, message()), 1); string(got) != sessionID {
			t.Errorf("%s returns the session %q", method, got)
		}
	}
	client.fails(executePlan, cleanup, codes.FailedPrecondition, "no Spark Connect server")
	handlingError := message(nested("spark.sql.connect.serverStacktrace.enabled", 3, 2, 1))
	client.fails(configure, handlingError, codes.FailedPrecondition, "no Spark Connect server")
	client.fails(configure, setRequest(true, "a", strings.Repeat("x", maxPrefix)), codes.InvalidArgument, "too large")
	client.fails(configure, probe, codes.FailedPrecondition, "no Spark Connect server") // after the failed start
	if !client.fails(executePlan, slices.Concat(query, observed), codes.Internal, "session lost") ||
		!client.fails(reattachExecute, message(nested("response-id", 5)), codes.Internal, "session lost") ||
		client.fails(configure, slices.Concat(probe, observed), codes.Internal, "session lost") {
		t.Error("a lost session must be closed by exactly those errors that the user sees")
	}
	if n := len(c.all()); n != 0 {
		t.Errorf("%d servers were started", n)
	}
}

func TestLostServerFailsItsSessions(t *testing.T) {
	c := newTestCluster(t, nil)
	c.handle = func(s *testServer, request []byte, stream grpc.ServerStream) error {
		if s.ID == "driver-0" {
			return stall(s, request, stream)
		}
		return stream.SendMsg(&request)
	}
	client := c.client()
	next := client.stream()
	c.remove(c.all()[0])
	if !client.is(next(), codes.Internal, "driver-0 has stopped: out of memory") {
		t.Error("the client would keep its session")
	}
	client.ok(executePlan, slices.Concat(nested("another session", 1), nested("ana", 2, 1)))
	client.fails(reattachExecute, message(), codes.Internal, "driver-0 has stopped: out of memory")
}

func TestBrokenConnectionLetsTheClientReattach(t *testing.T) {
	c := newTestCluster(t, nil)
	c.handle = stall
	client := c.client()
	next := client.stream()
	c.all()[0].grpc.Stop()
	client.is(next(), codes.Unavailable, "")
}

func TestFailuresAreNotRetriedSilently(t *testing.T) {
	c := newTestCluster(t, nil)
	client := c.client()
	c.mu.Lock()
	c.startErr = &servers.UnplacedError{Reason: "no worker has 64 GiB"}
	c.mu.Unlock()
	client.fails(executePlan, query, codes.ResourceExhausted, "no worker has 64 GiB")
	c.mu.Lock()
	c.startErr = nil
	c.mu.Unlock()
	c.noLeader.Store(true)
	client.fails(executePlan, query, codes.FailedPrecondition, "no leader")
	c.noLeader.Store(false)
	c.unreachable.Store(true)
	client.fails(executePlan, query, codes.FailedPrecondition, "unreachable from this master")
	client.fails(executePlan, message(nested("x spark/4.10.0", 4)), codes.FailedPrecondition, "pyspark-client==4.3.*")
}

func TestSecuredCluster(t *testing.T) {
	ca, err := authority.New()
	if err != nil {
		t.Fatal(err)
	}
	master, err := ca.Credentials(authority.Master, "m1")
	if err != nil {
		t.Fatal(err)
	}
	c := newTestCluster(t, master)
	c.handle = func(s *testServer, request []byte, stream grpc.ServerStream) error {
		if bytes.Equal(request, query) {
			return stall(s, request, stream)
		}
		user := []byte(s.Key.User)
		return stream.SendMsg(&user)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(Certificates{Credentials: master}.Trusted()))
	encrypted := func(name string) testClient {
		config := &tls.Config{RootCAs: roots, ServerName: name}
		return c.client(grpc.WithTransportCredentials(credentials.NewTLS(config)))
	}
	as := func(token string) testClient { return encrypted("").with("authorization", "Bearer "+token) }

	c.client().fails(executePlan, query, codes.Unauthenticated, "requires a token; run eval")
	encrypted("any.example").fails(executePlan, query, codes.Unauthenticated, "requires a token")
	as("eve").fails(executePlan, query, codes.Unauthenticated, "authentication failed")
	as("vic").fails(executePlan, query, codes.PermissionDenied, "role submitter")
	remote, reply := httptest.NewRequest(http.MethodPost, servicePath+executePlan, nil), httptest.NewRecorder()
	remote.ProtoMajor = 2
	remote.Header = http.Header{"Content-Type": {"application/grpc"}, "Authorization": {"Bearer ana"}}
	c.gateway.ServeHTTP(reply, remote)
	if text := reply.Header().Get("Grpc-Message"); !strings.Contains(text, "without TLS") || len(c.all()) != 0 {
		t.Errorf("plain text from another host: %q; %d servers", text, len(c.all()))
	}

	next := as("ana").stream()
	if user := as("bob").ok(executePlan, message()); string(user) != "bob" { // the message claims to be ana's
		t.Errorf("bob has reached the server of %s", user)
	}
	c.noLeader.Store(true)
	as("ana").ok(reattachExecute, message())
	as("ana").fails(executePlan, message(), codes.FailedPrecondition, "no leader")
	c.revoked.Store(true)
	as("ana").is(next(), codes.Unauthenticated, "authentication failed")
}
