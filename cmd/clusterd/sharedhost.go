package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/ownhost"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc"
	"github.com/urfave/cli/v2"
)

// defaultRPCPort is the default of a master's --rpc-port. Many spark-env.sh files, such as Apache
// Bigtop's, give the same number to SPARK_WORKER_PORT.
const defaultRPCPort = 7078

// leaveRPCPort moves a worker to the next port if a master on its host needs that port, so that the
// outcome does not depend on which of them starts first.
func leaveRPCPort(ctx context.Context, w *config.Worker, masters []string) {
	if w.Port != defaultRPCPort || w.PortMaxRetries == 0 {
		return
	}
	if i := slices.IndexFunc(resolveHosts(ctx, masters), ownhost.HasAny); i >= 0 {
		w.Port++
		slog.Warn("worker port is reserved for the master on this host, using the next one", "master", masters[i],
			"reserved", defaultRPCPort, "port", w.Port)
	}
}

// isAlone reports whether a master is a cluster of its own, as in a batch job: nobody has been told its
// ports in advance.
func isAlone(cfg *master.Config) bool {
	return cfg.BootstrapExpect == 1 && len(cfg.Join) == 0 && cfg.Credentials == nil
}

// useRandomGossipKey lets a master that is alone serve other hosts without a key file. No other process
// has the key, so none can join its gossip; its workers are monitored by heartbeats.
func useRandomGossipKey(cfg *master.Config) {
	bind := config.Unbracket(cmp.Or(cfg.Bind, cfg.Spark.Host))
	if !isAlone(cfg) || len(cfg.GossipKey) > 0 || master.IsLoopback(bind) {
		return
	}
	cfg.GossipKey = make([]byte, membership.KeySize)
	_, _ = rand.Read(cfg.GossipKey) // never fails
	slog.Warn("no gossip key given, other masters cannot join", "advice",
		"to add masters, create a key with clusterd keygen and restart this master with --gossip-key-file")
}

// avoidBusyPorts moves a master that is alone to the next free ports, as Spark's Master does
// (spark.port.maxRetries). Ports that Spark does not have move only if no flag has chosen them.
func avoidBusyPorts(c *cli.Context, cfg *master.Config) {
	if !isAlone(cfg) {
		return
	}
	for _, p := range []struct {
		flag  string
		port  *int
		fixed bool
	}{
		{"rpc-port", &cfg.RPCPort, c.IsSet("rpc-port")}, {"gossip-port", &cfg.GossipPort, c.IsSet("gossip-port")},
		{"port", &cfg.Spark.Port, false}, {"webui-port", &cfg.Spark.UI.Port, false},
	} {
		retries := cfg.Spark.PortMaxRetries
		if p.fixed {
			retries = 0
		}
		ln, err := rpc.Listen(p.flag, cmp.Or(cfg.Bind, cfg.Spark.Host), *p.port, retries)
		if err != nil {
			continue // opening the master reports it
		}
		defer ln.Close() // until all are chosen, so that they differ
		if free := ln.Addr().(*net.TCPAddr).Port; *p.port != 0 && free != *p.port {
			slog.Warn("port in use, using the next free one", "flag", "--"+p.flag, "busy", *p.port, "port", free)
			*p.port = free
		}
	}
}

// explainBusyPort adds to the error of a master why it has not tried another port, as Spark's would.
func explainBusyPort(cfg *master.Config, err error) error {
	if !errors.Is(err, rpc.ErrPortInUse) || isAlone(cfg) {
		return err
	}
	return fmt.Errorf("%w; spark.port.maxRetries does not apply, because other hosts rely on this master's ports", err)
}
