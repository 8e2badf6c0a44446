package resolve

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Own is [Host] for a name of this host. While DNS is slow or failing it returns the last known
// addresses, provided that the first still belongs to this host.
func Own(ctx context.Context, host string, limit time.Duration) ([]netip.Addr, error) {
	return system.own(ctx, host, limit)
}

func (r *resolver) own(ctx context.Context, host string, limit time.Duration) ([]netip.Addr, error) {
	if known := r.lastKnown(host).addrs; len(known) > 0 && isLocal(known[0]) {
		return r.peer(ctx, host, limit)
	}
	return r.host(ctx, host, limit)
}

// Advertised is [Own] for a name that may be that of a NAT gateway. Last known addresses that do not
// belong to this host are returned too, but only after the look-up has failed or exceeded [Patient].
func Advertised(ctx context.Context, host string) ([]netip.Addr, error) {
	return system.advertised(ctx, host)
}

func (r *resolver) advertised(ctx context.Context, host string) ([]netip.Addr, error) {
	addrs, err := r.own(ctx, host, Patient)
	return r.orKnown(host, addrs, err)
}

func isLocal(addr netip.Addr) bool {
	own, _ := net.InterfaceAddrs() // without them, only loopback counts
	return addr.IsLoopback() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(addr.AsSlice())
	})
}

// FullName returns this host's name with its domain, as hostname -f does. While DNS is slow or failing it
// returns the last known result, or else the name itself after at most a second.
func FullName(name string) string { return system.fullName(name, lookUpCanonicalName) }

func (r *resolver) fullName(name string, lookUp func(context.Context, string) (string, error)) string {
	known := func() string {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.fullNames[name]
	}
	limit, done := time.Second, make(chan struct{})
	if known() != "" {
		limit = timely
	}
	go func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
		defer cancel()
		full, err := lookUp(ctx, name)
		if err != nil && !isNotFound(err) {
			return
		}
		if full = strings.TrimSuffix(full, "."); !strings.HasPrefix(full, name+".") {
			full = name
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.saveLater(r.fullNames[name] != full)
		r.fullNames = map[string]string{name: full}
	}()
	select {
	case <-done:
	case <-time.After(limit):
	}
	return cmp.Or(known(), name)
}
