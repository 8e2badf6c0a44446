package web

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// QueueOperator is the part of the Queues service that the forms call. It checks who owns the work.
type QueueOperator interface {
	HoldApp(context.Context, *clusterpb.HoldAppRequest) (*clusterpb.AppQueueReply, error)
	ResumeApp(context.Context, *clusterpb.ResumeAppRequest) (*clusterpb.AppQueueReply, error)
	MoveApp(context.Context, *clusterpb.MoveAppRequest) (*clusterpb.AppQueueReply, error)
}

// ScheduleOperator is the part of the Schedules service that the forms call. It checks who may operate a schedule.
type ScheduleOperator interface {
	RunSchedule(context.Context, *clusterpb.RunScheduleRequest) (*clusterpb.RunScheduleReply, error)
	PauseSchedule(context.Context, *clusterpb.PauseScheduleRequest) (*clusterpb.PauseScheduleReply, error)
}

// MayChangeWork reports whether a client may send the forms that hold, resume and move work. Without
// authentication these are the clients of MayOperate, as in the HTTP API.
func (a Actions) MayChangeWork(r *http.Request) bool {
	c := access.CallerOf(r.Context())
	return c != nil && !c.Unrestricted || a.MayOperate(r)
}

func (a Actions) hold(ctx context.Context, form url.Values) error {
	_, err := a.Queues.HoldApp(ctx, &clusterpb.HoldAppRequest{Id: form.Get("id")})
	return err
}

func (a Actions) resume(ctx context.Context, form url.Values) error {
	_, err := a.Queues.ResumeApp(ctx, &clusterpb.ResumeAppRequest{Id: form.Get("id")})
	return err
}

func (a Actions) move(ctx context.Context, form url.Values) error {
	request := &clusterpb.MoveAppRequest{Id: form.Get("id"), Queue: form.Get("queue")}
	if text := strings.TrimSpace(form.Get("priority")); text != "" {
		priority, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return status.Errorf(codes.InvalidArgument, "invalid priority %.40q: must be an integer", text)
		}
		request.Priority = new(int32(priority))
	}
	_, err := a.Queues.MoveApp(ctx, request)
	return err
}

func (a Actions) runSchedule(ctx context.Context, form url.Values) error {
	_, err := a.Schedules.RunSchedule(ctx, &clusterpb.RunScheduleRequest{Name: form.Get("id"), Date: form.Get("date")})
	return err
}

func (a Actions) pauseSchedule(resume bool) func(context.Context, url.Values) error {
	return func(ctx context.Context, form url.Values) error {
		_, err := a.Schedules.PauseSchedule(ctx, &clusterpb.PauseScheduleRequest{Name: form.Get("id"), Resume: resume})
		return err
	}
}

// changeWork serves a form about an application, a driver or a schedule.
func (a Actions) changeWork(change func(context.Context, url.Values) error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !a.MayChangeWork(r) {
			http.Error(w, onlyLocal, http.StatusForbidden)
			return
		}
		if err := change(r.Context(), r.Form); err != nil {
			failed(w, err)
			return
		}
		a.awaitApplied(r.Context())
		goTo(w, http.StatusSeeOther, returnPage(r.Form))
	})
}

// returnPage returns the page that the field "back" of a form selects, relative to the form's address.
func returnPage(form url.Values) string {
	const root = "../../"
	switch back := form.Get("back"); back {
	case "app", "driver":
		return root + back + "/?" + back + "Id=" + url.QueryEscape(form.Get("id"))
	case "schedule":
		return root + "schedule/?name=" + url.QueryEscape(form.Get("id"))
	case "servers":
		return root + "servers/"
	case "me":
		if user := form.Get("user"); user != "" {
			return root + "me/?user=" + url.QueryEscape(user)
		}
		return root + "me/"
	}
	return root
}
