package httpapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addSchedules() {
	register(a, route{pattern: "GET /v1/schedules", id: "listSchedules", rpc: "Schedules/ListSchedules",
		summary: "List schedules with their latest runs"}, a.listSchedules)
	register(a, route{pattern: "POST /v1/schedules", id: "createSchedule", rpc: "Schedules/PutSchedules",
		status: http.StatusCreated, summary: "Create a schedule"}, a.createSchedule)
	register(a, route{pattern: "GET /v1/schedules/{name}", id: "getSchedule", rpc: "Schedules/ShowSchedule",
		summary: "Get a schedule with its runs"}, a.getSchedule)
	register(a, route{pattern: "DELETE /v1/schedules/{name}", id: "removeSchedule", rpc: "Schedules/RemoveSchedule",
		summary: "Remove a schedule"}, a.removeSchedule)
	register(a, route{pattern: "POST /v1/schedules/{name}/pause", id: "pauseSchedule", rpc: "Schedules/PauseSchedule",
		summary: "Pause a schedule"}, a.pauseSchedule(false))
	register(a, route{pattern: "POST /v1/schedules/{name}/resume", id: "resumeSchedule", rpc: "Schedules/PauseSchedule",
		summary: "Resume a schedule"}, a.pauseSchedule(true))
	register(a, route{pattern: "POST /v1/schedules/{name}/run", id: "runSchedule", rpc: "Schedules/RunSchedule",
		summary: "Run a schedule now, or for a past date"}, a.runSchedule)
	register(a, route{pattern: "GET /v1/schedule-file", id: "exportSchedules", rpc: "Schedules/ExportSchedules",
		summary: "Export schedules as a file"}, a.exportSchedules)
	register(a, route{pattern: "PUT /v1/schedule-file", id: "applySchedules", rpc: "Schedules/PutSchedules",
		summary: "Create or replace the schedules of a file"}, a.applySchedules)
}

// BySchedule identifies a schedule. It is exported for huma, which sets the fields of embedded structs.
type BySchedule struct {
	Name  string `path:"name"`
	Owner string `query:"owner" doc:"The owner of the schedule, if that is not the caller."`
}

func (in BySchedule) fullName() string {
	if in.Owner == "" {
		return in.Name
	}
	return in.Owner + "/" + in.Name
}

func (a *api) listSchedules(ctx context.Context, in *Read) (*view.ScheduleList, error) {
	reply, err := a.Schedules.ListSchedules(ctx, &clusterpb.ListSchedulesRequest{Stale: in.stale()})
	return view.ScheduleListOf(reply), err
}

type getScheduleInput struct {
	BySchedule
	Read
}

func (a *api) getSchedule(ctx context.Context, in *getScheduleInput) (view.Schedule, error) {
	reply, err := a.Schedules.ShowSchedule(ctx, &clusterpb.ShowScheduleRequest{Name: in.fullName(), Stale: in.stale()})
	return view.ScheduleOf(reply.GetSchedule()), err
}

type newSchedule struct {
	Name         string     `json:"name"`
	Cron         string     `json:"cron" doc:"Five fields, such as 30 2 * * *."`
	TimeZone     string     `json:"timeZone,omitempty" doc:"An IANA name. The default is UTC."`
	Retries      int32      `json:"retries,omitempty"`
	RetryDelayMS int64      `json:"retryDelayMs,omitempty" doc:"Before the first retry. The default is a minute."`
	TimeLimitMS  int64      `json:"timeLimitMs,omitempty" doc:"Of each attempt."`
	AllowOverlap bool       `json:"allowOverlap,omitempty"`
	Notify       []string   `json:"notify,omitempty" doc:"Names of webhooks."`
	Group        string     `json:"group,omitempty" doc:"Its members may see, run and pause the schedule."`
	Driver       submission `json:"driver" doc:"The submission of each run, without idempotencyKey."`
}

type createScheduleInput struct {
	Replace bool `query:"replace" doc:"Replace the definition if the name exists."`
	Body    newSchedule
}

func (a *api) createSchedule(ctx context.Context, in *createScheduleInput) (*view.ScheduleChanges, error) {
	s := in.Body
	if s.Driver.IdempotencyKey != "" {
		return nil, newError(http.StatusBadRequest, "idempotencyKey cannot be combined with a schedule")
	}
	reply, err := replay.Do(ctx, a.Schedules.PutSchedules, &clusterpb.PutSchedulesRequest{Replace: in.Replace,
		Schedules: []*clusterpb.ScheduleDefinition{{Name: s.Name, Cron: s.Cron, TimeZone: s.TimeZone,
			Retries: s.Retries, RetryDelayMs: s.RetryDelayMS, TimeLimitMs: s.TimeLimitMS,
			AllowOverlap: s.AllowOverlap, Notify: s.Notify, Group: s.Group, Driver: s.Driver.request()}}})
	return view.ScheduleChangesOf(reply, false), err
}

func (a *api) removeSchedule(ctx context.Context, in *BySchedule) (*view.Results, error) {
	reply, err := replay.Do(ctx, a.Schedules.RemoveSchedule, &clusterpb.RemoveScheduleRequest{Name: in.fullName()})
	return view.ScheduleRemovedResult(in.fullName(), reply), err
}

func (a *api) pauseSchedule(resume bool) func(context.Context, *BySchedule) (*view.Results, error) {
	return func(ctx context.Context, in *BySchedule) (*view.Results, error) {
		reply, err := replay.Do(ctx, a.Schedules.PauseSchedule,
			&clusterpb.PauseScheduleRequest{Name: in.fullName(), Resume: resume})
		return view.SchedulePausedResult(in.fullName(), resume, reply), err
	}
}

type runRequest struct {
	Date string `json:"date,omitempty" doc:"A past date, time or FIRST..LAST in the schedule's zone. Default: now."`
}

type runScheduleInput struct {
	BySchedule
	Body *runRequest
}

func (a *api) runSchedule(ctx context.Context, in *runScheduleInput) (*view.Results, error) {
	date := cmp.Or(in.Body, &runRequest{}).Date
	reply, err := replay.Do(ctx, a.Schedules.RunSchedule,
		&clusterpb.RunScheduleRequest{Name: in.fullName(), Date: date})
	return view.ScheduleRunResult(in.fullName(), reply), err
}

type exportSchedulesInput struct {
	Names []string `query:"names" doc:"NAME or OWNER/NAME, comma-separated. The default is all of the caller's."`
}

func (a *api) exportSchedules(ctx context.Context, in *exportSchedulesInput) (*view.ScheduleFile, error) {
	reply, err := a.Schedules.ExportSchedules(ctx, &clusterpb.ExportSchedulesRequest{Names: in.Names})
	return &view.ScheduleFile{File: reply.GetFile()}, err
}

func (a *api) applySchedules(ctx context.Context, in *fileInput) (*view.ScheduleChanges, error) {
	all, err := schedulefile.Parse(in.RawBody)
	if err != nil {
		return nil, newError(http.StatusBadRequest, "invalid schedule file: "+err.Error())
	}
	reply, err := replay.Do(ctx, a.Schedules.PutSchedules,
		&clusterpb.PutSchedulesRequest{Schedules: all, Replace: true, DryRun: in.DryRun})
	return view.ScheduleChangesOf(reply, in.DryRun), err
}
