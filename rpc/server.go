package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/firesteel/firesteel/lib/goroutines"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"
)

// ServerConfig of a Server. A service that is nil is not served.
type ServerConfig struct {
	Quorum       clusterpb.QuorumServer
	Peers        clusterpb.PeersServer
	Reachability clusterpb.ReachabilityServer
	Workers      clusterpb.WorkersServer
	Admin        clusterpb.AdminServer
	Usage        clusterpb.UsageServer
	Logs         clusterpb.LogsServer
	Certificates clusterpb.CertificatesServer
	Access       clusterpb.AccessServer
	Users        clusterpb.UsersServer
	Secrets      clusterpb.SecretsServer
	Catalogs     clusterpb.CatalogsServer
	Queues       clusterpb.QueuesServer
	Schedules    clusterpb.SchedulesServer
	Pools        clusterpb.PoolsServer
	Applications clusterpb.ApplicationsServer
	Jobs         clusterpb.JobsServer

	// Guard decides who may call what. nil: only machines may call, and everybody where connections are
	// not encrypted.
	Guard *access.Guard
	// Interceptor wraps the unary calls that Guard has admitted; may be nil.
	Interceptor interface {
		Intercept(context.Context, any, *grpc.UnaryServerInfo, grpc.UnaryHandler) (any, error)
	}
	// SparkURL is the address for Spark's programs and HTTP clients. HTTP clients that connect here
	// are told.
	SparkURL string
	// Memory bounds the messages of all connections until their calls are answered; nil: no bound.
	Memory *limits.Memory
}

// Server serves a master's gRPC port.
type Server struct {
	grpc *grpc.Server
	done chan struct{} // nil until Serve; closed when serving has ended
	err  error         // why; set before done is closed
}

const (
	// maxRequest bounds one message to a server, in bytes: a command of raftnode.MaxCommandBytes
	// with its envelope. Snapshots are sent in pieces.
	maxRequest = 17 << 20
	// maxReply bounds one message to a client: workers receive descriptions of applications,
	// operators lists with thousands of rows.
	maxReply = 64 << 20

	// maxCalls bounds the concurrent calls on one connection. Others wait at the client; a follower
	// forwards the requests of all of its clients by one connection.
	maxCalls = 2000

	// Windows of HTTP/2 in bytes. callWindow bounds what a call may send before it is read, except
	// for a message that is being read; by default grpc-go lets this window grow to 16 MiB.
	// connWindow is no limit: grpc-go renews it for all that arrives.
	callWindow = 64 << 10
	connWindow = 8 << 20

	maxHeaders = 16 << 10 // bytes of a call's metadata

	// readBuffer is held by each connection, and so for each worker; grpc-go's default is 32 KiB. Larger
	// frames bypass it.
	readBuffer = 2 << 10
	// writeBuffer is held by a connection while it writes, which thousands do at once when heartbeats are
	// acknowledged; grpc-go's default is 32 KiB.
	writeBuffer = 8 << 10
)

// NewServer returns a server; Serve starts it.
func NewServer(cfg ServerConfig) *Server {
	unary := []grpc.UnaryServerInterceptor{recoverCall, admitter{cfg.Guard}.call, takeOrigin}
	if cfg.Interceptor != nil {
		unary = append(unary, cfg.Interceptor.Intercept)
	}
	s := &Server{grpc: grpc.NewServer(
		grpc.ForceServerCodecV2(newCodec()),
		grpc.Creds(newMetering(cfg)), grpc.UnaryInterceptor(takeUnary), grpc.StreamInterceptor(takeStream),
		grpc.ChainUnaryInterceptor(unary...),
		grpc.ChainStreamInterceptor(recoverStream, admitter{cfg.Guard}.stream, takeOriginOfStream),
		grpc.WaitForHandlers(true), grpc.MaxRecvMsgSize(maxRequest), grpc.MaxSendMsgSize(maxReply),
		grpc.MaxHeaderListSize(maxHeaders), grpc.ReadBufferSize(readBuffer), grpc.WriteBufferSize(writeBuffer),
		grpc.ConnectionTimeout(firstByteTimeout), grpc.MaxConcurrentStreams(maxCalls),
		grpc.StaticStreamWindowSize(callWindow), grpc.StaticConnWindowSize(connWindow),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 15 * time.Second, Timeout: 5 * time.Second}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second,
			PermitWithoutStream: true}),
	)}
	for _, service := range cfg.services() {
		if service.handler != nil {
			s.grpc.RegisterService(service.desc, service.handler)
		}
	}
	return s
}

// recoverCall and recoverStream are interceptors that turn a panic of a handler into an error of
// the call. A panic would end the process, and the same call, repeated, the next master.
func recoverCall(
	ctx context.Context, r any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler,
) (reply any, err error) {
	err = goroutines.Catch(slog.Default(), info.FullMethod,
		func() (err error) { reply, err = next(ctx, r); return err })
	return reply, err // has the code Unknown, after which the client asks another master
}

func recoverStream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, next grpc.StreamHandler) error {
	return goroutines.Catch(slog.Default(), info.FullMethod, func() error { return next(server, stream) })
}

// Serve accepts connections from all listeners until Close. It is called once.
func (s *Server) Serve(listeners ...net.Listener) {
	s.done = make(chan struct{})
	ended := make(chan error, len(listeners))
	for _, ln := range listeners {
		go func() { ended <- s.grpc.Serve(ln) }()
	}
	go func() {
		defer close(s.done)
		for range listeners {
			if err := <-ended; !errors.Is(err, grpc.ErrServerStopped) {
				s.err = errors.Join(s.err, err)
			}
		}
	}()
}

// Close cancels the contexts of all calls, including sessions, which never end by themselves, and
// waits for the handlers.
func (s *Server) Close() error {
	s.grpc.Stop()
	if s.done == nil {
		return nil
	}
	<-s.done
	if s.err != nil {
		return fmt.Errorf("serve gRPC: %w", s.err)
	}
	return nil
}
