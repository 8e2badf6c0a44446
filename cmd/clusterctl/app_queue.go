package main

import (
	"context"
	"strconv"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

const workID = "the ID of an application or a driver"

func appMoveCommand() *cli.Command {
	return &cli.Command{
		Name: "move", Usage: "change the queue or priority of applications or drivers", ArgsUsage: "ID...",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "queue", Usage: "`NAME` of the new queue"},
			&cli.StringFlag{Name: "priority", Usage: "new priority `N`, from -1000 to 1000; higher is served first"},
		},
		Action: runAppMove,
	}
}

func appHoldCommand() *cli.Command {
	return &cli.Command{Name: "hold", ArgsUsage: "ID...", Action: runAppHold,
		Usage: "suspend applications: preempt their executors, and keep pending drivers from starting"}
}

func appResumeCommand() *cli.Command {
	return &cli.Command{Name: "resume", Usage: "resume held applications or drivers", ArgsUsage: "ID...",
		Action: runAppResume}
}

func runAppMove(c *cli.Context) error {
	var priority *int32
	if text := c.String("priority"); text != "" {
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return cliflags.Errorf(c, "invalid --priority %q: use a whole number from -1000 to 1000", text)
		}
		p := int32(n)
		priority = &p
	}
	return each(c, workID, func(ctx context.Context, cl *client.Client, id string) (view.Result, error) {
		reply, err := clusterpb.NewQueuesClient(cl.Once()).MoveApp(ctx,
			&clusterpb.MoveAppRequest{Id: id, Queue: c.String("queue"), Priority: priority})
		return view.AppMoved(id, reply), err
	})
}

func runAppHold(c *cli.Context) error {
	return each(c, workID, func(ctx context.Context, cl *client.Client, id string) (view.Result, error) {
		reply, err := clusterpb.NewQueuesClient(cl.Once()).HoldApp(ctx, &clusterpb.HoldAppRequest{Id: id})
		return view.AppHeld(id, reply), err
	})
}

func runAppResume(c *cli.Context) error {
	return each(c, workID, func(ctx context.Context, cl *client.Client, id string) (view.Result, error) {
		_, err := clusterpb.NewQueuesClient(cl.Once()).ResumeApp(ctx, &clusterpb.ResumeAppRequest{Id: id})
		return view.AppResumed(id), err
	})
}
