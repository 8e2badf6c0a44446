package launch

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/serverrelay"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/hostport"
)

// A Spark Connect URL has one host. So a Connect client dials a relay on loopback, which leads each connection to
// the present leader. The relay adds no credential: the gateway checks the token of each call.

const (
	// gatewayDialTimeout is below the 20 s after which a gRPC client gives up a connection attempt.
	gatewayDialTimeout = 15 * time.Second
	// maxRelayed bounds the connections of a relay, which every account on the host can reach.
	maxRelayed  = 256
	acceptPause = 100 * time.Millisecond
)

// relayToGateway opens the relay of a Connect client, which works until stop is called. It does nothing for other
// drivers.
func (r *driverRun) relayToGateway() (stop func(), err error) {
	if r.spec.Workload() != fsm.WorkloadConnectJob {
		return func() {}, nil
	}
	ln, err := r.cfg.Supervisor.Listen(DriverKey(r.spec.RunID)+"/gateway", func() (net.Listener, error) {
		return net.Listen("tcp", hostport.Join(serverLoopback, 0)) // the supervisor keeps it for the next agent
	})
	if err != nil {
		return func() {}, fmt.Errorf("open the relay to the Spark Connect gateway: %w", err)
	}
	r.gatewayRelay = ln.Addr().String()
	ctx, cancel := context.WithCancel(context.Background()) // a script may use its session after SIGTERM
	var all sync.WaitGroup
	slots := make(chan struct{}, maxRelayed)
	all.Go(func() {
		for {
			slots <- struct{}{}
			conn, err := ln.Accept()
			if err != nil {
				if <-slots; errors.Is(err, net.ErrClosed) || !delay.For(ctx, acceptPause) {
					return
				}
				continue
			}
			all.Go(func() {
				defer func() { conn.Close(); <-slots }()
				if err := r.spec.Client.relay(ctx, conn); err != nil && ctx.Err() == nil {
					r.log.Warn("Spark Connect gateway unreachable", "error", err) // the client retries silently
				}
			})
		}
	})
	return func() { cancel(); ln.Close(); all.Wait() }, nil
}

// relay joins a connection with one to the leader's gateway. A failover ends it, and the client reconnects.
func (c *ClientSpec) relay(ctx context.Context, conn net.Conn) error {
	dial, cancel := context.WithTimeout(ctx, gatewayDialTimeout)
	gateway, ended, err := c.DialGateway(dial)
	if cancel(); err != nil {
		return err
	}
	joined := make(chan struct{})
	go func() { defer close(joined); serverrelay.Join(conn, gateway) }()
	select {
	case <-joined:
	case <-ended:
	case <-ctx.Done():
	}
	conn.Close()
	gateway.Close()
	<-joined
	return nil
}
