package admin

import (
	"context"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/master/requests"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ListDependents implements clusterpb.AdminServer.
func (a *Server) ListDependents(ctx context.Context, r *clusterpb.ListDependentsRequest) (
	*clusterpb.ListDependentsReply, error) {
	record := dependents.Record{Kind: dependents.Kind(r.GetKind()), Name: r.GetName()}
	if !slices.Contains(dependents.Kinds, record.Kind) || record.Name == "" {
		return nil, status.Errorf(codes.InvalidArgument, "invalid record: give a name, and one of the kinds %s",
			dependents.Kinds)
	}
	if record.Kind == dependents.Secret {
		record = dependents.SecretRecord(requests.CallerName(ctx), record.Name)
	}
	s, err := a.cluster.Read(ctx, false)
	if err != nil {
		return nil, err
	}
	if !access.ReadsAll(ctx) && !belongsToCaller(ctx, s, record) {
		return nil, status.Error(codes.PermissionDenied,
			"permission denied: the record is neither yours nor your group's")
	}
	return a.cluster.ViewsOf(ctx, s).Dependents(record), nil
}

func belongsToCaller(ctx context.Context, s *fsm.State, r dependents.Record) bool {
	memberOf := func(group string) bool { return access.IsReader(ctx, access.Users{Groups: []string{group}}) }
	switch r.Kind {
	case dependents.Secret:
		group, _ := secretref.Split(r.Name)
		return group == "" || memberOf(group)
	case dependents.Token:
		token, found := s.Token(r.Name)
		return found && token.User == requests.CallerName(ctx)
	}
	return r.Kind == dependents.User && r.Name == requests.CallerName(ctx)
}
