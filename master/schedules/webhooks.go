package schedules

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/files/schedulefile"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// ListWebhooks implements clusterpb.SchedulesServer.
func (a Server) ListWebhooks(ctx context.Context, r *clusterpb.ListWebhooksRequest) (
	*clusterpb.ListWebhooksReply, error) {
	views, err := a.Views(ctx, r.GetStale())
	if err != nil {
		return nil, err
	}
	return views.ListWebhooks(), nil
}

// SetWebhook implements clusterpb.SchedulesServer.
func (a Server) SetWebhook(ctx context.Context, r *clusterpb.SetWebhookRequest) (*clusterpb.SetWebhookReply, error) {
	if err := schedulefile.CheckName(r.GetName()); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	address := strings.TrimSpace(r.GetUrl())
	if u, err := url.Parse(address); err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Hostname() == "" ||
		len(address) > fsm.MaxWebhookURL || strings.Contains(address, " ") || !utf8.ValidString(u.Host) ||
		!validPort(u.Port()) {
		return nil, status.Errorf(codes.InvalidArgument,
			"invalid webhook URL: use one https or http URL of at most %d bytes", fsm.MaxWebhookURL)
	}
	command := &fsm.PutWebhook{Name: r.GetName(), URL: address, Format: r.GetFormat(), KeepFormat: r.GetFormat() == ""}
	if command.Format != "" && !slices.Contains(view.WebhookFormats, command.Format) {
		return nil, status.Errorf(codes.InvalidArgument, "invalid webhook format %.40q: use one of %s", command.Format,
			strings.Join(view.WebhookFormats, ", "))
	}
	return &clusterpb.SetWebhookReply{}, a.refusal(a.Propose(ctx, command, nil))
}

func validPort(port string) bool {
	n, err := strconv.ParseUint(port, 10, 16)
	return port == "" || err == nil && n > 0
}

// TestWebhook implements clusterpb.SchedulesServer.
func (a Server) TestWebhook(ctx context.Context, r *clusterpb.TestWebhookRequest) (
	*clusterpb.TestWebhookReply, error) {
	return &clusterpb.TestWebhookReply{},
		a.changeWebhook(ctx, r.GetName(), &fsm.TestWebhook{Name: r.GetName(), At: time.Now().UnixMilli()})
}

// RemoveWebhook implements clusterpb.SchedulesServer.
func (a Server) RemoveWebhook(ctx context.Context, r *clusterpb.RemoveWebhookRequest) (
	*clusterpb.RemoveWebhookReply, error) {
	replay.Expect(ctx, &clusterpb.RemoveWebhookReply{})
	return &clusterpb.RemoveWebhookReply{}, a.changeWebhook(ctx, r.GetName(), &fsm.RemoveWebhook{Name: r.GetName()})
}

// changeWebhook is change for a command about an existing webhook.
func (a Server) changeWebhook(ctx context.Context, name string, c fsm.Command) error {
	s, err := a.Read(ctx, false)
	if err != nil {
		return err
	}
	if _, known := s.Webhook(name); !known {
		return status.Errorf(codes.NotFound, "webhook %.100q not found: see clusterctl webhook list", name)
	}
	return a.refusal(a.Propose(ctx, c, nil))
}
