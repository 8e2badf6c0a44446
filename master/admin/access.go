package admin

import (
	"context"
	"errors"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/users"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Access serves clusterpb.Access: who may use the cluster.
type Access struct {
	clusterpb.UnimplementedAccessServer
	*Server
	// People knows tokens and sessions; nil on a cluster without authentication.
	People *access.People
	// Fingerprint returns that of the cluster's authority.
	Fingerprint func() (string, error)
}

var _ clusterpb.AccessServer = Access{}

// errOpen is the answer to requests about tokens on a cluster without authentication.
var errOpen = status.Error(codes.FailedPrecondition, "authentication is disabled, so the cluster has no tokens; "+
	"create a secure cluster with clusterd init")

// WhoAmI implements clusterpb.AccessServer.
func (a Access) WhoAmI(ctx context.Context, _ *clusterpb.WhoAmIRequest) (*clusterpb.Person, error) {
	c := access.CallerOf(ctx)
	if c == nil {
		return nil, status.Error(codes.Internal, "the caller was not identified")
	}
	return c.Person(a.deps.State().ClusterID()), nil
}

// Identify implements clusterpb.AccessServer.
func (a Access) Identify(ctx context.Context, r *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
	if a.People == nil {
		return nil, errOpen
	}
	c, err := a.People.IdentifyForWorker(ctx, r.GetCredential())
	if errors.Is(err, access.ErrUnchecked) {
		return nil, status.Error(codes.Unavailable, err.Error()) // the worker asks another master
	}
	if err != nil {
		return nil, status.Error(codes.Unauthenticated, err.Error())
	}
	return a.personForWorker(c, r), nil
}

// CreateToken implements clusterpb.AccessServer.
func (a Access) CreateToken(ctx context.Context, r *clusterpb.CreateTokenRequest) (*clusterpb.CreateTokenReply, error) {
	if a.People == nil {
		return nil, errOpen
	}
	role, err := fsm.ParseRole(r.GetRole())
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if role.Person() && r.GetUses() != 0 {
		return nil, status.Error(codes.InvalidArgument, "--uses applies only to join tokens; limit a user's token "+
			"with --ttl")
	}
	fingerprint, err := a.Fingerprint()
	if err != nil {
		return nil, status.Errorf(codes.Internal, "read the cluster CA: %v", err)
	}
	state, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	user := users.KnownName(state, r.GetUser())
	// A master's certificate is exempt, so that clusterd token reset always works.
	if u, known := state.UserRecord(user); known && u.Removed > 0 && state.OwnsLiveWork(user) && !byMaster(ctx) {
		return nil, status.Error(codes.FailedPrecondition, users.Refuse(fsm.UserHasWork, user).Error())
	}
	text, record, err := token.New(token.Spec{
		Role: role, User: user, Groups: r.GetGroups(), Note: r.GetNote(), Fingerprint: fingerprint,
		At: time.Now(), TTL: time.Duration(r.GetTtlMs()) * time.Millisecond, Uses: int(r.GetUses()),
	})
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	if role == fsm.RoleSubmitter {
		if err := users.CheckSubmitter(state, a.deps.Settings.Auth, user); err != nil {
			return nil, status.Error(codes.FailedPrecondition, err.Error())
		}
	}
	if u, managed := state.User(user); managed {
		if role > u.Role {
			return nil, status.Errorf(codes.FailedPrecondition, "user %s has the role %s, so a token cannot grant %s: "+
				"use clusterctl users update --role, or another user name", u.Name, u.Role, role)
		}
		if role == u.Role { // a token with a lower role keeps that limit
			record.UserNumber = u.Number
		}
	}
	reply := &clusterpb.CreateTokenReply{Text: text, Token: tokenView(state, &record)}
	replay.Expect(ctx, reply)
	if err := a.deps.Propose(ctx, &fsm.CreateToken{Token: record, Replace: r.GetReplace()}, nil); err != nil {
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("token created", "token", record.ID, "role", role, "user", record.User)
	return reply, nil
}

func byMaster(ctx context.Context) bool {
	c := access.CallerOf(ctx)
	return c != nil && c.Role == fsm.RoleMaster
}

// ListTokens implements clusterpb.AccessServer.
func (a Access) ListTokens(ctx context.Context, r *clusterpb.ListTokensRequest) (*clusterpb.ListTokensReply, error) {
	s, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	out := &clusterpb.ListTokensReply{}
	for k := range s.Tokens() {
		if v := tokenView(s, k); r.GetAll() || v.GetInvalid() == "" {
			out.Tokens = append(out.Tokens, v)
		}
	}
	return out, nil
}

// RevokeToken implements clusterpb.AccessServer.
func (a Access) RevokeToken(ctx context.Context, r *clusterpb.RevokeTokenRequest) (*clusterpb.RevokeTokenReply, error) {
	if _, known := a.deps.State().Token(r.GetId()); !known {
		if s, err := a.cluster.Read(ctx, false); err != nil {
			return nil, err
		} else if _, known = s.Token(r.GetId()); !known {
			return nil, status.Errorf(codes.NotFound, "token %q not found; see clusterctl tokens list --all",
				r.GetId())
		}
	}
	if err := a.deps.Propose(ctx, &fsm.RevokeToken{ID: r.GetId(), At: now()}, nil); err != nil {
		return nil, a.cluster.Status(err)
	}
	a.deps.Log.Info("token revoked", "token", r.GetId())
	return &clusterpb.RevokeTokenReply{}, nil
}

func tokenView(s *fsm.State, k *fsm.Token) *clusterpb.TokenView {
	v := &clusterpb.TokenView{Id: k.ID, Role: k.Role.String(), User: k.User, Note: k.Note,
		CreatedBy: view.OriginView(k.CreatedBy), CreatedMs: k.Created, ExpiresMs: k.Expires, Uses: int32(k.Uses),
		Used: int32(k.Used), IssuedRole: k.Role.String()}
	v.Groups = k.Groups
	if role, groups, managed := s.Grants(k); managed && k.Check(now()) == nil {
		v.Role, v.Groups = role.String(), groups
	}
	if err := k.Check(now()); err != nil {
		v.Invalid = err.Error()
	}
	return v
}
