package main

import (
	"context"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/logs"
	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func logsCommand() *cli.Command {
	return &cli.Command{
		Name: "logs", Usage: "the output of a driver or an executor, also after its end",
		ArgsUsage: "DRIVER | APP/EXECUTOR",
		Description: "The master that is asked fetches it from the worker's log pages, with what is redacted there; " +
			"JVM workers have them too.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "type", Aliases: []string{"t"}, Value: "stdout",
				Usage: "`LOG`: stdout or stderr; Spark's own log is on stderr"},
			&cli.BoolFlag{Name: "stderr", Usage: "the same as --type stderr"},
			&cli.BoolFlag{Name: "follow", Aliases: []string{"f"}, Usage: "keep printing until it has ended"},
			&cli.BoolFlag{Name: "exact-run",
				Usage: "a driver's ID means its first run, which has that ID too, instead of its newest one"},
			&cli.Int64Flag{Name: "tail", Value: -1, Usage: "only the last `N` bytes (default: all)"},
		},
		Action: runLogs,
	}
}

func runLogs(c *cli.Context) error {
	return with(c, 1, 2, "the ID of a driver, or APP/EXECUTOR", func(ctx context.Context, cl *client.Client) error {
		r, err := logRequest(c)
		if err != nil {
			return err
		}
		return logs.Print(ctx, cl, r, c.App.Writer, logs.Options{Tail: c.Int64("tail"), Follow: c.Bool("follow"),
			Warn: func(format string, args ...any) { warn(c, format, args...) }})
	})
}

func logRequest(c *cli.Context) (*clusterpb.ReadLogRequest, error) {
	r := &clusterpb.ReadLogRequest{LogType: c.String("type")}
	if c.Bool("stderr") {
		r.LogType = "stderr"
	}
	if r.LogType != "stdout" && r.LogType != "stderr" {
		return nil, usage.Errorf(c, "--type %q: use stdout or stderr", r.LogType)
	}
	subject := strings.Join(c.Args().Slice(), "/")
	app, executor, ofApp := strings.Cut(subject, "/")
	if !ofApp {
		if strings.HasPrefix(subject, "app-") {
			return nil, usage.Errorf(c, "%s is an application: name one of its executors, %s/0; app show lists them",
				subject, subject)
		}
		r.DriverId, r.ExactRun = subject, c.Bool("exact-run")
		return r, nil
	}
	n, err := strconv.ParseInt(executor, 10, 32)
	if err != nil || n < 0 {
		return nil, usage.Errorf(c, "%q is no number of an executor", executor)
	}
	r.AppId, r.ExecutorId = app, int32(n)
	return r, nil
}
