package worker

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"slices"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/hostport"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/launch"
)

const (
	// gatewayName is requested in place of a master's own name, for which its gateway may present the certificate
	// of the web UI. The cluster's CA signs any other name.
	gatewayName = "gateway.firesteel.invalid"
	// leaderPoll is the interval at which a Connect client's connection checks for a new leader.
	leaderPoll = 50 * time.Millisecond
)

// clientSpec returns what a Connect client needs of this worker; nil for other drivers.
func (w *Worker) clientSpec(l *clusterpb.LaunchDriver) *launch.ClientSpec {
	if l.GetConnectToken() == "" {
		return nil
	}
	return &launch.ClientSpec{Token: l.GetConnectToken(), DialGateway: w.dialGateway, Bind: w.bindAddress(),
		Credentials: w.cfg.Credentials}
}

// dialGateway connects to the Spark Connect gateway of the leader, and waits for a leader if there is none. ended
// is closed with the session of that leader.
func (w *Worker) dialGateway(ctx context.Context) (conn net.Conn, ended <-chan struct{}, err error) {
	var leader string
	var port int
	for {
		s := w.leader.session()
		leader, port, ended = s.addr, int(s.welcome.GetConnectPort()), s.ended
		if port != 0 {
			break
		}
		if !delay.For(ctx, leaderPoll) {
			return nil, nil, ctx.Err()
		}
	}
	var addrs []string
	for _, addr := range w.masters.Routes.RPCAddresses([]string{leader}) {
		host, _, _ := net.SplitHostPort(addr)
		addrs = append(addrs, hostport.Join(host, port))
	}
	conn, _, err = rpc.DialFirst(ctx, nil, slices.Compact(addrs)...)
	if err != nil || w.cfg.Credentials == nil {
		return conn, ended, err
	}
	roots := x509.NewCertPool()
	for _, ca := range w.cfg.Credentials.Bundle().Trusted {
		roots.AppendCertsFromPEM([]byte(ca))
	}
	encrypted := tls.Client(conn, &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots, ServerName: gatewayName,
		NextProtos: []string{"h2"}})
	if err := encrypted.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, nil, err
	}
	return encrypted, ended, nil
}
