package join

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Server is the gRPC service Certificates of a master.
type Server struct {
	clusterpb.UnimplementedCertificatesServer
	Log         *slog.Logger
	Credentials *authority.Credentials // of this master
	// UseToken counts one use of a token, once for each request, and returns what it permits. A refusal
	// is a *fsm.Refusal.
	UseToken func(ctx context.Context, request string, c *fsm.UseToken) (fsm.TokenUsed, error)
	// Ready returns why tokens cannot be used yet: the first ones are not in the state. Nil if they can.
	Ready func() error
	// Gossip returns the gossip addresses of the masters.
	Gossip    func() []string
	State     func() *fsm.State
	Propose   func(ctx context.Context, c fsm.Command) error
	Leading   func() bool
	NotLeader func() error // names the leader
	// Barrier returns when State has all tokens and revocations that were committed before.
	Barrier func(ctx context.Context) error
	// Status returns the status of an error of Barrier, UseToken or Propose.
	Status func(error) error
	// Record adds an action of the caller of ctx to the audit trail, once for each request.
	Record func(ctx context.Context, request, action, subject string)
	// Refused counts a machine that was refused.
	Refused func()
	// Distribute exchanges keys with the other masters: both sides keep the newer ones. It fails
	// unless a majority has taken part.
	Distribute func(ctx context.Context) error
	// RequestID returns a text that is the same for all attempts at a request, or ""; may be nil.
	RequestID func(ctx context.Context) string
	// CheckSparkSecret returns why the secret of Spark's programs cannot be replaced; nil if it can.
	CheckSparkSecret func() error
	// Resolve returns the identities of the certificates that an operator means by a name, or a status
	// if there are none. If it is nil, names are taken as they are.
	Resolve func(ctx context.Context, role authority.Role, name string) ([]string, error)
	// Revoked is called on the leader after the revocation of an identity is committed; may be nil.
	Revoked func(ctx context.Context, identity string)
	// Masters returns the members of the quorum; may be nil.
	Masters func() *clusterpb.MasterList
	// DNSName is the name by which clients reach all masters, or "".
	DNSName string
	// CheckClock returns an error while this master must not issue certificates or rotate keys; may be nil.
	CheckClock func(ctx context.Context) error

	// refusals has the last refusal of each token that is used up, by its id. The state
	// distinguishes a repetition of the last use from a further one, but each question is an entry
	// of Raft's log.
	refusals sync.Map
}

// Join implements clusterpb.CertificatesServer.
func (s *Server) Join(ctx context.Context, r *clusterpb.JoinRequest) (*clusterpb.CertificateReply, error) {
	t, err := token.Parse(r.GetToken())
	if err == nil && !t.Role.Machine() {
		err = errors.New("this is a user token: hosts join with a token from clusterctl tokens create --role worker " +
			"or --role master")
	}
	if err == nil && len(r.GetCertificateRequest()) == 0 {
		err = errors.New("the certificate request is missing")
	}
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if s.Credentials == nil {
		return nil, errNoAuthority
	}
	// The certificate is made first: a request that cannot be used costs no use of the token. It is
	// discarded if the token is not valid.
	machine := authority.Identity{Cluster: s.Credentials.Identity().Cluster, Role: convert.ToCertificateRole(t.Role),
		ID: r.GetId(), Joined: time.Now().UnixNano()}
	reply, err := s.issueNow(ctx, r.GetCertificateRequest(), machine)
	if err != nil {
		return nil, err
	}
	if err := s.Ready(); err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	// A client that has got no answer repeats its request: that is the same use. Another id is not.
	request := fmt.Sprintf("join %s %x", t.ID, token.Hash(r.GetId()+" "+string(r.GetCertificateRequest())))
	origin := history.Origin{User: "token " + t.ID, Via: history.ViaGRPC, Checked: true}
	if o := history.OriginOf(ctx); o != nil {
		origin.Address = o.Address
	}
	log := s.Log.With("role", string(machine.Role), "id", machine.ID, "token", t.ID, "from", origin.Address)
	err = s.use(ctx, request, t, r.GetToken(), machine)
	if fsm.IsRefusal(err) {
		s.Refused()
		log.Warn("machine refused", "error", err)
		return nil, status.Errorf(codes.PermissionDenied, "%v: create a new one with clusterctl tokens create", err)
	}
	if err != nil {
		return nil, s.Status(err)
	}
	if err := s.revokePredecessor(ctx, machine, t.ID); err != nil {
		return nil, err
	}
	// The certificate of a pool's worker has the name of its instance, and ends with that.
	instances := s.State().Instances()
	if i := slices.IndexFunc(instances, func(in fsm.Instance) bool { return in.TokenID == t.ID }); i >= 0 {
		machine.ID = instances[i].Name
		if reply, err = s.issue(r.GetCertificateRequest(), machine); err != nil {
			return nil, err
		}
	}
	s.Record(history.WithOrigin(ctx, &origin), "audit "+request, "join", machine.String())
	log.Info("machine joined")
	return reply, nil
}

// revokePredecessor revokes the certificate of a lost master whose ID another host takes. Otherwise the lost host could
// return, and take the seat during a restart of its successor. The revocation ends before the creation of the token,
// which therefore remains valid for a retry.
func (s *Server) revokePredecessor(ctx context.Context, successor authority.Identity, tokenID string) error {
	if successor.Role != authority.Master || s.Masters == nil {
		return nil
	}
	isLost := func(m *clusterpb.MasterAddress) bool { return m.GetId() == successor.ID && m.GetRpc() == "" }
	record, known := s.State().Token(tokenID)
	if !known || !slices.ContainsFunc(s.Masters().GetMasters(), isLost) {
		return nil
	}
	until := time.UnixMilli(record.Created - 1)
	if !s.RevokedUntil(successor.String()).Before(until) {
		return nil
	}
	return s.commitRevocation(ctx, successor.String(), until)
}

// use counts the use of a token by a machine. A refusal is a *fsm.Refusal.
func (s *Server) use(
	ctx context.Context, request string, t token.Token, text string, machine authority.Identity,
) error {
	if err := s.Barrier(ctx); err != nil {
		return err
	}
	record, known := s.State().Token(t.ID)
	if known = known && token.Matches(record, text); known {
		if s.revocations()[machine.String()].UnixMilli() > record.Created {
			return &fsm.Refusal{Code: fsm.CodeNotAllowed,
				Message: "the token is older than the revocation of " + machine.String()}
		}
		if refusal, ok := s.refusals.Load(t.ID); ok {
			return refusal.(error)
		}
	}
	// The hash covers the role in the text, so that is the token's.
	_, err := s.UseToken(ctx, request, &fsm.UseToken{ID: t.ID, Hash: token.Hash(text), At: time.Now().UnixMilli()})
	if known && record.Uses > 0 && record.Used >= record.Uses && fsm.RefusalCode(err) == fsm.CodeNotAllowed {
		s.refusals.Store(t.ID, err)
	}
	return err
}

// Renew implements clusterpb.CertificatesServer.
func (s *Server) Renew(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
	caller, err := rpc.PeerIdentity(ctx)
	if worker, expired, ok := authority.ExpiredWorker(err); ok {
		return s.renewExpired(ctx, r.GetCertificateRequest(), worker, expired)
	}
	if err != nil {
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
	if text := r.GetBundle(); len(text) > 0 && caller.Role == authority.Master {
		if err := s.checkNotRevoked(ctx, caller); err != nil {
			return nil, err
		}
		s.ApplyRevocations() // the leader calls after a revocation, see Revoke
		var theirs authority.Bundle
		if err := json.Unmarshal(text, &theirs); err != nil {
			return nil, status.Errorf(codes.InvalidArgument, "read the keys of %s: %v", caller, err)
		}
		if err := s.Credentials.Adopt(theirs); err != nil {
			return nil, status.Errorf(codes.Internal, "adopt the keys of %s: %v", caller, err)
		}
	}
	s.awaitKeys(ctx, r.GetAfterRevision())
	if err := s.checkNotRevoked(ctx, caller); err != nil {
		return nil, err
	}
	return s.issueNow(ctx, r.GetCertificateRequest(), caller)
}

// checkNotRevoked refuses a machine by the newest state. Keys are often replaced right after a revocation
// that has not closed the connection yet, and a restarted master has newer keys than state.
func (s *Server) checkNotRevoked(ctx context.Context, caller authority.Identity) error {
	if err := s.Barrier(ctx); err != nil {
		return s.Status(err)
	}
	if until, ok := s.revocations()[caller.String()]; ok && caller.JoinedUntil(until) {
		return status.Errorf(codes.Unauthenticated, "the certificate of %s was revoked", caller)
	}
	return nil
}

// Own is Renew for this master itself, while it leads.
func (s *Server) Own(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
	s.awaitKeys(ctx, r.GetAfterRevision())
	return s.issueNow(ctx, r.GetCertificateRequest(), s.Credentials.Identity())
}

// awaitKeys returns when this master's keys are newer than a revision, or after
// authority.PollInterval.
func (s *Server) awaitKeys(ctx context.Context, after int64) {
	ctx, cancel := context.WithTimeout(ctx, authority.PollInterval)
	defer cancel()
	for {
		changed := s.Credentials.Watch()
		if s.Credentials.Bundle().Revision > after {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// issueNow is issue, unless a certificate would get its validity from a wrong clock.
func (s *Server) issueNow(
	ctx context.Context, request []byte, machine authority.Identity,
) (*clusterpb.CertificateReply, error) {
	if len(request) > 0 {
		if err := s.checkClock(ctx); err != nil {
			return nil, err
		}
	}
	return s.issue(request, machine)
}

// issue returns the keys for a machine, and a certificate if there is a request.
func (s *Server) issue(request []byte, machine authority.Identity) (*clusterpb.CertificateReply, error) {
	bundle := s.Credentials.Bundle()
	var certificate []byte
	if len(request) > 0 {
		issuer, err := bundle.Authority()
		if err != nil {
			return nil, status.Error(codes.Internal, err.Error())
		}
		if certificate, err = issuer.Reissue(request, machine); err != nil {
			return nil, status.Error(codes.InvalidArgument, err.Error())
		}
	}
	if machine.Role != authority.Master {
		bundle = bundle.ForWorker()
	}
	bundle.Seeds = s.Gossip()
	text, err := json.Marshal(bundle)
	if err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	return &clusterpb.CertificateReply{Certificate: certificate, Bundle: text}, nil
}

// checkClock returns the error of CheckClock as a status, after which a client tries another master.
func (s *Server) checkClock(ctx context.Context) error {
	if s.CheckClock == nil {
		return nil
	}
	if err := s.CheckClock(ctx); err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	return nil
}
