package main

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func webhookCommand() *cli.Command {
	return &cli.Command{
		Name: "webhook", Aliases: []string{"webhooks"}, Usage: "manage the destinations of messages about schedules",
		Subcommands: []*cli.Command{
			{Name: "set", Usage: "add a webhook, or change its URL (- reads it from stdin)", ArgsUsage: "NAME URL",
				Action: runWebhookSet, Flags: []cli.Flag{&cli.StringFlag{Name: "format",
					Usage: "`FORMAT` of its messages: " + strings.Join(view.WebhookFormats, ", ") +
						" (default: unchanged, or by the URL)"}}},
			{Name: "list", Aliases: []string{"ls"}, Usage: "list webhooks with their pending messages and last error",
				Flags: []cli.Flag{staleFlag()}, Action: runWebhookList},
			{Name: "test", Usage: "send a test message", ArgsUsage: "NAME", Action: runWebhookTest},
			{Name: "remove", Aliases: []string{"rm"}, Usage: "remove a webhook that no schedule notifies",
				ArgsUsage: "NAME", Action: runWebhookRemove},
		},
	}
}

// teamsURL matches the hosts of Teams Workflows, which also run flows that read other formats.
var teamsURL = regexp.MustCompile(`//[^/]*\.(logic\.azure|api\.powerplatform)\.com\b`)

func runWebhookSet(c *cli.Context) error {
	return with(c, 2, 2, "a name and a URL", func(ctx context.Context, cl *client.Client) error {
		r := &clusterpb.SetWebhookRequest{Name: c.Args().First(), Url: c.Args().Get(1),
			Format: c.String("format")}
		if r.Url == "-" {
			text, err := readTextFile(c, "-")
			if err != nil {
				return fmt.Errorf("read the URL: %w", err)
			}
			r.Url = string(text)
		}
		before := findWebhook(ctx, cl, r.GetName())
		if _, err := clusterpb.NewSchedulesClient(cl).SetWebhook(ctx, r); err != nil {
			return err
		}
		if after := findWebhook(ctx, cl, r.GetName()); before != nil && after != nil {
			printDifference(c, "host", before.GetHost(), after.GetHost())
			printDifference(c, "format", before.GetFormat(), after.GetFormat())
		}
		defer affectedBy(ctx, cl, dependents.Webhook, r.GetName()).print(c, "Its messages go to the new URL.")
		if r.GetFormat() == "" && teamsURL.MatchString(r.GetUrl()) {
			warn(c, "warning: a workflow that posts to Teams needs --format teams")
		}
		return showResults(c, view.ResultsOf(view.Result{ID: r.GetName(), Done: "set"}))
	})
}

// findWebhook returns nil if a webhook does not exist, or cannot be read.
func findWebhook(ctx context.Context, cl *client.Client, name string) *clusterpb.WebhookView {
	reply, _ := clusterpb.NewSchedulesClient(cl).ListWebhooks(ctx, &clusterpb.ListWebhooksRequest{})
	for _, w := range reply.GetWebhooks() {
		if w.GetName() == name {
			return w
		}
	}
	return nil
}

func runWebhookList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		reply, err := clusterpb.NewSchedulesClient(cl).ListWebhooks(ctx,
			&clusterpb.ListWebhooksRequest{Stale: c.Bool("stale")})
		if err != nil {
			return err
		}
		return show(c, output.With(view.WebhookListOf(reply), objects.Webhooks))
	})
}

func runWebhookTest(c *cli.Context) error {
	return with(c, 1, 1, "the name of a webhook", func(ctx context.Context, cl *client.Client) error {
		if _, err := clusterpb.NewSchedulesClient(cl).TestWebhook(ctx,
			&clusterpb.TestWebhookRequest{Name: c.Args().First()}); err != nil {
			return err
		}
		return showResults(c, view.WebhookTestResult(c.Args().First()))
	})
}

func runWebhookRemove(c *cli.Context) error {
	return with(c, 1, 1, "the name of a webhook", func(ctx context.Context, cl *client.Client) error {
		if _, err := clusterpb.NewSchedulesClient(cl.Once()).RemoveWebhook(ctx,
			&clusterpb.RemoveWebhookRequest{Name: c.Args().First()}); err != nil {
			if status.Code(err) == codes.FailedPrecondition {
				affectedBy(ctx, cl, dependents.Webhook, c.Args().First()).print(c, "It must stop notifying it first.")
			}
			return err
		}
		return showResults(c, view.ResultsOf(view.Result{ID: c.Args().First(), Done: "removed"}))
	})
}
