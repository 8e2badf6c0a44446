// Package resolve looks up hostnames with a time limit. Callers share a slow look-up, so that an
// unresponsive DNS server delays a sequence of steps once instead of at every step. All connections
// within a cluster are opened by its [Dialer], which outlasts a DNS outage. [Load] and [StoreIn] pass the
// last known addresses on to later processes.
package resolve

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// Time limits for [Host].
const (
	// Brief is for a caller that can do without the result.
	Brief = 2 * time.Second
	// Patient is for a caller that fails without the result. It outlasts one unresponsive DNS server,
	// which the system's resolver abandons after 5 s.
	Patient = 8 * time.Second
)

const (
	// timely is how long a look-up may take before the last known addresses are returned in its place.
	timely = 250 * time.Millisecond
	// lookupTimeout bounds a look-up, which continues after its callers have given up. It outlasts
	// a slow server for each of several search domains.
	lookupTimeout = time.Minute
	// The result of a look-up that took longer than slow is reused for slowResultTTL.
	slow          = 500 * time.Millisecond
	slowResultTTL = 10 * time.Second
)

type lookup struct {
	began time.Time
	done  chan struct{} // closed when addrs and err are set
	addrs []netip.Addr
	err   error
}

type resolver struct {
	lookUp func(ctx context.Context, network, host string) ([]netip.Addr, error)

	mu        sync.Mutex
	lookups   map[string]*lookup
	known     map[string]knownHost
	fullNames map[string]string // the last result of [FullName]
	store     store
}

var system = resolver{lookUp: lookUpAddrs, lookups: map[string]*lookup{}}

// Host returns the addresses of a hostname or IP address, IPv4 first. The limit counts from the start of
// the look-up, which an earlier caller may have begun. An error is a [*net.DNSError], or the error of ctx.
func Host(ctx context.Context, host string, limit time.Duration) ([]netip.Addr, error) {
	return system.host(ctx, host, limit)
}

func (r *resolver) host(ctx context.Context, host string, limit time.Duration) ([]netip.Addr, error) {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr.Unmap()}, nil
	}
	return r.begin(host).wait(ctx, host, limit)
}

// Peer is [Host] for the name of another host. While DNS is slow or failing it returns the last known
// addresses.
func Peer(ctx context.Context, host string, limit time.Duration) ([]netip.Addr, error) {
	return system.peer(ctx, host, limit)
}

func (r *resolver) peer(ctx context.Context, host string, limit time.Duration) ([]netip.Addr, error) {
	if len(r.lastKnown(host).addrs) > 0 {
		limit = min(limit, timely)
	}
	addrs, err := r.host(ctx, host, limit)
	return r.orKnown(host, addrs, err)
}

// wait returns the result of the look-up, unless it takes longer than limit.
func (l *lookup) wait(ctx context.Context, host string, limit time.Duration) ([]netip.Addr, error) {
	timer := time.NewTimer(time.Until(l.began.Add(limit)))
	defer timer.Stop()
	select {
	case <-l.done:
	case <-timer.C:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	select {
	case <-l.done:
		return slices.Clone(l.addrs), l.err
	default:
		return nil, &net.DNSError{Name: host, Err: "no response within " + limit.String(), IsTimeout: true}
	}
}

// begin returns the current look-up of a name, and starts one if there is none.
func (r *resolver) begin(name string) *lookup {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.lookups[name]
	if l == nil {
		l = &lookup{began: time.Now(), done: make(chan struct{})}
		r.lookups[name] = l
		go r.run(name, l)
	}
	return l
}

func (r *resolver) run(name string, l *lookup) {
	defer close(l.done)
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	l.addrs, l.err = r.lookUp(ctx, "ip", name)
	for i, addr := range l.addrs {
		l.addrs[i] = addr.Unmap()
	}
	slices.SortStableFunc(l.addrs, func(a, b netip.Addr) int { return a.BitLen() - b.BitLen() })
	if len(l.addrs) > 0 {
		r.remember(name, knownHost{addrs: l.addrs})
	} else if l.err == nil {
		l.err = &net.DNSError{Name: name, Err: "no such host", IsNotFound: true}
	}
	if isNotFound(l.err) {
		r.dropInherited(name)
	}
	forget := func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.lookups, name)
	}
	if time.Since(l.began) > slow {
		time.AfterFunc(slowResultTTL, forget)
	} else {
		forget()
	}
}

// All calls [Peer] in parallel, within [Brief], and returns the addresses of each; none if it cannot be
// resolved.
func All(ctx context.Context, hosts []string) [][]netip.Addr { return system.all(ctx, hosts) }

func (r *resolver) all(ctx context.Context, hosts []string) [][]netip.Addr {
	found := make([][]netip.Addr, len(hosts))
	var lookups sync.WaitGroup
	for i, host := range hosts {
		lookups.Go(func() { found[i], _ = r.peer(ctx, host, Brief) })
	}
	lookups.Wait()
	return found
}

// OnlyLoopback reports whether there are addresses, and all of them are loopback addresses.
func OnlyLoopback(addrs []netip.Addr) bool {
	return len(addrs) > 0 && !slices.ContainsFunc(addrs, func(a netip.Addr) bool { return !a.IsLoopback() })
}

// IsLoopback reports whether a host resolves to loopback addresses only, within [Brief]. Last known
// addresses can only make it false, because callers waive authentication on loopback.
func IsLoopback(ctx context.Context, host string) bool { return system.isLoopback(ctx, host) }

func (r *resolver) isLoopback(ctx context.Context, host string) bool {
	find := r.peer
	if OnlyLoopback(r.lastKnown(host).addrs) {
		find = r.host
	}
	addrs, _ := find(ctx, host, Brief)
	return OnlyLoopback(addrs)
}
