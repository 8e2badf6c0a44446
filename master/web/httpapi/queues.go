package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addQueues() {
	register(a, route{pattern: "GET /v1/queues", id: "listQueues", rpc: "Queues/ListQueues",
		summary: "List queues with their share, entitlement and demand"}, a.listQueues)
	register(a, route{pattern: "GET /v1/queues/{name}", id: "getQueue", rpc: "Queues/ShowQueue",
		summary: "Get a queue with its users and pending work"}, a.getQueue)
	register(a, route{pattern: "POST /v1/queues/enable", id: "enableQueues", rpc: "Queues/EnableQueues",
		summary: "Enable queues with the stored or default configuration"}, a.enableQueues)
	register(a, route{pattern: "POST /v1/queues/disable", id: "disableQueues", rpc: "Queues/DisableQueues",
		summary: "Disable queues"}, a.disableQueues)
	register(a, route{pattern: "GET /v1/queue-file", id: "exportQueues", rpc: "Queues/ExportQueues",
		summary: "Export the queue configuration"}, a.exportQueues)
	register(a, route{pattern: "PUT /v1/queue-file", id: "applyQueues", rpc: "Queues/ApplyQueues",
		summary: "Replace the queue configuration and enable it"}, a.applyQueues)
	for _, kind := range []struct{ path, id, noun string }{
		{"POST /v1/apps/{id}/", "App", "an application"}, {"POST /v1/drivers/{id}/", "Driver", "a driver"},
	} {
		register(a, route{pattern: kind.path + "move", id: "move" + kind.id, rpc: "Queues/MoveApp",
			summary: "Change the queue or priority of " + kind.noun}, a.moveApp)
		register(a, route{pattern: kind.path + "hold", id: "hold" + kind.id, rpc: "Queues/HoldApp",
			summary: "Put " + kind.noun + " on hold"}, a.holdApp)
		register(a, route{pattern: kind.path + "resume", id: "resume" + kind.id, rpc: "Queues/ResumeApp",
			summary: "Resume " + kind.noun + " that is on hold"}, a.resumeApp)
	}
	register(a, route{pattern: "GET /v1/usage/report", id: "reportUsage", rpc: "Queues/ReportUsage",
		summary: "Report core-, memory- and GPU-hours by user and queue"}, a.reportUsage)
}

func (a *api) listQueues(ctx context.Context, in *Read) (*view.QueueList, error) {
	reply, err := a.Queues.ListQueues(ctx, &clusterpb.ListQueuesRequest{Stale: in.stale()})
	return view.QueueListOf(reply), err
}

type queueInput struct {
	Name string `path:"name"`
	Read
}

func (a *api) getQueue(ctx context.Context, in *queueInput) (*view.QueueDetail, error) {
	reply, err := a.Queues.ShowQueue(ctx, &clusterpb.ShowQueueRequest{Name: in.Name, Stale: in.stale()})
	return view.QueueDetailOf(reply), err
}

// Preview is the parameter of operations that change the queue configuration.
type Preview struct {
	DryRun bool `query:"dryRun" doc:"Report the differences and the work that would move, and change nothing."`
}

func (a *api) enableQueues(ctx context.Context, in *Preview) (*view.QueuesChanged, error) {
	reply, err := replay.Do(ctx, a.Queues.EnableQueues, &clusterpb.EnableQueuesRequest{DryRun: in.DryRun})
	return view.QueuesChangedOf(reply), err
}

func (a *api) disableQueues(ctx context.Context, in *Preview) (*view.QueuesChanged, error) {
	reply, err := replay.Do(ctx, a.Queues.DisableQueues, &clusterpb.DisableQueuesRequest{DryRun: in.DryRun})
	return view.QueuesChangedOf(reply), err
}

func (a *api) exportQueues(ctx context.Context, _ *struct{}) (*view.QueueFile, error) {
	reply, err := a.Queues.ExportQueues(ctx, &clusterpb.ExportQueuesRequest{})
	return view.QueueFileOf(reply), err
}

type applyInput struct {
	Preview
	RawBody []byte `contentType:"application/yaml"`
}

func (a *api) applyQueues(ctx context.Context, in *applyInput) (*view.QueuesChanged, error) {
	reply, err := replay.Do(ctx, a.Queues.ApplyQueues,
		&clusterpb.ApplyQueuesRequest{File: in.RawBody, DryRun: in.DryRun})
	return view.QueuesChangedOf(reply), err
}

type move struct {
	Queue    string `json:"queue,omitempty" doc:"Default: the current queue."`
	Priority *int32 `json:"priority,omitempty" minimum:"-1000" maximum:"1000" doc:"Default: the current priority."`
}

type moveInput struct {
	ByID
	Body move
}

func (a *api) moveApp(ctx context.Context, in *moveInput) (*view.Results, error) {
	reply, err := replay.Do(ctx, a.Queues.MoveApp,
		&clusterpb.MoveAppRequest{Id: in.ID, Queue: in.Body.Queue, Priority: in.Body.Priority})
	return view.ResultsOf(view.AppMoved(in.ID, reply)), err
}

func (a *api) holdApp(ctx context.Context, in *ByID) (*view.Results, error) {
	reply, err := replay.Do(ctx, a.Queues.HoldApp, &clusterpb.HoldAppRequest{Id: in.ID})
	return view.ResultsOf(view.AppHeld(in.ID, reply)), err
}

func (a *api) resumeApp(ctx context.Context, in *ByID) (*view.Results, error) {
	_, err := replay.Do(ctx, a.Queues.ResumeApp, &clusterpb.ResumeAppRequest{Id: in.ID})
	return view.ResultsOf(view.AppResumed(in.ID)), err
}

type reportInput struct {
	Read
	Since string   `query:"since" doc:"A UTC date, an RFC 3339 time, or a duration ago (7d). Default: 30 days."`
	Until string   `query:"until" doc:"The exclusive end of the period, in the same forms. Default: now."`
	By    []string `query:"by" doc:"Group by user, queue or user,queue (the default)."`
	User  string   `query:"user" doc:"Count only this user."`
	Queue string   `query:"queue" doc:"Count only this queue."`
}

func (a *api) reportUsage(ctx context.Context, in *reportInput) (_ *view.UsageReport, err error) {
	request := &clusterpb.ReportUsageRequest{By: in.By, User: in.User, Queue: in.Queue, Stale: in.stale()}
	now := time.Now().UTC()
	if request.SinceMs, err = view.ParseMoment(in.Since, now); err != nil {
		return nil, newError(http.StatusBadRequest, "invalid since: "+err.Error())
	}
	if request.UntilMs, err = view.ParseMoment(in.Until, now); err != nil {
		return nil, newError(http.StatusBadRequest, "invalid until: "+err.Error())
	}
	reply, err := a.Queues.ReportUsage(ctx, request)
	return view.UsageReportOf(reply), err
}
