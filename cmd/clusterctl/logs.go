package main

import (
	"context"
	"regexp"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/logs"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func logsCommand() *cli.Command {
	return &cli.Command{
		Name: "logs", Usage: "print the log of a running or completed driver or executor",
		ArgsUsage: "DRIVER | SCHEDULE | APP/EXECUTOR",
		Description: "A master fetches the log from the worker's web UI, with secrets redacted. Stock Spark workers " +
			"are supported too.\nDRIVER may also be USER/NAME for a Spark Connect server, such as ana/default.\n" +
			"SCHEDULE is NAME or OWNER/NAME, and stands for the latest run.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "type", Aliases: []string{"t"}, Value: "stdout",
				Usage: "`LOG` to print: stdout or stderr; Spark logs to stderr"},
			&cli.BoolFlag{Name: "stderr", Usage: "short for --type stderr"},
			&cli.BoolFlag{Name: "follow", Aliases: []string{"f"}, Usage: "keep printing until the process exits"},
			&cli.BoolFlag{Name: "exact-run",
				Usage: "treat a driver ID as its first run, which has the same ID, instead of its latest run"},
			&cli.Int64Flag{Name: "tail", Value: -1, Usage: "print only the last `N` bytes (default: all)"},
		},
		Action: runLogs,
	}
}

func runLogs(c *cli.Context) error {
	return with(c, 1, 2, "a driver ID or APP/EXECUTOR", func(ctx context.Context, cl *client.Client) error {
		r, err := logRequest(c)
		if err != nil {
			return err
		}
		if r.DriverId, err = resolveDriver(ctx, cl, r.GetDriverId(), false); err != nil {
			return err
		}
		return logs.Print(ctx, cl, r, c.App.Writer, logs.Options{Tail: c.Int64("tail"), Follow: c.Bool("follow"),
			Warn: func(format string, args ...any) { warn(c, format, args...) }})
	})
}

// resolveDriver returns the ID of the driver that an argument means: itself, a server's, or else that of a
// schedule's latest run.
func resolveDriver(ctx context.Context, cl *client.Client, name string, stale bool) (string, error) {
	if name == "" {
		return "", nil
	}
	id, err := objects.ResolveServer(ctx, cl, name, stale)
	if isServer := err == nil && id != name; isServer || stale { // schedules are read from a leader
		return id, err
	} else if err == nil { // the IDs of drivers follow a pattern of the site's
		_, missing := cl.Admin().ShowDriver(ctx, &clusterpb.ShowDriverRequest{Id: name, Stale: true})
		if status.Code(missing) != codes.NotFound {
			return id, nil
		}
	}
	if latest, found, err := latestDriver(ctx, cl, name); found {
		return latest, err
	}
	return id, err
}

var appID = regexp.MustCompile(`^app-\d`)

func logRequest(c *cli.Context) (*clusterpb.ReadLogRequest, error) {
	r := &clusterpb.ReadLogRequest{LogType: c.String("type")}
	if c.Bool("stderr") {
		r.LogType = "stderr"
	}
	if r.LogType != "stdout" && r.LogType != "stderr" {
		return nil, cliflags.Errorf(c, "invalid --type %q: use stdout or stderr", r.LogType)
	}
	subject := strings.Join(c.Args().Slice(), "/")
	app, executor, ofApp := strings.Cut(subject, "/")
	if !ofApp {
		if appID.MatchString(subject) {
			return nil, cliflags.Errorf(c,
				"%s is an application: specify an executor, such as %s/0; app show lists them",
				subject, subject)
		}
		r.DriverId, r.ExactRun = subject, c.Bool("exact-run")
		return r, nil
	}
	n, err := strconv.ParseInt(executor, 10, 32)
	if err != nil && !strings.HasPrefix(subject, "app-") { // a server's USER/NAME
		r.DriverId = subject
		return r, nil
	}
	if err != nil || n < 0 {
		return nil, cliflags.Errorf(c, "invalid executor ID %q: use a number", executor)
	}
	r.AppId, r.ExecutorId = app, int32(n)
	return r, nil
}
