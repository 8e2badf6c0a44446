// Package workername resolves the names by which users refer to workers.
package workername

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/resolve"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

var (
	// ErrNotFound is returned for a name that matches no worker.
	ErrNotFound = errors.New("not found")
	// ErrAmbiguous is returned for a name that matches several workers.
	ErrAmbiguous = errors.New("ambiguous worker name")
)

// lookupTimeout bounds the DNS lookup of a name.
const lookupTimeout = time.Second

// Find returns the one worker that All matches. The error wraps ErrNotFound, or ErrAmbiguous and
// lists the candidates.
func Find(ctx context.Context, s *fsm.State, name string) (*fsm.Worker, error) {
	found := All(ctx, s, name)
	switch len(found) {
	case 0:
		return nil, fmt.Errorf("worker %s %w; clusterctl worker list shows IDs and addresses", name, ErrNotFound)
	case 1:
		return found[0], nil
	}
	var candidates []string
	for _, w := range found {
		candidates = append(candidates, fmt.Sprintf("%s (%s)", w.ID, config.HostPort(w.Host, w.Port)))
	}
	return nil, fmt.Errorf("%w %s; use one of: %s", ErrAmbiguous, name, strings.Join(candidates, ", "))
}

// Status converts an error of Find to a gRPC status: NotFound or InvalidArgument.
func Status(err error) error {
	if errors.Is(err, ErrNotFound) {
		return status.Error(codes.NotFound, err.Error())
	}
	return status.Error(codes.InvalidArgument, err.Error())
}

// All returns the workers that a name refers to. The name is a worker ID, or else a host with an
// optional RPC or web UI port, or a web UI URL. The host is an advertised address, a full or short
// hostname, or a name that resolves to an advertised address. DEAD workers are returned only if no
// other worker matches.
func All(ctx context.Context, s *fsm.State, name string) []*fsm.Worker {
	if w, ok := s.Worker(name); ok {
		return []*fsm.Worker{w}
	}
	host, port := split(name)
	if host == "" {
		return nil
	}
	live, dead := matching(s, port, func(own string) bool { return own == host || shortName(own) == host })
	if len(live) == 0 {
		addresses := lookup(ctx, host)
		resolved, resolvedDead := matching(s, port, func(own string) bool { return slices.Contains(addresses, own) })
		if live = resolved; len(dead) == 0 {
			dead = resolvedDead
		}
	}
	if len(live) > 0 {
		return live
	}
	return dead
}

// matching returns the workers with a matching host and, unless port is empty, that port.
func matching(s *fsm.State, port string, matches func(host string) bool) (live, dead []*fsm.Worker) {
	for w := range s.Workers() {
		webHost, webPort := split(w.WebUIURL)
		switch {
		case port != "" && port != strconv.Itoa(w.Port) && port != webPort:
		case !slices.ContainsFunc([]string{normalize(w.Host), normalize(w.Hostname), webHost}, matches):
		case w.State == fsm.WorkerDead:
			dead = append(dead, w)
		default:
			live = append(live, w)
		}
	}
	return live, dead
}

// split returns the normalized host and the port, if any, of a host, host:port or URL.
func split(name string) (host, port string) {
	if u, err := url.Parse(name); err == nil && u.Host != "" {
		name = u.Host
	}
	if host, port, err := net.SplitHostPort(name); err == nil {
		return normalize(host), port
	}
	return normalize(name), ""
}

func normalize(host string) string {
	host = config.Unbracket(host)
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().String()
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// shortName returns a hostname without its domain, and an IP address unchanged.
func shortName(host string) string {
	if _, err := netip.ParseAddr(host); err == nil {
		return host
	}
	short, _, _ := strings.Cut(host, ".")
	return short
}

// lookup returns the addresses of a host; none if it cannot be resolved.
func lookup(ctx context.Context, host string) []string {
	ips, _ := resolve.Host(ctx, host, lookupTimeout) // a stale address could select another worker
	addresses := make([]string, len(ips))
	for i, ip := range ips {
		addresses[i] = normalize(ip.String())
	}
	return addresses
}
