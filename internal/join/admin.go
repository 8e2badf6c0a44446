package join

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// hereKey is the gRPC metadata key that Here sets.
const hereKey = "firesteel-here"

// Here returns the context for a call of ListCertificates that a follower answers too, with the machines
// that are connected to it.
func Here(ctx context.Context) context.Context {
	return metadata.AppendToOutgoingContext(ctx, hereKey, "true")
}

// ListCertificates implements clusterpb.CertificatesServer.
func (s *Server) ListCertificates(
	ctx context.Context, _ *clusterpb.ListCertificatesRequest,
) (*clusterpb.ListCertificatesReply, error) {
	if s.Credentials == nil {
		return nil, errNoAuthority
	}
	// All machines are connected to the leader.
	if !s.Leading() && len(metadata.ValueFromIncomingContext(ctx, hereKey)) == 0 {
		return nil, s.NotLeader()
	}
	out := &clusterpb.ListCertificatesReply{MasterId: s.Credentials.Identity().ID,
		GossipKeys:   int32(len(s.Credentials.Bundle().GossipKeys)),
		SparkSecrets: int32(len(s.Credentials.Bundle().SparkSecrets()))}
	for i, a := range s.Credentials.Authorities() {
		out.Authorities = append(out.Authorities, &clusterpb.ListCertificatesReply_Authority{
			Fingerprint: a.Fingerprint, ExpiresMs: a.Expires.UnixMilli(), Issues: i == 0})
	}
	machines := append(s.Credentials.Connected(), authority.Connected{Identity: s.Credentials.Identity(),
		Expires: s.Credentials.Expires()})
	for _, m := range machines {
		out.Machines = append(out.Machines, &clusterpb.ListCertificatesReply_Machine{Identity: m.Identity.String(),
			Address: m.Address, ExpiresMs: m.Expires.UnixMilli()})
	}
	slices.SortFunc(out.GetMachines(), func(a, b *clusterpb.ListCertificatesReply_Machine) int {
		return strings.Compare(a.GetIdentity(), b.GetIdentity())
	})
	for r := range s.State().RevokedCertificates() {
		out.Revoked = append(out.Revoked, &clusterpb.ListCertificatesReply_Revoked{Identity: r.Subject, AtMs: r.At})
	}
	return out, nil
}

// RevokeCertificates implements clusterpb.CertificatesServer.
func (s *Server) RevokeCertificates(
	ctx context.Context, r *clusterpb.RevokeCertificatesRequest,
) (*clusterpb.RevokeCertificatesReply, error) {
	role, id, _ := strings.Cut(r.GetIdentity(), " ")
	if id == "" || role != string(authority.Master) && role != string(authority.Worker) {
		return nil, status.Errorf(codes.InvalidArgument, "invalid host %q: use the form that clusterctl certs list "+
			"prints, such as \"worker w1.example\"", r.GetIdentity())
	}
	if s.Credentials == nil {
		return nil, errNoAuthority
	}
	if !s.Leading() { // only the leader knows the certificates of the workers
		return nil, s.NotLeader()
	}
	identities := []string{r.GetIdentity()}
	if s.Resolve != nil && !r.GetForce() {
		var err error
		if identities, err = s.Resolve(ctx, authority.Role(role), id); err != nil {
			return nil, err
		}
	}
	for _, identity := range identities {
		if err := s.Revoke(ctx, identity, time.Now()); err != nil {
			return nil, err
		}
	}
	return &clusterpb.RevokeCertificatesReply{Identities: identities}, nil
}

// Revoke revokes the certificates of all machines that joined with an identity until a time. When it
// returns, every master that is reachable rejects them. The error is a status.
func (s *Server) Revoke(ctx context.Context, identity string, until time.Time) error {
	if err := s.commitRevocation(ctx, identity, until); err != nil {
		return err
	}
	if s.Revoked != nil {
		s.Revoked(ctx, identity)
	}
	return nil
}

func (s *Server) commitRevocation(ctx context.Context, identity string, until time.Time) error {
	serial := make([]byte, 16) // of the record: it ends all certificates of the machine
	_, _ = rand.Read(serial)   // never fails
	err := s.Propose(ctx, &fsm.RevokeCertificate{Certificate: fsm.RevokedCertificate{
		Serial: hex.EncodeToString(serial), Subject: identity, At: until.UnixMilli(),
		Expires: until.Add(authority.RevocationRetention).UnixMilli(),
	}})
	if fsm.IsRefusal(err) {
		return status.Error(codes.FailedPrecondition, err.Error())
	}
	if err != nil {
		return s.Status(err)
	}
	s.ApplyRevocations()
	return nil
}

// RevokedUntil returns the time of the last revocation of an identity; zero if there is none.
func (s *Server) RevokedUntil(identity string) time.Time { return s.revocations()[identity] }

// ApplyRevocations refuses the certificates that the state says were revoked, and closes the
// connections of their machines.
func (s *Server) ApplyRevocations() { s.Credentials.Revoke(s.revocations()) }

// revocations returns the time of the last revocation by the text of an identity.
func (s *Server) revocations() map[string]time.Time {
	until := map[string]time.Time{}
	for r := range s.State().RevokedCertificates() {
		if at := time.UnixMilli(r.At); at.After(until[r.Subject]) {
			until[r.Subject] = at
		}
	}
	return until
}

var errNoAuthority = status.Error(codes.FailedPrecondition, "this cluster has no certificate authority, because it "+
	"runs without authentication; clusterd init creates a cluster with one")
