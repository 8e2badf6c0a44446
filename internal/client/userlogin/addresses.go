package userlogin

import (
	"context"
	"net"
	"path/filepath"

	"github.com/firesteel/firesteel/lib/resolve"
)

// useAddressCache lets this process reach the masters of a stored login during a DNS outage. It looks up
// all of them in the background, because any may be the leader during the next outage.
func (l *Login) useAddressCache() {
	path, err := Path()
	if err != nil {
		return
	}
	resolve.Load(filepath.Dir(path))
	resolve.StoreIn(filepath.Dir(path))
	for _, addr := range l.Masters {
		resolve.Prefetch(addr)
		resolve.Prefetch(l.Known[addr].Advertised)
	}
}

// CacheAddresses stores the IP addresses of a new login's masters beside its file, which is at path.
func (l *Login) CacheAddresses(ctx context.Context, path string) {
	hosts := make([]string, len(l.Masters))
	for i, addr := range l.Masters {
		hosts[i], _, _ = net.SplitHostPort(addr) // an empty host does not resolve
	}
	resolve.All(ctx, hosts)
	resolve.StoreIn(filepath.Dir(path))
}
