package main

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/master"
)

// addressPoll is the interval between checks for a network address.
const addressPoll = 500 * time.Millisecond

// resolveHosts returns the IP addresses of each host:port; none for a host that cannot be resolved.
func resolveHosts(ctx context.Context, addresses []string) [][]netip.Addr {
	hosts := make([]string, len(addresses))
	for i, address := range addresses {
		hosts[i], _, _ = net.SplitHostPort(address) // an empty host does not resolve
	}
	return resolve.All(ctx, hosts)
}

// anyRemote reports whether any host:port is not on loopback. A name that cannot be resolved counts:
// DNS is unavailable until this host has an address.
func anyRemote(ctx context.Context, addresses []string) bool {
	return slices.ContainsFunc(resolveHosts(ctx, addresses), func(ips []netip.Addr) bool {
		return !resolve.OnlyLoopback(ips) && !slices.ContainsFunc(ips, netip.Addr.IsUnspecified)
	})
}

// awaitAddress returns true when this host has a network address, or false when ctx ends.
func awaitAddress(ctx context.Context) bool {
	for !config.HasAddress() {
		if !delay.For(ctx, addressPoll) {
			return false
		}
	}
	return true
}

// awaitAddressFor waits for a network address if any master is on another host, and reports whether one is.
func awaitAddressFor(ctx context.Context, masters []string) bool {
	if !anyRemote(ctx, masters) {
		return false
	}
	slog.Warn("no network address yet, waiting for one", "masters", masters)
	notifySystemd("STATUS=Waiting for a network address")
	return awaitAddress(ctx)
}

// mayLeaveLoopback reports whether a master's settings allow it to serve other hosts.
func mayLeaveLoopback(cfg *master.Config, insecure bool) bool {
	return (insecure || isSecured(cfg)) && (len(cfg.GossipKey) > 0 || isAlone(cfg))
}

// adoptAddress gives a master that was configured without a network address the one that this host has now.
func adoptAddress(cfg *master.Config, insecure bool) error {
	spark, env := &cfg.Spark, config.OSEnv()
	if !spark.Listener.NoAddress || !config.HasAddress() {
		return nil
	}
	spark.Host = config.LocalHost(env)
	spark.PublicHost, spark.Listener.NoAddress = config.PublicHost(env, spark.Host), false
	return checkExposure(cfg, insecure)
}

// warnOfUnreachableWorker warns if masters on other hosts cannot connect to a worker.
func warnOfUnreachableWorker(ctx context.Context, w *config.Worker, masters []string) {
	listening := w.Listener.Bind
	if listening == "" || config.IsExplicitLoopback(w.Host) {
		listening = w.Host
	}
	if resolve.IsLoopback(ctx, config.Unbracket(listening)) && anyRemote(ctx, masters) {
		slog.Warn("worker address is a loopback address, masters on other hosts cannot reach this worker",
			"host", listening, "hint", "correct /etc/hosts, or set --host to an address that other hosts can reach")
	}
}
