package join

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// CheckJoin implements clusterpb.CertificatesServer.
func (s *Server) CheckJoin(ctx context.Context, r *clusterpb.CheckJoinRequest) (*clusterpb.CheckJoinReply, error) {
	t, err := token.Parse(r.GetToken())
	switch {
	case err != nil, !t.Role.Machine():
		return nil, status.Error(codes.PermissionDenied, "invalid join token")
	case s.Credentials == nil:
		return nil, errNoAuthority
	}
	if err := s.Ready(); err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	if err := s.Barrier(ctx); err != nil {
		return nil, s.Status(err)
	}
	state, now, invalid := s.State(), time.Now().UnixMilli(), token.ErrUnknown
	if record, known := state.Token(t.ID); known && token.Matches(record, r.GetToken()) {
		invalid = record.Check(now)
	}
	if invalid != nil {
		s.Refused()
		return nil, status.Errorf(codes.PermissionDenied,
			"%v: create a new one with clusterctl tokens create --role %s",
			invalid, t.Role)
	}
	return s.describe(state, authority.Role(t.Role.String())), nil
}

// CheckMember implements clusterpb.CertificatesServer.
func (s *Server) CheckMember(ctx context.Context, r *clusterpb.CheckMemberRequest) (*clusterpb.CheckJoinReply, error) {
	caller, err := rpc.PeerIdentity(ctx)
	if err != nil {
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
	if err := s.checkNotRevoked(ctx, caller); err != nil {
		return nil, err
	}
	state := s.State()
	reply := s.describe(state, caller.Role)
	if w, ok := state.Worker(r.GetWorkerId()); ok && w.State != fsm.WorkerDead {
		reply.Worker = &clusterpb.MemberWorker{Host: w.Host, Silent: w.Health().SuspectedSince != 0,
			Busy: isBusy(state, w), Problem: w.Broken.Reason,
			Outdated: w.SettingsDigest != config.WorkerDigest(state.Settings().Values)}
	}
	return reply, nil
}

// isBusy reports whether a restart of a worker could lose work.
func isBusy(s *fsm.State, w *fsm.Worker) bool {
	var spares []*fsm.Driver
	for d := range s.Servers() {
		if d.Server.Key.Spare() {
			spares = append(spares, d)
		}
	}
	s = s.WithoutDrivers(spares)
	if w.ShuffleService && w.State != fsm.WorkerDecommissioned {
		for range s.Apps() { // the state does not record whose files the service has
			return true
		}
	}
	w, _ = s.Worker(w.ID)
	return w.CoresUsed+w.MemoryUsedMB > 0
}

// describe returns what a host with a role may know of the cluster.
func (s *Server) describe(state *fsm.State, role authority.Role) *clusterpb.CheckJoinReply {
	reply := &clusterpb.CheckJoinReply{TimeMs: time.Now().UnixMilli(), Setup: s.Credentials.Bundle().Setup,
		DnsName: s.DNSName, ClusterId: state.ClusterID()}
	reply.Settings = &clusterpb.StoredSettings{Values: state.Settings().Values}
	if role != authority.Master {
		reply.Settings.Values = config.StoredForWorkers(state.Settings().Values)
	}
	if s.Masters != nil {
		reply.Masters = s.Masters().GetMasters()
	}
	for w := range state.Workers() {
		if w.State != fsm.WorkerDead && w.Health().SuspectedSince == 0 {
			reply.WorkerHosts = append(reply.WorkerHosts, w.Host)
		}
	}
	return reply
}

// CheckMember returns the description of the cluster from the first of some masters that responds. The error has the
// code Unauthenticated if that master rejects the certificate.
func CheckMember(ctx context.Context, own *authority.Credentials, masters []string, workerID string) (
	*clusterpb.CheckJoinReply, error) {
	failure := errors.New("no master is known")
	for _, addr := range rpc.ReachableFirst(ctx, masters) {
		reply, err := ask(ctx, own.Dial, addr, func(ctx context.Context, c clusterpb.CertificatesClient) (
			*clusterpb.CheckJoinReply, error) {
			return c.CheckMember(ctx, &clusterpb.CheckMemberRequest{WorkerId: workerID})
		})
		if code := status.Code(err); code == codes.OK || code == codes.Unauthenticated {
			return reply, err
		}
		failure = fmt.Errorf("%s: %s", addr, status.Convert(err).Message())
	}
	return nil, failure
}

// Check returns a description of the cluster if it would accept the token, which remains unused. It tries the masters
// until one responds, or ctx ends.
func (i Invitation) Check(ctx context.Context) (*clusterpb.CheckJoinReply, error) {
	var failure error
	for backoff := (delay.Backoff{First: firstPause, Max: maxPause}); ; {
		for _, addr := range i.Masters {
			reply, err := i.checkAt(ctx, addr)
			switch s := status.Convert(err); s.Code() {
			case codes.OK:
				return reply, nil
			case codes.PermissionDenied, codes.InvalidArgument, codes.FailedPrecondition:
				return nil, fmt.Errorf("join token rejected by %s: %s", addr, s.Message())
			default:
				if failure == nil || ctx.Err() == nil {
					failure = fmt.Errorf("cluster unreachable at %s: %s; check the name, the port (%s), the firewall "+
						"and this host's clock", addr, s.Message(), DefaultPort)
				}
			}
		}
		if !backoff.Wait(ctx) {
			return nil, failure
		}
	}
}

func (i Invitation) checkAt(ctx context.Context, addr string) (*clusterpb.CheckJoinReply, error) {
	dial := authority.WithoutCertificate(i.parsed.Fingerprint).Dial
	return ask(ctx, dial, addr, func(ctx context.Context, c clusterpb.CertificatesClient) (
		*clusterpb.CheckJoinReply, error) {
		return c.CheckJoin(ctx, &clusterpb.CheckJoinRequest{Token: i.Token})
	})
}
