package userlogin

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/callheader"
	"google.golang.org/grpc"
)

// masterDir is the data directory of the package's master.
const masterDir = "/var/lib/firesteel/master"

// debianOwnAddress is what a Debian host's own name resolves to. Its master does not listen there.
const debianOwnAddress = "127.0.1.1:" + DefaultPort

// IsRootOnMaster reports whether this process can administer a cluster without a login.
func IsRootOnMaster() bool {
	credentials, _ := masterCredentials() // Find reports an error
	return credentials != nil
}

// masterCredentials returns nil unless this process is root on the host of a secured master.
func masterCredentials() (*authority.Credentials, error) {
	if os.Geteuid() != 0 {
		return nil, nil
	}
	credentials, err := authority.Load(filepath.Join(masterDir, "security"))
	if errors.Is(err, authority.ErrNone) {
		return nil, nil
	}
	return credentials, err
}

// findAsRoot is Find with the certificate of this host's master, which need not be running. open is nil if this process
// is not root on such a host, or if the given masters belong to another cluster.
func findAsRoot(given []string) (open Open, masters []string, err error) {
	credentials, err := masterCredentials()
	if err != nil {
		return nil, nil, fmt.Errorf("use the certificate of this host's master: %w", err)
	}
	if credentials == nil {
		return nil, nil, nil
	}
	open = func(addr string) (*grpc.ClientConn, error) {
		return rpc.NewConnTo(credentials.Dial, addr, grpc.WithPerRPCCredentials(asRoot{}))
	}
	seeds := append([]string{DefaultAddress}, peersOfMaster()...)
	if len(given) > 0 {
		if !slices.ContainsFunc(resolved(given), func(addr string) bool { return isAmong(seeds, addr) }) {
			return nil, nil, nil
		}
		for _, addr := range given {
			if slices.Contains(resolved([]string{addr}), debianOwnAddress) {
				addr = DefaultAddress
			}
			masters = append(masters, addr)
		}
		return open, masters, nil
	}
	var found Login
	if addr := firstMaster(credentials.Dial, seeds); addr != "" {
		found.learnFrom(open, addr)
	}
	if len(found.Masters) == 0 {
		return open, []string{DefaultAddress}, nil // the request reports the cause
	}
	return open, found.Masters, nil
}

// peersOfMaster returns the default gRPC address of each host that this host's master has last seen in gossip.
func peersOfMaster() (all []string) {
	text, _ := os.ReadFile(filepath.Join(masterDir, "gossip-peers")) // a single master has none
	for _, peer := range strings.Fields(string(text)) {
		if host, _, err := net.SplitHostPort(peer); err == nil {
			all = append(all, net.JoinHostPort(host, DefaultPort))
		}
	}
	return slices.Compact(all)
}

// isAmong reports whether an ip:port is a master's default port on this host, or on the host of a seed.
func isAmong(seeds []string, addr string) bool {
	const sparkPort = "7077" // it also serves gRPC
	host, port, _ := net.SplitHostPort(addr)
	if port != DefaultPort && port != sparkPort {
		return false
	}
	return isOwn(host) || slices.Contains(seeds, net.JoinHostPort(host, DefaultPort))
}

func isOwn(ip string) bool {
	if parsed, err := netip.ParseAddr(ip); err == nil && parsed.IsLoopback() {
		return true
	}
	own, _ := net.InterfaceAddrs() // without them, the user is asked to log in
	return slices.ContainsFunc(own, func(a net.Addr) bool { return strings.HasPrefix(a.String(), ip+"/") })
}

// asRoot implements credentials.PerRPCCredentials.
type asRoot struct{}

func (asRoot) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	return map[string]string{callheader.Root: "true"}, nil
}

func (asRoot) RequireTransportSecurity() bool { return false }
