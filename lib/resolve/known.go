package resolve

import (
	"errors"
	"net"
	"net/netip"
	"slices"
)

// maxKnown bounds the names whose addresses are retained.
const maxKnown = 1 << 15

// knownHost has the last known addresses of a name.
type knownHost struct {
	addrs     []netip.Addr
	suggested bool // not from a look-up by this process
	inherited bool // suggested by another process, and so of any age
}

// replaces reports whether the addresses are used after a look-up has failed with err.
func (k knownHost) replaces(err error) bool {
	return len(k.addrs) > 0 && !(k.suggested && isNotFound(err))
}

func isNotFound(err error) bool {
	dns, ok := errors.AsType[*net.DNSError](err)
	return ok && dns.IsNotFound
}

// orKnown returns the result of a look-up, or the last known addresses if DNS was unavailable.
func (r *resolver) orKnown(host string, addrs []netip.Addr, err error) ([]netip.Addr, error) {
	dns, failed := errors.AsType[*net.DNSError](err)
	if known := r.lastKnown(host).addrs; failed && !dns.IsNotFound && len(known) > 0 {
		return slices.Clone(known), nil
	}
	return addrs, err
}

// Export returns the last known addresses of the name in each host:port, for [Inherit].
func Export(addresses []string) map[string][]netip.Addr { return system.export(addresses) }

func (r *resolver) export(addresses []string) map[string][]netip.Addr {
	hosts := map[string][]netip.Addr{}
	for _, address := range addresses {
		host, _, _ := net.SplitHostPort(address) // an empty host is unknown
		if known := r.lastKnown(host).addrs; len(known) > 0 {
			hosts[host] = slices.Clone(known)
		}
	}
	return hosts
}

// Inherit adopts another process's last known addresses for the names that are unknown to this one.
func Inherit(hosts map[string][]netip.Addr) { system.inherit(hosts) }

func (r *resolver) inherit(hosts map[string][]netip.Addr) {
	for name, addrs := range hosts {
		if isName(name) && len(addrs) > 0 && !slices.Contains(addrs, netip.Addr{}) {
			r.remember(name, knownHost{addrs: addrs, suggested: true, inherited: true})
		}
	}
}

// Unconfirmed reports whether host:port is dialed at inherited addresses, which a look-up in progress may
// still correct.
func Unconfirmed(address string) bool { return system.unconfirmed(address) }

func (r *resolver) unconfirmed(address string) bool {
	host, _, _ := net.SplitHostPort(address) // an empty host is unknown
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.lookups[host]
	if l == nil {
		return false
	}
	select {
	case <-l.done:
		return false
	default:
		return r.known[host].inherited
	}
}

// dropInherited forgets the inherited addresses of a name that no longer exists.
func (r *resolver) dropInherited(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.known[name].inherited {
		delete(r.known, name)
		r.saveLater(true)
	}
}

// sameAddresses ignores the order, which round-robin DNS changes with every response.
func sameAddresses(a, b []netip.Addr) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(addr netip.Addr) bool { return !slices.Contains(b, addr) })
}

// Suggest records the address that a host has reported for its name. It is dialed only while DNS is
// unavailable, and only if this process has never resolved the name.
func Suggest(host string, addr netip.Addr) {
	if isName(host) {
		system.remember(host, knownHost{addrs: []netip.Addr{addr.Unmap()}, suggested: true})
	}
}

// Prefetch looks up the name in host:port in the background, so that it can be dialed during a later
// DNS outage.
func Prefetch(address string) {
	if host, _, err := net.SplitHostPort(address); err == nil && isName(host) {
		system.begin(host)
	}
}

func isName(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && host != ""
}

func (r *resolver) remember(name string, k knownHost) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch old, ok := r.known[name]; {
	case ok && k.suggested && !old.suggested, ok && k.inherited:
		return
	case r.known == nil:
		r.known = map[string]knownHost{}
	case !ok && len(r.known) >= maxKnown:
		for arbitrary := range r.known {
			delete(r.known, arbitrary)
			break
		}
	}
	r.saveLater(!k.inherited && !sameAddresses(k.addrs, r.known[name].addrs))
	r.known[name] = k
}

func (r *resolver) lastKnown(name string) knownHost {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known[name]
}
