package schedules

import (
	"context"
	"errors"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/settings/pinning"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// TransferSchedule implements clusterpb.SchedulesServer.
func (a Server) TransferSchedule(ctx context.Context, r *clusterpb.TransferScheduleRequest) (
	*clusterpb.TransferScheduleReply, error) {
	sc, err := a.control(ctx, r.GetName(), access.CheckControlSchedule)
	if err != nil {
		return nil, err
	}
	s, to := a.State(), fsm.ScheduleKey{Owner: r.GetOwner(), Name: sc.Key.Name}
	command := &fsm.TransferSchedule{Key: sc.Key, Version: sc.Version, Owner: to.Owner, At: a.now()}
	if _, taken := s.Schedule(to); taken && to != sc.Key {
		return nil, status.Errorf(codes.AlreadyExists, "schedule %s exists: remove it first", to)
	}
	if pinning.AwaitsPins(s, a.Settings, sc) {
		return nil, status.Errorf(codes.FailedPrecondition, "schedule not transferred: %s may be from 0.9.0 or "+
			"earlier, and would then get other directories or tables; run clusterctl masters finish-upgrade first",
			sc.Key)
	}
	if command.Schedule, err = a.admitFor(ctx, s, sc, to); err != nil {
		return nil, err
	}
	reply, next := &clusterpb.TransferScheduleReply{}, s.Assume(command)
	if transferred, accepted := next.Schedule(to); accepted {
		reply.Schedule = a.ViewsOf(ctx, next).Schedule(transferred)
		reply.Schedule.Runs, reply.Schedule.Args = nil, nil
	}
	replay.Expect(ctx, reply)
	return reply, a.change(ctx, command, nil)
}

// admitFor gives a new owner the files of a schedule, and admits its definition as theirs. The schedule keeps its team
// catalog, even if it has followed the former owner's default.
func (a Server) admitFor(ctx context.Context, s *fsm.State, sc *fsm.Schedule, to fsm.ScheduleKey) (
	in fsm.NewSchedule, err error) {
	owner, err := access.OwnerOfSchedule(s, &fsm.Schedule{Key: to}, time.UnixMilli(a.now()))
	if err != nil {
		return in, status.Errorf(codes.InvalidArgument, "invalid owner %.70q: use a user who can submit drivers, see "+
			"clusterctl users list", to.Owner)
	}
	ctx = history.WithOrigin(access.WithCaller(replay.Without(ctx), owner),
		&history.Origin{User: owner.User, Checked: true, Via: history.ViaSchedule})
	if sc.Uploads != nil {
		if err := a.CopyUploads(ctx, sc.Uploads); err != nil {
			return in, err
		}
	}
	former := *sc
	if former.Catalog = a.currentCatalog(s, sc); former.Catalog == nil {
		former.Catalog = jobconf.LastCatalog(sc)
	}
	in, err = a.admitInPlaceOf(ctx, s, schedulefile.Definition(sc.Key.Name, sc.Spec), &former)
	if errors.Is(err, driverspec.ErrUnavailable) {
		return in, status.Error(codes.Unavailable, err.Error())
	} else if err != nil {
		return in, status.Errorf(codes.FailedPrecondition, "schedule not transferred: a submission by user %s is "+
			"rejected with %q", to.Owner, driverspec.Explain(err))
	}
	return in, nil
}
