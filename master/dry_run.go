package master

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/admin"
	"github.com/firesteel/firesteel/master/quorum/dryrun"
	"github.com/firesteel/firesteel/master/settings"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// adminService adds the dry runs of clusterpb.AdminServer, which need the other services.
type adminService struct {
	*admin.Server
	m *Master
}

// ChangeSettings implements clusterpb.AdminServer. A dry run also reports the impact.
func (a adminService) ChangeSettings(ctx context.Context, r *clusterpb.ChangeSettingsRequest) (
	*clusterpb.ChangeSettingsReply, error) {
	reply, err := a.Server.ChangeSettings(ctx, r)
	if err != nil || !r.GetDryRun() {
		return reply, err
	}
	m := a.m
	s := m.fsm.State()
	reply.Impact = settings.Deps{
		Settings: m.cfg.Spark, Scheduling: m.scheduling, Secured: !m.guard.Open(), ServesConnect: m.cfg.Connect != nil,
		Examine: func(ctx context.Context, id string) (*clusterpb.MachineReport, error) {
			return a.ExamineMachine(ctx,
				&clusterpb.ExamineMachineRequest{WorkerId: id, Examine: &clusterpb.ExamineMachine{}})
		},
	}.Of(ctx, s, &fsm.ChangeSettings{IfRevision: s.Settings().Revision, Set: r.GetSet(), Unset: r.GetUnset()})
	return reply, nil
}

// CheckChange implements clusterpb.AdminServer. These requests have no field for a dry run, because an earlier master
// would ignore it and make the change.
func (a adminService) CheckChange(ctx context.Context, r *clusterpb.CheckChangeRequest) (
	*clusterpb.CheckChangeReply, error) {
	m := a.m
	if err := m.quorum.ReadBarrier(ctx); err != nil {
		return nil, m.quorum.Status(err)
	}
	request, _ := r.GetRequest().UnmarshalNew() // nil for an unknown type
	var err error
	switch request := request.(type) {
	case *clusterpb.KillDriverRequest:
		err = dryRun(ctx, "Admin/KillDriver", a.KillDriver, request)
	case *clusterpb.RemoveCatalogRequest:
		err = dryRun(ctx, "Catalogs/RemoveCatalog", m.catalogsServer().RemoveCatalog, request)
	case *clusterpb.RemoveSecretRequest:
		err = dryRun(ctx, "Secrets/RemoveSecret", m.secretsServer().RemoveSecret, request)
	case *clusterpb.RemoveUserRequest:
		err = dryRun(ctx, "Users/RemoveUser", m.users.RemoveUser, request)
	case *clusterpb.RevokeTokenRequest:
		err = dryRun(ctx, "Access/RevokeToken", m.accessServer().RevokeToken, request)
	case *clusterpb.SubmitJobRequest:
		err = dryRun(ctx, "Jobs/SubmitJob", m.jobs.SubmitJob, request)
	case *clusterpb.UpdateUserRequest:
		err = dryRun(ctx, "Users/UpdateUser", m.users.UpdateUser, request)
	case *clusterpb.UseCatalogRequest:
		err = dryRun(ctx, "Catalogs/UseCatalog", m.catalogsServer().UseCatalog, request)
	default:
		return nil, status.Errorf(codes.Unimplemented, "dry run not supported for %.100q", r.GetRequest().GetTypeUrl())
	}
	return &clusterpb.CheckChangeReply{}, err
}

// dryRun returns the error that the caller of a context would get from a gRPC method.
func dryRun[Request, Reply any](ctx context.Context, method string,
	handle func(context.Context, Request) (Reply, error), request Request) error {
	if err := access.CheckCall(ctx, method); err != nil {
		return err
	}
	return dryrun.Check(ctx, func(ctx context.Context) error {
		_, err := handle(ctx, request)
		return err
	})
}
