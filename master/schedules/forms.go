package schedules

import (
	"context"

	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Forms returns what the forms of a schedule's page call.
func (a Server) Forms() web.ScheduleOperator { return scheduleForms{a} }

type scheduleForms struct{ schedules Server }

func (f scheduleForms) RunSchedule(ctx context.Context, r *clusterpb.RunScheduleRequest) (
	*clusterpb.RunScheduleReply, error) {
	ctx, cancel := f.schedules.Bound(ctx)
	defer cancel()
	return replay.Do(ctx, f.schedules.RunSchedule, r)
}

func (f scheduleForms) PauseSchedule(ctx context.Context, r *clusterpb.PauseScheduleRequest) (
	*clusterpb.PauseScheduleReply, error) {
	ctx, cancel := f.schedules.Bound(ctx)
	defer cancel()
	return replay.Do(ctx, f.schedules.PauseSchedule, r)
}
