package dial

import (
	"context"
	"net"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/security/authority"
)

// Masters are those of a cluster, as a worker describes them to the processes that it starts.
type Masters struct {
	// Addresses are host:port of their gRPC.
	Addresses []string
	// Authorities are the fingerprints of those that may have issued their certificates: two while the
	// authority is being replaced, none on a cluster without authentication.
	Authorities []string
}

// Dial returns a function that opens connections to them; nil for plain ones.
func (m Masters) Dial() rpc.Dial {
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
