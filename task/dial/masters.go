package dial

import (
	"context"
	"net"
	"net/netip"

	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
)

// Masters are those of a cluster, as a worker describes them to the processes that it starts.
type Masters struct {
	// Addresses are host:port of their gRPC.
	Addresses []string
	// Authorities are the fingerprints of those that may have issued their certificates: two while the
	// authority is being replaced, none on a cluster without authentication.
	Authorities []string
	// Resolved has the last known IP addresses of their hostnames, for use while DNS is unavailable.
	Resolved map[string][]netip.Addr `json:",omitempty"`
}

// Dial returns a function that opens connections to them; nil for plain ones. It makes Resolved
// available to all connections of this process.
func (m Masters) Dial() rpc.Dial {
	resolve.Inherit(m.Resolved)
	if len(m.Authorities) == 0 {
		return nil
	}
	return func(ctx context.Context, address string) (conn net.Conn, err error) {
		for _, fingerprint := range m.Authorities {
			if conn, err = authority.WithoutCertificate(fingerprint).Dial(ctx, address); err == nil {
				break
			}
		}
		return conn, err
	}
}
