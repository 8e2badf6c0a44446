package join

import (
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// renewExpired is Renew for a worker whose certificate has expired. It accepts only a certificate that
// was valid when a recent outage of the cluster began, so the disk of a host that was retired earlier
// stays useless.
func (s *Server) renewExpired(
	ctx context.Context, request []byte, worker authority.Identity, expired time.Time,
) (*clusterpb.CertificateReply, error) {
	if err := s.checkClock(ctx); err != nil {
		return nil, err
	}
	if err := s.checkNotRevoked(ctx, worker); err != nil {
		return nil, err
	}
	log := s.Log.With("role", string(worker.Role), "id", worker.ID, "expired", expired.UTC())
	if start, found := s.State().OutageStart(time.Now().UnixMilli()); !found || expired.UnixMilli() < start {
		err := status.Errorf(codes.Unauthenticated, "the certificate of %s did not expire during a recent outage "+
			"of the cluster", worker)
		s.Refused()
		log.Warn("machine refused", "error", err)
		return nil, err
	}
	reply, err := s.issue(request, worker)
	if err != nil {
		return nil, err
	}
	// Also without a certificate request, since the reply has the cluster's keys.
	origin := history.Origin{User: worker.String(), Via: history.ViaGRPC, Checked: true}
	if o := history.OriginOf(ctx); o != nil {
		origin.Address = o.Address
	}
	// Once per address: retries do not fill the audit log, and a stolen copy has its own entry.
	once := fmt.Sprintf("audit renew %x",
		token.Hash(fmt.Sprintln(worker, worker.Joined, expired.Unix(), origin.Address)))
	s.Record(history.WithOrigin(ctx, &origin), once, "join", worker.String())
	log.Warn("expired certificate accepted after an outage", "from", origin.Address)
	return reply, nil
}
