package cluster

import (
	"context"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// ConnectArgs are the Config.MasterArgs that turn on the Spark Connect gateway.
var ConnectArgs = []string{"--connect-port", "0"}

var servingConnect = regexp.MustCompile(`serving Spark Connect.*sc://([^/\s"]+)`)

// Connect returns host:port of its Spark Connect gateway, which changes when the master is restarted.
func (m *Master) Connect(ctx context.Context) (string, error) {
	line, err := m.Process().WaitFor(ctx, servingConnect)
	if err != nil {
		return "", err
	}
	return line.Match[1], nil
}

// ConnectBalancer runs a TCP load balancer for the Spark Connect gateways until ctx ends, and returns its
// host:port. It always chooses the leader, so killing the leader also kills the gateway in use.
func (c *Cluster) ConnectBalancer(ctx context.Context) (string, error) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { ln.Close() })
	go func() {
		for {
			conn, err := ln.Accept()
			if err != nil {
				return
			}
			go c.relayToLeader(ctx, conn)
		}
	}()
	return ln.Addr().String(), nil
}

// relayToLeader closes the client's connection if anything fails; the client then connects again.
func (c *Cluster) relayToLeader(ctx context.Context, client net.Conn) {
	defer client.Close()
	v, err := c.WaitLeader(ctx, 0)
	if err != nil {
		return
	}
	address, err := v.Master.Connect(ctx)
	if err != nil {
		return
	}
	gateway, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	go func() {
		defer gateway.Close()
		_, _ = io.Copy(gateway, client)
	}()
	_, _ = io.Copy(client, gateway)
}

// ConnectServers returns the processes of the running Spark Connect servers.
func (c *Cluster) ConnectServers() ([]proc.Info, error) {
	all, err := c.Run.Alive()
	return slices.DeleteFunc(all, func(i proc.Info) bool {
		return !strings.HasSuffix(strings.TrimSpace(i.Command), " "+jars.Connect.Class)
	}), err
}
