package worker

import (
	"errors"
	"log/slog"
	"net"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// maxRPCFrame bounds a message to the worker's Spark port, in bytes. Executors only check that the
// endpoint exists.
const maxRPCFrame = 64 << 10

// sparkPort serves Spark's RPC.
type sparkPort struct {
	address *net.TCPAddr
	auth    *auth.Authenticator
	env     *rpcenv.Env
}

// serveSparkPort serves a listener until env is closed.
func serveSparkPort(log *slog.Logger, listener net.Listener, spark *config.Worker, incarnation string) sparkPort {
	p := sparkPort{address: listener.Addr().(*net.TCPAddr), auth: auth.New(spark.Auth)}
	p.env = rpcenv.New(rpcenv.Config{
		Address: wire.Address{Host: spark.Host, Port: p.address.Port}, MaxFrame: maxRPCFrame, Logger: log,
		Endpoints: endpoints(log, incarnation), Auth: p.auth,
	})
	limited := limits.Listen
	if spark.Auth.Enabled() {
		limited = limits.ListenAuthenticated
	}
	p.env.Serve(limited(listener, limits.Connections(0.4, 10_000), "worker", log))
	return p
}

// endpoints returns the endpoints of the worker's Spark port: "Worker", which executors and drivers
// watch, and one by which masters recognise this process.
func endpoints(log *slog.Logger, incarnation string) map[string]rpcenv.Endpoint {
	e := watchedEndpoint{log}
	return map[string]rpcenv.Endpoint{"Worker": e, rpc.IncarnationEndpoint(incarnation): e}
}

// watchedEndpoint is an endpoint whose connections executors and drivers keep open. They exit when
// the connection breaks.
type watchedEndpoint struct{ log *slog.Logger }

// Receive ignores one-way messages: masters use the session.
func (watchedEndpoint) Receive(*rpcenv.Peer, messages.Message) {}

var errNotSupported = errors.New("this is a Firesteel worker: its masters use gRPC")

// ReceiveAndReply refuses all requests.
func (e watchedEndpoint) ReceiveAndReply(_ *rpcenv.Peer, m messages.Message) (messages.Message, error) {
	e.log.Warn("message not supported", "message", m.ClassName())
	return nil, errNotSupported
}
