package join

import (
	"cmp"
	"context"
	"crypto/rand"
	"time"

	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ReplaceKey implements clusterpb.CertificatesServer.
func (s *Server) ReplaceKey(ctx context.Context, r *clusterpb.ReplaceKeyRequest) (*clusterpb.ReplaceKeyReply, error) {
	step := time.Duration(r.GetStepMs()) * time.Millisecond
	if step != 0 && (step < authority.MinStep || step > authority.MachineValidity) {
		return nil, status.Errorf(codes.InvalidArgument, "invalid rotation step: must be between %s and %s",
			authority.MinStep, authority.MachineValidity)
	}
	switch now := time.Now(); r.GetKey() {
	case clusterpb.ReplaceKeyRequest_KEY_AUTHORITY:
		if r.GetQuick() {
			step = cmp.Or(step, authority.QuickStep)
		}
		b, err := s.change(ctx, "certs rotate", func(b authority.Bundle) (authority.Bundle, error) {
			if r.GetQuick() {
				return b.SupersedeAuthority(now, step)
			}
			return b.ReplaceAuthority(now, step)
		})
		return replyOf(b.AuthorityReplacement), err
	case clusterpb.ReplaceKeyRequest_KEY_GOSSIP:
		b, err := s.change(ctx, "keyring rotate", func(b authority.Bundle) (authority.Bundle, error) {
			return b.ReplaceGossipKey(now, membership.GenerateKey(), cmp.Or(step, authority.QuickStep))
		})
		return replyOf(b.GossipReplacement), err
	case clusterpb.ReplaceKeyRequest_KEY_SPARK:
		b, err := s.change(ctx, "keyring rotate --spark", func(b authority.Bundle) (authority.Bundle, error) {
			if err := s.CheckSparkSecret(); err != nil {
				return b, err
			}
			return b.ReplaceSparkSecret(now)
		})
		return &clusterpb.ReplaceKeyReply{SparkSecret: b.SparkSecret}, err
	}
	return nil, status.Error(codes.InvalidArgument, "no key specified")
}

func replyOf(r authority.Replacement) *clusterpb.ReplaceKeyReply {
	return &clusterpb.ReplaceKeyReply{UsedMs: r.Use, DroppedMs: r.Drop}
}

// RevokeSecrets implements clusterpb.CertificatesServer.
func (s *Server) RevokeSecrets(
	ctx context.Context, _ *clusterpb.RevokeSecretsRequest,
) (*clusterpb.RevokeSecretsReply, error) {
	_, err := s.change(ctx, "keyring revoke", func(b authority.Bundle) (authority.Bundle, error) {
		return b.RevokeSparkSecrets(time.Now()), nil
	})
	return &clusterpb.RevokeSecretsReply{}, err
}

// change replaces the cluster's keys by what f makes of them, and returns that once a majority of the
// masters has it. action is for the audit trail. The error is a status.
func (s *Server) change(
	ctx context.Context, action string, f func(authority.Bundle) (authority.Bundle, error),
) (next authority.Bundle, err error) {
	if s.Credentials == nil {
		return next, errNoAuthority
	}
	if !s.Leading() {
		return next, s.NotLeader()
	}
	if err := s.checkClock(ctx); err != nil {
		return next, err
	}
	if err := s.Distribute(ctx); err != nil { // another master may have a change of the leader before
		return next, status.Errorf(codes.FailedPrecondition, "nothing was changed: %v", err)
	}
	s.ApplyRevocations() // a master that was revoked just now must not be sent the change
	request := rand.Text()
	if s.RequestID != nil {
		request = cmp.Or(s.RequestID(ctx), request)
	}
	err = s.Credentials.Change(func(b authority.Bundle) (_ authority.Bundle, err error) {
		next = b
		if b.LastRequest != request {
			next, err = f(b)
			next.LastRequest = request
		}
		return next, err
	})
	if err != nil {
		return next, status.Error(codes.FailedPrecondition, err.Error())
	}
	s.Log.Warn("keys of the cluster changed", "action", action)
	s.Record(ctx, rand.Text(), action, "")
	if err := s.Distribute(ctx); err != nil {
		return next, status.Errorf(codes.FailedPrecondition, "key change not replicated, and lost if the leader "+
			"fails now: %v; see clusterctl keyring list", err)
	}
	return next, nil
}

// Advance carries out the steps of replacements whose time has come. The leader calls it from time to
// time.
func (s *Server) Advance(ctx context.Context) error {
	if _, due := s.Credentials.Bundle().Advance(time.Now()); !due {
		return nil
	}
	if err := s.checkClock(ctx); err != nil {
		return err
	}
	if err := s.Distribute(ctx); err != nil { // a majority has the step before
		return err
	}
	err := s.Credentials.Change(func(b authority.Bundle) (authority.Bundle, error) {
		next, _ := b.Advance(time.Now())
		return next, nil
	})
	if err != nil {
		return err
	}
	return s.Distribute(ctx)
}
