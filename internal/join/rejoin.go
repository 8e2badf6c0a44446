package join

import (
	"context"
	"strings"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// IsRevoked reports whether err is a master's response to a machine whose certificate was revoked.
// Masters of all versions report that by the text alone.
func IsRevoked(err error) bool {
	return status.Code(err) == codes.Unauthenticated && strings.Contains(err.Error(), " was revoked")
}

// rejectionTimeout bounds how long unreachable masters delay the start of a machine.
const rejectionTimeout = 2 * time.Second

// Rejects reports whether a master of the invitation rejects the certificate that a machine has: it was
// revoked, or its CA was dropped. It returns false if no master responds.
func (i Invitation) Rejects(ctx context.Context, own *authority.Credentials) bool {
	ctx, cancel := context.WithTimeout(ctx, rejectionTimeout)
	defer cancel()
	dial := own.Trusting(i.parsed.Fingerprint).Dial // the machine may have missed a rotation of the CA
	for _, addr := range rpc.ReachableFirst(ctx, i.Masters) {
		_, err := ask(ctx, dial, addr, func(ctx context.Context, c clusterpb.CertificatesClient) (
			*clusterpb.CertificateReply, error) {
			return c.Renew(ctx, &clusterpb.RenewRequest{})
		})
		if err == nil || status.Code(err) == codes.Unauthenticated {
			return err != nil
		}
	}
	return false
}
