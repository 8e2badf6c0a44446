package httpapi

import (
	"context"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addWebhooks() {
	register(a, route{pattern: "GET /v1/webhooks", id: "listWebhooks", rpc: "Schedules/ListWebhooks",
		summary: "List webhooks with their pending messages"}, a.listWebhooks)
	register(a, route{pattern: "PUT /v1/webhooks/{name}", id: "setWebhook", rpc: "Schedules/SetWebhook",
		summary: "Add a webhook, or change its URL"}, a.setWebhook)
	register(a, route{pattern: "POST /v1/webhooks/{name}/test", id: "testWebhook", rpc: "Schedules/TestWebhook",
		summary: "Queue a test message for a webhook"}, a.testWebhook)
	register(a, route{pattern: "DELETE /v1/webhooks/{name}", id: "removeWebhook", rpc: "Schedules/RemoveWebhook",
		summary: "Remove a webhook"}, a.removeWebhook)
}

func (a *api) listWebhooks(ctx context.Context, in *Read) (*view.WebhookList, error) {
	reply, err := a.Schedules.ListWebhooks(ctx, &clusterpb.ListWebhooksRequest{Stale: in.stale()})
	return view.WebhookListOf(reply), err
}

type webhookInput struct {
	Name string `path:"name"`
}

type webhookURL struct {
	URL    string `json:"url" doc:"An https or http URL. No operation returns it."`
	Format string `json:"format,omitempty" doc:"json, slack, mattermost, teams, google-chat or discord."`
}

type setWebhookInput struct {
	Name string `path:"name"`
	Body webhookURL
}

func (a *api) setWebhook(ctx context.Context, in *setWebhookInput) (*view.Results, error) {
	_, err := replay.Do(ctx, a.Schedules.SetWebhook,
		&clusterpb.SetWebhookRequest{Name: in.Name, Url: in.Body.URL, Format: in.Body.Format})
	return view.ResultsOf(view.Result{ID: in.Name, Done: "set"}), err
}

func (a *api) testWebhook(ctx context.Context, in *webhookInput) (*view.Results, error) {
	_, err := replay.Do(ctx, a.Schedules.TestWebhook, &clusterpb.TestWebhookRequest{Name: in.Name})
	return view.WebhookTestResult(in.Name), err
}

func (a *api) removeWebhook(ctx context.Context, in *webhookInput) (*view.Results, error) {
	_, err := replay.Do(ctx, a.Schedules.RemoveWebhook, &clusterpb.RemoveWebhookRequest{Name: in.Name})
	return view.ResultsOf(view.Result{ID: in.Name, Done: "removed"}), err
}
